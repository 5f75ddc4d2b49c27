package query

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"banyan/model"
	"banyan/server/internal/timeseries/buckets"
	"banyan/server/internal/timeseries/history"

	"github.com/prometheus/prometheus/model/histogram"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/promql"
)

// reasonBuckets is the reason of a gap in which only some buckets of a native histogram were found.
const reasonBuckets = "missing-buckets"

var staleHistogram = &histogram.FloatHistogram{Sum: staleMarker}

func isStale(h *histogram.FloatHistogram) bool { return h == staleHistogram }

// family holds the stored series of one native histogram.
type family struct {
	anchor variable
	// forms has the form of the histogram at the time of each sample. It is empty where the histogram ends.
	forms   map[int64]buckets.Form
	parts   []part
	samples []promql.HPoint
	member  // its gaps and failure
}

type familyKey struct {
	source       model.Path
	name, labels string
}

// part is one stored series of a family: a bucket, or the sum if form is empty.
type part struct {
	address model.Address
	form    buckets.Form
	bound   float64
}

// partOf identifies a series by how it is stored, since queries can give it other names and labels.
func (e *Engine) partOf(v *variable) (familyKey, part) {
	name, own := v.Name, map[string]string(nil)
	if c, exists := e.cfg.Tree.Lookup(v.path); exists {
		name = history.MetricName(c.Schema)
		own = history.SeriesLabels(&c)
	} else if v.metric != nil {
		name = history.MetricName(v.metric.schema)
		own = maps.Clone(v.metric.own)
	}

	name = buckets.QueryName(name)
	own = buckets.QueryLabels(own)
	p := part{address: v.address(), form: buckets.Form(own[buckets.Label])}
	p.bound, _ = strconv.ParseFloat(own[labels.BucketLabel], 64) // Restore checks the bounds
	delete(own, labels.BucketLabel)
	delete(own, buckets.Label)
	return familyKey{v.path.Parent().Parent(), name, labels.FromMap(own).String()}, p
}

// assemble reads the histograms of some anchors, and returns those that have samples. It reads the
// anchors before it looks for their buckets, so that it finds all buckets of the times that it uses.
func (s *source) assemble(ctx context.Context, w window, anchors []variable) ([]*family, error) {
	w.length, w.function = 1, "resets" // the samples as they are, and no rollups
	read := make([]series, len(anchors))
	err := eachOwner(ctx, anchors, func(ctx context.Context, indexes []int) error {
		some, err := s.read(ctx, addressesOf(anchors, indexes), w)
		for n := range some {
			read[indexes[n]] = some[n]
		}
		return err
	})
	if err != nil {
		return nil, err
	}

	families, wanted := s.familiesOf(anchors, read)
	if err := s.findParts(ctx, w, wanted); err != nil {
		return nil, err
	}

	anchors = anchors[:0:0]
	for _, f := range families {
		anchors = append(anchors, f.anchor)
	}
	err = eachOwner(ctx, anchors, func(ctx context.Context, indexes []int) error {
		return s.fetchParts(ctx, w, families, indexes)
	})
	for _, f := range families {
		f.gaps = s.markBrief(f.gaps, w.from, w.until)
		f.empty = !slices.ContainsFunc(f.samples, func(p promql.HPoint) bool { return !isStale(p.H) })
		s.shortfall.noteMember(f.anchor, f.member)
	}
	s.shortfall.endSelector()
	return slices.DeleteFunc(families, func(f *family) bool { return f.empty }), err
}

// eachOwner calls do concurrently with the indexes of each owner's variables.
func eachOwner(ctx context.Context, found []variable, do func(context.Context, []int) error) error {
	return eachPart(ctx, byOwner(found), do)
}

// familiesOf groups anchors into families. A histogram has one anchor for each form and suffix that it has
// had. wanted has the keys of the series to read.
func (s *source) familiesOf(anchors []variable, read []series) (families []*family, wanted map[familyKey]*family) {
	bySum, wanted := map[familyKey]*family{}, map[familyKey]*family{}
	for i, v := range anchors {
		key, p := s.engine.partOf(&v)
		sum, suffix := key, buckets.Suffix
		if v.isHistogram() && key.name == buckets.StoredMetric(v.metric.name)+buckets.SuffixBeside {
			suffix = buckets.SuffixBeside
		}
		sum.name = strings.TrimSuffix(key.name, suffix) + "_sum"
		if bySum[sum] == nil {
			bySum[sum] = &family{anchor: v, forms: map[int64]buckets.Form{}}
			families = append(families, bySum[sum])
		}

		f := bySum[sum]
		f.gaps = append(f.gaps, read[i].gaps...)
		f.failure = cmp.Or(f.failure, read[i].failure)
		if f.addTimes(read[i].floats, p.form) {
			wanted[key] = f
			if v.isHistogram() {
				wanted[sum] = f
			}
		}
	}
	return families, wanted
}

// addTimes adds the samples of an anchor, and reports whether any has a value.
func (f *family) addTimes(samples []promql.FPoint, form buckets.Form) (hasValue bool) {
	holds := false
	for _, sample := range samples {
		_, taken := f.forms[sample.T]
		ends := value.IsStaleNaN(sample.F)
		if !ends {
			f.forms[sample.T] = form
			hasValue = true
		} else if holds && !taken {
			f.forms[sample.T] = ""
		}
		holds = !ends
	}
	return hasValue
}

// findParts selects the stored series of the wanted families, and adds them to their parts.
func (s *source) findParts(ctx context.Context, w window, wanted map[familyKey]*family) error {
	instances := map[string]string{} // by name, the instance that all its series have, or ""
	for key, f := range wanted {
		instance := f.anchor.label(labelInstance)
		if other, known := instances[key.name]; known && other != instance {
			instance = ""
		}
		instances[key.name] = instance
	}

	found := &selection{}
	for name, instance := range instances {
		matchers := []*labels.Matcher{labels.MustNewMatcher(labels.MatchEqual, labelName, name)}
		if instance != "" {
			matchers = append(matchers, labels.MustNewMatcher(labels.MatchEqual, labelInstance, instance))
		}
		sel := new(selectorOf(matchers))
		sel.mode = asMetrics
		if err := s.gather(ctx, sel, w.from, w.until, maxAggregated, found); err != nil {
			return err
		}
		if len(found.list) > maxAggregated {
			return errTooManySeries(maxAggregated)
		}
	}

	for i := 0; i < len(found.list) && ctx.Err() == nil; i++ {
		key, p := s.engine.partOf(&found.list[i])
		if f := wanted[key]; f != nil && (p.form == "") == strings.HasSuffix(key.name, "_sum") {
			f.parts = append(f.parts, p)
		}
	}
	return ctx.Err()
}

// fetchParts reads the families of one owner a few at a time, since assembled histograms take less memory
// than their series.
func (s *source) fetchParts(ctx context.Context, w window, families []*family, indexes []int) error {
	const samplesAtOnce = 100_000
	silent := false
	for len(indexes) > 0 {
		var addresses []model.Address
		n := 0
		for samples := 0; n < len(indexes) && samples < samplesAtOnce; n++ {
			f := families[indexes[n]]
			slices.SortFunc(f.parts, func(a, b part) int { return cmp.Compare(a.bound, b.bound) })
			for _, p := range f.parts {
				addresses = append(addresses, p.address)
			}
			samples += len(f.parts) * len(f.forms)
			silent = silent || f.failure == history.TimedOut
		}

		read, err := s.readFrom(ctx, addresses, w, silent)
		s.release(read)
		if err != nil {
			return err
		}
		for _, i := range indexes[:n] {
			f := families[i]
			if err := s.reserve(f.restore(read[:len(f.parts)], w)); err != nil {
				return err
			}
			read = read[len(f.parts):]
			silent = silent || f.failure == history.TimedOut
		}
		indexes = indexes[n:]
	}
	return nil
}

// restore builds the samples of a family from those of its parts. It returns their size in float samples.
func (f *family) restore(read []series, w window) (size int) {
	var completeFrom int64 // the time from which no samples have expired
	for i := range read {
		f.failure = cmp.Or(f.failure, read[i].failure)
		if len(read[i].floats) > 0 {
			completeFrom = max(completeFrom, read[i].state.SamplesFrom)
		}
	}

	var lacking gap
	for _, at := range slices.Sorted(maps.Keys(f.forms)) {
		if lacking.until == w.until {
			lacking.until = at
		}
		h := staleHistogram
		if f.forms[at] != "" {
			if h = f.histogramAt(at, read); h == nil || at < completeFrom {
				h = staleHistogram
				lacking = gap{reasonBuckets, cmp.Or(lacking.from, at), w.until}
			}
		}

		const overhead = 12
		f.samples = append(f.samples, promql.HPoint{T: at, H: h})
		size += overhead + (len(h.PositiveBuckets)+len(h.NegativeBuckets)+len(h.CustomValues))/2
	}
	if lacking.until > w.from && f.failure == "" {
		f.gaps = append(f.gaps, lacking)
	}
	return size
}

// histogramAt builds the histogram from the samples at exactly one time, and drops earlier ones from read.
func (f *family) histogramAt(at int64, read []series) *histogram.FloatHistogram {
	steps := make(buckets.Steps, 0, len(read))
	sum := math.NaN()
	form := f.forms[at]
	for i, p := range f.parts {
		s := &read[i]
		for len(s.floats) > 0 && s.floats[0].T < at {
			s.floats = s.floats[1:]
		}
		switch {
		case len(s.floats) == 0, s.floats[0].T != at, value.IsStaleNaN(s.floats[0].F):
		case p.form == "":
			sum = s.floats[0].F
		case p.form == form:
			steps = append(steps, buckets.Step{Bound: p.bound, Count: s.floats[0].F})
		}
	}

	h := slices.Compact(steps).Restore(form) // a repeated request may be stored under both suffixes
	if h != nil {
		h.Sum = sum
	}
	return h
}

package prometheus

import (
	"cmp"
	"hash/maphash"
	"math"
	"slices"
	"strconv"
	"strings"

	"banyan/model"

	names "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
)

// metricShape is the type of a metric.
type metricShape uint8

const (
	shapeValue     metricShape = iota // one number that goes up and down
	shapeCounter                      // a number that only increases
	shapeHistogram                    // buckets
	shapeSummary                      // quantiles
)

// scraped is one scrape, grouped into metrics.
type scraped struct {
	layout  layout
	values  []measurement // of each sample
	series  int
	dropped int                // samples that repeat another, or that do not fit their metric's type
	found   map[string]*family // the results of find, which depend on the layout alone
	kept    int                // samples after relabeling
	added   int                // those of them that the scrape before did not have

	repeated   bool // it has the layout of the previous scrape, so it was not parsed and lacks the fields below
	families   map[string]*family
	samples    []sample
	byName     map[string][]*sample // by escaped name; made when search needs it
	identities []uint64             // hashes of the samples' names and labels, in order
	sent       *scraped             // for a profile: the scrape before relabeling; nil if there is none
}

// family is one metric. A counter has the name of its samples, so that it is called the same in the
// text format and in OpenMetrics.
type family struct {
	name, help string
	shape      metricShape
	declared   names.MetricType // empty without a TYPE line
	series     []*series        // ordered by name
	byLabels   map[string]*series
	repeats    repeats
}

// series is the samples of a metric that share their labels, apart from le and quantile. Its
// numbers are set by load.
type series struct {
	name   string // its labels as text, unique within the family
	labels labels.Labels
	from   positions
	at     model.Time // 0 where it has no timestamp
	value  float64    // for histograms and summaries, the count; NaN if it is missing
	sum    float64
	steps  []step
}

// step is a bucket's upper bound with its cumulative count, or a summary's quantile with its value.
type step struct {
	bound, value float64
	from         position
	label        string // the bound as the target wrote it; empty if the target left the bucket out
}

// group sorts samples into families. Further samples of a series count as dropped, until they are
// published as repeats.
func (e *exposition) group() (*scraped, error) {
	if err := largeScrapes.need(len(e.samples) * identityBytes); err != nil {
		return nil, err
	}
	all := &scraped{families: map[string]*family{}, found: map[string]*family{}, samples: e.samples, values: e.values}
	type identity struct{ name, labels string }
	last := make(map[identity]position, len(e.samples))
	for i := range e.samples {
		if err := largeScrapes.step(i); err != nil {
			return nil, err
		}
		s := &e.samples[i]
		name, declared, shape := e.classify(s.name)
		f := all.families[name]
		if f == nil {
			f = &family{name: name, help: cmp.Or(e.helps[declared], e.helps[name]), shape: shape, declared: e.types[declared], byLabels: map[string]*series{}}
			all.families[name] = f
		}
		id := identity{s.name, string(e.target.distinguishing(s.labels).Bytes(nil))}
		all.identities = append(all.identities, maphash.Comparable(identitySeed, id))
		before, seen := last[id]
		if seen {
			f.repeats.add(before, s.from)
		}
		if seen || !f.add(s, s.name[len(name):]) {
			all.dropped++
		}
		last[id] = s.from
	}
	for _, f := range all.families {
		f.finish()
		all.series += len(f.series)
	}

	all.kept = len(e.samples)
	slices.Sort(all.identities)
	all.identities = slices.Clone(slices.Compact(all.identities))
	return all, nil
}

var identitySeed = maphash.MakeSeed()

// classify finds the family of a sample, and the name under which its metadata was declared.
func (e *exposition) classify(sample string) (name, declared string, shape metricShape) {
	if typ, known := e.types[sample]; known {
		return sample, sample, shapeOfType(typ)
	}
	at := strings.LastIndexByte(sample, '_')
	if at < 0 {
		return sample, sample, shapeValue
	}
	base, suffix := sample[:at], sample[at:]
	switch shape := shapeOfType(e.types[base]); {
	case shape == shapeCounter && suffix == "_total", e.types[base] == names.MetricTypeInfo:
		return sample, base, shape
	case shape >= shapeHistogram && slices.Contains([]string{"_sum", "_count", "_gsum", "_gcount"}, suffix), shape == shapeHistogram && suffix == "_bucket":
		return base, base, shape
	}
	return sample, sample, shapeValue
}

func shapeOfType(typ names.MetricType) metricShape {
	switch typ {
	case names.MetricTypeCounter:
		return shapeCounter
	case names.MetricTypeHistogram, names.MetricTypeGaugeHistogram:
		return shapeHistogram
	case names.MetricTypeSummary:
		return shapeSummary
	}
	return shapeValue
}

// add adds a sample whose name is the family's plus suffix. It returns false if the sample does not fit.
func (f *family) add(s *sample, suffix string) bool {
	switch {
	case f.shape < shapeHistogram, suffix == "_count", suffix == "_gcount":
		f.seriesOf(s, "").from.value = s.from
		return true
	case suffix == "_sum", suffix == "_gsum":
		f.seriesOf(s, "").from.sum = s.from
		return true
	}
	label := names.QuantileLabel
	if f.shape == shapeHistogram {
		label = names.BucketLabel
	}
	bound, err := strconv.ParseFloat(s.labels.Get(label), 64)
	if err != nil || math.IsNaN(bound) {
		return false
	}
	to := f.seriesOf(s, label)
	to.steps = append(to.steps, step{bound: bound, from: s.from, label: s.written(label)})
	return true
}

// seriesOf finds or adds the series of a sample. step is the label of a bucket or quantile, or empty.
func (f *family) seriesOf(smp *sample, step string) *series {
	l := without(smp.labels, step)
	key := string(l.Bytes(nil))
	s := f.byLabels[key]
	if s == nil {
		name := nameOf(without(cmp.Or(smp.untouched, smp).labels, step))
		s = &series{name: name, labels: l, from: positions{at: smp.from, value: absent, sum: absent}}
		f.byLabels[key] = s
		f.series = append(f.series, s)
	}
	return s
}

// finish orders series and buckets, so that nothing depends on the order of an exporter's lines.
func (f *family) finish() {
	f.byLabels = nil
	count := make(map[string]int, len(f.series))
	for _, s := range f.series {
		count[s.name]++
	}
	for _, s := range f.series {
		if count[s.name] > 1 {
			s.name = s.labels.String() // use quotes, since a="1,b=2" and a="1",b="2" look the same without them
		}
		slices.SortStableFunc(s.steps, func(a, b step) int { return cmp.Compare(a.bound, b.bound) })
		if f.shape != shapeHistogram || len(s.steps) == 0 {
			continue
		}
		if last := s.steps[len(s.steps)-1]; !math.IsInf(last.bound, 1) {
			s.steps = append(s.steps, step{bound: math.Inf(1), from: s.from.value})
		}
	}
	slices.SortFunc(f.series, func(a, b *series) int { return cmp.Compare(a.name, b.name) })
}

// nameOf writes labels as name=value, separated by commas.
func nameOf(l labels.Labels) string {
	parts := make([]string, 0, l.Len())
	l.Range(func(l labels.Label) { parts = append(parts, l.Name+"="+l.Value) })
	slices.Sort(parts)
	return strings.Join(parts, ",")
}

// label is the value of a label, also where the target has escaped its name.
func (s *series) label(name string) (string, bool) {
	if !s.labels.Has(name) {
		name = escaped(name)
	}
	return s.labels.Get(name), s.labels.Has(name)
}

// escaped returns a name as a target without support for UTF-8 names would send it.
func escaped(name string) string { return names.EscapeName(name, names.UnderscoreEscaping) }

// find returns the metric family for a name in a profile, or an empty one. The name can also be
// that of samples within a histogram or summary, such as request_seconds_count.
func (all *scraped) find(name string) *family {
	f := all.found[name]
	if f == nil {
		f = all.search(name)
		all.found[name] = f
	}

	for _, s := range f.series {
		s.load(f.shape, all.values, f.repeats)
	}
	return f
}

func (all *scraped) search(name string) *family {
	if f := cmp.Or(all.families[name], all.families[escaped(name)]); f != nil {
		return f
	}
	if all.byName == nil {
		all.byName = map[string][]*sample{}
		for i := range all.samples {
			key := escaped(all.samples[i].name)
			all.byName[key] = append(all.byName[key], &all.samples[i])
		}
	}
	f := &family{name: name, byLabels: map[string]*series{}}
	last := map[*series]position{}
	for _, s := range all.byName[escaped(name)] {
		if s.name == name || !needsUTF8(name) || !needsUTF8(s.name) {
			of := f.seriesOf(s, "")
			if before, seen := last[of]; seen {
				f.repeats.add(before, s.from)
			} else {
				of.from.value = s.from
			}
			last[of] = s.from
		}
	}
	f.finish()
	return f
}

// quantile returns a summary's quantile as sent, or estimates a histogram's as PromQL's
// histogram_quantile does. It is NaN if there is none.
func (s *series) quantile(shape metricShape, q float64) float64 {
	if shape == shapeSummary {
		if at := slices.IndexFunc(s.steps, func(t step) bool { return t.bound == q }); at >= 0 {
			return s.steps[at].value
		}
	}
	if shape != shapeHistogram || len(s.steps) < 2 {
		return math.NaN()
	}
	total := 0.0
	for _, bucket := range s.steps {
		total = max(total, bucket.value) // counts that decrease are raised, which Prometheus does too
	}
	if total == 0 || math.IsNaN(total) {
		return math.NaN()
	}
	rank, below := q*total, step{}
	for i, bucket := range s.steps {
		switch {
		case bucket.value < rank:
			below = step{bound: bucket.bound, value: max(below.value, bucket.value)}
		case math.IsInf(bucket.bound, 1):
			return below.bound
		case i == 0 && bucket.bound <= 0:
			return bucket.bound
		default:
			return below.bound + (bucket.bound-below.bound)*(rank-below.value)/(bucket.value-below.value)
		}
	}
	return math.NaN()
}

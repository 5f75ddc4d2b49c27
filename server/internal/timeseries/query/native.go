package query

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/timeseries/buckets"
	"banyan/server/internal/timeseries/history"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/labels"
)

// A native histogram is stored as bucket series, whose bounds differ between senders and over time.
// Summing those by le would give wrong quantiles. So a query selects only the +Inf bucket of each
// histogram, called its anchor, and the histogram is assembled from all its series when it is read.

const infinity = "+Inf"

var errHistogramResult = model.Errorf(model.KindInvalid, "the query gives histograms, not numbers: wrap it in histogram_quantile, histogram_count or histogram_sum, or select NAME_bucket")

func isBound(m *labels.Matcher) bool { return m.Name == labels.BucketLabel }

// namesWith matches a name with any of some suffixes.
func namesWith(name string, suffixes ...string) *labels.Matcher {
	var names []string
	for _, suffix := range suffixes {
		names = append(names, regexp.QuoteMeta(strings.ToValidUTF8(name, "_")+suffix))
	}
	return labels.MustNewMatcher(labels.MatchRegexp, labelName, strings.Join(names, "|"))
}

// nativeSchemas returns the schemas that have buckets of native histograms.
func (x *index) nativeSchemas(t *tree.Tree) []*model.Schema {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.update(t)
	return slices.Collect(maps.Keys(x.native))
}

func (s *selector) picksAny(schemas []*model.Schema) bool {
	return slices.ContainsFunc(schemas, func(schema *model.Schema) bool { return len(s.variablesOf(schema)) > 0 })
}

// selectorsOf returns the alternative ways to interpret some matchers. The first that finds anything is
// used. A selector for native histograms of that name may come first, and is used in addition.
func (e *Engine) selectorsOf(matchers []*labels.Matcher) []*selector {
	all := e.floatSelectorsOf(matchers)
	name, one := exactValue(all[0].name)
	if !one || !matchAll(all[0].name, name) || !e.index.hasNative(e.cfg.Tree, name) {
		return all
	}

	others := slices.DeleteFunc(slices.Clone(matchers), func(m *labels.Matcher) bool { return m.Name == labelName })
	s := new(selectorOf(append(others, namesWith(name, buckets.Suffix, buckets.SuffixBeside))))
	s.mode = asMetrics
	s.histogram = name
	return append([]*selector{s}, all...)
}

// hasNative reports whether there may be a native histogram of a name.
func (x *index) hasNative(t *tree.Tree, name string) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.update(t)
	if len(x.native) == 0 {
		return false
	}

	name = buckets.StoredMetric(name)
	schemas := slices.Concat(x.schemas[name+buckets.Suffix], x.schemas[name+buckets.SuffixBeside])
	return slices.ContainsFunc(schemas, func(schema *model.Schema) bool { return x.native[schema] })
}

// addHistogram is add for a selector of native histograms. It adds the anchor of each.
func (s *selector) addHistogram(to []variable, c *tree.Context, from origin, picks []pick) []variable {
	if bound, found := history.PushedLabel(c, buckets.LabelBound); len(picks) == 0 || found && bound != infinity {
		return to
	}
	own := s.respell(from.kind, buckets.QueryLabels(ownLabels(c)))
	if own[labels.BucketLabel] != infinity || own[buckets.Label] == "" {
		return to
	}

	delete(own, labels.BucketLabel)
	delete(own, buckets.Label)
	v := variable{picks[0].Variable, &from}
	v.metric = newMetric(c, s.histogram, v.Name, own)
	v.metric.histogram = true
	if s.mayOwn || v.matches(s.tags) {
		to = append(to, v)
	}
	return to
}

// selectsNative reports whether a selector may need native histograms to be assembled. A selector for all
// kinds of metrics gets the stored series instead, as does a query that mentions buckets.Label.
func (s *source) selectsNative(matchers []*labels.Matcher) bool {
	schemas := s.engine.index.nativeSchemas(s.engine.cfg.Tree)
	if len(schemas) == 0 {
		return false
	}

	return slices.ContainsFunc(s.engine.selectorsOf(matchers), func(sel *selector) bool {
		forBuckets := s.naming.mentioned[labels.BucketLabel] || slices.ContainsFunc(sel.name, func(m *labels.Matcher) bool {
			return strings.Contains(m.Value, "bucket")
		})
		aligned := forBuckets && !s.naming.mentioned[buckets.Label]
		return sel.histogram != "" || aligned && sel.picksAny(schemas)
	})
}

func (v *variable) isHistogram() bool { return v.metric != nil && v.metric.histogram }

func isNative(v variable) bool { return v.isHistogram() || v.label(buckets.Label) != "" }

// selectNative finds the anchors and the other series of a selector.
func (p *pending) selectNative(ctx context.Context, matchers []*labels.Matcher) ([]variable, error) {
	p.native = true
	var others []*labels.Matcher
	for _, m := range matchers {
		if isBound(m) {
			p.bounds = append(p.bounds, m)
		} else {
			others = append(others, m)
		}
	}
	if !matchAll(p.bounds, "") {
		others = append(others, labels.MustNewMatcher(labels.MatchNotEqual, labels.BucketLabel, ""))
	}

	found, err := p.source.variables(ctx, p.from, p.until, MaxSeries-p.source.series, p.at, others)
	return slices.DeleteFunc(found, func(v variable) bool {
		if v.isHistogram() || !isNative(v) {
			return !v.matches(p.bounds)
		}
		return v.label(labels.BucketLabel) != infinity
	}), err
}

// fetchNative is selectSamples for what selectNative has found.
func (p *pending) fetchNative(ctx context.Context) ([]*series, error) {
	anchors := slices.DeleteFunc(slices.Clone(p.found), func(v variable) bool { return !isNative(v) })
	plain, err := p.source.selectSamples(ctx, p.window, p.at, slices.DeleteFunc(p.found, isNative))
	if err != nil || len(anchors) == 0 {
		return plain, err
	}

	families, err := p.source.assemble(ctx, p.window, anchors)
	if err != nil {
		return nil, err
	}
	if !anchors[0].isHistogram() {
		return p.alignBuckets(families, plain)
	}
	for _, f := range families {
		plain = append(plain, &series{metric: f.anchor.labels(), histograms: f.samples})
	}
	return plain, nil
}

package query

import (
	"maps"
	"slices"
	"strings"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/history/archive"
	"banyan/server/internal/tags"

	"github.com/prometheus/prometheus/model/labels"
)

// ReasonSourceLimit is the reason of a gap that stands for the series of a metric which a scrape
// target or a receiver leaves out.
const ReasonSourceLimit = "source-limit"

// limitedSource is a device or receiver that leaves series out. Its kind is that of the series.
type limitedSource struct {
	origin
	leftOut devices.LeftOut
}

// limitedSources returns those of which a user may know it, in the order of their paths.
func (e *Engine) limitedSources(who access.Principal) (found []limitedSource) {
	decider, name := e.cfg.Policies.Decider(), devices.LeftOutMetrics.Name
	for _, path := range e.index.sourcePaths(e.cfg.Tree) {
		r, _ := e.cfg.Tree.Read(model.Address{Path: path, Name: name})
		if r.Sample.Value.Text() == "" || r.Sample.Quality.Reason == model.ReasonDisabled {
			continue
		}
		c, there := e.cfg.Tree.Lookup(path)
		if !there {
			continue
		}
		entity := access.Entity{Path: path, Kind: c.Schema.Kind, Name: name, Sort: model.EntryVariable}
		if !decider.Decide(access.Question{Principal: who, Entity: entity, Need: model.RightView}).Allowed {
			continue
		}

		source := limitedSource{e.originOf(&c), devices.LeftOut(r.Sample.Value.Text())}
		source.tags = tags.NewReader(e.cfg.Tree, decider, who).At(path)
		source.kind = archive.KindReceived
		if c.Schema.Kind == devices.KindScrapeTarget {
			source.kind = devices.KindScraped
			source.path = sourceOf(&c)
		}
		found = append(found, source)
	}

	slices.SortFunc(found, func(a, b limitedSource) int { return a.path.Compare(b.path) })
	return found
}

// noteLeftOut adds a gap for each source that leaves out series which a selector may match.
func (s *source) noteLeftOut(one *selector, from, until int64) {
	for _, source := range s.limited() {
		name := source.selectedMetric(one.name)
		if name == "" {
			continue
		}

		v := variable{&model.Variable{Name: name}, &source.origin}
		v.metric = &metric{name: name, own: source.leftOut.Labels(), source: source.path}
		maps.DeleteFunc(v.metric.own, isUnusableLabel)
		if mayMatchLeftOut(one, &v) {
			v.metric.shown = &naming{} // only its own labels are certain
			s.lacks.add(v, []gap{{ReasonSourceLimit, from, until}})
		}
	}
}

// selectedMetric returns a metric with series left out whose name may match, or nothing.
func (l *limitedSource) selectedMetric(matchers []*labels.Matcher) string {
	for name := range l.leftOut.Metrics() {
		prefix, shortened := strings.CutSuffix(name, "*")
		if shortened && mayMatchPrefix(matchers, prefix) || !shortened && matchAll(matchers, name) {
			return name
		}
	}
	return ""
}

// mayMatchLeftOut is false if what is known of some series, for which v stands, fails a matcher.
func mayMatchLeftOut(s *selector, v *variable) bool {
	refutes := func(m *labels.Matcher) bool {
		value := v.label(m.Name)
		return value != "" && !m.Matches(value)
	}
	if slices.ContainsFunc(s.tags, refutes) {
		return false
	}
	return s.mayOwn || !slices.ContainsFunc(s.context, refutes) && mayMatchPrefix(s.path, v.path.String()+"/")
}

// mayMatchPrefix is false if no text with a prefix can match.
func mayMatchPrefix(matchers []*labels.Matcher, prefix string) bool {
	return !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool {
		switch m.Type {
		case labels.MatchEqual:
			return !strings.HasPrefix(m.Value, prefix)
		case labels.MatchRegexp:
			return !strings.HasPrefix(m.Prefix(), prefix) && !strings.HasPrefix(prefix, m.Prefix())
		}
		return false
	})
}

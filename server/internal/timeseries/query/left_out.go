package query

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/leftout"

	"github.com/prometheus/prometheus/model/labels"
)

// ReasonSourceLimit is the reason of a gap that stands for the series of a metric which a scrape
// target or a receiver leaves out.
const ReasonSourceLimit = "source-limit"

// limitedSource is a device or receiver that has left series out. Its kind is that of the series.
type limitedSource struct {
	origin
	periods []leftout.Period
	end     int64 // of a period that lasts
}

// limitedSources returns those of which a user may know it, in the order of their paths.
func (e *Engine) limitedSources(who access.Principal) (found []limitedSource) {
	decider := e.cfg.Policies.Decider()
	for stored, periods := range e.index.leftOutPeriods(e.cfg.Tree) {
		c, there := e.cfg.Tree.Lookup(stored)
		if !there {
			continue
		}
		entity := access.Entity{Path: stored, Kind: c.Schema.Kind, Name: leftout.Setting, Sort: model.EntrySetting}
		if !decider.Decide(access.Question{Principal: who, Entity: entity, Need: model.RightView}).Allowed {
			continue
		}

		path := stored.Parent()
		source := limitedSource{e.originOf(&c), periods, lastTime}
		live, _ := e.cfg.Tree.Read(model.Address{Path: path, Name: devices.LeftOutMetrics.Name})
		if live.Sample.Quality.Reason == model.ReasonDisabled { // no scrape will end it
			source.end = live.Sample.Owner.Std().UnixMilli()
		}

		source.path = path
		source.tags = tags.NewReader(e.cfg.Tree, decider, who).At(path)
		source.kind = archive.KindReceived
		if path.Base() == devices.SegmentScrapeTarget {
			source.kind = devices.KindScraped
			source.path = path.Parent()
		}
		found = append(found, source)
	}

	slices.SortFunc(found, func(a, b limitedSource) int { return a.path.Compare(b.path) })
	return found
}

// noteLeftOut adds a gap for each time in which a source has left out series that a selector may match.
func (s *source) noteLeftOut(one *selector, from, until int64) {
	for _, source := range s.limited() {
		for _, p := range source.periods {
			g := gap{ReasonSourceLimit, max(from, p.From), min(until, cmp.Or(p.Until, source.end))}
			if g.from < g.until {
				s.notePeriod(one, source.origin, p.Series, g)
			}
		}
	}
}

func (s *source) notePeriod(one *selector, at origin, series devices.LeftOut, g gap) {
	name := selectedMetric(series, one.name)
	if name == "" {
		return
	}

	v := variable{&model.Variable{Name: name}, &at}
	v.metric = &metric{name: name, own: series.Labels(), source: at.path, postponed: series.Postponed()}
	maps.DeleteFunc(v.metric.own, isUnusableLabel)
	if mayMatchLeftOut(one, &v) {
		v.metric.shown = &naming{} // only its own labels are certain
		s.lacks.add(v, []gap{g})
	}
}

func (v *variable) isPostponed() bool { return v.metric != nil && v.metric.postponed }

// selectedMetric returns a metric with series left out whose name may match, or nothing.
func selectedMetric(series devices.LeftOut, matchers []*labels.Matcher) string {
	for name := range series.Metrics() {
		prefix, shortened := strings.CutSuffix(name, "*")
		matchesPrefix := shortened && mayMatchPrefix(matchers, prefix)
		matchesName := !shortened && matchAll(matchers, name)
		if matchesPrefix || matchesName {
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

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
	"banyan/server/internal/timeseries/droppedseries"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"

	"github.com/prometheus/prometheus/model/labels"
)

// ReasonSourceLimit is the reason of a gap that stands for the series of a metric which a scrape
// target or a receiver leaves out.
const ReasonSourceLimit = "source-limit"

// limitedSource is a device or receiver that has left series out. Its kind is that of the series.
type limitedSource struct {
	origin
	periods []droppedseries.Period
	end     int64 // the end to use for a period that is still open
}

// limitedSources returns the limited sources that a user may know about, in the order of their paths.
func (e *Engine) limitedSources(who access.Principal) (found []limitedSource) {
	decider := e.cfg.Policies.Decider()
	for stored, periods := range e.index.leftOutPeriods(e.cfg.Tree) {
		c, exists := e.cfg.Tree.Lookup(stored)
		if !exists {
			continue
		}
		entity := access.Entity{Path: stored, Kind: c.Schema.Kind, Name: droppedseries.Setting, Sort: model.EntrySetting}
		if !decider.Decide(access.Question{Principal: who, Entity: entity, Need: model.RightView}).Allowed {
			continue
		}

		path := stored.Parent()
		source := limitedSource{e.originOf(&c), periods, lastTime}
		live, _ := e.cfg.Tree.Read(model.Address{Path: path, Name: devices.LeftOutMetrics.Name})
		if live.Sample.Quality.Reason == model.ReasonDisabled { // no scrape will end the period
			source.end = live.Sample.Owner.Std().UnixMilli()
		}

		source.tags = tags.NewReader(e.cfg.Tree, decider, who).At(path)
		source.path, source.kind = limitedBy(stored)
		found = append(found, source)
	}

	slices.SortFunc(found, func(a, b limitedSource) int { return a.path.Compare(b.path) })
	return found
}

// limitedBy returns the device or receiver whose periods are stored at a path, and the kind of its series.
func limitedBy(stored model.Path) (source model.Path, kind string) {
	if source = stored.Parent(); source.Base() == devices.SegmentScrapeTarget {
		return source.Parent(), devices.KindScraped
	}
	return source, archive.KindReceived
}

// noteRemovedGap adds the gap of a removed context, if the selector may match a series that is missing.
func (s *source) noteRemovedGap(sel *selector, r *history.Removed, at origin, from, until int64) {
	if series := r.LeftOut(); series != "" && from < until {
		at.path, at.kind = limitedBy(at.path)
		s.notePeriod(sel, at, series, gap{ReasonSourceLimit, from, until})
	} else if from < until {
		at.kind = "" // the names and kinds of the device's series were lost with them
		if v := (variable{&model.Variable{Name: "*"}, &at}); mayMatchLeftOut(sel, &v) {
			s.shortfall.add(v, []gap{{reasonLost, from, until}})
		}
	}
}

// noteLeftOut adds a gap for each time in which a source has left out series that a selector may match.
func (s *source) noteLeftOut(sel *selector, from, until int64) {
	for _, source := range s.limited() {
		for _, p := range source.periods {
			g := gap{ReasonSourceLimit, max(from, p.From), min(until, cmp.Or(p.Until, source.end))}
			if g.from < g.until {
				s.notePeriod(sel, source.origin, p.Series, g)
			}
		}
	}
}

// notePeriod adds the gap for one period, if the selector may match a series that was left out in it.
func (s *source) notePeriod(sel *selector, at origin, series devices.LeftOut, g gap) {
	name := selectedMetric(series, sel.name)
	if name == "" {
		return
	}

	v := variable{&model.Variable{Name: name}, &at}
	v.metric = &metric{name: name, own: series.Labels(), source: at.path, postponed: series.Postponed()}
	maps.DeleteFunc(v.metric.own, isUnusableLabel)
	if mayMatchLeftOut(sel, &v) {
		v.metric.shown = &naming{} // only its own labels are certain
		s.shortfall.add(v, []gap{g})
	}
}

func (v *variable) isPostponed() bool { return v.metric != nil && v.metric.postponed }

// selectedMetric returns the name of a metric that has series left out and may match, or "".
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

// mayMatchLeftOut reports whether the left-out series that v stands for may match, judging by the labels
// that are known.
func mayMatchLeftOut(s *selector, v *variable) bool {
	refutes := func(m *labels.Matcher) bool {
		value := v.label(m.Name)
		return value != "" && !m.Matches(value)
	}
	if slices.ContainsFunc(s.tags, refutes) {
		return false
	}
	placed := mayMatchPrefix(s.path, v.path.String()+"/") || v.metric == nil && matchAll(s.path, v.path.String())
	return s.mayOwn || placed && !slices.ContainsFunc(s.context, refutes)
}

// mayMatchPrefix reports whether a text that begins with prefix may match.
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

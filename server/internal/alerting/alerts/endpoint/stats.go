package endpoint

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts/index"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/subjects"
)

// Thresholds that are customary in alarm management.
const (
	floodInterval = 10 * time.Minute
	floodBegins   = 10 // more than this many in an interval
	floodEnds     = 5  // fewer than this many
	chatterCount  = 3
	chatterWithin = time.Minute
	staleAfter    = 24 * time.Hour
)

// Limits of the statistics.
const (
	maxStatsEvents = 100_000
	maxListed      = 100
	topCount       = 10
)

// GetAlertStats computes alarm management figures from the transitions in the event logs.
func (s *Server) GetAlertStats(ctx context.Context, q *apiv1.GetAlertStatsRequest) (*apiv1.AlertStats, error) {
	f, err := s.filter(ctx, q.GetPath(), "")
	if err != nil {
		return nil, err
	}
	now := s.Now()
	period, err := periodOf(q, now)
	if err != nil {
		return nil, err
	}
	kinds := []string{lifecycle.Raised, lifecycle.Acknowledged}
	page, err := pageOf(q)
	if err != nil {
		return nil, err
	} else if page.list != "" {
		kinds = lifecycleKinds
	}

	h, err := s.search(ctx, &apiv1.EventFilter{Where: kindsCondition(kinds)}, period.from, period.committedBefore(), maxStatsEvents, 5*time.Second)
	if err != nil {
		return nil, err
	}
	if h.truncated && len(h.events) > 0 {
		period.from = min(max(period.from, timeOf(h.events[len(h.events)-1])), period.until)
	}

	nodes := s.owners(&f)
	stats := statsOf(s.Subjects, slices.DeleteFunc(slices.Clone(h.events), func(e *apiv1.Event) bool {
		counted := kindOf(e) == lifecycle.Raised || kindOf(e) == lifecycle.Acknowledged
		if !counted || !period.contains(timeOf(e)) {
			return true
		}
		definition, _ := model.ParsePath(e.GetPath())
		return !f.below.Contains(subjectOf(s.Subjects, e)) && !f.below.Contains(definition)
	}), period.from, period.until)
	if page.list != "" {
		all, err := s.occurrences(ctx, &f, period, &h, nodes)
		if err != nil {
			return nil, err
		}
		stats.Summary = summarize(&f, all, page)
	}

	stats.Missing = h.missing
	stats.MoreMissing = h.moreMissing
	stats.Truncated = h.truncated
	s.noteCoverage(stats, &f, period, nodes)

	var stale []*index.Alert
	for _, a := range s.Index.List(ctx) {
		if !f.selects(a) {
			continue
		}
		stats.Open++
		if a.Active && now.Sub(a.Since.Std()) > staleAfter {
			stale = append(stale, a)
		}
	}
	slices.SortFunc(stale, func(a, b *index.Alert) int { return cmp.Compare(a.Since, b.Since) })
	for _, a := range stale[:min(len(stale), maxListed)] {
		stats.Stale = append(stats.Stale, f.message(a))
	}
	return stats, nil
}

// period is the time that statistics cover: from is part of it, until is not.
type period struct {
	from, until model.Time
	current     bool // it ends now, and includes what nodes with faster clocks have logged
}

func periodOf(q *apiv1.GetAlertStatsRequest, now time.Time) (p period, err error) {
	if p.from, err = parseTimeOrDuration("since", cmp.Or(q.GetSince(), "24h"), now, -1); err != nil {
		return p, err
	}
	if p.until, err = parseTimeOrDuration("until", cmp.Or(q.GetUntil(), "0s"), now, -1); err != nil {
		return p, err
	}
	p.current = !p.until.Std().Before(now)
	if p.current {
		p.until = model.TimeOf(now)
	}
	switch {
	case !p.from.Std().Before(now):
		return p, invalid.Input("write it like 24h", "since is not in the past")
	case p.from >= p.until:
		return p, invalid.Input("durations count back from now, as in since 16h and until 8h", "until is not after since")
	}
	return p, nil
}

func (p period) contains(t model.Time) bool { return t >= p.from && (p.current || t < p.until) }

// committedBefore is where a search for the period ends, since a transition is logged after it
// happened. It is zero for no limit.
func (p period) committedBefore() model.Time {
	if p.current {
		return 0
	}
	return p.until + model.Time(clockSlack)
}

// kindsCondition returns a condition that selects the events of some kinds of transitions.
func kindsCondition(kinds []string) string {
	terms := make([]string, len(kinds))
	for i, kind := range kinds {
		terms[i] = fmt.Sprintf("name == %q", lifecycle.EventPrefix+kind)
	}
	return strings.Join(terms, " || ")
}

// source identifies what an alert is raised on.
type source struct{ definition, path, variable string }

// statsOf computes rates, floods, times to acknowledge and the noisiest sources from raised and
// acknowledged events.
func statsOf(x *subjects.Index, events []*apiv1.Event, from, until model.Time) *apiv1.AlertStats {
	stats := &apiv1.AlertStats{From: from.String(), Until: until.String()}
	raises, intervals := map[source][]model.Time{}, map[int64]int64{}
	var waits []time.Duration
	for _, e := range events {
		if e.GetName() == lifecycle.EventPrefix+lifecycle.Acknowledged {
			stats.Acknowledged++
			if wait, err := time.ParseDuration(field(e, lifecycle.FieldAfter)); err == nil {
				waits = append(waits, wait)
			}
			continue
		}
		src := source{cmp.Or(e.GetPath(), field(e, lifecycle.FieldDefinition)), subjectOf(x, e).String(), field(e, lifecycle.FieldVariable)}
		at := timeOf(e)
		raises[src] = append(raises[src], at)
		intervals[int64(at)/int64(floodInterval)]++
		stats.Raised++
	}

	stats.PerHour = float64(stats.GetRaised()) / max(time.Duration(until-from), time.Second).Hours()
	stats.Floods, stats.PeakPerTenMinutes = floodsOf(intervals)
	slices.Sort(waits)
	if len(waits) > 0 {
		rank := func(share float64) float64 { return waits[int(math.Ceil(share*float64(len(waits))))-1].Seconds() }
		stats.AcknowledgeMedianSeconds = rank(0.5)
		stats.AcknowledgeP90Seconds = rank(0.9)
	}

	for _, src := range slices.SortedFunc(maps.Keys(raises), func(a, b source) int {
		return cmp.Or(len(raises[b])-len(raises[a]), cmp.Compare(a.path, b.path), cmp.Compare(a.variable, b.variable), cmp.Compare(a.definition, b.definition))
	}) {
		m := &apiv1.AlertSource{Definition: src.definition, Path: src.path, Variable: src.variable, Raised: int64(len(raises[src]))}
		if len(stats.Top) < topCount {
			stats.Top = append(stats.Top, m)
		}
		if len(stats.Chattering) < maxListed && chatters(raises[src]) {
			stats.Chattering = append(stats.Chattering, m)
		}
	}
	return stats
}

// chatters reports whether chatterCount of the times fall within chatterWithin. It sorts times.
func chatters(times []model.Time) bool {
	slices.Sort(times)
	for i := chatterCount - 1; i < len(times); i++ {
		if time.Duration(times[i]-times[i-chatterCount+1]) <= chatterWithin {
			return true
		}
	}
	return false
}

// floodsOf finds floods in the numbers of alerts per interval.
func floodsOf(intervals map[int64]int64) (floods []*apiv1.AlertFlood, peak int64) {
	start := func(interval int64) string { return model.Time(interval * int64(floodInterval)).String() }
	last := int64(math.MinInt64) // the latest interval of a flood
	for _, interval := range slices.Sorted(maps.Keys(intervals)) {
		n := intervals[interval]
		peak = max(peak, n)
		if continues := interval-1 == last && n >= floodEnds; !continues {
			if n <= floodBegins {
				continue
			}
			floods = append(floods, &apiv1.AlertFlood{From: start(interval)})
		}
		flood := floods[len(floods)-1]
		flood.Until = start(interval + 1)
		flood.Raised = flood.GetRaised() + n
		last = interval
	}
	return floods, peak
}

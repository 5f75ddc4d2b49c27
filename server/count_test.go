package server

import (
	"context"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/search"
	"banyan/store/eventlog"
)

// countWays lists the ways to group a count, each with a reference implementation of an event's
// group.
var countWays = map[string]func(p *plumbing, who string, d *dripped) []string{
	"":              func(*plumbing, string, *dripped) []string { return []string{""} },
	"severity":      func(_ *plumbing, _ string, d *dripped) []string { return []string{d.Severity.String()} },
	"source":        func(_ *plumbing, _ string, d *dripped) []string { return []string{d.Source} },
	"name":          func(_ *plumbing, _ string, d *dripped) []string { return []string{d.Name} },
	"node":          func(_ *plumbing, _ string, d *dripped) []string { return []string{d.at.cfg.Name} },
	"fields.liters": func(_ *plumbing, _ string, d *dripped) []string { return []string{d.Fields[0].Value.String()} },
	"fields.none":   func(*plumbing, string, *dripped) []string { return []string{""} },
}

// compareCount counts the events that a query selects, with a varying grouping, and compares the
// result with the appended events.
func (p *plumbing) compareCount(q inquiry, away []*linkedNode) {
	p.Helper()
	ways := slices.Sorted(maps.Keys(countWays))
	count := &apiv1.CountRequest{Filter: q.Filter, From: q.From, Until: q.Until, By: ways[p.random.IntN(len(ways))], Limit: 1000}
	every := []time.Duration{0, time.Second, time.Hour}[p.random.IntN(3)]
	if every > 0 {
		count.Every = every.String()
	}
	if p.random.IntN(3) == 0 {
		count.Of = "fields.liters"
	}
	want, total := map[string]uint64{}, uint64(0)
	for _, d := range p.all {
		if !p.found(q, d, away) {
			continue
		}
		total++
		at := ""
		if every > 0 {
			at = model.TimeOf(d.committed.Std().Truncate(every)).String()
		}
		want[countWays[count.GetBy()](p, q.who, d)[0]+" "+at]++
	}
	answer, err := p.hq.api.Count(auth.WithCaller(p.Context(), auth.Caller{Principal: auth.Principal(q.who, "hq")}), count)
	if err != nil {
		p.Fatal(err)
	}
	got := map[string]uint64{}
	for _, c := range answer.GetCounts() {
		got[c.GetValue()+" "+c.GetTime()] += c.GetCount()
		if s := c.GetSizes(); count.GetOf() != "" && (s.GetLeast() > s.GetMedian() || s.GetMedian() > s.GetMostOfTen() || s.GetMostOfTen() > s.GetMost() || s.GetMost() > 9.1) {
			p.Errorf("%v: %v", count, c)
		}
	}
	if answer.GetTotal() != total || !maps.Equal(got, want) || answer.GetApproximate() {
		p.Fatalf("%s asks %v, %v are missing: %d events, %v, and not %d, %v", q.who, count, answer.GetMissing(), answer.GetTotal(), got, total, want)
	}
}

// TestCountIsAsByHand compares counts over three tiers with the appended events, as
// TestSearchIsAsByHand does for searches. Each event counts once, by whichever path it is known, and
// events hidden from the caller do not count.
func TestCountIsAsByHand(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	p, questions := layPipes(t), 30
	if os.Getenv("TRIALS") == "full" {
		questions = 1500
	}
	for round := range 15 {
		for _, n := range p.nodes() {
			p.drip(n)
			if round == 9 {
				n.compactEvents()
			}
		}
	}
	for range questions {
		p.compareCount(p.inquire(), nil)
	}
	p.copied()
	p.munich.stop()
	away := []*linkedNode{p.munich}
	p.missing(AdminName, away)
	for range questions {
		p.compareCount(p.inquire(), away)
	}
	p.north.stop()
	away = append(away, p.north)
	p.missing(AdminName, away)
	for range questions {
		p.compareCount(p.inquire(), away)
	}
}

// TestCountIsWholeOrNothing checks that a count that times out does not present its partial result as
// complete.
func TestCountIsWholeOrNothing(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	system, _ := n.tree.Lookup(controller.SystemPath)
	if _, err := n.logs.All[model.LogEvent].Add(t.Context(), system.ID, slices.Repeat([]model.Event{{Name: "drip", Severity: model.SeverityInfo}}, 5000), nil); err != nil {
		t.Fatal(err)
	}
	s, _, _, err := n.api.NewSearch(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), &apiv1.SearchRequest{})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	looked := 0
	p := (&search.Census{Query: s, By: "source"}).Here(ctx, eventlog.Scan{Numbers: func(model.EventSource) uint64 { return eventlog.AllNumbers }, Search: eventlog.Search{Wanted: func(*model.KeptEvent) bool {
		looked++
		cancel()
		return true
	}}})
	if looked == 0 || looked >= 5000 || p.Err == nil || p.Looked || len(p.Counts) > 0 {
		t.Errorf("%d events were looked at, and counted are %v: %v", looked, p.Counts, p.Err)
	}
}

package eventlog

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"banyan/model"
)

// Gap is a range of events that are lost: another node dropped them before they could be copied, or
// they were in a file here that is missing or unreadable.
type Gap struct {
	model.EventRange
	After, Before model.Time           // commit times of the events on either side; 0 if those are not here
	Severities    model.SeverityCounts // lost events by severity; zeros if unknown
	InFiles       bool                 // they were stored here

	after, before run // runs of the events on either side; from is 0 if there is none
}

// Gaps returns all lost ranges, ordered by node and number.
func (l *Log) Gaps(ctx context.Context) ([]Gap, error) {
	gaps := append(l.lost(), l.lostInFiles()...)
	if len(gaps) == 0 {
		return nil, nil
	}
	slices.SortFunc(gaps, func(a, b Gap) int {
		return cmp.Or(compareSources(a.EventSource, b.EventSource), cmp.Compare(a.First, b.First))
	})
	l.mu.RLock()
	for _, s := range l.segments {
		s.mu.RLock()
		for r := range s.runs.all() {
			narrowBounds(gaps, &r)
		}
		s.mu.RUnlock()
	}
	l.mu.RUnlock()
	shareBounds(gaps)
	for i := range gaps {
		g := &gaps[i]
		counted := model.CountedRange{EventRange: g.EventRange}
		if g.Origin == l.node { // the counts at its start were in the lost file
			counted, _ = l.Counted(ctx, g.EventRange) // they stay unknown after an error
		}
		g.Severities = l.Severities(&counted)
		for _, side := range []struct {
			of model.EventKey
			to *model.Time
		}{{g.after.to, &g.After}, {g.before.from, &g.Before}} {
			if side.of == 0 {
				continue
			}
			page, err := l.Read(ctx, Query{After: side.of - 1, Before: side.of + 1})
			if err != nil {
				return nil, err
			}
			if len(page.Events) > 0 {
				*side.to = page.Events[0].Committed
			}
		}
	}
	return gaps, nil
}

// narrowBounds records a run as a gap's boundary if it is the nearest so far. Numbers continue across
// epochs, and runs are in arrival order, which need not be number order.
func narrowBounds(gaps []Gap, r *run) {
	behind, _ := slices.BinarySearchFunc(gaps, r, func(g Gap, r *run) int {
		return cmp.Or(compareSources(g.EventSource, r.source()), cmp.Compare(g.First, r.last))
	})
	if behind < len(gaps) && gaps[behind].Origin == r.origin {
		next := &gaps[behind]
		if next.after.from == 0 || next.after.compare(r) < 0 {
			next.after = *r
		}
	}
	if behind > 0 && gaps[behind-1].Origin == r.origin {
		previous := &gaps[behind-1]
		if previous.before.from == 0 || previous.before.compare(r) > 0 {
			previous.before = *r
		}
	}
}

// shareBounds gives adjacent gaps with no events between them the same boundaries.
func shareBounds(gaps []Gap) {
	for i := 1; i < len(gaps); i++ {
		if gaps[i].after.from == 0 && gaps[i].Origin == gaps[i-1].Origin {
			gaps[i].after = gaps[i-1].after
		}
	}
	for i := len(gaps) - 2; i >= 0; i-- {
		if gaps[i].before.from == 0 && gaps[i].Origin == gaps[i+1].Origin {
			gaps[i].before = gaps[i+1].before
		}
	}
}

// compare orders runs by source and number.
func (r *run) compare(other *run) int {
	return cmp.Or(compareSources(r.source(), other.source()), cmp.Compare(r.first, other.first))
}

// lost returns the gaps that could not be copied, without their times.
func (l *Log) lost() (gaps []Gap) {
	l.covering.RLock()
	defer l.covering.RUnlock()
	for source, c := range l.covered {
		for _, s := range c.lost() {
			gaps = append(gaps, Gap{EventRange: model.EventRange{EventSource: source, First: s.first, Last: s.last, Lost: true}})
		}
	}
	return gaps
}

func compareSources(a, b model.EventSource) int {
	return cmp.Or(bytes.Compare(a.Origin[:], b.Origin[:]), cmp.Compare(a.Epoch.Ordinal, b.Epoch.Ordinal), cmp.Compare(a.Epoch.Random, b.Epoch.Random))
}

// Lost counts other nodes' events that could not be copied. If include is not nil, it selects the
// nodes.
func (l *Log) Lost(include func(model.NodeID) bool) (lost uint64) {
	for _, gap := range l.lost() {
		if include == nil || include(gap.Origin) {
			lost += gap.Last - gap.First + 1
		}
	}
	return lost
}

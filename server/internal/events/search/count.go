package search

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/events/eventrecorder"
	"banyan/store/eventlog"
)

// maxClasses limits the groups counted separately, so that an answer fits in one message.
const maxClasses = 10_000

// maxPerClass caps the count that another node may report for one group, so that sums cannot
// overflow.
const maxPerClass = 1 << 48

// Census counts the events that match a query, each once. A reachable node counts its own events.
// For other nodes, the nearest copies are counted.
//
// Visibility depends on context, name and severity, so counts are always grouped by these. Each
// node on the route can then remove what the caller may not see. Only alert transitions may have to
// be checked one by one.
type Census struct {
	*Query
	By    string        // what to group by
	Every time.Duration // length of the time buckets; 0 for one bucket
	Of    string        // numeric field to build a histogram of; empty for none

	Damaged map[model.EventKey]bool // damaged events in this node's log, which are not counted
}

// Tally holds the number of events in each class.
type Tally struct {
	Counts map[model.EventClass]uint64
	Cut    bool // some groups were dropped from the result
}

// add counts events of a class. Beyond maxClasses, new classes are merged, keeping only the
// attributes that decide visibility.
func (t *Tally) add(class model.EventClass, count uint64) {
	if t.Counts == nil {
		t.Counts = map[model.EventClass]uint64{}
	}
	if _, exists := t.Counts[class]; !exists && len(t.Counts) >= maxClasses {
		class = model.EventClass{Context: class.Context, Name: class.Name, Severity: class.Severity, Others: true}
		if _, exists := t.Counts[class]; !exists && len(t.Counts) >= 2*maxClasses {
			t.Cut = true
			return
		}
	}
	t.Counts[class] += count
}

// CountedPart is one node's counts.
type CountedPart struct {
	Tally
	Looked  bool                         // the log was actually scanned
	Sources map[model.EventSource]uint64 // from a peer: per source, the first event number it counted
	least   model.Severity               // the lowest severity that the peer counted
	Err     error
}

// countAnswer is what was counted before the timeout.
type countAnswer struct {
	Tally
	Sources map[model.EventSource]uint64
	Responses
	Missing []MissingNode
	More    uint32 // number of further missing nodes that are not listed by name
	Gaps    []Gap
}

// Run counts, and returns by the timeout. This node counts its own events while the mounted nodes
// count theirs. Whatever nobody counted is then counted from local copies.
func (c *Census) Run(ctx context.Context, timeout time.Duration) countAnswer {
	self, began := c.Node.ID, time.Now()
	mounts := c.Node.remote.Search(c.Query)
	reserve := reserveOf(timeout, len(mounts))
	askCtx, cancel := context.WithDeadline(ctx, began.Add(timeout-reserve))
	defer cancel()
	parts := make([]CountedPart, len(mounts))
	var work sync.WaitGroup
	for i, m := range mounts {
		work.Go(func() { parts[i] = m.count(askCtx, c) })
	}
	own := c.Here(askCtx, eventlog.Scan{Alike: true, Numbers: func(source model.EventSource) uint64 {
		if eventrecorder.IsOf(source.Origin, self) {
			return eventlog.AllNumbers
		}
		return 0
	}})
	work.Wait()
	a, left := countAnswer{}, c.Leftover(mounts, parts)
	left.mergePeers(&a.Tally)

	copiesCtx, cancel := context.WithTimeout(ctx, max(timeout-reserve/3-time.Since(began), reserve*2/3))
	defer cancel()
	copies, err := left.Count(copiesCtx, &a.Tally)
	a.merge(&own.Tally)
	a.Sources = left.Sources(own.Looked, copies)
	a.Responses = Responses{c.withLosses(SearchAnswered), mounts}
	if err = errors.Join(own.Err, err); err != nil {
		a.Here = outcomeOfSearch(err)
	}
	missingCtx, cancel := context.WithTimeout(ctx, max(timeout-reserve/6-time.Since(began), reserve/6))
	defer cancel()
	a.Missing, a.More = c.Missing(missingCtx, &a.Responses, nil)
	a.Gaps = c.gaps(mounts, a.Missing, model.EventPlace{})
	return a
}

// Here counts the events in this node's log that match both the query and q.
func (c *Census) Here(ctx context.Context, q eventlog.Scan) (p CountedPart) {
	sight, left := c.Sight(c.Below), q.Wanted
	q.Search, q.Period = c.Search, c.Every
	q.Alike = q.Alike && c.Of == "" && !strings.HasPrefix(c.By, fieldPrefix)
	q.Pushdown = pushdown(c.Source, c.Name, c.Condition, c.Blind)
	q.Wanted = func(e *model.KeptEvent) bool { return (left == nil || left(e)) && sight.Wanted(e) }
	if c.Where != "" {
		q.Where = sight.Holds
	}
	end, err := c.beginReading(ctx)
	if err != nil {
		return CountedPart{Err: err}
	}
	defer end()
	if c.Damaged == nil {
		c.Damaged = map[model.EventKey]bool{}
	}
	q.Damaged = func(key model.EventKey) { c.Damaged[key] = true }
	p.Looked = true
	p.Err = c.scan(ctx, q, sight, func(e *model.KeptEvent, count uint64) {
		if class, counts := c.classOf(e); counts {
			p.add(class, count)
		}
	})
	if p.Err != nil {
		return CountedPart{Err: p.Err} // a partial count would be mistaken for a complete one
	}
	return p
}

// merge adds the counts of another tally.
func (t *Tally) merge(from *Tally) {
	for class, count := range from.Counts {
		t.add(class, count)
	}
	t.Cut = t.Cut || from.Cut
}

package search

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"banyan/model"
	"banyan/store"
)

// mostClasses is how many sorts of events are counted apart: with more of them an answer would not fit into a message.
const mostClasses = 10_000

// mostOfClass is how many events another node can say to have of one sort: sums of them stay numbers.
const mostOfClass = 1 << 48

// Census counts the events that a search looks for, each once. Of a node that can be reached the events are counted there, and of others what has been copied, where it
// is nearest to them. What somebody may know of depends on context, name and severity: by these events are always counted apart, so that each node on the way takes
// out what whoever asks may not know.
type Census struct {
	*Query
	By    string        // whose values are counted apart
	Every time.Duration // and times of this length; 0 for all
	Of    string        // a field whose numbers are counted by how large they are; empty for none

	Damaged map[model.EventKey]bool // events of this node's log that do not count, since they are not as they were written
}

// Tally is how many events of each class there are.
type Tally struct {
	Counts map[model.EventClass]uint64
	Cut    bool // there were more classes
}

// add counts events of a class. Those that come when there are enough classes are counted together, by what decides who may know of them.
func (t *Tally) add(class model.EventClass, count uint64) {
	if t.Counts == nil {
		t.Counts = map[model.EventClass]uint64{}
	}
	if _, there := t.Counts[class]; !there && len(t.Counts) >= mostClasses {
		class = model.EventClass{Context: class.Context, Name: class.Name, Severity: class.Severity, Others: true}
		if _, there := t.Counts[class]; !there && len(t.Counts) >= 2*mostClasses {
			t.Cut = true
			return
		}
	}
	t.Counts[class] += count
}

// CountedPart is what one node has counted.
type CountedPart struct {
	Tally
	Looked  bool                         // it came to look at events at all
	Sources map[model.EventSource]uint64 // another node: events with this number and above are counted,
	least   model.Severity               // of this severity and above
	Err     error
}

// countAnswer is what was counted in time.
type countAnswer struct {
	Tally
	Sources map[model.EventSource]uint64
	Responses
	Missing []MissingNode
	More    uint32 // nodes that are missing, too, and not named
}

// Run counts, and answers when the time is over at the latest. While others count theirs, this node counts its own; what nobody has counted is counted from copies then.
func (c *Census) Run(ctx context.Context, timeout time.Duration) countAnswer {
	self, began := c.Node.ID, time.Now()
	asking, cancel := context.WithTimeout(ctx, timeout*7/10)
	defer cancel()
	mounts := c.Node.remote.Search(c.Query)
	parts := make([]CountedPart, len(mounts))
	var work sync.WaitGroup
	for i, m := range mounts {
		work.Go(func() { parts[i] = m.count(asking, c) })
	}
	own := c.Here(asking, store.EventScan{Alike: true, Numbers: func(of model.EventSource) uint64 {
		if of.Origin == self {
			return store.AllNumbers
		}
		return 0
	}})
	work.Wait()
	a, left := countAnswer{}, c.Leftover(mounts, parts)
	left.join(&a.Tally)

	copying, cancel := context.WithTimeout(ctx, max(timeout*9/10-time.Since(began), timeout/5))
	defer cancel()
	copies, err := left.Count(copying, &a.Tally)
	a.take(&own.Tally)
	a.Sources = left.Sources(own.Looked, copies)
	a.Responses = Responses{SearchAnswered, mounts}
	if err = errors.Join(own.Err, err); err != nil {
		a.Here = outcomeOfSearch(err)
	}
	looking, cancel := context.WithTimeout(ctx, max(timeout*19/20-time.Since(began), timeout/20))
	defer cancel()
	a.Missing, a.More = c.Missing(looking, &a.Responses, nil)
	return a
}

// Here counts in this node's log, as far as the scan says already what.
func (c *Census) Here(ctx context.Context, q store.EventScan) (p CountedPart) {
	sight, left := c.Sight(c.Below), q.Wanted
	q.EventSearch, q.Period = c.EventSearch, c.Every
	q.Alike = q.Alike && c.Of == "" && !strings.HasPrefix(c.By, fieldPrefix)
	q.Pushdown = pushdown(c.Source, c.Name, c.Condition, c.Blind)
	q.Wanted = func(e *model.KeptEvent) bool { return (left == nil || left(e)) && sight.Wanted(e) }
	if c.Where != "" {
		q.Where = sight.Holds
	}
	if p.Err = c.Reading.Enter(ctx); p.Err != nil {
		return p
	}
	defer c.Reading.Leave()
	if c.Damaged == nil {
		c.Damaged = map[model.EventKey]bool{}
	}
	q.Damaged = func(key model.EventKey) { c.Damaged[key] = true }
	p.Looked = true
	p.Err = c.Log.Kept.Scan(ctx, q, func(e *model.KeptEvent, count uint64) {
		if class, counts := c.classOf(e); counts {
			p.add(class, count)
		}
	})
	if p.Err != nil {
		return CountedPart{Err: p.Err} // a part of them would be taken for all
	}
	return p
}

func (t *Tally) take(from *Tally) {
	for class, count := range from.Counts {
		t.add(class, count)
	}
	t.Cut = t.Cut || from.Cut
}

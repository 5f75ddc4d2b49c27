package server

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

// census counts the events that a search looks for, each once. Of a node that can be reached the events are counted there, and of others what has been copied, where it
// is nearest to them. What somebody may know of depends on context, name and severity: by these events are always counted apart, so that each node on the way takes
// out what whoever asks may not know.
type census struct {
	*search
	by    string        // whose values are counted apart
	every time.Duration // and times of this length; 0 for all
	of    string        // a field whose numbers are counted by how large they are; empty for none

	damaged map[model.EventKey]bool // events of this node's log that do not count, since they are not as they were written
}

// tally is how many events of each class there are.
type tally struct {
	counts map[model.EventClass]uint64
	cut    bool // there were more classes
}

// add counts events of a class. Those that come when there are enough classes are counted together, by what decides who may know of them.
func (t *tally) add(class model.EventClass, count uint64) {
	if t.counts == nil {
		t.counts = map[model.EventClass]uint64{}
	}
	if _, there := t.counts[class]; !there && len(t.counts) >= mostClasses {
		class = model.EventClass{Context: class.Context, Name: class.Name, Severity: class.Severity, Others: true}
		if _, there := t.counts[class]; !there && len(t.counts) >= 2*mostClasses {
			t.cut = true
			return
		}
	}
	t.counts[class] += count
}

// countedPart is what one node has counted.
type countedPart struct {
	tally
	looked  bool                         // it came to look at events at all
	sources map[model.EventSource]uint64 // another node: events with this number and above are counted,
	least   model.Severity               // of this severity and above
	err     error
}

// countAnswer is what was counted in time.
type countAnswer struct {
	tally
	sources map[model.EventSource]uint64
	responses
	missing []missingNode
	more    uint32 // nodes that are missing, too, and not named
}

// run counts, and answers when the time is over at the latest. While others count theirs, this node counts its own; what nobody has counted is counted from copies then.
func (c *census) run(ctx context.Context, timeout time.Duration) countAnswer {
	self, began := c.node.ID, time.Now()
	asking, cancel := context.WithTimeout(ctx, timeout*7/10)
	defer cancel()
	mounts := c.node.remote.Search(c.search)
	parts := make([]countedPart, len(mounts))
	var work sync.WaitGroup
	for i, m := range mounts {
		work.Go(func() { parts[i] = m.count(asking, c) })
	}
	own := c.here(asking, store.EventScan{Alike: true, Numbers: func(of model.EventSource) uint64 {
		if of.Origin == self {
			return store.AllNumbers
		}
		return 0
	}})
	work.Wait()
	a, left := countAnswer{}, c.leftover(mounts, parts)
	left.join(&a.tally)

	copying, cancel := context.WithTimeout(ctx, max(timeout*9/10-time.Since(began), timeout/5))
	defer cancel()
	copies, err := left.count(copying, &a.tally)
	a.take(&own.tally)
	a.sources = left.sources(own.looked, copies)
	a.responses = responses{searchAnswered, mounts}
	if err = errors.Join(own.err, err); err != nil {
		a.here = outcomeOfSearch(err)
	}
	looking, cancel := context.WithTimeout(ctx, max(timeout*19/20-time.Since(began), timeout/20))
	defer cancel()
	a.missing, a.more = c.missing(looking, &a.responses, nil)
	return a
}

// here counts in this node's log, as far as the scan says already what.
func (c *census) here(ctx context.Context, q store.EventScan) (p countedPart) {
	sight, left := c.sight(c.below), q.Wanted
	q.EventSearch, q.Period = c.EventSearch, c.every
	q.Alike = q.Alike && c.where == "" && c.text == "" && c.of == "" && !strings.HasPrefix(c.by, fieldPrefix)
	q.Wanted = func(e *model.KeptEvent) bool { return (left == nil || left(e)) && sight.wanted(e) }
	if c.where != "" {
		q.Where = sight.holds
	}
	if p.err = c.reading.enter(ctx); p.err != nil {
		return p
	}
	defer c.reading.leave()
	if c.damaged == nil {
		c.damaged = map[model.EventKey]bool{}
	}
	q.Damaged = func(key model.EventKey) { c.damaged[key] = true }
	p.looked = true
	p.err = c.log.kept.Scan(ctx, q, func(e *model.KeptEvent, count uint64) {
		if class, counts := c.classOf(e); counts {
			p.add(class, count)
		}
	})
	if p.err != nil {
		return countedPart{err: p.err} // a part of them would be taken for all
	}
	return p
}

func (t *tally) take(from *tally) {
	for class, count := range from.counts {
		t.add(class, count)
	}
	t.cut = t.cut || from.cut
}

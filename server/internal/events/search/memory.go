package search

import (
	"context"
	"slices"
	"sync/atomic"

	"banyan/internal/sys/memlimit"
	"banyan/server/internal/events/eventrecorder"
)

// Limits on the bytes of events that searches hold in memory.
const (
	maxPerSearch            = 32 << 20  // approximate bytes per search, divided among the nodes asked
	minShare                = 64 << 10  // minimum bytes per node
	maxGathered             = 256 << 20 // maximum bytes over all searches, and an eighth of the memory limit
	MostGatheredForConsumer = 16 << 20  // over the searches of one consumer of an export
	eventOverhead           = 300       // overhead per event, besides its texts and values
)

// readingBytes estimates the memory for reading the log: a decompressed block, and the best events
// so far.
const readingBytes = 8 << 20

// spareForReading returns the memory for log reads. It always covers one user's searches, so that a
// slow search blocks nobody.
func spareForReading() int64 { return max(memlimit.Spare(), MostOfPerson*readingBytes) }

// beginReading waits until the search may read the log. While memory is short, fewer may at once.
func (s *Query) beginReading(ctx context.Context) (end func(), err error) {
	if err := s.Reading.Enter(ctx); err != nil {
		return nil, err
	}
	if s.Node.readMemory.Reserve(ctx, readingBytes) != nil {
		s.Reading.Leave()
		return nil, ctx.Err()
	}

	return func() {
		s.Node.readMemory.Release(readingBytes)
		s.Reading.Leave()
	}, nil
}

// memoryBudget is one search's share of the memory for all searches. It never waits for memory,
// since a search with an unresponsive peer would then block all others.
type memoryBudget struct {
	all      *atomic.Int64 // bytes held by all searches
	consumer *atomic.Int64 // bytes held by this consumer's searches; nil for a local user
	own      atomic.Int64
}

// share returns the response size limit for each of the given number of nodes.
func (r *memoryBudget) share(nodes int) int {
	all := maxPerSearch
	if r.consumer != nil {
		all = MostGatheredForConsumer / 2 // the rest is for local events and per-event overhead
	}
	return min(max(all/max(nodes, 1), minShare), eventrecorder.MostFetched)
}

// truncate charges an answer's events to the budget, and truncates the answer where they stop
// fitting. The page ends there, and the next page continues from it. The first event always fits, so
// every page makes progress.
func (r *memoryBudget) truncate(a *branchAnswer) bool {
	if r == nil {
		return false
	}
	for i := range a.Events {
		if fits := r.add(int64(eventOverhead + a.Events[i].Size())); !fits && i > 0 {
			a.through = a.Events[i-1].Place()
			a.Events = slices.Clone(a.Events[:i])
			return true
		}
	}
	return false
}

// add charges bytes, and reports whether they fit.
func (r *memoryBudget) add(size int64) bool {
	r.own.Add(size)
	fits := r.consumer == nil || r.consumer.Add(size) <= MostGatheredForConsumer
	return r.all.Add(size) <= min(maxGathered, memlimit.Size()/8) && fits
}

// release releases the search's memory.
func (r *memoryBudget) release() { r.add(-r.own.Load()) }

package search

import (
	"slices"
	"sync/atomic"

	"banyan/server/internal/eventlog"
)

// How many bytes of events searches gather.
const (
	mostOfSearch            = 32 << 20  // from all nodes that are asked for one, about; each may answer with its share
	leastShare              = 64 << 10  // and with so many at least
	mostGathered            = 256 << 20 // in all searches together
	MostGatheredForConsumer = 16 << 20  // in those of one consumer of an export
	keptBytes               = 300       // that an event takes besides its texts and values
)

// searchRoom is what one search takes of the memory that there is for all of them. It waits for nobody, since somebody who is silent would keep the room from all others.
type searchRoom struct {
	all      *atomic.Int64 // bytes that all searches hold
	consumer *atomic.Int64 // and those of the same consumer; nil where a person has asked
	own      atomic.Int64
}

// share is how many bytes each of so many nodes may answer with.
func (r *searchRoom) share(nodes int) int {
	all := mostOfSearch
	if r.consumer != nil {
		all = MostGatheredForConsumer / 2 // the rest is for this node's own events, and for what all take besides their bytes
	}
	return min(max(all/max(nodes, 1), leastShare), eventlog.MostFetched)
}

// cut counts the events of an answer. Where there is no room for all of them the others are left out, and the answer ends before them: the page ends there, too, and the next one
// goes on behind it. One event always has room, so that each page comes further.
func (r *searchRoom) cut(a *branchAnswer) bool {
	if r == nil {
		return false
	}
	for i := range a.Events {
		if fits := r.add(int64(keptBytes + a.Events[i].Size())); !fits && i > 0 {
			a.Events, a.through = slices.Clone(a.Events[:i]), a.Events[i-1].Place()
			return true
		}
	}
	return false
}

// add counts bytes, and reports whether there is room for them.
func (r *searchRoom) add(size int64) bool {
	r.own.Add(size)
	fits := r.consumer == nil || r.consumer.Add(size) <= MostGatheredForConsumer
	return r.all.Add(size) <= mostGathered && fits
}

// leave gives back the room.
func (r *searchRoom) leave() { r.add(-r.own.Load()) }

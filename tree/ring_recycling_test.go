package tree

import (
	"math"
	"runtime"
	"testing"
	"time"
)

func TestChunksOfABacklogAreReusedOrCollected(t *testing.T) {
	const backlog = 10 * maxSpare
	r := ring{keepFor: time.Hour, maxChunks: 4 * backlog}
	seen := map[*chunk]bool{}
	fill := func(read uint64) {
		c := r.current(0, func() (first, held uint64) { return read, math.MaxUint64 }, nil)
		c.filled.Store(chunkSamples)
		r.head.Add(chunkSamples)
		seen[c] = true
	}

	for range 3 {
		read := r.head.Load()
		for range backlog {
			fill(read)
		}
		fill(r.head.Load())
	}
	if len(seen) > backlog+keepChunks {
		t.Errorf("three backlogs of %d chunks took %d", backlog, len(seen))
	}

	clear(seen)
	runtime.GC()
	kept := 0
	for r.recycled() != nil {
		kept++
	}
	if kept > maxSpare {
		t.Errorf("%d unused chunks outlast a collection", kept)
	}
}

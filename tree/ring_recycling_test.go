package tree

import (
	"math"
	"runtime"
	"testing"
	"time"

	"banyan/model"
)

func TestChunksOfABacklogAreReusedOrCollected(t *testing.T) {
	const backlog = 10 * maxSpare
	r := ring{keepFor: time.Hour, maxChunks: 4 * backlog}
	seen := map[*chunk]bool{}
	fill := func(read uint64) {
		c := r.writable(0, func() (first, held uint64) { return read, math.MaxUint64 }, nil)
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

func TestChunksWithStringsAreRecycledEmpty(t *testing.T) {
	tr := New(Config{})
	puts := []Put{put(1, "/a", schemaOf("probe", model.TypeFloat64, model.TypeString))}
	tr.Apply(puts, nil)
	number, text := puts[0].Slots.First, puts[0].Slots.First+1

	seen := map[*[chunkSamples]model.Value]bool{}
	var batch Batch
	for round := range 4 * keepChunks {
		batch.Reset()
		for i := range chunkSamples {
			if i == round {
				batch.Add(text, model.Sample{Value: model.String("up")})
			} else {
				batch.Add(number, good(1, 1))
			}
		}
		tr.Publish(&batch)

		boxed := tr.ring.chunks[len(tr.ring.chunks)-1].boxed.Load()
		seen[boxed] = true
		for i, value := range boxed {
			if value.IsNone() == (i == round) {
				t.Fatalf("round %d has %v at %d", round, value, i)
			}
		}
	}
	if len(seen) > keepChunks {
		t.Errorf("%d columns were allocated", len(seen))
	}
}

package tree

import (
	"testing"
	"time"

	"banyan/model"
)

// A publisher's share of the ring is counted correctly in reused chunks too. Otherwise its limit
// would soon be meaningless.
func TestShareInUsedChunks(t *testing.T) {
	var r ring
	var neighbour, other Share
	neighbour.Bound(1 << 40)
	wanted := func() (first, held uint64) { return r.head.Load(), r.head.Load() }
	for round := range 5 * keepChunks {
		c := r.writable(0, wanted, &neighbour)
		c.charge(&neighbour, chunkSamples-1)
		if round == 0 {
			c.charge(&other, 1)
		}
		c.filled.Store(chunkSamples)
		r.head.Add(chunkSamples)
	}
	if want := int64(len(r.chunks) * (chunkSamples - 1)); neighbour.held != want || other.held != 0 {
		t.Errorf("of one publisher %d samples are counted, %d are there; of another %d, and none is", neighbour.held, want, other.held)
	}
	for _, c := range r.chunks {
		if len(c.usage) != 1 {
			t.Errorf("a chunk counts samples of %d publishers, and has those of one", len(c.usage))
		}
	}
}

// A reader that stalls for ten seconds is lapped, unless it holds the ring. After 30 s it is lapped too.
func TestHold(t *testing.T) {
	for _, c := range []struct {
		holds   bool
		seconds int
		lapped  bool
	}{{false, 10, true}, {true, 10, false}, {true, 32, true}} {
		now := time.Unix(1000, 0)
		tr := New(Config{Now: func() time.Time { return now }})
		tr.Apply([]Put{put(1, "/d", schemaOf("one", model.TypeFloat64))}, nil)
		reader := tr.NewReader()
		if c.holds {
			reader.Hold()
		}
		var b Batch
		for range 4 * chunkSamples {
			b.Add(0, model.Sample{Value: model.Float64(1)})
		}
		for range c.seconds {
			tr.Publish(&b)
			now = now.Add(time.Second)
		}
		if run, _ := reader.Next(); run.Lapped != c.lapped {
			t.Errorf("%+v: lapped is %v", c, run.Lapped)
		}
		reader.Close()
	}
}

// A burst after a quiet minute begins in a chunk that is old, although its unread samples are not.
func TestHoldAfterAQuietTime(t *testing.T) {
	now := time.Unix(1000, 0)
	tr := New(Config{Now: func() time.Time { return now }})
	tr.Apply([]Put{put(1, "/d", schemaOf("one", model.TypeFloat64))}, nil)
	var b Batch
	b.Add(0, model.Sample{Value: model.Float64(1)})
	tr.Publish(&b)
	reader := tr.NewReader()
	defer reader.Close()
	reader.Hold()
	now = now.Add(time.Minute)
	for range 2 * keepChunks * chunkSamples {
		b.Add(0, model.Sample{Value: model.Float64(2)})
	}
	tr.Publish(&b)
	if run, _ := reader.Next(); run.Lapped {
		t.Error("the reader was lapped")
	}
}

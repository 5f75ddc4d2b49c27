package subscription

import (
	"slices"
	"testing"

	"banyan/model"
	"banyan/proto"
	"banyan/tree"
)

// Up-to-date followers of one view share the encoded bytes of a whole chunk, but one that lacks a
// definition does not.
func TestWholeChunksAreShared(t *testing.T) {
	f := newFixture(t)
	f.put("/a")
	v := NewView(f.tree, model.Root, part{})
	one, two, three := v.NewFollower(Start{}), v.NewFollower(Start{}), v.NewFollower(Start{})
	for _, follower := range []*Follower{one, two, three} {
		defer follower.Close()
		f.drain(follower)
	}
	f.put("/b")
	f.drain(one)
	f.drain(two)
	f.publish("/a", "load", 4000)
	f.publish("/b", "load", 96+4096)
	first, _ := one.Samples()
	second, _ := two.Samples()
	third, _ := three.Samples()
	if first.Samples != 4096 || &first.Encoded[0] != &second.Encoded[0] {
		t.Errorf("%d and %d samples in different bytes", first.Samples, second.Samples)
	}
	if third.Samples != 4000 {
		t.Errorf("%d samples were told to one that has not the definition, want 4000", third.Samples)
	}
	if got := f.drain(three); !slices.Contains(got.values, int64(f.last)) || len(got.values) > 4097 {
		t.Errorf("then it was told %d", len(got.values))
	}
}

// A published batch that spans two chunks of the ring stays one batch, unless something must be sent
// between its parts.
func TestEndOfAChunkCutsNoBatch(t *testing.T) {
	for _, c := range []struct {
		name    string
		between func(f *fixture, first uint64) // before the samples from a position on are asked for
		batches []int
	}{
		{"nothing between", func(*fixture, uint64) {}, []int{3000}},
		{"something is stale up to a place behind the end", func(f *fixture, first uint64) {
			f.tree.SetOverlay(tree.Overlay{Path: model.MustPath("/a"), Since: 1, Before: first + 2500})
		}, []int{1096, 1404, 500}},
		{"more than a message may have", func(f *fixture, _ uint64) { f.publish("/a", "load", 5193) }, []int{1096, 4096, 3001}},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFixture(t)
			f.put("/a")
			v := NewView(f.tree, model.Root, part{})
			one, two := v.NewFollower(Start{}), v.NewFollower(Start{})
			defer one.Close()
			defer two.Close()
			f.publish("/a", "load", 3000)
			f.drain(one)
			f.drain(two)
			first := f.tree.Head()
			f.publish("/a", "load", 3000)
			c.between(f, first)
			one.Overlays()
			two.Overlays()
			value := int64(f.last) - int64(f.tree.Head()-first)
			for i, want := range c.batches {
				batch, _ := one.Samples()
				if shared, _ := two.Samples(); batch.Samples != want || i == 0 && &shared.Encoded[0] != &batch.Encoded[0] {
					t.Fatalf("batch %d has %d samples, want %d; the other follower's has %d", i, batch.Samples, want, shared.Samples)
				}
				var columns proto.Samples
				if err := columns.Decode(batch.Encoded); err != nil {
					t.Fatal(err)
				}
				for j := range columns.Bits {
					value++
					if int64(columns.Bits[j]) != value || int64(columns.Source[j]) != value {
						t.Fatalf("batch %d: sample %d is %d of %d, want %d", i, j, columns.Bits[j], columns.Source[j], value)
					}
				}
			}
			if _, some := one.Samples(); some {
				t.Error("there is more than was published")
			}
		})
	}
}

package peering

import (
	"fmt"
	"testing"
	"testing/synctest"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/tree"
)

// churned adds and removes contexts for some rounds on a mount limited to 1 MiB, and returns the
// first refusal. After each round, the consumer publishes the given number of its own samples to
// advance its ring.
func churned(t *testing.T, rounds, samples int) error {
	t.Helper()
	hq, c := victim(t)
	c.mirror.Bound(1 << 20)
	hq.put("/own")
	own, _ := hq.tree.Lookup(model.MustPath("/own"))
	tell(t, c, schemaFrame(probeSchema))
	var before []*linkv1.Definition
	number := uint64(0)
	for range rounds {
		d := deltaOf("/a", "/b", "/c")
		for _, def := range d.Definitions {
			number++
			def.Number, def.Change, def.Defined, def.Path = number, number, number, fmt.Sprintf("/x%d", number)
		}
		for _, def := range before {
			d.Removals = append(d.Removals, &linkv1.Removal{Number: def.GetNumber(), Change: number, Path: def.GetPath()})
		}
		before = d.Definitions
		if err := send(c, deltaIn(d)); err != nil {
			return err
		}
		var b tree.Batch
		for i := range samples {
			b.Add(own.Slots.First, model.Sample{Value: model.Float64(float64(i)), Source: 1})
		}
		hq.tree.Publish(&b)
	}
	return nil
}

// Removed contexts leave slots that cannot be reused until the ring advances. They count towards the
// limit, even if each delta removes as much as it adds.
func TestComingAndGoingIsCounted(t *testing.T) {
	if err := churned(t, 2000, 1); model.KindOf(err) != model.KindExhausted {
		t.Errorf("6,000 contexts that came and went, one after the other, in a mount of 1 MiB: %v", err)
	}
}

// A mount with constant churn does not fill up: removed contexts stop counting once the ring has
// advanced, even if others were removed since.
func TestComingAndGoingForLong(t *testing.T) {
	needs.Time(t)
	if err := churned(t, 2000, 1000); err != nil {
		t.Error(err)
	}
}

// A stalled reader makes the sample ring grow. One mount's samples grow it only up to the mount's
// limit, and the node's own up to the ring's capacity.
func TestMountsShareOfTheRing(t *testing.T) {
	synctest.Test(t, mountsShareOfTheRing) // time stands still, so that nothing leaves the ring by its age
}

func mountsShareOfTheRing(t *testing.T) {
	hq, c := victim(t)
	c.mirror.Bound(4 << 20)
	hq.put("/own")
	own, _ := hq.tree.Lookup(model.MustPath("/own"))
	tell(t, c, schemaFrame(probeSchema))
	if err := send(c, deltaIn(deltaOf("/a", "/b", "/c"))); err != nil {
		t.Fatal(err)
	}
	shown, _ := hq.tree.Lookup(model.MustPath("/m/a"))
	c.mirror.keys.set(1, shown.Slots)
	lags := hq.tree.NewReader()
	defer lags.Close()
	holds := func() (samples int) {
		head := hq.tree.Head()
		for at := head; at > 1 && hq.tree.Holds(at-1); at-- {
			samples++
		}
		return samples
	}
	s := proto.Samples{}
	for i := range 4096 {
		s.Keys, s.Bits, s.Source = append(s.Keys, 1), append(s.Bits, uint64(i)), append(s.Source, 1)
	}
	encoded := s.Append(nil)
	for i := range uint64(200) {
		if err := c.receiveSamples(nil, encoded, i); err != nil {
			t.Fatal(err)
		}
	}
	if got := holds(); got > 4<<20/tree.SampleCost+2*4096 || got < 64<<10 {
		t.Errorf("the ring holds %d samples of a mount that may take 4 MiB", got)
	}
	var b tree.Batch
	for i := range 4096 {
		b.Add(own.Slots.First, model.Sample{Value: model.Float64(float64(i)), Source: 1})
	}
	for range 200 {
		hq.tree.Publish(&b)
	}
	if got := holds(); got < 200*4096 {
		t.Errorf("the ring holds %d samples where the node's own are %d", got, 200*4096)
	}
}

func TestMirrorsShareEqualSchemas(t *testing.T) {
	first, other := &model.Schema{Hash: model.SchemaHash{0xfe, 1}}, &model.Schema{Hash: model.SchemaHash{0xfe, 2}}
	first = shareSchema(first)
	if shareSchema(&model.Schema{Hash: first.Hash}) != first || shareSchema(other) == first {
		t.Error("schemas are not shared by their hashes")
	}
}

package archive

import (
	"slices"
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/ship"
	"banyan/tree"
)

func TestLateReadingOfACopyIsConvertedOnce(t *testing.T) {
	r := newRig(t)
	at, began := model.MustPath("/site/meter"), r.now()
	var key Key
	for i, unit := range []string{"W", "kW"} {
		schema := ports(1, unit)
		r.cfg.Tree.Apply([]tree.Put{{ID: contextID(9), Path: at, Schema: schema, Route: tree.Route{{Name: "site"}}}}, nil)
		c, _ := r.cfg.Tree.Lookup(at)
		key = KeyOf(&c, &schema.Variables[0])
		r.must(r.Append(t.Context(), []Addition{{Key: &key, Points: []Point{sampleAt(began+int64(i)*2000, []float64{1000, 3}[i])}}}))
	}
	r.clock.Add(3000)
	r.must(r.InsertCopied(t.Context(), []Addition{{Key: &key, Points: []Point{sampleAt(began+1000, 2)}}}))
	want := []Point{sampleAt(began, 1), sampleAt(began+1000, 2), sampleAt(began+2000, 3)}
	if got := r.result(key, Range{From: 1, Until: began + 2001, Limit: 10}).Points; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestLeaderKnowsWhatItsFollowersHave(t *testing.T) {
	c := newMembers(t)
	a, b := c.add(ship.Leader), c.add(ship.Follower)
	a.Replica().SetMembers([]string{b.file})
	c.record(a, 1000, 1, 2)
	c.pull(b, a, true)
	copied := c.now
	want, err := b.Replica().Want(t.Context())
	b.must(err)
	a.Replica().NewAsker().Asked(want)
	c.record(a, 1000, 3)
	if a.Replica().CopiedUntil() != copied {
		t.Errorf("got %d, want %d", a.Replica().CopiedUntil(), copied)
	}
	c.record(a, 60_000, 4)
	if a.Replica().CopiedUntil() != c.now-10_000 {
		t.Error("a member that hangs holds up the sinks")
	}
}

package tree

import (
	"testing"

	"banyan/model"
)

// TestStaleSinceIgnoresALateArrival covers a late sample from before its owner's restart, as when a
// provider resends it after this node's restart.
func TestStaleSinceIgnoresALateArrival(t *testing.T) {
	const restarted, lost = 100, 200
	for quality, want := range map[model.Quality]model.Time{model.QualityGood: lost, model.QualityStale: restarted} {
		live, path := New(Config{}), model.MustPath("/site/pump")
		schema := &model.Schema{Kind: "pump", Variables: []model.Variable{{Name: "speed", Type: model.TypeFloat64}}}
		live.Apply([]Put{{ID: model.ContextID{Number: 1}, Path: path, Schema: schema}}, nil)
		c, _ := live.Lookup(path)

		var b Batch
		b.Add(c.Slots.First, model.Sample{Value: model.Float64(1), Quality: quality, Source: 50, Owner: 50})
		live.SetOverlay(Overlay{Path: path.Parent(), Since: restarted, Before: live.Publish(&b)})
		live.SetOverlay(Overlay{Path: path.Parent(), Since: lost})

		if r, _ := live.Read(model.Address{Path: path, Name: "speed"}); r.Since != want {
			t.Errorf("a sample that arrived %v is stale since %d, want %d", quality, r.Since, want)
		}
	}
}

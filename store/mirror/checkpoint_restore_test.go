package mirror_test

import (
	"testing"

	"banyan/model"
	"banyan/store/mirror"
	"banyan/tree"
)

func TestLargeMirrorsAreRestoredBehindLiveValues(t *testing.T) {
	m := newMirrored(t)
	c := &checkpointed{m, mirror.NewCheckpoint(mirror.CheckpointConfig{Mirrors: m.Mirrors(), Tree: m.tree}), m.create(ownPath, m.schema)}
	c.publish(ownPath, 0, model.Float64(1))
	for i, name := range []string{"/quiet", "/live", "/changed"} {
		m.receive(name, uint64(i+1), 0, remoteState(3))
		c.publish(mountPath.String()+name, 0, model.Float64(1))
		c.publish(mountPath.String()+name, 1, model.String("old"))
	}
	m.mirror.Flush()
	c.checkpoint.Save()

	c.mirrored = m.restart()
	c.checkpoint = mirror.NewCheckpoint(mirror.CheckpointConfig{Mirrors: c.Mirrors(), Tree: c.tree})
	expect := func(path string, variable int, value model.Value, quality model.Quality) {
		t.Helper()
		r, _ := c.tree.Read(model.Address{Path: model.MustPath(path), Name: m.schema.Variables[variable].Name})
		if !r.Sample.Value.Equal(value) || r.Sample.Quality != quality {
			t.Errorf("%s:%s is %v, %v; want %v, %v", path, r.Name, r.Sample.Value, r.Sample.Quality, value, quality)
		}
	}

	c.checkpoint.RestoreSome(3*len(m.schema.Variables) - 1)
	expect(ownPath, 0, model.Float64(1), model.QualityStale)
	expect("/sites/berlin/quiet", 0, model.Value{}, model.QualityNotRead)

	c.publish("/sites/berlin/live", 0, model.Float64(2))
	outdated, _ := c.tree.Lookup(model.MustPath("/sites/berlin/changed"))
	c.receive("/changed", 3, 5, remoteState(4))
	var late tree.Batch
	late.Add(outdated.Slots.First, model.Sample{Value: model.Float64(1)})
	c.tree.Backfill(&outdated, &late)

	c.checkpoint.RestoreRest(t.Context())
	expect("/sites/berlin/quiet", 0, model.Float64(1), model.QualityStale)
	expect("/sites/berlin/live", 0, model.Float64(2), model.QualityGood)
	expect("/sites/berlin/live", 1, model.String("old"), model.QualityStale)
	expect("/sites/berlin/changed", 0, model.Value{}, model.QualityNotRead)
}

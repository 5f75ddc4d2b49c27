package mirror_test

import (
	"strings"
	"testing"

	"banyan/model"
	wire "banyan/proto"
	"banyan/store/internal/sqlite"
	"banyan/store/mirror"
)

func TestLastValuesAreCompressedOnlyWhenAllowed(t *testing.T) {
	text := model.String(strings.Repeat("up ", 200))
	for _, allowed := range []bool{false, true} {
		m := newMirrored(t)
		m.create(ownPath, m.schema)
		c := &checkpointed{mirrored: m, checkpoint: mirror.NewCheckpoint(mirror.CheckpointConfig{Mirrors: m.Mirrors(), Tree: m.tree})}
		c.checkpoint.CompressWhen(func() bool { return allowed })
		c.publish(ownPath, 1, text)
		c.checkpoint.Save()

		var body []byte
		if err := m.Mirrors().Values().Session().Query(sqlite.ScanInto(&body), "SELECT body FROM samples"); err != nil {
			t.Fatal(err)
		}
		var saved wire.Samples
		isPlain := saved.Decode(body) == nil
		if isPlain == allowed || allowed && len(body) > 150 {
			t.Errorf("allowed %v: the body has %d bytes, and is plain: %v", allowed, len(body), isPlain)
		}

		m = m.restart()
		mirror.NewCheckpoint(mirror.CheckpointConfig{Mirrors: m.Mirrors(), Tree: m.tree}).Restore()
		if got, err := m.tree.Read(model.Address{Path: model.MustPath(ownPath), Name: "state"}); !got.Sample.Value.Equal(text) {
			t.Errorf("allowed %v: restored %v, %v", allowed, got.Sample, err)
		}
	}
}

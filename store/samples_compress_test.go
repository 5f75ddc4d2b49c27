package store

import (
	"strings"
	"testing"

	"banyan/model"
	wire "banyan/proto"
)

func TestLastValuesAreCompressedOnlyWhenAllowed(t *testing.T) {
	text := model.String(strings.Repeat("up ", 200))
	for _, allowed := range []bool{false, true} {
		m := newMirrored(t)
		m.create(ownPath, m.schema)
		c := &checkpointed{mirrored: m, checkpoint: NewCheckpoint(CheckpointConfig{Store: m.Store, Tree: m.tree})}
		c.checkpoint.CompressWhen(func() bool { return allowed })
		c.publish(ownPath, 1, text)
		c.checkpoint.save()

		var body []byte
		if err := m.values.session.query(scanInto(&body), "SELECT body FROM samples"); err != nil {
			t.Fatal(err)
		}
		var saved wire.Samples
		isPlain := saved.Decode(body) == nil
		if isPlain == allowed || allowed && len(body) > 150 {
			t.Errorf("allowed %v: the body has %d bytes, and is plain: %v", allowed, len(body), isPlain)
		}

		m = m.restart()
		NewCheckpoint(CheckpointConfig{Store: m.Store, Tree: m.tree}).Restore()
		if got, err := m.tree.Read(model.Address{Path: model.MustPath(ownPath), Name: "state"}); !got.Sample.Value.Equal(text) {
			t.Errorf("allowed %v: restored %v, %v", allowed, got.Sample, err)
		}
	}
}

func FuzzDecodeBody(f *testing.F) {
	samples := wire.Samples{Keys: make([]uint32, 50), Bits: make([]uint64, 50), Source: make([]model.Time, 50), Owner: make([]model.Time, 50)}
	f.Add(samples.Append(nil))
	f.Add(appendCompressed(nil, samples.Append(nil)))
	f.Fuzz(func(t *testing.T, body []byte) {
		var decoded, again wire.Samples
		if decodeBody(body, &decoded) != nil {
			return
		}
		plain := decoded.Append(nil)
		err := decodeBody(appendCompressed([]byte("row"), plain)[len("row"):], &again)
		if err != nil || len(again.Keys) != len(decoded.Keys) {
			t.Errorf("%d samples came back as %d: %v", len(decoded.Keys), len(again.Keys), err)
		}
	})
}

package store

import (
	"banyan/model"
	wire "banyan/proto"
	"banyan/tree"
)

// Restore publishes the saved values of contexts that still have the same schema, and deletes the
// others. It returns the number of samples. The values in an unreadable file are lost.
func (c *Checkpoint) Restore() (samples int) {
	own := c.cfg.Store.values
	own.io.Lock()
	defer own.io.Unlock()
	if own.session != nil {
		n, err := c.restore(own.session, model.Root)
		samples += n
		if err != nil {
			own.log.Warn("last values cannot be read", "error", err)
		}
	}
	for _, m := range c.cfg.Store.mirrors.all() {
		n, err := c.restoreMirror(m)
		samples += n
		if err != nil {
			m.log.Warn("last values cannot be read", "error", err)
		}
	}
	// The values just restored need not be saved again.
	c.since = c.cfg.Tree.Head()
	return samples
}

func (c *Checkpoint) restoreMirror(m *Mirror) (int, error) {
	m.io.Lock()
	defer m.io.Unlock()
	m.reopen()
	if m.session == nil {
		return 0, nil
	}
	return c.restore(m.session, *m.path.Load())
}

// restore publishes the samples of one file, whose paths are relative to path.
func (c *Checkpoint) restore(s *session, path model.Path) (restored int, err error) {
	var batch tree.Batch
	var packed wire.Samples
	err = readSamples(s, func(row *sampleRow) bool {
		whole, err := path.Join(row.path)
		if err != nil {
			return false
		}
		at, there := c.cfg.Tree.Lookup(whole)
		unchanged := there && at.ID == row.id && at.Schema.Hash == row.schema
		if !unchanged || packed.Decode(row.body) != nil {
			return false
		}
		addStale(&batch, &packed, &at)
		if len(batch.Slots) >= wire.MaxSamples {
			restored += len(batch.Slots)
			c.cfg.Tree.Publish(&batch)
			batch.Reset()
		}
		return true
	})
	restored += len(batch.Slots)
	c.cfg.Tree.Publish(&batch)
	return restored, err
}

// addStale appends a context's restored samples, marking good ones as stale.
func addStale(batch *tree.Batch, packed *wire.Samples, at *tree.Context) {
	boxed := packed.Boxed
	for i, key := range packed.Keys {
		if key == 0 || key > at.Slots.Count {
			continue
		}
		variable := &at.Schema.Variables[key-1]
		sample := model.Sample{Source: packed.Source[i], Owner: packed.Owner[i]}
		code := uint16(0)
		if len(packed.Quality) > 0 {
			code = packed.Quality[i]
		}
		for len(boxed) > 0 && boxed[0].Index < i {
			boxed = boxed[1:]
		}
		switch {
		case code&tree.NoValue != 0:
		case variable.Type.IsScalar():
			sample.Value = model.Scalar(variable.Type, packed.Bits[i])
		case len(boxed) > 0 && boxed[0].Index == i && boxed[0].Value.Type() == variable.Type:
			sample.Value = boxed[0].Value
		}
		sample.Quality = model.QualityFromCode(code &^ tree.NoValue)
		if sample.Quality.Level == model.Good {
			sample.Quality = model.QualityStale
		}
		batch.Add(at.Slots.First+tree.Slot(key-1), sample)
	}
}

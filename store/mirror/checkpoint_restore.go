package mirror

import (
	"context"
	"math"

	"banyan/model"
	wire "banyan/proto"
	"banyan/store/internal/sqlite"
	"banyan/tree"
)

// Restore publishes the saved values of contexts that still have the same schema, and deletes the
// others. It returns the number of samples. The values in an unreadable file are lost.
func (c *Checkpoint) Restore() (samples int) { return c.RestoreSome(math.MaxInt) }

// RestoreSome is Restore for the local values, and for mirrors up to the given total number of
// variables. It leaves the other mirrors to RestoreRest; until then their variables are "not read",
// and Tree.AwaitLoaded blocks.
func (c *Checkpoint) RestoreSome(variables int) (samples int) {
	c.loadedThrough = c.cfg.Tree.ChangeHead()
	samples = c.restoreOwn()
	for _, m := range c.cfg.Mirrors.all() {
		if m.loaded > variables {
			c.unrestored = append(c.unrestored, m)
			continue
		}
		variables -= m.loaded
		samples += c.restoreMirror(context.Background(), m)
	}
	if len(c.unrestored) > 0 {
		c.restored = c.cfg.Tree.BeginLoading()
	}

	// The values just restored need not be saved again.
	c.since = c.cfg.Tree.Head()
	return samples
}

// RestoreRest restores the mirrors that RestoreSome left, until ctx ends. The node may be serving: a
// value that has arrived meanwhile is not replaced.
func (c *Checkpoint) RestoreRest(ctx context.Context) (samples int) {
	for _, m := range c.unrestored {
		if ctx.Err() == nil {
			samples += c.restoreMirror(ctx, m)
		}
	}
	if len(c.unrestored) > 0 && ctx.Err() == nil {
		c.restored()
	}
	c.unrestored = nil
	return samples
}

func (c *Checkpoint) restoreOwn() int {
	own := c.cfg.Mirrors.values
	own.io.Lock()
	defer own.io.Unlock()
	if own.session == nil {
		return 0
	}

	samples, err := c.restore(context.Background(), own.session, model.Root)
	if err != nil {
		own.log.Warn("last values cannot be read", "error", err)
	}
	return samples
}

func (c *Checkpoint) restoreMirror(ctx context.Context, m *Mirror) int {
	m.io.Lock()
	defer m.io.Unlock()
	m.reopen()
	if m.session == nil {
		return 0
	}

	samples, err := c.restore(ctx, m.session, *m.path.Load())
	if err != nil {
		m.log.Warn("last values cannot be read", "error", err)
	}
	return samples
}

// restore publishes the samples of one file, whose paths are relative to path.
func (c *Checkpoint) restore(ctx context.Context, s *sqlite.Session, path model.Path) (restored int, err error) {
	var batch tree.Batch
	var packed wire.Samples
	err = readSamples(s, func(row *sampleRow) (wanted bool) {
		fullPath, err := path.Join(row.path)
		if err != nil {
			return false
		}

		current, there := c.cfg.Tree.Lookup(fullPath)
		switch same := there && current.ID == row.id && current.Schema.Hash == row.schema; {
		case !same:
			return false
		case current.Change > c.loadedThrough, ctx.Err() != nil: // a provider may have discarded the samples with its change
			return true
		case decodeBody(row.body, &packed) != nil:
			return false
		}

		batch.Reset()
		addStale(&batch, &packed, &current)
		c.cfg.Tree.Backfill(&current, &batch)
		restored += len(batch.Slots)
		return true
	})
	return restored, err
}

// addStale appends a context's restored samples, marking good ones as stale.
func addStale(batch *tree.Batch, packed *wire.Samples, target *tree.Context) {
	boxed := packed.Boxed
	for i, key := range packed.Keys {
		if key == 0 || key > target.Slots.Count {
			continue
		}
		variable := &target.Schema.Variables[key-1]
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
		batch.Add(target.Slots.First+tree.Slot(key-1), sample)
	}
}

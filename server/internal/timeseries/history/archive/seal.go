package archive

import (
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/journal"
)

const (
	// maxSealed is the largest buffer that goes into a segment, where a read gets all of it at once.
	// A larger one fills many blocks, so the table costs it little.
	maxSealed = 256 << 10
	// minSealedRetention keeps out the series that expire before their next segment is written.
	minSealedRetention = 2 * time.Hour
	// rowsAtOnce is how many series a transaction changes in the table ends alone.
	rowsAtOnce = 2048
	// placedAtOnce is how many it looks up or adds. It writes most pages of an index for any number of new ones.
	placedAtOnce = 8192
)

// placed is a series that has a row, and so a place in a segment.
type placed struct {
	of        *series
	id, class int64
	bytes     int
}

// classOf keeps apart the series that are expected to leave their segment at different times.
func classOf(key Key, retention time.Duration) int64 {
	class := retention.Milliseconds() << 1
	if key.IsCopy() { // it may be purged
		class |= 1
	}
	return class
}

func retentionOf(class int64) int64 { return class >> 1 }

// seal moves buffers into new segments, and returns those that have to be merged into the table.
func (a *Archive) seal(ctx context.Context, list []*series) (rest []*series, err error) {
	if !a.segmented.Load() || len(list) < a.filing.minSeries {
		return list, nil
	}

	err = a.inTurn(ctx, func(*disk.DB) error {
		var all []placed
		for some := range slices.Chunk(list, placedAtOnce) {
			if all, rest, err = a.place(ctx, some, all, rest); err != nil {
				return err
			}
		}
		slices.SortStableFunc(all, func(a, b placed) int { return cmp.Or(cmp.Compare(a.class, b.class), cmp.Compare(a.id, b.id)) })

		for limit := int(min(16<<20, a.Budget()/32)); len(all) > 0; {
			n := segmentLength(all, limit)
			left, err := a.sealSome(ctx, all[:n])
			if err != nil {
				return err
			}
			all, rest = all[n:], append(rest, left...)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return rest, a.withDisk(ctx, true, func() error {
		slices.SortFunc(rest, byNumber)
		return nil
	})
}

// place appends each of some series to one of two lists. Those for segments get a row if they have none.
func (a *Archive) place(ctx context.Context, list []*series, all []placed, rest []*series) ([]placed, []*series, error) {
	began, settings := time.Now(), a.settings.Load()
	err := a.transact(ctx, func(ctx context.Context, tx *disk.Tx) error {
		tx.KeepsRows = true
		for _, s := range list {
			a.mu.Lock()
			key := s.key.unpack()
			buffer := codec.NewBuffer(s.buffer)
			bytes := len(s.buffer)
			plain := bytes > 0 && !s.displaced && a.retyped(key) == nil
			a.mu.Unlock()

			retention := settings.RuleOf(key).Retention
			isBrief := retention > 0 && retention < minSealedRetention
			if !plain || isBrief || bytes > maxSealed {
				rest = append(rest, s)
				continue
			}
			row, err := tx.Row(ctx, key, buffer.Next(key.Type))
			if err != nil {
				return err
			}
			all = append(all, placed{s, row.ID, classOf(key, retention), bytes})
		}
		return nil
	})
	if err == nil {
		err = a.rest(ctx, time.Since(began))
	}
	return all, rest, err
}

// segmentLength returns how many of some ordered series make a segment, whose buffers have about limit bytes at most.
func segmentLength(all []placed, limit int) (n int) {
	first := all[0]
	for bytes := 0; n < len(all) && all[n].class == first.class && disk.Shard(all[n].id) == disk.Shard(first.id); n++ {
		if bytes > limit && n >= minSegment {
			break
		}
		bytes += all[n].bytes
	}
	return n
}

// sealed is a buffer on its way into a segment.
type sealed struct {
	placed
	key packedKey
	disk.Snapshot
	units  []UnitSince
	stored bool
}

// sealSome writes one segment, and returns the series that it has not stored.
func (a *Archive) sealSome(ctx context.Context, list []placed) (rest []*series, err error) {
	all := make([]sealed, len(list))
	for i := range list {
		all[i].placed = list[i]
	}
	if len(list) >= a.filing.minSeries {
		err = a.watch(ctx, func() error { return a.writeSealed(ctx, all) })
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	for i := range all {
		if all[i].of.transit == sealing {
			all[i].of.transit = resting
		}
		if !all[i].stored {
			rest = append(rest, all[i].of)
		}
	}
	return rest, err
}

func (a *Archive) writeSealed(ctx context.Context, all []sealed) error {
	a.mu.Lock()
	for i := range all {
		s := all[i].of
		a.endRun(s)
		if s.transit == resting {
			s.transit = sealing
		}
		all[i].key, all[i].Snapshot = s.key, s.snapshot()
	}
	a.mu.Unlock()

	var appendices []disk.Appendix
	var written []*sealed
	var points []Point
	f, err := a.draft(ctx, disk.LevelSamples, all[0].class, func(f *disk.Draft) error {
		return a.inSnapshots(ctx, len(all), func(db *disk.DB, i int) error {
			b := &all[i]
			row, err := db.SeriesByID(ctx, b.id)
			isRepeated := i > 0 && all[i-1].id == b.id
			if err != nil || isRepeated || !row.HasKey(b.key.unpack()) {
				return err
			}
			if points, b.units, err = b.Decode(points[:0], b.key.Type, 0); err != nil {
				return err
			}
			if appendix, ok := f.AddSamples(row, b.key.Type, points, b.Through); ok {
				appendices, written = append(appendices, appendix), append(written, b)
			}
			return nil
		})
	})
	if err != nil {
		return err
	}
	return a.withDisk(ctx, true, func() error { return a.commitSealed(ctx, f, appendices, written) })
}

// commitSealed puts a segment to use. The same transaction takes its points out of the journal, so a
// point is never in both. The disk lock is held.
func (a *Archive) commitSealed(ctx context.Context, f *disk.Draft, appendices []disk.Appendix, written []*sealed) error {
	// A series is wanted unless its buffer was stored or dropped meanwhile, and clear if the journal has
	// nothing newer of it.
	type state struct{ wanted, clear, placed bool }
	states := make([]state, len(written))
	a.mu.Lock()
	for i, b := range written {
		s := b.of
		if s.transit == sealing && s.key == b.key {
			s.transit = storing
		}
		states[i] = state{s.transit == storing, int(s.journaled) <= len(b.Buffer) && s.through == b.Through, s.placed()}
	}
	a.mu.Unlock()

	row := a.db.NewRow()
	done := func(ctx context.Context, tx *disk.Tx, i int) error {
		b := written[i]
		b.stored = true
		switch {
		case b.of.number == 0:
		case states[i].clear:
			row.Add(&journal.Part{Number: b.of.number, Cleared: true, Placed: states[i].placed})
		default:
			row.Cut(b.of.number, len(b.Buffer))
		}
		return tx.AddUnits(ctx, b.key.unpack(), b.units)
	}
	err := a.write(ctx, a.db, func(ctx context.Context, tx *disk.Tx) error {
		err := tx.Append(ctx, f, appendices, func(i int) bool { return states[i].wanted }, func(i int) error { return done(ctx, tx, i) })
		if err != nil {
			return err
		}
		return tx.AddRow(ctx, row)
	})

	a.mu.Lock()
	defer a.mu.Unlock()
	for _, b := range written {
		b.of.transit = resting
		if b.stored && err == nil {
			a.cut(b.of, b.Snapshot)
		}
	}
	a.stored++
	return err
}

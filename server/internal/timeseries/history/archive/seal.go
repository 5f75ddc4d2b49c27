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
	// maxSealed is the largest buffer that goes into a segment, where a read must load all of it at
	// once. A larger buffer fills many blocks, so storing it in the table has little overhead.
	maxSealed = 256 << 10
	// minSealedRetention keeps out the series that expire before their next segment is written.
	minSealedRetention = 2 * time.Hour
	// rowsAtOnce is how many series a transaction changes if it touches only the table "ends".
	rowsAtOnce = 2048
	// resolveAtOnce is how many series a transaction looks up or adds. Adding any number of series
	// rewrites most pages of an index, so large batches are cheaper.
	resolveAtOnce = 8192
)

// sealCandidate is a series that has a row in the database, and so can go into a segment.
type sealCandidate struct {
	series    *series
	id, class int64
	bytes     int
}

// classOf returns the retention class of a series. Series that are expected to leave their segment
// at different times get different classes, and so different segments.
func classOf(key Key, retention time.Duration) int64 {
	class := retention.Milliseconds() << 1
	if key.IsCopy() { // a copy may be purged
		class |= 1
	}
	return class
}

func retentionOf(class int64) int64 { return class >> 1 }

// seal moves buffers into new segments, and returns those that have to be merged into the table.
func (a *Archive) seal(ctx context.Context, list []*series) (rest []*series, err error) {
	if !a.segmented.Load() || len(list) < a.segments.minSeries {
		return list, nil
	}

	err = a.withSegmentLock(ctx, func(*disk.DB) error {
		var all []sealCandidate
		for batch := range slices.Chunk(list, resolveAtOnce) {
			if all, rest, err = a.partitionForSealing(ctx, batch, all, rest); err != nil {
				return err
			}
		}
		slices.SortStableFunc(all, func(a, b sealCandidate) int { return cmp.Or(cmp.Compare(a.class, b.class), cmp.Compare(a.id, b.id)) })

		for limit := int(min(16<<20, a.Budget()/32)); len(all) > 0; {
			n := segmentLength(all, limit)
			left, err := a.sealSome(ctx, all[:n])
			if err != nil {
				return err
			}
			all = all[n:]
			rest = append(rest, left...)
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

// partitionForSealing appends each series of list either to all, if it can go into a segment, or
// to rest. The former get a row in the database if they have none.
func (a *Archive) partitionForSealing(ctx context.Context, list []*series, all []sealCandidate, rest []*series) ([]sealCandidate, []*series, error) {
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
			all = append(all, sealCandidate{s, row.ID, classOf(key, retention), bytes})
		}
		return nil
	})
	if err == nil {
		err = a.throttle(ctx, time.Since(began))
	}
	return all, rest, err
}

// segmentLength returns how many of the ordered series go into the next segment. They have the same
// class and shard, and their buffers total at most about limit bytes.
func segmentLength(all []sealCandidate, limit int) (n int) {
	first := all[0]
	for bytes := 0; n < len(all) && all[n].class == first.class && disk.Shard(all[n].id) == disk.Shard(first.id); n++ {
		if bytes > limit && n >= minSegment {
			break
		}
		bytes += all[n].bytes
	}
	return n
}

// sealedBuffer is a buffer on its way into a segment.
type sealedBuffer struct {
	sealCandidate
	key packedKey
	disk.Snapshot
	units  []UnitSince
	stored bool
}

// sealSome writes one segment, and returns the series that it has not stored.
func (a *Archive) sealSome(ctx context.Context, list []sealCandidate) (rest []*series, err error) {
	all := make([]sealedBuffer, len(list))
	for i := range list {
		all[i].sealCandidate = list[i]
	}
	if len(list) >= a.segments.minSeries {
		err = a.withChangeTracking(ctx, func() error { return a.writeSealed(ctx, all) })
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	for i := range all {
		if all[i].series.transit == transitSealing {
			all[i].series.transit = transitNone
		}
		if !all[i].stored {
			rest = append(rest, all[i].series)
		}
	}
	return rest, err
}

// writeSealed takes snapshots of the buffers, writes them to a new segment and commits that.
func (a *Archive) writeSealed(ctx context.Context, all []sealedBuffer) error {
	a.mu.Lock()
	for i := range all {
		s := all[i].series
		a.endRun(s)
		if s.transit == transitNone {
			s.transit = transitSealing
		}
		all[i].key, all[i].Snapshot = s.key, s.snapshot()
	}
	a.mu.Unlock()

	var appendices []disk.Appendix
	var written []*sealedBuffer
	var points []Point
	f, err := a.writeDraft(ctx, disk.LevelSamples, all[0].class, func(f *disk.Draft) error {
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
				appendices = append(appendices, appendix)
				written = append(written, b)
			}
			return nil
		})
	})
	if err != nil {
		return err
	}
	return a.withDisk(ctx, true, func() error { return a.commitSealed(ctx, f, appendices, written) })
}

// commitSealed commits a new segment. The same transaction removes its points from the journal, so
// a point is never in both. The disk lock is held.
func (a *Archive) commitSealed(ctx context.Context, f *disk.Draft, appendices []disk.Appendix, written []*sealedBuffer) error {
	// wanted: the buffer was not stored or dropped meanwhile. clear: the journal has no newer points
	// of the series.
	type state struct{ wanted, clear, placed bool }
	states := make([]state, len(written))
	a.mu.Lock()
	for i, b := range written {
		s := b.series
		if s.transit == transitSealing && s.key == b.key {
			s.transit = transitStoring
		}
		states[i] = state{s.transit == transitStoring, int(s.journaled) <= len(b.Buffer) && s.through == b.Through, s.admitted()}
	}
	a.mu.Unlock()

	row := a.db.NewRow()
	done := func(ctx context.Context, tx *disk.Tx, i int) error {
		b := written[i]
		b.stored = true
		switch {
		case b.series.number == 0:
		case states[i].clear:
			row.Add(&journal.Part{Number: b.series.number, Cleared: true, Placed: states[i].placed})
		default:
			row.Cut(b.series.number, len(b.Buffer))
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
		b.series.transit = transitNone
		if b.stored && err == nil {
			a.dropStored(b.series, b.Snapshot)
		}
	}
	a.storeCount++
	return err
}

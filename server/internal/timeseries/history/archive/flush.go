package archive

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"banyan/server/internal/timeseries/history/archive/disk"
)

// aliveEvery is how often a node without new samples stores that it is still recording.
const aliveEvery = time.Minute

// flush calls writeJournal unless the archive is idle. An idle archive opens no file.
func (a *Archive) flush(ctx context.Context, final bool) error {
	a.mu.Lock()
	idle := len(a.dirty) == 0 && a.status.Series == 0 && !a.checkpointDue
	a.mu.Unlock()
	if idle {
		return nil
	}
	if err := a.cfg.Writable(); err != nil {
		return err
	}
	return a.writeJournal(ctx, final)
}

// writeJournal appends the new part of the buffers to the journal. If nothing is new, it only stores
// that the node is still recording: once per aliveEvery, or at once if final is set.
//
// If a.checkpointDue is set, it makes a checkpoint: it replaces the journal with all that is in memory.
func (a *Archive) writeJournal(ctx context.Context, final bool) error {
	a.mu.Lock()
	create := len(a.dirty) > 0
	a.mu.Unlock()
	return a.withDisk(ctx, create, func() error {
		if a.db == nil {
			return nil
		}
		a.mu.Lock()
		list := a.dirty
		checkpoint := a.checkpointDue
		alive := a.now()
		a.dirty, a.checkpointDue = nil, false
		if checkpoint {
			list = a.beginCheckpoint(list)
		}
		revisions := a.setBack.takeRevisions()
		a.mu.Unlock()
		nothingToWrite := len(list)+len(revisions) == 0 && !checkpoint
		if nothingToWrite && !final && time.Since(a.flushed) < aliveEvery {
			return nil
		}
		if checkpoint {
			slices.SortFunc(list, byNumber)
		}
		err := a.write(ctx, a.db, func(ctx context.Context, tx *disk.Tx) error {
			tx.KeepsRows = true
			_, err := tx.ExecContext(ctx, "UPDATE state SET alive = ?", alive)
			if err == nil && checkpoint {
				_, err = tx.ExecContext(ctx, "DELETE FROM journal")
			}
			for more := len(list) > 0; more && err == nil; more = len(list) > 0 {
				row := tx.DB.NewRow()
				list = a.fillRow(row, list, checkpoint)
				err = tx.AddRow(ctx, row)
			}
			for i := 0; i < len(revisions) && err == nil; i++ {
				err = tx.AddRevision(ctx, revisions[i])
			}
			return err
		})
		if err != nil {
			a.mu.Lock()
			defer a.mu.Unlock()
			a.setBack.revisions = append(revisions, a.setBack.revisions...)
			a.checkpointDue = true // it is no longer known which parts of the buffers the journal lacks
			return err
		}
		a.flushed = time.Now()
		return nil
	})
}

// byNumber orders series so that the variables of a context stay together. The disk lock is held.
func byNumber(a, b *series) int { return cmp.Compare(a.number, b.number) }

// beginCheckpoint lists the series that the new journal must contain, and drops the beats that none
// of them needs. mu and the disk lock are held.
func (a *Archive) beginCheckpoint(dirty []*series) []*series {
	for _, s := range dirty {
		a.assignNumber(s)
	}
	for _, p := range a.pulses {
		p.needed = 0
	}
	list := make([]*series, 0, len(a.series))
	for _, s := range a.series {
		// After a failed flush, a series may be dirty without being in the list.
		s.dirty = false
		if s.number != 0 || len(s.buffer) > 0 || s.through != 0 {
			list = append(list, s)
		}
		if p := s.pulse; p != nil {
			p.needed = min(cmp.Or(p.needed, math.MaxInt64), cmp.Or(s.runsFrom, math.MaxInt64))
		}
	}

	maps.DeleteFunc(a.pulses, func(_ uint64, p *pulse) bool { return p.needed == 0 })
	a.dirtyPulses = slices.Collect(maps.Values(a.pulses))
	for _, p := range a.dirtyPulses {
		if first, _ := slices.BinarySearch(p.times, p.needed); first > 0 {
			p.times = append([]int64(nil), p.times[first:]...)
		}
		p.journaled, p.dirty = 0, true
	}
	return list
}

// assignNumber gives a series its ID in the journal, unless it has one.
func (a *Archive) assignNumber(s *series) {
	if s.number == 0 {
		a.lastNumber++
		s.number = a.lastNumber
	}
}

package archive

import (
	"context"
	"database/sql"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/journal"
)

// recoverFrom loads the journal of the previous run back into memory. It does not merge the points
// into blocks: at some tenths of a millisecond per series, that would take minutes on a large node.
//
// Unless continues is set, it ends each series with a gap at the last time at which that run is
// known to have been recording. It can be interrupted and repeated.
func (a *Archive) recoverFrom(ctx context.Context, db *disk.DB, continues bool) error {
	var alive int64
	var packed sql.RawBytes
	var replay journal.Replay
	if err := a.mergeOldJournal(ctx, db); err != nil {
		return err
	}
	if err := db.SQL.QueryRowContext(ctx, "SELECT alive FROM state").Scan(&alive); err != nil {
		return err
	}
	a.lastAlive.Store(alive)

	var format journal.Format
	var row []byte
	interleaved := false
	err := disk.EachRow(ctx, db.SQL, "SELECT format, data FROM journal ORDER BY id", nil, []any{&format, &packed}, func() (err error) {
		interleaved = interleaved || format == journal.Interleaved
		if row, err = db.UnpackTo(row[:0], packed); err == nil {
			err = replay.Apply(format, row)
		}
		return err
	})
	if err != nil {
		return err
	}

	parts := replay.Series()
	locator := disk.Locator{Tree: a.cfg.Tree}
	found := make([]*series, 0, len(parts))
	for i, p := range parts {
		parts[i] = nil // free it early: on a large node the parts take as much memory as their series
		a.lastNumber = p.Number
		unused := len(p.Data) == 0 && p.Through == 0 && !p.Placed
		if p.Name.Context == "" || unused {
			continue
		}
		if interleaved {
			p.Data = codec.PadTimes(p.Name.Type, p.Data)
		}
		s, err := restore(p, &locator)
		if err != nil {
			return err
		}
		found = append(found, s)
	}

	var open []openEnd
	err = db.EachOpenEnd(ctx, a.now(), func(text string, last int64, sampled bool) error {
		key, err := locator.Parse(text)
		if err == nil && key.Via == "" { // an appended series ends by itself
			open = append(open, openEnd{pack(key), last, sampled})
		}
		return err
	})
	if err != nil {
		return err
	}

	a.install(found, replay.Pulses, open, alive, continues)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.checkpointDue = a.checkpointDue || interleaved && db.IsSegmented() // rows of both formats must not mix
	return nil
}

// openEnd is a stored series whose newest point is a sample, or is ahead of the clock.
type openEnd struct {
	key     packedKey
	last    int64
	sampled bool
}

// restore builds a series from its part of the journal. The pulse has only its ID, until install.
func restore(p *journal.Part, l *disk.Locator) (*series, error) {
	key, err := l.Context(p.Name.Context)
	key.Name, key.Type = p.Name.Variable, p.Name.Type
	s := &series{key: pack(key), number: p.Number, named: !l.Moved, buffer: p.Data, journaled: int32(len(p.Data)), through: p.Through, reserved: p.Placed}
	if p.Name.Pulse != 0 {
		s.pulse = &pulse{id: p.Name.Pulse}
	}
	if s.pulse != nil && len(p.Data) > 0 {
		s.runsFrom = 1
	}
	if p.Repeats != 0 {
		s.buffer = codec.AppendWhole(s.buffer, key.Type, Point{Time: p.Repeats, Code: codec.MarkRepeat})
	}
	if key.Via == "" {
		s.last = codec.NewestLoose(key.Type, s.buffer)
	}
	return s, err
}

// install adds recovered series to those in memory. Series that were being recorded get a
// reservation under MaxSeries. alive is the last time at which the previous run was recording.
func (a *Archive) install(found []*series, pulses map[uint64][]int64, open []openEnd, alive int64, continues bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	early := a.series // the series that Take created before the file could be opened
	a.series = make(map[slot]*series, max(len(found), len(open)))
	for id, times := range pulses {
		a.pulses[id] = &pulse{id: id, times: times, journaled: len(times)}
	}
	for _, s := range found {
		a.buffered += len(s.buffer)
		if s.pulse != nil {
			s.pulse = a.pulseOf(s.pulse.id)
		}
		a.register(s)
	}

	// A stored series may need a closing gap even if the journal has nothing of it.
	for _, end := range open {
		s := a.inMemory(end.key.unpack())
		if s == nil {
			s = &series{key: end.key}
			a.register(s)
			found = append(found, s)
		}
		if end.last > s.last.Time && end.sampled {
			s.last = Point{Time: end.last}
		} else if end.last > s.last.Time {
			s.last = Point{Time: end.last, Code: GapStopped}
		}
	}

	// End the series where the previous run stopped.
	now, newest := a.now(), int64(0)
	a.setBack.start(now, alive, a.cfg.SetBackFrom().UnixMilli())
	for _, s := range found {
		sampled := s.last.Time != 0 && !s.last.IsGap()
		if sampled && !continues {
			s.last = Point{Time: max(alive, s.last.Time+1), Code: GapStopped}
			a.buffer(s, s.last)
		}
		// Points from a clock that was ahead hide whether the series was open when the node stopped.
		if alive > 0 && s.last.Time-alive > maxAhead && !continues {
			a.buffer(s, Point{Time: alive + 1, Code: GapStopped})
		}
		if s.last.Time >= now && s.last.Time-now < maxAhead { // the restart took less time than it was ahead
			s.fence, s.ahead = s.last.Time, s.last.Time+1
		}
		if s.last.Time-now >= maxAhead {
			newest = max(newest, s.last.Time)
		}
		s.last, s.reserved = (Point{}), s.reserved || sampled
		if s.reserved {
			a.reserved++
		}
	}

	a.setBack.closeAll()
	if newest != 0 {
		a.setBack.futureGaps = append(a.setBack.futureGaps, newest)
	}

	// Put the early series back. Each takes over the recovered buffer of the same variable.
	for _, s := range early {
		if old := a.inMemory(s.key.unpack()); old != nil && !s.displaced && early[old.slot()] != old {
			s.buffer = append(old.buffer, s.buffer...)
			s.journaled = old.journaled
			s.number = old.number
			s.pulse = old.pulse
			s.runsFrom = old.runsFrom
			s.through = max(s.through, old.through)
			s.fence, s.ahead = max(s.fence, old.fence), max(s.ahead, old.ahead)
			if s.reserved = old.reserved && s.bindings == 0; old.reserved && !s.reserved {
				a.reserved--
			}
			delete(a.series, old.slot())
			*old = series{key: old.key} // it may still be in a.dirty
			a.markDirty(s)
		}
		a.register(s)
	}
	a.recovered = true
}

// mergeOldBuffer stores one buffer for mergeOldJournal.
func (a *Archive) mergeOldBuffer(ctx context.Context, tx *disk.Tx, text string, buffer []byte) error {
	key, err := disk.ParseKey(text)
	if err != nil {
		return err
	}
	points, through, err := codec.DecodeLoose(key.Type, buffer)
	if err != nil {
		return err
	}
	return a.mergeBuffer(ctx, tx, key, points, through)
}

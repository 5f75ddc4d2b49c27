package archive

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"sync"
	"time"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/journal"
)

const (
	compactEvery = 15 * time.Minute
	// With more than manySeries in memory, expiry runs only every compactManyEvery. For compaction
	// that applies with more than fewSeries, because it rewrites the last block of each series.
	manySeries       = 20_000
	compactManyEvery = time.Hour
	// With more than fewSeries, compaction skips buffers smaller than worthStoring bytes, but none
	// for longer than storeWithin.
	fewSeries    = 1000
	worthStoring = 256
	storeWithin  = 8 * Hour
	// Limits of one transaction, in series, bytes of buffers and blocks. Flushes wait for it, and it
	// must fit in the headroom of the budget.
	batchSeries = 128
	batchBytes  = 512 << 10
	batchBlocks = 256 // as Tx.Blocks counts them
	// throttleFactor is the ratio of pause to work, which keeps compaction to a quarter of one CPU.
	throttleFactor = 3
)

// maintain is the writer's loop. It flushes, compacts and deletes until ctx ends.
func (a *Archive) maintain(ctx context.Context) {
	ticker := time.NewTicker(a.cfg.FlushEvery)
	defer ticker.Stop()
	compacted := time.Now()
	expired := time.Now()
	swept := a.settings.Load()
	if swept.UnitsOf != nil { // the node may have stopped before it told copies of a declared unit
		swept = nil
	}

	var damageLogged time.Time // when damaged files were last logged
	// The first round comes early on a large node too, so that frequent restarts do not prevent expiry.
	for wake, first := a.compactWake, true; ; {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		case <-wake:
		}
		a.mu.Lock()
		settings := a.settings.Load()
		reconfigured := settings != swept
		expire := reconfigured || isDue(expired, first || len(a.series) <= manySeries)
		withExpiry := expire && (first || len(a.series) <= fewSeries)
		due := reconfigured || withExpiry || isDue(compacted, false)
		compact := due || a.needsCompaction() || a.status.WriteErr != nil
		a.mu.Unlock()

		formatErr := a.raiseOpenFormat(ctx)
		err := errors.Join(formatErr, a.flush(ctx, false))
		stop := a.keepFlushing(ctx, ticker)
		if err == nil {
			err = a.restoreCoveredValues(ctx, 0)
		}
		if err == nil {
			err = a.storeApart(ctx)
		}
		if err == nil && compact {
			err = a.compact(ctx)
			compacted = time.Now()
		}
		if expire {
			// Also after an error, since deleting may be what frees the space to write.
			err = errors.Join(err, a.expire(ctx, settings))
			expired = time.Now()
			swept = settings
			first = false
		}
		cleanUpErr := a.cleanUpSegments(ctx, cleanUpFor)
		evictErr := a.enforceBudget(ctx)
		err = errors.Join(err, cleanUpErr, evictErr)
		if !a.cursorLog.short.Load() {
			// Also after an error, since jobs go on appending.
			err = errors.Join(err, a.mergeCursorLog(ctx))
		}
		a.copyLongLog(ctx)
		err = errors.Join(err, stop(), a.scrub(ctx))
		a.report(ctx, err)
		a.logDamage(damageLogged)
		damageLogged = time.Now()
		wake = a.compactWake
		if err != nil {
			wake = nil // retry only on the ticker
		}
	}
}

// isDue reports whether periodic work is due. often selects the shorter period.
func isDue(last time.Time, often bool) bool {
	since := time.Since(last)
	return since >= compactManyEvery || often && since >= compactEvery
}

// keepFlushing flushes in the background during work that can take minutes, until stop is called.
func (a *Archive) keepFlushing(ctx context.Context, ticker *time.Ticker) (stop func() error) {
	var flushing sync.WaitGroup
	var err error
	done := make(chan struct{})
	flushing.Go(func() {
		for {
			select {
			case <-done:
				return
			case <-ticker.C:
				err = a.flush(ctx, false)
			}
		}
	})
	return func() error {
		close(done)
		flushing.Wait()
		return err
	}
}

// compact moves the buffers that are worth it into blocks, and then makes a checkpoint of the rest.
func (a *Archive) compact(ctx context.Context) error {
	var list []*series
	none := false
	defer a.firstCompaction.Store(false)
	err := a.withDisk(ctx, false, func() error {
		if none = a.db == nil; !none {
			list = a.chooseBuffers()
			a.firstCompaction.Store(a.storeCount == 0 && len(list) > fewSeries)
			slices.SortFunc(list, byNumber)
		}
		return nil
	})
	if err != nil || none {
		return err
	}

	// Write segments, and merge what does not fit there into the table.
	if list, err = a.seal(ctx, list); err != nil {
		return err
	}
	for len(list) > 0 {
		var took time.Duration
		err := a.withDisk(ctx, true, func() error {
			began := time.Now()
			n, err := a.compactSome(ctx, list)
			list, took = list[n:], time.Since(began)
			return err
		})
		if err != nil {
			return err
		}
		a.copyLongLog(ctx)
		if err := a.throttle(ctx, took); err != nil {
			return err
		}
	}

	a.mu.Lock()
	a.checkpointDue = true
	a.mu.Unlock()
	if err := a.writeJournal(ctx, false); err != nil {
		return err
	}
	if err := a.copyLogEarly(ctx); err != nil {
		return err
	}
	if err := a.maintainSegments(ctx); err != nil {
		return err
	}
	return a.enforceBudget(ctx)
}

// throttle pauses in proportion to the time that some work took, unless the buffers are so full
// that Append would soon have to wait.
func (a *Archive) throttle(ctx context.Context, took time.Duration) error {
	a.mu.Lock()
	if a.buffered >= a.settings.Load().bufferLimit()*2/5 {
		took = 0
	}
	a.mu.Unlock()
	sleep(ctx, min(throttleFactor*took, time.Second))
	return ctx.Err()
}

// chooseBuffers lists the series to compact. Storing a buffer costs about the same whatever its
// size, so a large node skips small ones. It takes those that are large, that have waited long
// enough, whose series has ended, or that hold expired points.
func (a *Archive) chooseBuffers() (chosen []*series) {
	a.mu.Lock()
	defer a.mu.Unlock()
	now, left := a.now(), 0
	if now-a.recorder.started >= reserveFor {
		a.unreserve(func(*series) bool { return true })
	}
	a.pruneUnbound()
	var others []*series
	for _, s := range a.series {
		first, _ := binary.Uvarint(s.buffer)
		// Each context has its own hour of the day, so that they do not all come at once.
		phase := int64(s.key.number%(storeWithin/Hour)) * Hour
		switch {
		case len(s.buffer) == 0 && s.through == 0 && s.admitted():
		case len(a.series) <= fewSeries, len(s.buffer) >= worthStoring, (now+phase)/storeWithin != (int64(first)+phase)/storeWithin,
			!s.admitted() && (s.last.IsGap() || uint64(s.changed) <= a.changes.compacted), // it has ended
			s.rule != nil && s.rule.Retention > 0 && now-int64(first) > s.rule.Retention.Milliseconds():
			chosen = append(chosen, s)
		default:
			others = append(others, s)
			left = left + len(s.buffer)
		}
	}
	a.changes.compacted = a.changes.advance(now)
	if left > a.settings.Load().compactLimit()/2 {
		return append(chosen, others...)
	}
	return chosen
}

// storeBuffers moves the buffers of some series into blocks, and out of the journal. The disk lock
// is held, and a.db is open.
func (a *Archive) storeBuffers(ctx context.Context, keys ...Key) error {
	var list []*series
	a.mu.Lock()
	for _, key := range keys {
		for _, s := range []*series{a.inMemory(key), a.retyped(key)} {
			if s != nil && (len(s.buffer) > 0 || s.through != 0) {
				list = append(list, s)
			}
		}
	}
	a.mu.Unlock()
	return a.compactAll(ctx, list)
}

// compactAll is compactSome for a whole list.
func (a *Archive) compactAll(ctx context.Context, list []*series) error {
	for len(list) > 0 {
		n, err := a.compactSome(ctx, list)
		if err != nil {
			return err
		}
		list = list[n:]
	}
	return nil
}

// compactSome compacts series from the start of list, and returns how many. The same transaction
// marks their buffers as empty in the journal, so a point is never in both. The disk lock is held.
func (a *Archive) compactSome(ctx context.Context, list []*series) (n int, err error) {
	var groups [][]takenBuffer
	cleared := a.db.NewRow()
	a.mu.Lock()
	for size := 0; n < min(len(list), batchSeries) && size < batchBytes; n++ {
		var group []takenBuffer
		for _, s := range a.storedWith(list[n]) {
			if s.transit == transitStoring {
				continue
			}
			a.endRun(s)
			group = append(group, takenBuffer{s, s.key.unpack(), s.snapshot()})
			size += len(s.buffer)
			s.transit = transitStoring
			if s.number != 0 {
				cleared.Add(&journal.Part{Number: s.number, Cleared: true, Placed: s.admitted()})
			}
		}
		groups = append(groups, group)
	}
	a.mu.Unlock()

	err = a.write(ctx, a.db, func(ctx context.Context, tx *disk.Tx) error {
		if err := a.mergeBuffers(ctx, tx, groups); err != nil {
			return err
		}
		return tx.AddRow(ctx, cleared)
	})

	a.mu.Lock()
	defer a.mu.Unlock()
	for _, b := range slices.Concat(groups...) {
		b.series.transit = transitNone
		if err == nil {
			a.dropStored(b.series, b.Snapshot)
		}
	}
	a.storeCount++
	if err != nil {
		return 0, err
	}
	return n, nil
}

// takenBuffer is a buffer that a transaction stores.
type takenBuffer struct {
	series *series
	key    Key
	disk.Snapshot
}

// mergeBuffers stores buffers, which are grouped as by storedWith.
func (a *Archive) mergeBuffers(ctx context.Context, tx *disk.Tx, groups [][]takenBuffer) error {
	var points []Point
	for _, group := range groups {
		var marks []UnitSince
		var key Key
		var through int64
		for _, b := range group {
			decoded, units, err := b.Decode(points[:0], b.key.Type, 0)
			key, through = b.key, max(through, b.Through)
			points = decoded
			if err == nil {
				err = a.mergeBuffer(ctx, tx, key, points, through)
			}
			if err != nil {
				return err
			}
			marks = append(marks, units...)
		}

		if len(group) > 1 {
			disk.SortUnits(marks)
		}
		if err := tx.AddUnits(ctx, key, marks); err != nil {
			return err
		}
	}
	return nil
}

// dropStored removes the stored part from the beginning of a buffer. mu is held.
func (a *Archive) dropStored(s *series, stored disk.Snapshot) {
	n := len(stored.Buffer)
	s.buffer = append([]byte(nil), s.buffer[n:]...)
	s.journaled = max(0, s.journaled-int32(n))
	s.repeatOffset = max(0, s.repeatOffset-int32(n))
	a.buffered -= n
	if s.through == stored.Through {
		s.through = 0
	}
	if len(s.buffer) == 0 {
		s.runsFrom = 0
		a.dropIfUnused(s)
	} else if s.runsFrom != 0 {
		s.runsFrom = max(s.runsFrom, codec.OldestIn(s.key.Type, s.buffer))
	}
}

// dropIfUnused lets a series leave memory if nothing keeps it there. mu is held.
func (a *Archive) dropIfUnused(s *series) {
	unused := !s.admitted() && len(s.buffer) == 0 && s.through == 0
	if unused && a.series[s.slot()] == s {
		delete(a.series, s.slot())
		a.changes.depart(s)
	}
}

// mergeBuffer merges the points of a buffer into blocks. A damaged block must not stop all
// recording, so it retries: a Merge that reports damage has already removed that block.
func (a *Archive) mergeBuffer(ctx context.Context, tx *disk.Tx, key Key, points []Point, through int64) error {
	for len(points) > 0 || through != 0 {
		if _, err := tx.Merge(ctx, key, points, through); !errors.Is(err, codec.ErrDamaged) {
			return err
		}
		a.cfg.Log.Error("a damaged block of history was dropped", "variable", key.Address)
	}
	return nil
}

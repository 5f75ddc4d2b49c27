package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

const (
	compactEvery = 15 * time.Minute
	// aliveEvery is how often a node without new samples notes that it still records.
	aliveEvery = time.Minute
	// A transaction takes at most so many series, and ends after so many bytes of buffers. Reads wait
	// for it, and it must fit in the headroom of the budget.
	batchSeries = 128
	batchBytes  = 512 << 10
	// restFactor keeps compaction to a quarter of one CPU.
	restFactor = 3
)

// maintain flushes, compacts and deletes until ctx ends.
func (a *Archive) maintain(ctx context.Context) {
	ticker := time.NewTicker(a.cfg.FlushEvery)
	defer ticker.Stop()
	compacted, swept := time.Now(), a.settings.Load()
	for crowded := a.crowded; ; {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		case <-crowded:
		}
		a.mu.Lock()
		due, settings := time.Since(compacted) >= compactEvery, a.settings.Load()
		compact := due || a.isCrowded() || settings != swept || a.status.WriteErr != nil
		a.mu.Unlock()
		err := a.flush(ctx, false)
		if err == nil && compact {
			err = a.compact(ctx)
		}
		if due || settings != swept {
			// Also after an error: deleting may be what makes room.
			err = errors.Join(err, a.expire(ctx, settings))
			compacted, swept = time.Now(), settings
		}
		a.report(ctx, err)
		if crowded = a.crowded; err != nil {
			crowded = nil // retry by the clock only
		}
	}
}

// flush appends what is new in the buffers to the journal.
func (a *Archive) flush(ctx context.Context, final bool) error {
	var entry []byte
	lengths := map[*series]int{}
	a.mu.Lock()
	recording, alive := a.status.Series > 0, a.now()
	for _, s := range a.series {
		if len(s.buffer) > s.journaled {
			entry = appendText(appendText(entry, s.key.text()), string(s.buffer[s.journaled:]))
			lengths[s] = len(s.buffer)
		}
	}
	a.mu.Unlock()
	if len(entry) == 0 && !recording {
		return nil
	}
	if err := a.cfg.Writable(); err != nil {
		return err
	}
	return a.withDisk(ctx, len(entry) > 0, func() error {
		if a.db == nil || len(entry) == 0 && !final && time.Since(a.flushed) < aliveEvery {
			return nil
		}
		id := a.journalID
		err := a.write(ctx, a.db, func(ctx context.Context, tx *writing) error {
			if _, err := tx.ExecContext(ctx, "UPDATE state SET alive = ?", alive); err != nil || len(entry) == 0 {
				return err
			}
			return tx.QueryRowContext(ctx, "INSERT INTO journal (data) VALUES (?) RETURNING id", a.db.pack(entry)).Scan(&id)
		})
		if err != nil {
			return err
		}
		a.journalID, a.flushed = id, time.Now()
		a.mu.Lock()
		defer a.mu.Unlock()
		for s, n := range lengths {
			s.journaled = n
		}
		return nil
	})
}

// compact moves the buffers into blocks, and then drops the journal rows that it has covered.
func (a *Archive) compact(ctx context.Context) error {
	a.mu.Lock()
	all := slices.Collect(maps.Values(a.series))
	a.mu.Unlock()
	covered := a.journalID // this goroutine alone writes it, and flushed
	if covered == 0 {
		return nil
	}
	for len(all) > 0 {
		var took time.Duration
		err := a.withDisk(ctx, true, func() error {
			began := time.Now()
			n, err := a.compactSome(ctx, all)
			all, took = all[n:], time.Since(began)
			return err
		})
		if err == nil && time.Since(a.flushed) >= a.cfg.FlushEvery {
			err = a.flush(ctx, false)
		}
		if err != nil {
			return err
		}
		if !sleep(ctx, min(restFactor*took, time.Second)) {
			return ctx.Err()
		}
	}
	return a.withDisk(ctx, true, func() error {
		return a.write(ctx, a.db, func(ctx context.Context, tx *writing) error {
			_, err := tx.ExecContext(ctx, "DELETE FROM journal WHERE id <= ?", covered)
			return err
		})
	})
}

// compactSome compacts the first series of a list in one transaction, and returns how many.
func (a *Archive) compactSome(ctx context.Context, list []*series) (int, error) {
	var buffers [][]byte
	a.mu.Lock()
	for size := 0; len(buffers) < min(len(list), batchSeries) && size < batchBytes; {
		s := list[len(buffers)]
		buffers, size = append(buffers, s.buffer[:s.journaled]), size+s.journaled
	}
	a.mu.Unlock()
	err := a.write(ctx, a.db, func(ctx context.Context, tx *writing) error {
		for i, buffer := range buffers {
			if err := a.mergeLoose(ctx, tx, list[i].key, buffer); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for i, buffer := range buffers {
		s := list[i]
		s.buffer, s.journaled = append([]byte(nil), s.buffer[len(buffer):]...), 0
		if a.buffered -= len(buffer); s.bindings == 0 && len(s.buffer) == 0 && a.series[s.key] == s {
			delete(a.series, s.key)
		}
	}
	return len(buffers), nil
}

// mergeLoose merges a buffer. A damaged block must not stop all recording: merge has taken it out of
// the table by the time it notices, so the next attempt gets further.
func (a *Archive) mergeLoose(ctx context.Context, tx *writing, key Key, buffer []byte) error {
	points, err := decodeLoose(key.Type, buffer)
	if err != nil || len(points) == 0 {
		return err
	}
	for {
		if _, err := tx.merge(ctx, key, points); !errors.Is(err, errDamaged) {
			return err
		}
		a.cfg.Log.Error("a damaged block of history was dropped", "variable", key.Address)
	}
}

// recoverFrom merges the journal of the previous run, and ends each series with a gap at the last
// moment at which that run is known to have recorded. It can be interrupted and repeated.
func (a *Archive) recoverFrom(ctx context.Context, db *database) error {
	buffers := map[string][]byte{}
	var alive, last int64
	var text string
	var packed []byte
	if err := db.sql.QueryRowContext(ctx, "SELECT alive FROM state").Scan(&alive); err != nil {
		return err
	}
	ends := map[string]int64{}
	err := eachRow(ctx, db.sql, "SELECT key, last FROM series WHERE open", nil, []any{&text, &last}, func() error {
		buffers[text], ends[text] = nil, last
		return nil
	})
	if err != nil {
		return err
	}
	err = eachRow(ctx, db.sql, "SELECT data FROM journal ORDER BY id", nil, []any{&packed}, func() error {
		entry, err := db.unpack(packed)
		if err == nil {
			err = decodeEntry(entry, buffers)
		}
		return err
	})
	if err != nil {
		return err
	}
	for keys := slices.Sorted(maps.Keys(buffers)); len(keys) > 0 && err == nil; {
		err = errors.Join(ctx.Err(), a.write(ctx, db, func(ctx context.Context, tx *writing) error {
			for n, size := 0, 0; len(keys) > 0 && n < batchSeries && size < batchBytes; n++ {
				if err := a.recoverSeries(ctx, tx, keys[0], buffers[keys[0]], ends[keys[0]], alive); err != nil {
					return fmt.Errorf("recover %s: %w", keys[0], err)
				}
				size, keys = size+len(buffers[keys[0]]), keys[1:]
			}
			return nil
		}))
	}
	if err != nil || len(buffers) == 0 {
		return err
	}
	_, err = db.sql.ExecContext(ctx, "DELETE FROM journal")
	return err
}

// recoverSeries stores a buffer and the closing gap. openAt is the time of the newest stored point
// if that is a sample, else 0.
func (a *Archive) recoverSeries(ctx context.Context, tx *writing, text string, buffer []byte, openAt, alive int64) error {
	key, err := parseKey(text)
	if err != nil {
		return err
	}
	points, err := decodeLoose(key.Type, buffer)
	if err != nil {
		return err
	}
	last := Point{Time: openAt}
	if n := len(points); n > 0 && points[n-1].Time >= openAt {
		last = points[n-1]
	}
	if !last.IsGap() {
		buffer = appendLoose(bytes.Clone(buffer), key.Type, Point{Time: max(alive, last.Time+1), Code: GapStopped})
	}
	return a.mergeLoose(ctx, tx, key, buffer)
}

// decodeEntry appends the parts of a journal row to the buffers of their series.
func decodeEntry(entry []byte, buffers map[string][]byte) error {
	in := &input{data: entry}
	for len(in.data) > 0 {
		key := string(in.bytes())
		buffers[key] = append(buffers[key], in.bytes()...)
	}
	return in.end()
}

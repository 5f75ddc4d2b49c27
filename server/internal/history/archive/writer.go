package archive

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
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

// flush calls journal unless the archive is idle, and then opens no file.
func (a *Archive) flush(ctx context.Context, final bool) error {
	a.mu.Lock()
	idle := len(a.dirty) == 0 && a.status.Series == 0
	a.mu.Unlock()
	if idle {
		return nil
	}
	if err := a.cfg.Writable(); err != nil {
		return err
	}
	return a.journal(ctx, final)
}

// journal appends what is new in the buffers to the journal. With nothing new, it notes now and
// then, or if it is final, that the node still records.
func (a *Archive) journal(ctx context.Context, final bool) error {
	a.mu.Lock()
	create := len(a.dirty) > 0
	a.mu.Unlock()
	return a.withDisk(ctx, create, func() error {
		if a.db == nil {
			return nil
		}
		a.mu.Lock()
		entry := make([]byte, 0, 32*len(a.dirty))
		dirty, lengths, alive := a.dirty, make([]int, len(a.dirty)), a.now()
		for i, s := range dirty {
			name := s.number
			if name == "" {
				a.numbered++
				s.number = strconv.FormatInt(a.numbered, 36)
				name = s.number + s.key.text()
			}
			entry = append(binary.AppendUvarint(appendText(entry, name), uint64(len(s.buffer)-s.journaled)), s.buffer[s.journaled:]...)
			lengths[i], s.dirty = len(s.buffer), false
		}
		a.dirty = nil
		a.mu.Unlock()
		if len(entry) == 0 && !final && time.Since(a.flushed) < aliveEvery {
			return nil
		}
		id := a.journalID
		err := a.write(ctx, a.db, func(ctx context.Context, tx *writing) error {
			if _, err := tx.ExecContext(ctx, "UPDATE state SET alive = ?", alive); err != nil || len(entry) == 0 {
				return err
			}
			return tx.QueryRowContext(ctx, "INSERT INTO journal (data) VALUES (?) RETURNING id", a.db.pack(entry)).Scan(&id)
		})
		a.mu.Lock()
		defer a.mu.Unlock()
		if err != nil {
			for _, s := range dirty {
				s.number = ""
				a.markDirty(s)
			}
			return err
		}
		a.journalID, a.flushed = id, time.Now()
		for i, s := range dirty {
			s.journaled = lengths[i]
		}
		return nil
	})
}

// compact moves the buffers into blocks, and then drops the journal rows that it has covered.
func (a *Archive) compact(ctx context.Context) error {
	a.disk <- struct{}{}
	a.mu.Lock()
	all, covered := slices.Collect(maps.Values(a.series)), a.journalID
	for _, s := range all {
		s.number = "" // later rows must not depend on those that will be dropped
	}
	a.mu.Unlock()
	<-a.disk
	if covered == 0 {
		return nil
	}
	for len(all) > 0 {
		var took, unflushed time.Duration
		err := a.withDisk(ctx, true, func() error {
			began := time.Now()
			n, err := a.compactSome(ctx, all)
			all, took, unflushed = all[n:], time.Since(began), time.Since(a.flushed)
			return err
		})
		if err == nil && unflushed >= a.cfg.FlushEvery {
			err = a.flush(ctx, false)
		}
		if err != nil {
			return err
		}
		a.mu.Lock()
		if a.buffered >= a.settings.Load().bufferLimit()/3 { // appenders will have to wait soon
			took = 0
		}
		a.mu.Unlock()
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
	var keys []Key
	a.mu.Lock()
	for size := 0; len(buffers) < min(len(list), batchSeries) && size < batchBytes; {
		s := list[len(buffers)]
		buffers, keys, size = append(buffers, s.buffer[:s.journaled]), append(keys, s.key), size+s.journaled
	}
	a.mu.Unlock()
	err := a.write(ctx, a.db, func(ctx context.Context, tx *writing) error {
		for i, buffer := range buffers {
			if err := a.mergeLoose(ctx, tx, keys[i], buffer); err != nil {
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
		if a.buffered -= len(buffer); s.bindings == 0 && len(s.buffer) == 0 && a.series[s.slot] == s {
			delete(a.series, s.slot)
		}
	}
	return len(buffers), nil
}

// mergeLoose merges a buffer. A damaged block must not stop all recording: merge has taken it out of
// the table by the time it notices, so the next attempt gets further.
func (a *Archive) mergeLoose(ctx context.Context, tx *writing, key Key, buffer []byte) error {
	points, through, err := decodeLoose(key.Type, buffer)
	if err != nil || len(buffer) == 0 {
		return err
	}
	for {
		if _, err := tx.merge(ctx, key, points, through); !errors.Is(err, errDamaged) {
			return err
		}
		a.cfg.Log.Error("a damaged block of history was dropped", "variable", key.Address)
	}
}

// recoverFrom merges the journal of the previous run, and ends each series with a gap at the last
// moment at which that run is known to have recorded. It can be interrupted and repeated.
func (a *Archive) recoverFrom(ctx context.Context, db *database) error {
	buffers, keys := map[string][]byte{}, map[string]string{}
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
			err = decodeEntry(entry, keys, buffers)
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
	points, _, err := decodeLoose(key.Type, buffer)
	if err != nil {
		return err
	}
	last := Point{Time: openAt}
	if n := len(points); n > 0 && points[n-1].Time >= openAt {
		last = points[n-1]
	}
	if !last.IsGap() && key.Via == "" { // an appended series ends by itself
		buffer = appendLoose(bytes.Clone(buffer), key.Type, Point{Time: max(alive, last.Time+1), Code: GapStopped})
	}
	return a.mergeLoose(ctx, tx, key, buffer)
}

// decodeEntry appends the parts of a journal row to the buffers of their series. A part is named by
// a number, which is followed by the key the first time. keys has those of earlier rows.
func decodeEntry(entry []byte, keys map[string]string, buffers map[string][]byte) error {
	in := &input{data: entry}
	for len(in.data) > 0 {
		number, rest, named := strings.Cut(string(in.bytes()), "/")
		if named {
			keys[number] = "/" + rest
		}
		key := keys[number]
		buffers[key] = append(buffers[key], in.bytes()...)
	}
	return in.end()
}

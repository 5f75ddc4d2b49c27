package archive

import (
	"bytes"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"banyan/server/internal/timeseries/history/archive/disk"
)

const (
	// forgetCursorsAfter is when unused cursors, those of removed variables and sinks, are deleted.
	forgetCursorsAfter = 400 * 24 * time.Hour

	// The most cursors that one transaction writes. Each limit amounts to about 400 KB.
	tableCursorsAtOnce = 5000
	logCursorsAtOnce   = 20_000

	// The log is merged when its cost exceeds minLogCost plus logCostPerSeries for each of its
	// series, which is about the size of their rows in the table. The cost is the log's bytes, plus
	// one for every cursorsPerCost cursors, because a start must decode even those that take no space.
	minLogCost       = 32 << 10
	logCostPerSeries = 64
	cursorsPerCost   = 4
)

// Cursor is the time of the last point of a series that a sink has accepted.
type Cursor = disk.Cursor

// cursorLog is the in-memory state of the log to which cursors are appended. See DESIGN.md.
type cursorLog struct {
	merging sync.Mutex  // held during mergeCursorLog, and taken before the disk lock
	short   atomic.Bool // the log needs no merge; false after a start, unless the log is found empty

	// The disk lock guards these.
	encoders map[string]*disk.CursorEncoder // by sink
	cost     int
	begun    bool // a row was appended since the start
}

// Cursors returns for each series the time of the last point that a sink has accepted.
func (a *Archive) Cursors(ctx context.Context, sink string) (map[Identity]int64, error) {
	cursors := map[Identity]int64{}
	err := a.withReader(ctx, func(db *disk.DB) (err error) {
		if db != nil {
			cursors, err = db.Cursors(ctx, sink)
		}
		return err
	})
	return cursors, err
}

// RaiseCursors stores cursors durably, unless the stored ones are later. It writes least if the series
// come in the same order each time, with equal times next to each other.
func (a *Archive) RaiseCursors(ctx context.Context, sink string, cursors []Cursor) error {
	if a.cfg.NoCursorLog != nil && a.cfg.NoCursorLog() {
		return a.putCursors(ctx, sink, cursors, putOptions{ship: true})
	}
	return a.logCursors(ctx, sink, cursors)
}

// ReplaceCursors stores cursors even if the stored ones are later. It rewrites the cursors of all
// sinks, so use it rarely. The other members of a cluster keep their later cursors.
func (a *Archive) ReplaceCursors(ctx context.Context, sink string, cursors []Cursor) error {
	if err := a.mergeCursorLog(ctx); err != nil {
		return err
	}
	return a.putCursors(ctx, sink, cursors, putOptions{ship: true, replace: true})
}

func (a *Archive) logCursors(ctx context.Context, sink string, cursors []Cursor) error {
	for batch := range slices.Chunk(cursors, logCursorsAtOnce) {
		a.shipCursors(sink, batch, true)
		err := a.withDisk(ctx, true, func() error { return a.appendCursors(ctx, sink, batch) })
		if err != nil {
			return err
		}
	}
	return nil
}

// appendCursors adds a row to the log. The disk lock is held.
func (a *Archive) appendCursors(ctx context.Context, sink string, cursors []Cursor) error {
	log := &a.cursorLog
	if !log.begun { // a merge would write each identity twice more: into the table, and into the log again
		sinks, _, err := a.db.LoggedSinks(ctx)
		log.begun = true
		log.short.Store(err == nil && len(sinks) == 0)
	}

	encoder := log.encoders[sink]
	if encoder == nil {
		encoder = &disk.CursorEncoder{}
	}
	row := encoder.Encode(cursors)

	var size int
	err := a.write(ctx, a.db, func(ctx context.Context, tx *disk.Tx) (err error) {
		tx.KeepsRows = true
		size, err = tx.LogCursors(ctx, sink, row)
		return err
	})
	if err != nil {
		delete(log.encoders, sink) // the encoder has assigned numbers that the log may lack
		return err
	}

	log.encoders[sink] = encoder
	log.cost += size + len(cursors)/cursorsPerCost
	limit := minLogCost
	for _, e := range log.encoders {
		limit += logCostPerSeries * e.Len()
	}
	if log.cost > limit {
		log.short.Store(false)
	}
	return nil
}

// putOptions say whether cursors are also sent to the other members of a cluster, and whether they
// replace later ones.
type putOptions struct{ ship, replace bool }

// putCursors writes cursors to their table, in its order, so that each page is written once.
func (a *Archive) putCursors(ctx context.Context, sink string, cursors []Cursor, options putOptions) error {
	byIdentity := func(a, b Cursor) int { return bytes.Compare(a.Identity[:], b.Identity[:]) }
	sorted := slices.SortedFunc(slices.Values(cursors), byIdentity)

	for batch := range slices.Chunk(sorted, tableCursorsAtOnce) {
		if options.ship {
			a.shipCursors(sink, batch, false)
		}
		err := a.writeCursors(ctx, func(ctx context.Context, tx *disk.Tx) error { return tx.PutCursors(ctx, sink, batch, options.replace) })
		if err != nil {
			return err
		}
	}
	return nil
}

func (a *Archive) writeCursors(ctx context.Context, change func(context.Context, *disk.Tx) error) error {
	return a.withDisk(ctx, true, func() error {
		return a.write(ctx, a.db, func(ctx context.Context, tx *disk.Tx) error {
			tx.KeepsRows = true
			return change(ctx, tx)
		})
	})
}

// mergeCursorLog moves the cursors of the log into their table, while jobs continue to append. It
// can be interrupted and repeated, because the later of two cursors wins in either place.
func (a *Archive) mergeCursorLog(ctx context.Context) error {
	log := &a.cursorLog
	log.merging.Lock()
	defer log.merging.Unlock()

	var sinks []string
	var last int64
	err := a.withDisk(ctx, false, func() (err error) {
		clear(log.encoders) // later rows must not refer to series numbers from the rows that are deleted
		log.cost = 0
		if a.db != nil {
			sinks, last, err = a.db.LoggedSinks(ctx)
		}
		return err
	})

	for i := 0; i < len(sinks) && err == nil; i++ {
		err = a.mergeCursorsOf(ctx, sinks[i])
	}
	if err == nil && len(sinks) > 0 {
		err = a.writeCursors(ctx, func(ctx context.Context, tx *disk.Tx) error { return tx.TrimCursorLog(ctx, last) })
	}
	log.short.Store(err == nil)
	return err
}

func (a *Archive) mergeCursorsOf(ctx context.Context, sink string) error {
	var cursors []Cursor
	err := a.withReader(ctx, func(db *disk.DB) error {
		logged, err := db.LoggedCursors(ctx, sink)
		for identity, at := range logged {
			cursors = append(cursors, Cursor{Identity: identity, Time: at})
		}
		return err
	})
	if err != nil {
		return err
	}
	return a.putCursors(ctx, sink, cursors, putOptions{})
}

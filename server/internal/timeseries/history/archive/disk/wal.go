package disk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// logFrames is the length of the write-ahead log at which a commit copies it into the database,
	// and maxLog the size at which it also waits for readers. ExtendLog raises both.
	logFrames = 1000
	maxLog    = 4 << 20
	// frameBytes is a page with its header in the log.
	frameBytes = 1024 + 24
)

// writeAheadLog is the state that controls when SQLite's log is copied into the database.
type writeAheadLog struct {
	extension atomic.Int64 // bytes; see ExtendLog
	busyUntil time.Time    // see restartLog
	copying   sync.Mutex   // SQLite refuses a second checkpoint instead of waiting
}

// ExtendLog lets the write-ahead log grow by so many bytes beyond its minimum. A page is copied into
// the database once, however many versions of it the log has. Commits are as durable either way.
func (d *DB) ExtendLog(ctx context.Context, bytes int64) error {
	if bytes == d.log.extension.Load() {
		return nil
	}

	_, err := d.SQL.ExecContext(context.WithoutCancel(ctx), fmt.Sprint("PRAGMA wal_autocheckpoint = ", logFrames+bytes/frameBytes))
	if err == nil {
		d.log.extension.Store(bytes)
	}
	return err
}

func (d *DB) logSize() int64 {
	info, err := os.Stat(d.file + "-wal")
	if err != nil {
		return 0
	}
	return info.Size()
}

// LogIsNearlyFull reports whether a commit will soon have to copy a long log. It is safe for concurrent use.
func (d *DB) LogIsNearlyFull() bool {
	return d.logSize() > max(maxLog, d.log.extension.Load()*7/8)
}

// LogIsLong is like LogIsNearlyFull with a lower threshold, which leaves time to choose a good moment.
func (d *DB) LogIsLong() bool {
	return d.logSize() > max(maxLog, d.log.extension.Load()*5/8)
}

// CopyLog copies the write-ahead log into the database, as far as no reader needs the old pages. It is
// safe for concurrent use, and has its own connection so that commits go on meanwhile.
func (d *DB) CopyLog(ctx context.Context) error {
	d.log.copying.Lock()
	defer d.log.copying.Unlock()

	ctx = context.WithoutCancel(ctx)
	other, err := connect(ctx, d, "")
	if err != nil {
		return err
	}
	_, err = other.SQL.ExecContext(ctx, "PRAGMA wal_checkpoint(PASSIVE)")
	return errors.Join(err, other.Close())
}

// restartLog empties a long write-ahead log. SQLite does so by itself only at a moment without
// readers, which overlapping queries may never leave.
func (d *DB) restartLog(ctx context.Context) {
	if d.logSize() <= maxLog+d.log.extension.Load() || time.Now().Before(d.log.busyUntil) {
		return
	}
	if done, _ := d.TruncateLog(ctx); !done {
		d.log.busyUntil = time.Now().Add(time.Minute) // a backup is being made
	}
}

// TruncateLog empties the write-ahead log, unless a reader such as a backup still needs it.
func (d *DB) TruncateLog(ctx context.Context) (done bool, err error) {
	d.log.copying.Lock()
	defer d.log.copying.Unlock()

	var busy bool
	err = d.SQL.QueryRowContext(ctx, "PRAGMA wal_checkpoint(TRUNCATE)").Scan(&busy, new(int), new(int))
	return err == nil && !busy, err
}

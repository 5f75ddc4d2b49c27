package disk

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"banyan/internal/sys/atomicfile"
	"banyan/server/internal/timeseries/history/archive/segment"
)

// SegmentDir returns the directory that has the segments of a database.
func SegmentDir(file string) string { return file + "-blocks" }

// AsideDir returns the directory for the files that a database does not know.
func AsideDir(file string) string { return filepath.Join(SegmentDir(file), "unknown") }

// files is the state of the segment files that all connections to one database share.
type files struct {
	segment.Store
	catalog atomic.Pointer[catalog] // the one that a reader loaded last
	bytes   atomic.Int64            // total size of the segments that are in use or wait to be deleted

	hasDamage atomic.Bool // damaged is not empty

	mu      sync.Mutex // guards the fields below
	damaged map[segment.ID]time.Time
	// A file is deleted once all snapshots that began before it was found obsolete have ended.
	generation uint64
	snapshots  map[uint64]int        // number of open snapshots by the generation in which they began
	obsolete   map[segment.ID]uint64 // the generation in which each file was found obsolete
}

func newFiles(file string) *files {
	f := &files{damaged: map[segment.ID]time.Time{}, snapshots: map[uint64]int{}, obsolete: map[segment.ID]uint64{}}
	f.Dir = SegmentDir(file)
	f.Store.Damaged = func(id segment.ID) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.hasDamage.Store(true)
		if f.damaged[id].IsZero() {
			f.damaged[id] = time.Now()
		}
	}
	return f
}

// Damaged returns when each segment was first found missing or damaged. It is safe for concurrent use.
func (d *DB) Damaged() map[segment.ID]time.Time {
	d.files.mu.Lock()
	defer d.files.mu.Unlock()
	return maps.Clone(d.files.damaged)
}

// ForgetDamage takes a segment that has been replaced out of Damaged.
func (d *DB) ForgetDamage(id segment.ID) {
	d.files.mu.Lock()
	defer d.files.mu.Unlock()
	delete(d.files.damaged, id)
}

// SegmentBytes returns the size of all segments. It is safe for concurrent use.
func (d *DB) SegmentBytes() int64 { return d.files.bytes.Load() }

// Pin keeps all files that a later snapshot may use from being deleted, until release is called.
// It is safe for concurrent use.
func (d *DB) Pin() (release func()) {
	f := d.files
	f.mu.Lock()
	defer f.mu.Unlock()
	generation := f.generation
	f.snapshots[generation]++

	return func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.snapshots[generation]--
		if f.snapshots[generation] == 0 {
			delete(f.snapshots, generation)
		}
	}
}

// segmentIDs lists the segments that meet a condition.
func segmentIDs(ctx context.Context, q querier, condition string, args ...any) (ids []segment.ID, err error) {
	var id segment.ID
	err = EachRow(ctx, q, "SELECT id FROM segments WHERE "+condition, args, []any{&id}, func() error {
		ids = append(ids, id)
		return nil
	})
	return ids, err
}

func (d *DB) countBytes(ctx context.Context) error {
	var bytes int64
	err := d.SQL.QueryRowContext(context.WithoutCancel(ctx), "SELECT coalesce(sum(size), 0) FROM segments").Scan(&bytes)
	if err == nil {
		d.files.bytes.Store(bytes)
	}
	return err
}

// checkFiles compares the directory with the database. A file without a row may be all that is left
// of another database, so it is moved to AsideDir. It is moved back if that database is restored.
func (d *DB) checkFiles(ctx context.Context) error {
	states := map[segment.ID]int{}
	if d.IsSegmented() {
		var id segment.ID
		var state int
		err := EachRow(ctx, d.SQL, "SELECT id, state FROM segments", nil, []any{&id, &state}, func() error {
			states[id] = state
			return nil
		})
		if err != nil {
			return err
		}
		if err := d.countBytes(ctx); err != nil {
			return err
		}
	}
	entries, err := os.ReadDir(d.files.Dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	aside := AsideDir(d.file)
	for _, entry := range entries {
		id, isSegment := segment.ParseName(entry.Name())
		if _, known := states[id]; isSegment && !known {
			if err := move(entry.Name(), d.files.Dir, aside); err != nil {
				return err
			}
		}
		delete(states, id)
	}
	for id, state := range states {
		if state == stateInUse && move(id.Name(), aside, d.files.Dir) != nil {
			d.files.Store.Damaged(id)
		}
	}
	return nil
}

// move moves a file between directories. That need not be durable, since checkFiles looks in both.
func move(name, from, to string) error {
	if _, err := os.Stat(filepath.Join(from, name)); err != nil {
		return err
	}
	if err := atomicfile.MakeDirs(to, 0o700); err != nil {
		return err
	}
	return os.Rename(filepath.Join(from, name), filepath.Join(to, name))
}

// Abandon marks the segments that were never committed as obsolete, and returns all obsolete ones.
// No segment may be in the middle of being written. A failed commit may still take effect after a
// crash, so the files can be deleted only after this transaction.
func (tx *Tx) Abandon(ctx context.Context) ([]segment.ID, error) {
	tx.KeepsRows = true
	if _, err := tx.ExecContext(ctx, "UPDATE segments SET state = ? WHERE state = ?", stateObsolete, stateWriting); err != nil {
		return nil, err
	}
	return segmentIDs(ctx, tx, "state = ?", stateObsolete)
}

// DeleteFiles deletes those obsolete segments that no snapshot needs, and returns them. It is safe for
// concurrent use.
func (d *DB) DeleteFiles(obsolete []segment.ID) (deleted []segment.ID, err error) {
	f := d.files
	f.mu.Lock()
	f.generation++
	oldest := slices.Min(append(slices.Collect(maps.Keys(f.snapshots)), f.generation))
	for _, id := range obsolete {
		if f.obsolete[id] == 0 {
			f.obsolete[id] = f.generation
		}
		if f.obsolete[id] <= oldest {
			deleted = append(deleted, id)
			delete(f.obsolete, id)
		}
	}
	f.mu.Unlock()
	if len(deleted) == 0 {
		return nil, nil
	}

	for _, id := range deleted {
		if err := f.Remove(id); err != nil {
			return nil, err
		}
	}
	if err := atomicfile.SyncDir(f.Dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return deleted, nil
}

// ForgetSegments deletes the rows of segments whose files are deleted.
func (tx *Tx) ForgetSegments(ctx context.Context, ids []segment.ID) error {
	tx.KeepsRows = true
	for _, id := range ids {
		if _, err := tx.ExecContext(ctx, "DELETE FROM superseded WHERE segment = ?", id); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, "DELETE FROM segments WHERE id = ?", id); err != nil {
			return err
		}
	}
	return tx.DB.countBytes(ctx)
}

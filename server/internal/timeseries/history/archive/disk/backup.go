package disk

import (
	"context"
	"database/sql"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/segment"
)

// segmentsOfCopy lists the segments that a copy of the database uses.
func segmentsOfCopy(ctx context.Context, copied string) ([]segment.ID, error) {
	db, err := sql.Open("sqlite3", DataSource(copied)+"&_query_only=1")
	if err != nil {
		return nil, err
	}
	defer db.Close()

	var version int
	if err := db.QueryRowContext(ctx, "PRAGMA user_version").Scan(&version); err != nil || version < segmentedVersion {
		return nil, err
	}
	return segmentIDs(ctx, db, "state = ?", stateInUse)
}

// VerifySegments reads all segments of a copy of the database, and returns the names of those that
// are missing or damaged. It marks them as damaged in d too. It is safe for concurrent use.
func (d *DB) VerifySegments(ctx context.Context, copied string) (damaged []string, err error) {
	ids, err := segmentsOfCopy(ctx, copied)
	if err != nil {
		return nil, err
	}

	linked := segment.Store{Dir: SegmentDir(copied), Damaged: d.files.Store.Damaged}
	for _, id := range ids {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		err := linked.Verify(id)
		linked.Close()
		if errors.Is(err, codec.ErrDamaged) {
			damaged = append(damaged, id.Name())
		} else if err != nil {
			return nil, err
		}
	}
	return damaged, nil
}

// LinkSegments gives a copy of the database the segments that it uses, as hard links if possible.
// Call Pin before making the copy. It is safe for concurrent use.
func (d *DB) LinkSegments(ctx context.Context, copied string) error {
	ids, err := segmentsOfCopy(ctx, copied)
	if err != nil || len(ids) == 0 {
		return err
	}
	if err := os.Mkdir(SegmentDir(copied), 0o700); err != nil {
		return err
	}

	for _, id := range ids {
		from := d.files.Path(id)
		to := filepath.Join(SegmentDir(copied), id.Name())
		if os.Link(from, to) == nil {
			continue
		}
		// A missing file is no error: the copy will show the same gap as the original.
		if err := copyFile(ctx, from, to); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

func copyFile(ctx context.Context, from, to string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()

	out, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}

package eventlog

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math"
	"net/url"
	"os"
	"strings"
	"sync"

	"banyan/internal/sys/atomicfile"
	"banyan/internal/sys/diskspace"
	"banyan/model"
	"banyan/store/eventlog/columnar"
	"banyan/store/internal/sqlite"
)

// compactable is what a compacted file is made from.
type compactable interface {
	// tables writes all that a segment has besides its events and their sums.
	tables(ctx context.Context, to *sqlite.Session) error
	// next fills a batch with the rows of the next block. It leaves it empty at the end.
	next(ctx context.Context, rows int, into *rowBatch) error
	runOf(key model.EventKey) (run, error)
}

// compaction writes one compacted file.
type compaction struct {
	fault     func(step string) error
	blockRows int

	mu      sync.Mutex // guards the rest while blocks are encoded
	from    compactable
	to      *sqlite.Session
	blocks  *columnar.Writer
	summing *segmentWriter
	taken   int // number of blocks read so far
	events  uint64
	digest  uint64 // sum of digestOf over all rows, for verify
}

// writeCompacted writes a file, makes it durable, and checks that it has every row. It may use most
// of the disk's reserve, since the file replaces larger ones.
func (l *Log) writeCompacted(ctx context.Context, from compactable, file string) (blocks *columnar.File, err error) {
	err = diskspace.Write(ctx, l.dir, 0, diskspace.ForAlerts, func(ctx context.Context) (err error) {
		blocks, err = l.writeAndVerify(ctx, from, file)
		return err
	})
	return blocks, err
}

func (l *Log) writeAndVerify(ctx context.Context, from compactable, file string) (*columnar.File, error) {
	if err := l.cfg.Fault("events compact make"); err != nil {
		return nil, err
	}
	if err := removeIfThere(file); err != nil {
		return nil, err
	}
	made, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	defer made.Close()
	// The file is used only after it has been renamed, so it needs no journal.
	db := sqlite.OpenPlain(fileURL(file, "_journal_mode=OFF&_synchronous=OFF"))
	c := &compaction{from: from, blockRows: l.cfg.BlockRows, to: sqlite.NewSession(db, nil), fault: l.cfg.Fault}
	if c.to.Conn, err = db.Conn(ctx); err == nil {
		err = c.write(ctx)
	}

	if err := errors.Join(err, c.to.Close()); err != nil {
		return nil, err
	}
	if err := l.cfg.Fault("events compact sync"); err != nil {
		return nil, err
	}
	if err := atomicfile.Sync(made); err != nil {
		return nil, err
	}
	blocks, err := c.verify(ctx, file)
	if err != nil {
		return nil, errors.New("the compacted file does not read back as it was written: " + err.Error()) // not wrapped: the segment itself is not damaged
	}
	return blocks, nil
}

func fileURL(file, query string) string {
	return (&url.URL{Scheme: "file", Opaque: (&url.URL{Path: file}).EscapedPath(), RawQuery: query}).String()
}

func (c *compaction) write(ctx context.Context) error {
	script, err := sqlite.Script("compacted", 1)
	if err != nil {
		return err
	}
	marks := fmt.Sprintf("PRAGMA trusted_schema = 0; PRAGMA temp_store = MEMORY; PRAGMA application_id = %d; PRAGMA user_version = %d;", compactedApplication, compactedLayout)
	if _, err := c.to.Conn.ExecContext(ctx, marks+string(script)); err != nil {
		return err
	}
	if err := c.from.tables(ctx, c.to); err != nil {
		return err
	}
	return c.to.Transaction(func() error { return c.copyEvents(ctx) })
}

// attached runs a transaction with a sealed segment attached under the schema name "old".
func attached(to *sqlite.Session, s *segment, do func() error) error {
	if err := to.Exec("ATTACH ?1 AS old", fileURL(s.file, "mode=ro&immutable=1")); err != nil {
		return err
	}
	if err := to.Transaction(do); err != nil {
		return err
	}
	return to.Exec("DETACH old")
}

// copyTables copies the tables of the attached segment, except for events and their sums.
func copyTables(to *sqlite.Session, late lateness) error {
	var statements []string
	err := to.Query(func(rows *sql.Rows) error {
		var kind, name, create string
		err := rows.Scan(&kind, &name, &create)
		statements = append(statements, create)
		if kind == "table" {
			quoted := `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
			statements = append(statements, "INSERT INTO main."+quoted+" SELECT * FROM old."+quoted)
		}
		return err
	}, `SELECT type, name, sql FROM old.sqlite_schema WHERE type IN ('table', 'index') AND tbl_name NOT IN ('events', 'parts', 'sums') AND name NOT LIKE 'sqlite%' ORDER BY type DESC`)
	for i := 0; i < len(statements) && err == nil; i++ {
		err = to.Exec(statements[i])
	}
	if err != nil {
		return err
	}
	return (&segmentWriter{session: to, late: late}).putLate() // store the lateness, or start-up would have to scan the rows
}

// sealedRows is a sealed segment that is being compacted.
type sealedRows struct {
	*segment
	after model.EventKey
}

var _ compactable = (*sealedRows)(nil)

func (s *sealedRows) tables(_ context.Context, to *sqlite.Session) error {
	return attached(to, s.segment, func() error { return copyTables(to, s.late) })
}

func (s *sealedRows) next(ctx context.Context, rows int, into *rowBatch) (err error) {
	s.after, err = s.fetch(ctx, Query{After: s.after, Before: math.MaxInt64}, rows, columnar.BlockBytes, into)
	return err
}

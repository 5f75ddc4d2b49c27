package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"banyan/internal/fault"
	"banyan/internal/sys/diskspace"
	"banyan/model"
	"banyan/store/internal/sqlite"
)

// CopyTo writes a consistent copy of node.db to a new file. It contains every commit confirmed
// before the call. The writer is not blocked, but the WAL grows meanwhile. The copy is complete but
// not fsynced; it is read back before anything relies on it. An error of kind exhausted means that
// there is no space for it above the disk's reserve.
func (s *Store) CopyTo(ctx context.Context, file string) error {
	if _, err := os.Lstat(file); !errors.Is(err, fs.ErrNotExist) {
		return errors.Join(err, model.Errorf(model.KindExists, "%s already exists", file))
	}
	if fault.Planted(fault.BackupWithoutLog) {
		content, err := os.ReadFile(s.nodeFile())
		if err != nil {
			return err
		}
		return os.WriteFile(file, content, 0o600)
	}

	s.copying.Add(1)
	defer s.copying.Add(-1)
	db := sqlite.Authoritative.Open(s.nodeFile(), 1, false) // a read-only connection refuses to write even to another file
	defer db.Close()
	var used int64
	if err := db.QueryRowContext(ctx, sqlite.SelectUsedBytes).Scan(&used); err != nil {
		return sqlite.CopyFailed(err)
	}

	// The copy is smaller, since its pages are full.
	err := diskspace.Write(ctx, filepath.Dir(file), used/2, diskspace.ForEvents, func(ctx context.Context) error {
		if _, err := db.ExecContext(ctx, "VACUUM INTO ?1", file); err != nil {
			return sqlite.CopyFailed(err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return os.Chmod(file, 0o600)
}

// Contents describes a copy of node.db.
type Contents struct {
	Node     model.NodeID
	Name     string
	Layout   int
	Chain    model.Chain    // epochs with their first revisions, newest last
	Revision model.Revision // the newest revision
	Change   uint64         // newest change number of a local context
	Contexts int
	Restores []Restore
	// AuditProblem says where the audit log's chain is broken, or is empty. The copy is still
	// valid, since the node's own log has the same fault.
	AuditProblem string
}

// Inspect reads a whole copy of node.db without modifying it, and describes it. The error is of
// kind corrupt if SQLite's checks fail, a foreign key dangles, or a context, setting or schema
// cannot be loaded. It is of kind unsupported if the layout is not this version's; Upgrade updates
// an older one.
func Inspect(ctx context.Context, file string) (Contents, error) {
	db := sqlite.OpenCopy(file)
	defer db.Close()
	c, err := inspect(ctx, db)
	if err != nil && model.KindOf(err) == model.KindInternal {
		err = &model.Error{Kind: model.KindCorrupt, Op: "check the copy of the database", Err: err}
	}
	return c, err
}

func inspect(ctx context.Context, db *sql.DB) (Contents, error) {
	var c Contents
	for _, query := range []string{"PRAGMA integrity_check", "PRAGMA foreign_key_check"} {
		if err := expectClean(ctx, db, query); err != nil {
			return c, err
		}
	}
	newest, err := sqlite.NewestLayout("node")
	if err != nil {
		return c, err
	}

	if err := db.QueryRowContext(ctx, "PRAGMA user_version").Scan(&c.Layout); err != nil {
		return c, err
	}
	if c.Layout != newest {
		return c, &model.Error{
			Kind: model.KindUnsupported, Detail: fmt.Sprintf("the database has layout %d, this version reads layout %d", c.Layout, newest),
			Remedy: "use the version of the program that made it, or a newer one",
		}
	}

	conn, err := db.Conn(ctx)
	if err != nil {
		return c, err
	}
	s := &Store{reader: db, writer: sqlite.NewSession(db, conn), schemas: map[model.SchemaHash]*model.Schema{}}
	if err := s.describe(ctx, &c); err != nil {
		return c, errors.Join(err, conn.Close())
	}
	if err := conn.Close(); err != nil {
		return c, err
	}

	own, err := s.Own(ctx)
	if err != nil {
		return c, err
	}
	c.Contexts = len(own)
	if _, err := s.ownTombstones(ctx); err != nil {
		return c, err
	}
	audit, err := s.VerifyAudit(ctx, AuditHead{})
	if audit.Broken != 0 {
		c.AuditProblem = fmt.Sprintf("row %d: %s", audit.Broken, audit.Problem)
	}
	return c, err
}

// Upgrade migrates a copy of node.db that no node is using to this version's layout.
func Upgrade(ctx context.Context, file string) error {
	s, err := sqlite.OpenSession(ctx, file, sqlite.Authoritative, "node")
	if err != nil {
		return err
	}
	return errors.Join(s.CheckpointWAL(true), s.Close())
}

// describe reads the database's owner and position.
func (s *Store) describe(ctx context.Context, c *Contents) error {
	var node, name []byte
	err := errors.Join(
		s.writer.Conn.QueryRowContext(ctx, "SELECT value FROM meta WHERE key = 'node'").Scan(&node),
		s.writer.Conn.QueryRowContext(ctx, "SELECT value FROM meta WHERE key = 'name'").Scan(&name))
	if err != nil {
		return err
	}
	if copy(c.Node[:], node) != len(c.Node) || c.Node.IsZero() {
		return model.Errorf(model.KindCorrupt, "the database has no node ID")
	}
	c.Name, s.cfg.Node = string(name), c.Node
	checked, err := s.writer.HasColumn("contexts", "checked")
	if err != nil {
		return err
	}
	s.lacksChecksums = !checked
	if err := s.loadState(ctx); err != nil {
		return err
	}
	s.published.Store(&s.state.chains)
	c.Chain, c.Change = s.state.chains.revision, s.state.change
	if err := c.Chain.Validate(); err != nil {
		return err
	}
	c.Revision = model.Revision{Epoch: c.Chain.Last().Epoch, Number: s.state.revision}
	c.Restores, err = readRestores(ctx, s.writer.Conn)
	return err
}

// expectClean runs a check that returns one row per problem, and "ok" or no rows on success.
func expectClean(ctx context.Context, db *sql.DB, query string) error {
	rows, err := db.QueryContext(ctx, query)
	if err != nil {
		return err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return err
	}

	for rows.Next() {
		row := make([]sql.NullString, len(columns))
		into := make([]any, len(columns))
		for i := range row {
			into[i] = &row[i]
		}
		if err := rows.Scan(into...); err != nil {
			return err
		}
		if row[0].String != "ok" {
			return model.Errorf(model.KindCorrupt, "%s: %s", query, row[0].String)
		}
	}
	return rows.Err()
}

// LastChange returns the newest change number of a local context. While it is unchanged, a new copy
// would hold the same contexts.
func (s *Store) LastChange() uint64 {
	s.writing.Lock()
	defer s.writing.Unlock()
	return s.state.change
}

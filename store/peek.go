package store

import (
	"context"
	"database/sql"
	"errors"
	"os"
	"path/filepath"

	"banyan/model"
	"banyan/store/internal/sqlite"
)

// Peek lets read use the contexts, secrets and records of a stopped node, and keeps the node from
// starting meanwhile. It begins no epoch and migrates nothing, so the release that wrote the
// directory can still open it. The Store cannot commit, and must not be closed.
func Peek(ctx context.Context, dir string, sealer Sealer, read func(*Store) error) error {
	file := filepath.Join(dir, "node.db")
	if _, err := os.Stat(file); err != nil {
		return model.Errorf(model.KindNotFound, "there is no database: %w", err)
	}

	lock, running, err := holdIfFree(filepath.Join(dir, "node.lock"))
	if err != nil {
		return err
	}
	if running != "" {
		return &model.Error{Kind: model.KindConflict, Detail: "the node in " + dir + " is running, as process " + running, Remedy: "stop it first"}
	}
	if lock != nil {
		defer lock.Close()
	}

	return peekFile(ctx, file, sealer, read)
}

func peekFile(ctx context.Context, file string, sealer Sealer, read func(*Store) error) error {
	db := sqlite.Authoritative.Open(file, 2, true)
	defer db.Close()

	newest, err := sqlite.NewestLayout("node")
	if err != nil {
		return err
	}
	var layout int
	switch err := db.QueryRowContext(ctx, "PRAGMA user_version").Scan(&layout); {
	case err != nil:
		return sqlite.CannotOpen(filepath.Dir(file), err, false)
	case layout > newest:
		return &model.Error{Kind: model.KindUnsupported, Detail: "a newer version of banyan wrote " + file, Remedy: "use that version"}
	case layout < newest:
		return peekUpgraded(ctx, file, sealer, read)
	}

	s, err := readOnly(ctx, db, sealer)
	if err != nil {
		return err
	}
	return read(s)
}

// peekUpgraded reads a temporary copy of a database with an older layout.
func peekUpgraded(ctx context.Context, file string, sealer Sealer, read func(*Store) error) error {
	scratch, err := os.MkdirTemp("", "banyan-peek-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)

	original := &Store{cfg: Config{Dir: filepath.Dir(file)}}
	copied := filepath.Join(scratch, "node.db")
	if err := original.CopyTo(ctx, copied); err != nil {
		return err
	}
	if err := Upgrade(ctx, copied); err != nil {
		return err
	}
	return peekFile(ctx, copied, sealer, read)
}

func readOnly(ctx context.Context, db *sql.DB, sealer Sealer) (*Store, error) {
	conn, err := db.Conn(ctx)
	if err != nil {
		return nil, err
	}
	s := &Store{cfg: Config{Sealer: sealer}, reader: db, writer: sqlite.NewSession(db, conn), schemas: map[model.SchemaHash]*model.Schema{}}
	return s, errors.Join(s.describe(ctx, &Contents{}), conn.Close())
}

package store

import (
	"context"
	"database/sql"
	"errors"
	"path/filepath"

	"banyan/model"
	"banyan/store/internal/sqlite"
)

// ErrWrongKey says that a database has secrets, and that the key decrypts none of them.
var ErrWrongKey = errors.New("it decrypts none of the stored secrets")

// CheckKey returns ErrWrongKey if the store's Sealer does not belong to its database.
func (s *Store) CheckKey(ctx context.Context) error { return checkKey(ctx, s.reader, s.cfg.Sealer) }

// ExamineKey is CheckKey for a node's directory, whether or not the node is running.
func ExamineKey(ctx context.Context, dir string, sealer Sealer) error {
	db := sqlite.Authoritative.Open(filepath.Join(dir, "node.db"), 1, true)
	defer db.Close()
	return checkKey(ctx, db, sealer)
}

func checkKey(ctx context.Context, db *sql.DB, sealer Sealer) error {
	if sealer == nil {
		return nil
	}
	rows, err := db.QueryContext(ctx, `SELECT contexts.node, ordinal, random, number, settings.name, settings.value
		FROM settings JOIN contexts ON contexts.key = settings.context WHERE sealed = 1`)
	if err != nil {
		return err
	}
	defer func() { _ = rows.Close() }()
	var verdict error
	for rows.Next() {
		var node, sealed []byte
		var id model.ContextID
		var ordinal, random int64
		var name string
		if err := rows.Scan(&node, &ordinal, &random, &id.Number, &name, &sealed); err != nil {
			return err
		}
		copy(id.Node[:], node)
		id.Epoch = model.Epoch{Ordinal: uint64(ordinal), Random: uint64(random)}
		if _, err := sealer.Open(sealed, id, name); err == nil {
			return nil
		}
		verdict = ErrWrongKey
	}
	if err := rows.Err(); err != nil {
		return err
	}
	return verdict
}

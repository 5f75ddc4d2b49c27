package store

import (
	"context"
	"database/sql"
	"errors"

	"banyan/model"
	"banyan/store/internal/sqlite"
)

// KeepExtent durably stores a copy of a log's extent in node.db, where it outlives the log's files. It is
// no commit, since it describes the files of one machine. On a full disk it only reports false.
func (s *Store) KeepExtent(of model.Log, raw []byte) (kept bool, err error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	err = s.writer.Exec("INSERT OR REPLACE INTO meta (key, value) VALUES (?1, ?2)", extentKey(of), raw)
	return err == nil, failure("storing the extent of a log", sqlite.UnlessFull(err))
}

// KeptExtent returns what KeepExtent has stored, or nil.
func (s *Store) KeptExtent(ctx context.Context, of model.Log) (raw []byte, err error) {
	err = s.reader.QueryRowContext(ctx, "SELECT value FROM meta WHERE key = ?1", extentKey(of)).Scan(&raw)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, nil
	}
	return raw, err
}

func extentKey(of model.Log) string { return of.String() + "_extent" }

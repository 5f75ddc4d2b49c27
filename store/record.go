package store

import (
	"context"
	"database/sql"
	"errors"
	"unicode/utf8"

	"banyan/model"
)

// PutRecord stores a value under a key, replacing the one that was there. Records hold the durable
// state of modules: they are committed and backed up like settings, but are not part of the tree
// and do not cross links. Space names the module, which also bounds how many records it keeps.
type PutRecord struct {
	Space, Key string
	Value      []byte
}

// DeleteRecord removes a record. A missing one is not an error.
type DeleteRecord struct{ Space, Key string }

func (PutRecord) change()    {}
func (DeleteRecord) change() {}

// Limits of a record.
const (
	MaxRecordKeyBytes = 2 << 10
	MaxRecordBytes    = 1 << 20
)

func checkRecord(space, key string, value []byte) (size int, err error) {
	if err := model.CheckName(space); err != nil {
		return 0, err
	}
	if key == "" || len(key) > MaxRecordKeyBytes || !utf8.ValidString(key) {
		return 0, model.Errorf(model.KindInvalid, "a record's key is text of 1 to %d bytes", MaxRecordKeyBytes)
	}
	if len(value) > MaxRecordBytes {
		return 0, model.Errorf(model.KindExhausted, "a record of %d bytes, at most %d are allowed", len(value), MaxRecordBytes)
	}
	return 64 + len(space) + len(key) + len(value), nil
}

func (t *Transaction) putRecord(c *PutRecord) error {
	return t.exec(`INSERT INTO records (space, key, value) VALUES (?1, ?2, ?3)
		ON CONFLICT (space, key) DO UPDATE SET value = excluded.value`, c.Space, c.Key, bytesOf(c.Value))
}

func (t *Transaction) deleteRecord(c DeleteRecord) error {
	if c == Erasure {
		return t.beginErasure()
	}
	return t.exec("DELETE FROM records WHERE space = ?1 AND key = ?2", c.Space, c.Key)
}

// Record reads one record.
func (s *Store) Record(ctx context.Context, space, key string) (value []byte, found bool, err error) {
	err = s.reader.QueryRowContext(ctx, "SELECT value FROM records WHERE space = ?1 AND key = ?2", space, key).Scan(&value)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, false, nil
	}
	return value, err == nil, err
}

// Records visits the records whose keys start with prefix, in key order and from one snapshot,
// until visit returns an error. The value is valid only during the call, and visit must not read
// from the store.
func (s *Store) Records(ctx context.Context, space, prefix string, visit func(key string, value []byte) error) error {
	return s.records(ctx, space, prefix, "ASC", visit)
}

// RecordsBackward is Records from the last key to the first.
func (s *Store) RecordsBackward(ctx context.Context, space, prefix string, visit func(key string, value []byte) error) error {
	return s.records(ctx, space, prefix, "DESC", visit)
}

func (s *Store) records(ctx context.Context, space, prefix, order string, visit func(key string, value []byte) error) error {
	// The byte 0xff never occurs in UTF-8, so it is an upper bound for every key with the prefix.
	rows, err := s.reader.QueryContext(ctx, "SELECT key, value FROM records WHERE space = ?1 AND key >= ?2 AND key < ?3 ORDER BY key "+order,
		space, prefix, prefix+"\xff")
	if err != nil {
		return err
	}
	defer func() { _ = rows.Close() }()
	for rows.Next() {
		var key string
		var value sql.RawBytes
		if err := rows.Scan(&key, &value); err != nil {
			return err
		}
		if err := visit(key, value); err != nil {
			return err
		}
	}
	return rows.Err()
}

// AllRecords is Records for every space.
func (s *Store) AllRecords(ctx context.Context, visit func(r PutRecord)) error {
	rows, err := s.reader.QueryContext(ctx, "SELECT space, key, value FROM records ORDER BY space, key")
	if err != nil {
		return err
	}
	defer func() { _ = rows.Close() }()
	for rows.Next() {
		var r PutRecord
		if err := rows.Scan(&r.Space, &r.Key, &r.Value); err != nil {
			return err
		}
		visit(r)
	}
	return rows.Err()
}

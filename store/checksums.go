package store

import (
	"context"
	"database/sql"
	"encoding/binary"
	"hash/crc32"
	"slices"

	"banyan/store/internal/sqlite"
)

// The columns for checksums belong to no layout: a release that does not know them can still use the
// file. Its writes leave checked behind the context's revision, which voids the checksums.
var checksumColumns = []string{"checksums BLOB NOT NULL DEFAULT x''", "checked INTEGER NOT NULL DEFAULT 0"}

// validChecksums selects a context's checksums, or NULL.
const validChecksums = "iif(checked = revision, checksums, NULL)"

// The parts of a context that are checked like settings. No setting can have these names.
const (
	DamagedPath = "(path)"
	DamagedTags = "(tags)"
)

// checksums has an entry for each stored setting of a context, and for its path and its tags. Being
// in the context's row, they also reveal a setting whose row is gone. They are nil if the context has none.
type checksums []byte

// entry is the checksum of a name, followed by that of its value.
type entry [8]byte

func entryOf(name string, sealed bool, value []byte) (e entry) {
	sum := crc32.Checksum([]byte(name), sqlite.Castagnoli)
	binary.BigEndian.PutUint32(e[:], sum)
	if sealed {
		sum = ^sum
	}
	binary.BigEndian.PutUint32(e[4:], crc32.Update(sum, sqlite.Castagnoli, value))
	return e
}

// index returns the offset of the entry with the same name as e, or -1.
func (c checksums) index(e entry) int {
	for at := 0; at+len(e) <= len(c); at += len(e) {
		if [4]byte(c[at:]) == [4]byte(e[:]) {
			return at
		}
	}
	return -1
}

// put enters a value that is being stored. An empty one has no entry.
func (c *checksums) put(name string, sealed bool, value []byte) {
	if *c == nil {
		return
	}
	e := entryOf(name, sealed, value)
	*c = (*c)[:len(*c)/len(e)*len(e)]
	if at := c.index(e); at >= 0 {
		*c = slices.Delete(*c, at, at+len(e))
	}
	if len(value) > 0 {
		*c = append(*c, e[:]...)
	}
}

// match reports whether a stored value is the one that was entered.
func (c checksums) match(name string, sealed bool, value []byte) bool {
	e := entryOf(name, sealed, value)
	at := c.index(e)
	if at < 0 {
		return c == nil || len(value) == 0
	}
	return entry(c[at:]) == e
}

// storeChecksums writes the checksums of a row. They are only ever changed for what is being written,
// since computing them from the file would approve its damage.
func (t *Transaction) storeChecksums(row *contextRow) error {
	if row.sums == nil {
		return nil
	}
	return t.exec("UPDATE contexts SET checksums = ?1 WHERE key = ?2", []byte(row.sums), row.key)
}

// adoptAtOnce is how many contexts get checksums in one transaction.
const adoptAtOnce = 10_000

// addChecksums computes the checksums of the contexts that an earlier release has written. What a full
// disk prevents is left for the next start.
func (s *Store) addChecksums(ctx context.Context) error {
	if err := s.writer.AddColumns("contexts", checksumColumns...); err != nil {
		return err
	}
	for after := int64(0); ctx.Err() == nil; {
		rows, err := s.uncheckedAfter(after)
		if err != nil || len(rows) == 0 {
			return err
		}
		after = rows[len(rows)-1].key

		err = s.writer.Transaction(func() error {
			for i := range rows {
				if err := s.adopt(&rows[i]); err != nil {
					return err
				}
			}
			return nil
		})
		if err == nil && len(rows) == adoptAtOnce {
			err = s.writer.CheckpointWAL(false)
		}
		if err != nil {
			return sqlite.UnlessFull(err)
		}
	}
	return ctx.Err()
}

// uncheckedAfter returns the next contexts without valid checksums, with those of their paths and tags.
func (s *Store) uncheckedAfter(key int64) (found []contextRow, err error) {
	err = s.writer.Query(func(rows *sql.Rows) error {
		row := contextRow{sums: checksums{}}
		var path, tags sql.RawBytes
		if err := rows.Scan(&row.key, &path, &tags); err != nil {
			return err
		}
		row.sums.put(DamagedPath, false, path)
		row.sums.put(DamagedTags, false, tags)
		found = append(found, row)
		return nil
	}, "SELECT key, path, tags FROM contexts WHERE key > ?1 AND checked != revision ORDER BY key LIMIT ?2", key, adoptAtOnce)
	return found, err
}

func (s *Store) adopt(row *contextRow) error {
	err := s.writer.Query(func(rows *sql.Rows) error {
		var stored settingRow
		err := stored.scan(rows)
		row.sums.put(stored.name, stored.sealed != 0, stored.value)
		return err
	}, selectSettings+" WHERE context = ?1", row.key)
	if err != nil {
		return err
	}
	return s.writer.Exec("UPDATE contexts SET checksums = ?1, checked = revision WHERE key = ?2", []byte(row.sums), row.key)
}

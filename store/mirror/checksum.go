package mirror

import (
	"encoding/binary"
	"hash/crc32"

	"banyan/model"
	"banyan/store/internal/sqlite"
)

// checksumColumn belongs to no layout, so that earlier releases can still use the file.
const checksumColumn = "checksum INTEGER NOT NULL DEFAULT 0"

// checksum returns the checksum of a row with its encoded settings. The upper half is from the change
// number, and is never 0. It no longer fits if a release without checksums has rewritten the row.
func (r *Row) checksum(settings []byte) int64 {
	text := make([]byte, 0, 256)
	text = append(text, r.ID.Node[:]...)
	text = binary.BigEndian.AppendUint64(text, r.ID.Epoch.Ordinal^r.ID.Epoch.Random)
	text = binary.BigEndian.AppendUint64(text, r.ID.Number)
	text = append(text, r.Schema.Hash[:]...)
	text = append(text, r.Path.String()...)
	text = append(text, r.Label...)
	text = append(text, r.Extra...)
	sum := crc32.Update(crc32.Checksum(text, sqlite.Castagnoli), sqlite.Castagnoli, settings)
	return int64(1+r.Change%(1<<31-1))<<32 | int64(sum)
}

// addChecksums stores checksums for rows that have none. A full disk leaves that for the next start.
func (m *Mirror) addChecksums(sums map[model.Path]int64) error {
	if len(sums) == 0 {
		return nil
	}
	m.appendedOnly = false
	return sqlite.UnlessFull(m.session.Transaction(func() error {
		for path, sum := range sums {
			if err := m.session.Exec("UPDATE contexts SET checksum = ?1 WHERE path = ?2", sum, path.String()); err != nil {
				return err
			}
		}
		return nil
	}))
}

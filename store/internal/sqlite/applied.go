package sqlite

import (
	"bytes"
	"database/sql"
	"encoding/binary"

	"banyan/model"
)

// Stamp is store.Stamp as it is stored in the meta table.
type Stamp struct {
	Index, Term uint64
	Sum         uint32
}

// PutApplied keeps the index in a row of its own, which is the only one that older versions read.
func (s *Session) PutApplied(at Stamp) error {
	if at.Index == 0 {
		return nil
	}
	raw := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, at.Index), at.Term), at.Sum)
	return s.Exec("INSERT OR REPLACE INTO meta (key, value) VALUES ('applied', ?1), ('applied_entry', ?2)", raw[:8], raw)
}

// LoadApplied reads what PutApplied wrote. If there is nothing, at stays as it is.
func (s *Session) LoadApplied(at *Stamp) error {
	return s.Query(func(rows *sql.Rows) error {
		var index, entry []byte
		if err := rows.Scan(&index, &entry); err != nil {
			return err
		}
		if len(index) != 8 {
			return model.Errorf(model.KindCorrupt, "the applied index has %d bytes", len(index))
		}
		*at = Stamp{Index: binary.BigEndian.Uint64(index)}
		if len(entry) == 20 && bytes.HasPrefix(entry, index) { // otherwise an older version has applied later entries
			at.Term = binary.BigEndian.Uint64(entry[8:])
			at.Sum = binary.BigEndian.Uint32(entry[16:])
		}
		return nil
	}, "SELECT value, (SELECT value FROM meta WHERE key = 'applied_entry') FROM meta WHERE key = 'applied'")
}

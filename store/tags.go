package store

import (
	"database/sql"

	"banyan/model"
)

// retag merges a change into the tags of a row. Doing it in the transaction keeps concurrent
// changes to different keys from overwriting each other.
func (t *Transaction) retag(row *contextRow, change model.Tags) error {
	if len(change) == 0 {
		return nil
	}
	var stored string
	if err := t.query(func(rows *sql.Rows) error { return rows.Scan(&stored) }, "SELECT tags FROM contexts WHERE key = ?1", row.key); err != nil {
		return err
	}
	tags, err := model.ParseTags(stored)
	if err == nil {
		tags, err = tags.With(change)
	}
	if err != nil {
		return err
	}
	return t.exec("UPDATE contexts SET tags = ?1 WHERE key = ?2", tags.Encode(), row.key)
}

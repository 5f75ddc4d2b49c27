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

// tags returns the change of tags, or nil.
func (m Move) tags() model.Tags {
	if m.Tags == nil {
		return nil
	}
	return *m.Tags
}

// optionalTags is model.ParseTags, with nil for no tags.
func optionalTags(encoded string) (*model.Tags, error) {
	tags, err := model.ParseTags(encoded)
	if err != nil || len(tags) == 0 {
		return nil, err
	}
	return &tags, nil
}

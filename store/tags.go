package store

import "banyan/model"

// retag merges a change into the tags of a row. Doing it in the transaction keeps concurrent
// changes to different keys from overwriting each other.
func (t *Transaction) retag(row *contextRow, change model.Tags) error {
	if len(change) == 0 {
		return nil
	}
	stored := row.tags
	if !row.sums.match(DamagedTags, false, []byte(stored)) {
		stored = "" // the change replaces them all
	}
	tags, err := model.ParseTags(stored)
	if err == nil {
		tags, err = tags.With(change)
	}
	if err != nil {
		return err
	}
	row.sums.put(DamagedTags, false, []byte(tags.Encode()))
	if err := t.storeChecksums(row); err != nil {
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

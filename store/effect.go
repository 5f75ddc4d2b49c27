package store

import (
	"database/sql"

	"banyan/model"
	"banyan/store/internal/sqlite"
	"banyan/tree"
)

// op is one effect of a transaction on the live tree: a context is updated from its row, or leaves
// its path. Ops are listed in the order they happened.
type op struct {
	key          int64 // key of the context's row
	path         model.Path
	removed      *contextRow    // for a removal, the row as it was
	row          *contextRow    // the row, if only its settings changed, which saves reading it again
	revision     model.Revision // revision of the commit that caused the op
	result       *Result        // that commit's result
	isNew        bool           // the context is new at this path
	supersededBy *op            // a later op that supersedes this one
	cancelled    bool           // cancelled out within the transaction, so never published
	changeNumber uint64         // the change number assigned to this op
}

// addOp records an effect of the current commit, which becomes the context's revision.
func (t *Transaction) addOp(o op) {
	o.revision = t.now
	t.ops = append(t.ops, o)
	t.revised[o.key] = o.revision
}

// dropOps forgets all but the first ops.
func (t *Transaction) dropOps(keep int) {
	if keep == len(t.ops) {
		return
	}
	t.ops = t.ops[:keep]
	clear(t.revised)
	for i := range t.ops {
		t.revised[t.ops[i].key] = t.ops[i].revision
	}
}

// recordUpdate records that a context changed.
func (t *Transaction) recordUpdate(key int64, path model.Path) {
	t.addOp(op{key: key, path: path})
}

// recordArrival records that a context was created at or moved to a path.
func (t *Transaction) recordArrival(key int64, path model.Path) {
	t.addOp(op{key: key, path: path, isNew: true})
}

// recordRemoval records that a context has left the path in its row.
func (t *Transaction) recordRemoval(row *contextRow) {
	gone := *row
	t.addOp(op{key: row.key, path: row.path, removed: &gone})
}

// Shown is a transaction's effect on the live tree, for tree.Tree.Apply. Removals refer to the
// state before it and puts to the state after it, so removals are applied first.
type Shown struct {
	Puts     []tree.Put
	Removals []tree.Removal
}

// assignNumbers assigns and stores the ops' change numbers, starting at first, and their revisions.
func (t *Transaction) assignNumbers(first uint64) error {
	t.coalesce()
	next := first
	for i := range t.ops {
		o := &t.ops[i]
		if o.supersededBy != nil || o.cancelled {
			continue
		}
		o.changeNumber = next
		next++
		t.change = o.changeNumber
		var err error
		if o.removed != nil {
			err = t.writeTombstone(o)
		} else {
			err = t.exec("UPDATE contexts SET change = ?1, revision_epoch = ?2, revision = ?3, checked = iif(checked = revision, ?3, checked) WHERE key = ?4",
				o.changeNumber, o.revision.Epoch.Ordinal, o.revision.Number, o.key)
		}
		if err != nil {
			return err
		}
	}

	for i := range t.ops {
		o := &t.ops[i]
		shown := o
		for shown.supersededBy != nil {
			shown = shown.supersededBy
		}
		o.result.Change = max(o.result.Change, shown.changeNumber)
	}
	return nil
}

// coalesce drops ops that are superseded within the transaction: all but the last put of a context
// at a path, puts before a removal, and the removal too if the context was never visible at that
// path.
func (t *Transaction) coalesce() {
	type place struct {
		key  int64
		path model.Path
	}
	last := make(map[place]*op, len(t.ops))
	isNew := make(map[place]bool)
	for i := range t.ops {
		o := &t.ops[i]
		at := place{o.key, o.path}
		if earlier := last[at]; earlier != nil {
			earlier.supersededBy = o
		}
		if o.removed != nil {
			o.cancelled = isNew[at]
			delete(last, at)
			delete(isNew, at)
			continue
		}
		last[at] = o
		isNew[at] = isNew[at] || o.isNew
	}
}

func (t *Transaction) writeTombstone(o *op) error {
	id := o.removed.id
	return t.exec(`INSERT INTO tombstones (change, node, ordinal, random, number, path, revision_epoch, revision)
		VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)`,
		o.changeNumber, id.Node[:], int64(id.Epoch.Ordinal), int64(id.Epoch.Random), id.Number, o.path.String(), o.revision.Epoch.Ordinal, o.revision.Number)
}

func (t *Transaction) treeEffect() (Shown, error) {
	var shown Shown
	for i := range t.ops {
		o := &t.ops[i]
		switch {
		case o.supersededBy != nil || o.cancelled:
		case o.removed != nil:
			if t.knownDamage()[o.removed.id].Path == o.path { // otherwise it was read at its new path
				t.noteDamage(Damage{ID: o.removed.id})
			}
			shown.Removals = append(shown.Removals, tree.Removal{Path: o.path, Version: o.revision, Number: o.changeNumber})
		default:
			put, err := t.read(o)
			if err != nil {
				return Shown{}, err
			}
			shown.Puts = append(shown.Puts, put)
		}
	}
	return shown, nil
}

// read loads a context from its current rows.
func (t *Transaction) read(o *op) (tree.Put, error) {
	row := o.row
	if row == nil {
		row = &contextRow{}
		err := t.query(func(rows *sql.Rows) error { return row.scan(rows, &t.chains) }, "SELECT "+contextColumns+" FROM contexts WHERE key = ?1", o.key)
		if err != nil {
			return tree.Put{}, err
		}
	}

	schema, err := t.schema(row.schema)
	if err != nil {
		return tree.Put{}, err
	}
	put := tree.Put{ID: row.id, Path: row.path, Label: row.label, Extra: row.extra, Schema: schema, Version: o.revision, Number: o.changeNumber}
	check := newChecker(row)
	var stored settingRow
	err = t.query(func(rows *sql.Rows) error {
		if err := stored.scan(rows); err != nil {
			return err
		}
		return check.load(&put, &stored)
	}, selectSettings+" WHERE context = ?1", o.key)
	if err != nil {
		return put, err
	}

	d := check.finish(&put)
	if d.Settings != nil {
		t.store.disable(&put, &d)
	}
	t.noteDamage(d)
	return put, nil
}

// setValue stores a setting at its schema index. Secret settings never reach here, since the live
// tree does not hold their values.
func setValue(put *tree.Put, name string, encoded []byte) error {
	at := put.Schema.SettingIndex(name)
	if at < 0 {
		return model.Errorf(model.KindCorrupt, "%s has a stored setting %s, which its kind %s does not have", put.Path, name, put.Schema.Kind)
	}
	value, err := sqlite.DecodeValue(encoded)
	if err != nil {
		return err
	}
	if missing := at + 1 - len(put.Settings); missing > 0 { // most contexts are series, which set only their first
		put.Settings = append(put.Settings, make([]model.Value, missing)...)
	}
	put.Settings[at] = value
	return nil
}

package store

import (
	"database/sql"

	"banyan/model"
	wire "banyan/proto"
	"banyan/store/internal/sqlite"
)

// contextRow is a row of the contexts table.
type contextRow struct {
	key      int64
	id       model.ContextID
	path     model.Path
	label    string
	extra    string // location and tags, as in tree.Context.Extra
	tags     string // as stored
	sums     checksums
	schema   model.SchemaHash
	revision model.Revision
	change   uint64
}

const (
	layoutColumns  = "key, node, ordinal, random, number, path, label, schema, revision_epoch, revision, change, latitude, longitude, tags"
	contextColumns = layoutColumns + ", " + validChecksums
)

// columns is contextColumns for a file that may be a read-only copy from an earlier release.
func (s *Store) columns() string {
	if s.lacksChecksums {
		return layoutColumns + ", NULL"
	}
	return contextColumns
}

// scan reads the columns of contextColumns.
func (r *contextRow) scan(rows *sql.Rows, chains *chains) error {
	var node, schema sql.RawBytes
	var ordinal, random, revisionEpoch int64
	var path string
	var latitude, longitude sql.NullFloat64
	err := rows.Scan(&r.key, &node, &ordinal, &random, &r.id.Number, &path, &r.label, &schema, &revisionEpoch, &r.revision.Number, &r.change,
		&latitude, &longitude, &r.tags, (*[]byte)(&r.sums))
	if err != nil {
		return err
	}
	if len(node) != len(r.id.Node) || len(schema) != len(r.schema) {
		return model.Errorf(model.KindCorrupt, "the row of %s is damaged", path)
	}
	r.extra = wire.LocationExtra(model.Location{Latitude: latitude.Float64, Longitude: longitude.Float64, Known: latitude.Valid}) + wire.TagsExtra(r.tags)
	copy(r.id.Node[:], node)
	copy(r.schema[:], schema)
	r.id.Epoch = model.Epoch{Ordinal: uint64(ordinal), Random: uint64(random)}
	r.revision.Epoch = chains.epochOf(uint64(revisionEpoch))
	r.path, err = model.ParsePath(path)
	return err
}

// expect checks the revision that a command expects; zero matches any.
func (r *contextRow) expect(revision model.Revision) error {
	if revision.IsZero() || revision == r.revision {
		return nil
	}
	return &model.Error{
		Kind: model.KindConflict, Path: r.path, Detail: "its revision is " + r.revision.String() + ", not " + revision.String(),
		Remedy: "read it again and reapply your change",
	}
}

// scanRow reads a row, with the revision that it has in this transaction.
func (t *Transaction) scanRow(rows *sql.Rows, into *contextRow) error {
	err := into.scan(rows, &t.chains)
	if revision, changed := t.revised[into.key]; changed {
		into.revision = revision
	}
	return err
}

// find returns the row of a target.
func (t *Transaction) find(target Target) (*contextRow, error) {
	var found *contextRow
	scan := func(rows *sql.Rows) error {
		found = &contextRow{}
		return t.scanRow(rows, found)
	}
	var err error
	if id := target.ID; !id.IsZero() {
		err = t.query(scan, "SELECT "+contextColumns+" FROM contexts WHERE number = ?1 AND ordinal = ?2 AND random = ?3 AND node = ?4",
			id.Number, int64(id.Epoch.Ordinal), int64(id.Epoch.Random), id.Node[:])
	} else {
		err = t.query(scan, "SELECT "+contextColumns+" FROM contexts WHERE path = ?1", target.Path.String())
	}
	if err == nil && found == nil {
		err = &model.Error{Kind: model.KindNotFound, Path: target.Path, Detail: "there is no " + target.text()}
	}
	return found, err
}

// below returns up to limit rows strictly below path, in path order.
func (t *Transaction) below(path model.Path, limit int) ([]contextRow, error) {
	from, to := pathBounds(path)
	var found []contextRow
	err := t.query(func(rows *sql.Rows) error {
		found = append(found, contextRow{})
		return t.scanRow(rows, &found[len(found)-1])
	}, "SELECT "+contextColumns+" FROM contexts WHERE path > ?1 AND path < ?2 ORDER BY path LIMIT ?3", from, to, limit)
	return found, err
}

// pathBounds returns exclusive string bounds for all paths below path; "0" is the byte after "/".
func pathBounds(path model.Path) (from, to string) {
	if path.IsRoot() {
		return "/", "0"
	}
	return path.String() + "/", path.String() + "0"
}

// schema returns the schema with a hash, which must be stored in the file.
func (t *Transaction) schema(hash model.SchemaHash) (*model.Schema, error) {
	if found := t.schemas[hash]; found != nil {
		return found, nil
	}

	var there bool
	err := t.query(func(rows *sql.Rows) error { return rows.Scan(&there) }, "SELECT 1 FROM schemas WHERE hash = ?1", hash[:])
	if err != nil {
		return nil, err
	}
	if !there {
		return nil, model.Errorf(model.KindNotFound, "there is no schema %s: it must be stored before it is used", hash)
	}
	if known := t.store.cachedSchema(hash); known != nil {
		t.schemas[hash] = known
		return known, nil
	}

	var schema *model.Schema
	err = t.query(func(rows *sql.Rows) error {
		var body sql.RawBytes
		if err := rows.Scan(&body); err != nil {
			return err
		}
		schema, err = sqlite.DecodeSchema(hash[:], body)
		return err
	}, "SELECT body FROM schemas WHERE hash = ?1", hash[:])
	if err != nil {
		return nil, err
	}
	return t.store.cacheSchema(schema), nil
}

// cachedSchema returns a cached schema, or nil. Schemas are immutable and identified by content, so
// being cached does not imply being stored in the file.
func (s *Store) cachedSchema(hash model.SchemaHash) *model.Schema {
	s.schemasMu.Lock()
	defer s.schemasMu.Unlock()
	return s.schemas[hash]
}

// cacheSchema caches a schema and returns the shared instance.
func (s *Store) cacheSchema(schema *model.Schema) *model.Schema {
	s.schemasMu.Lock()
	defer s.schemasMu.Unlock()
	if known := s.schemas[schema.Hash]; known != nil {
		return known
	}
	s.schemas[schema.Hash] = schema
	return schema
}

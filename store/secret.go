package store

import (
	"context"
	"database/sql"
	"errors"
	"slices"

	"banyan/model"
	"banyan/store/internal/sqlite"
)

// Sealer encrypts values with the node's key. A value decrypts only for the same setting of the
// same context, so moving it to another is detected. *pki.Sealer implements it.
type Sealer interface {
	Seal(plain []byte, context model.ContextID, setting string) []byte
	Open(sealed []byte, context model.ContextID, setting string) ([]byte, error)
}

// Prepare encrypts the secret settings in a locally created commit. Encryption is not
// deterministic, so it must happen before the commit is applied or replicated. It returns the new
// commit and leaves c unchanged. A Set with a secret then targets its context by ID.
func (s *Store) Prepare(ctx context.Context, c Commit) (Commit, error) {
	put := map[model.SchemaHash]*model.Schema{}
	created := map[model.Path]*Create{}
	changes := slices.Clone(c.Changes)
	for i, change := range changes {
		var err error
		switch change := change.(type) {
		case PutSchema:
			if change.Schema != nil {
				put[change.Schema.Hash] = change.Schema
			}
		case Create:
			schema := put[change.Schema]
			if schema == nil {
				schema, err = s.Schema(ctx, change.Schema)
			}
			if err == nil {
				change.Settings, err = s.seal(change.ID, schema, change.Settings)
			}
			created[change.Path] = &change
			err = withOperation(err, "create", change.Path)
			changes[i] = change
		case Set:
			if change.mayHaveSecret() {
				err = withOperation(s.sealSet(ctx, &change, created, put), "set", change.Target.Path)
				changes[i] = change
			}
		}
		if err != nil {
			return Commit{}, err
		}
	}
	c.Changes = changes
	return c, nil
}

// mayHaveSecret reports false if no setting of a Set can need encryption.
func (c Set) mayHaveSecret() bool {
	return slices.ContainsFunc(c.Settings, func(s Setting) bool {
		if c.Schema == nil {
			return true
		}
		at := c.Schema.SettingIndex(s.Name)
		return at < 0 || c.Schema.Settings[at].Secret
	})
}

// sealSet encrypts the secrets of a Set. Its context may be created by the same commit, and so not
// be on disk yet.
func (s *Store) sealSet(ctx context.Context, c *Set, created map[model.Path]*Create, put map[model.SchemaHash]*model.Schema) error {
	var id model.ContextID
	var hash model.SchemaHash
	if fresh := created[c.Target.Path]; fresh != nil && c.Target.ID.IsZero() {
		id, hash = fresh.ID, fresh.Schema
	} else {
		row, err := s.row(ctx, c.Target)
		if model.KindOf(err) == model.KindNotFound {
			return nil // refused on apply, unless the context appears meanwhile and no setting is secret
		}
		if err != nil {
			return err
		}
		id, hash = row.id, row.schema
	}

	schema := put[hash]
	if schema == nil {
		var err error
		if schema, err = s.Schema(ctx, hash); err != nil {
			return err
		}
	}
	sealed, err := s.seal(id, schema, c.Settings)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(sealed, func(s Setting) bool { return s.Sealed != nil }) {
		c.Settings, c.Target.ID = sealed, id
	}
	return nil
}

func (s *Store) seal(id model.ContextID, schema *model.Schema, settings []Setting) ([]Setting, error) {
	var sealed []Setting
	for i, setting := range settings {
		at := schema.SettingIndex(setting.Name)
		if at < 0 || !schema.Settings[at].Secret || setting.Value.IsNone() {
			continue
		}
		if s.cfg.Sealer == nil {
			return nil, model.Errorf(model.KindUnsupported, "setting %s is secret, and this node has no key to encrypt it", setting.Name)
		}
		if setting.Value.Type() != schema.Settings[at].Type {
			return nil, model.Errorf(model.KindInvalid, "setting %s is of type %s, not %s", setting.Name, schema.Settings[at].Type, setting.Value.Type())
		}
		plain, err := sqlite.EncodeValue(setting.Value)
		if err != nil {
			return nil, err
		}
		if sealed == nil {
			sealed = slices.Clone(settings)
		}
		sealed[i].Value = model.Value{}
		sealed[i].Sealed = s.cfg.Sealer.Seal(plain, id, setting.Name)
	}
	if sealed == nil {
		return settings, nil
	}
	return sealed, nil
}

// row reads the committed row of a target.
func (s *Store) row(ctx context.Context, target Target) (*contextRow, error) {
	query := "SELECT " + s.columns() + " FROM contexts WHERE path = ?1"
	arguments := []any{target.Path.String()}
	if id := target.ID; !id.IsZero() {
		query = "SELECT " + s.columns() + " FROM contexts WHERE number = ?1 AND ordinal = ?2 AND random = ?3 AND node = ?4"
		arguments = []any{id.Number, int64(id.Epoch.Ordinal), int64(id.Epoch.Random), id.Node[:]}
	}
	rows, err := s.reader.QueryContext(ctx, query, arguments...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	if !rows.Next() {
		return nil, errors.Join(rows.Err(), &model.Error{Kind: model.KindNotFound, Path: target.Path, Detail: "there is no " + target.text()})
	}
	row := &contextRow{}
	return row, row.scan(rows, s.published.Load())
}

// Schema returns a stored schema.
func (s *Store) Schema(ctx context.Context, hash model.SchemaHash) (*model.Schema, error) {
	if known := s.cachedSchema(hash); known != nil {
		return known, nil
	}
	var body []byte
	err := s.reader.QueryRowContext(ctx, "SELECT body FROM schemas WHERE hash = ?1", hash[:]).Scan(&body)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, model.Errorf(model.KindNotFound, "there is no schema %s: it must be stored before it is used", hash)
	}
	if err != nil {
		return nil, err
	}
	schema, err := sqlite.DecodeSchema(hash[:], body)
	if err != nil {
		return nil, err
	}
	return s.cacheSchema(schema), nil
}

// Secret decrypts a secret setting for the controller that needs it, or returns no value if it is
// unset. The result must not be passed on.
func (s *Store) Secret(ctx context.Context, id model.ContextID, name string) (model.Value, error) {
	if err := s.CheckSetting(id, name); err != nil {
		return model.Value{}, err
	}
	row, err := s.row(ctx, ByID(id))
	if err != nil {
		return model.Value{}, err
	}
	var sealed []byte
	err = s.reader.QueryRowContext(ctx, "SELECT value FROM settings WHERE context = ?1 AND name = ?2 AND sealed = 1", row.key, name).Scan(&sealed)
	if errors.Is(err, sql.ErrNoRows) {
		return model.Value{}, nil
	}
	if err != nil {
		return model.Value{}, err
	}
	if s.cfg.Sealer == nil {
		return model.Value{}, model.Errorf(model.KindUnsupported, "this node has no key to decrypt secrets")
	}

	plain, err := s.cfg.Sealer.Open(sealed, id, name)
	if err != nil {
		return model.Value{}, &model.Error{
			Kind: model.KindCorrupt, Path: row.path, Name: name, Detail: "the secret cannot be decrypted with this node's key", Err: err,
			Remedy: "set it again",
		}
	}
	return sqlite.DecodeValue(plain)
}

// SecretsSet lists the secret settings of local contexts that have a value.
func (s *Store) SecretsSet(ctx context.Context) (map[model.ContextID][]string, error) {
	rows, err := s.reader.QueryContext(ctx, `SELECT contexts.node, ordinal, random, number, settings.name
		FROM settings JOIN contexts ON contexts.key = settings.context WHERE sealed = 1`)
	if err != nil {
		return nil, err
	}
	defer func() { _ = rows.Close() }()
	found := map[model.ContextID][]string{}
	for rows.Next() {
		var node sql.RawBytes
		var id model.ContextID
		var ordinal, random int64
		var name string
		if err := rows.Scan(&node, &ordinal, &random, &id.Number, &name); err != nil {
			return nil, err
		}
		copy(id.Node[:], node)
		id.Epoch = model.Epoch{Ordinal: uint64(ordinal), Random: uint64(random)}
		found[id] = append(found[id], name)
	}
	return found, rows.Err()
}

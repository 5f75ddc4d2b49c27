package mirror

import (
	"context"
	"database/sql"
	"fmt"

	"banyan/model"
	"banyan/store/internal/sqlite"
	"banyan/tree"
)

// read loads all of a mirror's contexts and tombstones. A damaged file is set aside and replaced.
// complete means that the removals below the mount are known.
func (m *Mirror) read(ctx context.Context, mount Mount) (found *Contents, complete bool, err error) {
	m.io.Lock()
	defer m.io.Unlock()
	m.reopen()
	if m.session != nil {
		if err := m.dropWithdrawn(&mount.Withdrawals); err != nil {
			m.abandon(err)
		}
	}
	if m.session == nil {
		return &Contents{}, false, nil
	}
	found, err = m.readRows(mount)
	if err == nil {
		return found, !m.created, nil
	}
	if !sqlite.IsUnusable(err) {
		return nil, false, fmt.Errorf("reading %s: %w", m.file, err)
	}
	m.log.Warn("mirror is damaged and set aside", "file", m.file, "error", err)
	if err := m.session.Close(); err != nil {
		m.log.Warn("mirror was not closed cleanly", "error", err)
	}
	if err := sqlite.SetAside(m.file); err != nil {
		return nil, false, err
	}
	m.session, _, err = sqlite.OpenCache(ctx, m.file, "mirror", m.log, m.load)
	return &Contents{}, false, err
}

func (m *Mirror) readRows(mount Mount) (*Contents, error) {
	var count int
	if err := m.session.Decode(func(rows *sql.Rows) error { return rows.Scan(&count) }, "SELECT count(*) FROM contexts"); err != nil {
		return nil, err
	}
	m.loaded = 0
	found := &Contents{Puts: make([]tree.Put, 0, count)}
	unchecked := map[model.Path]int64{}
	err := m.session.Decode(func(rows *sql.Rows) error {
		row, err := m.scanRow(rows, unchecked)
		if err != nil {
			return err
		}
		path, err := mount.Path.Join(row.Path)
		if err != nil {
			return nil //nolint:nilerr // the mount was moved to where this path is too long: it is not shown
		}
		if mount.Each != nil {
			mount.Each(row, count)
		}
		m.loaded += len(row.Schema.Variables)
		found.Puts = append(found.Puts, tree.Put{
			ID: row.ID, Path: path, Label: row.Label, Schema: row.Schema, Settings: row.Settings, Version: row.Version, Route: row.Route, Extra: row.Extra, Number: row.Change,
		})
		return nil
	}, `SELECT path, origin, number, label, schema, settings, version_ordinal, version_random, version, provider_change, change, route, extra, checksum
		FROM contexts ORDER BY change`)
	if err == nil {
		err = m.addChecksums(unchecked)
	}
	if err != nil {
		return nil, err
	}

	err = m.session.Decode(func(rows *sql.Rows) error {
		var stone tree.Tombstone
		var below string
		var origin, ordinal, random int64
		err := rows.Scan(&stone.Change, &below, &origin, &stone.ID.Number, &ordinal, &random, &stone.Version.Number)
		if err != nil {
			return err
		}
		path, err := model.ParsePath(below)
		if err != nil {
			return err
		}
		if stone.Path, err = mount.Path.Join(path); err != nil {
			return nil //nolint:nilerr // as above
		}
		o := m.interned.origins[origin]
		stone.ID.Node, stone.ID.Epoch = o.node, o.epoch
		stone.Version.Epoch = model.Epoch{Ordinal: uint64(ordinal), Random: uint64(random)}
		found.Stones = append(found.Stones, stone)
		return nil
	}, "SELECT change, path, origin, number, version_ordinal, version_random, version FROM tombstones ORDER BY change")
	return found, err
}

// scanRow reads one row of the contexts table. If it has no checksum, it adds one to unchecked.
func (m *Mirror) scanRow(rows *sql.Rows, unchecked map[model.Path]int64) (*Row, error) {
	r := &Row{}
	var path string
	var origin, versionOrdinal, versionRandom, route, stored int64
	var schema, settings, extra sql.RawBytes
	err := rows.Scan(&path, &origin, &r.ID.Number, &r.Label, &schema, &settings, &versionOrdinal, &versionRandom, &r.Version.Number,
		&r.ProviderChange, &r.Change, &route, &extra, &stored)
	if err != nil {
		return nil, err
	}
	if r.Path, err = model.ParsePath(path); err != nil {
		return nil, err
	}

	o, known := m.interned.origins[origin]
	if len(schema) == len(model.SchemaHash{}) {
		r.Schema = m.interned.schemas[model.SchemaHash(schema)]
	}
	if !known || r.Schema == nil {
		return nil, model.Errorf(model.KindCorrupt, "the row of %s points to nothing", path)
	}
	r.ID.Node, r.ID.Epoch = o.node, o.epoch
	r.Version.Epoch = model.Epoch{Ordinal: uint64(versionOrdinal), Random: uint64(versionRandom)}
	r.Route, r.Extra = m.interned.routes[route], string(extra)
	switch sum := r.checksum(settings); {
	case sum>>32 != stored>>32:
		unchecked[r.Path] = sum
	case sum != stored:
		return nil, model.Errorf(model.KindCorrupt, "the row of %s fails its checksum", path)
	}
	r.Settings, err = decodeSettings(settings, r.Schema)
	return r, err
}

package disk

import (
	"context"
	_ "embed"
)

//go:embed schema5.sql
var schema5 string

// segmentedVersion is the schema version of a file that can have segments.
const segmentedVersion = 5

// tables says which SQL tables hold the columns of a series. That depends on the schema version.
type tables struct {
	joined string // a FROM clause with all the columns
	ends   string // the table with the columns that change whenever the series is stored

	selectSeries string // a query that ends in WHERE
	columns      string
}

func tablesOf(joined, ends, segmentColumns string) *tables {
	columns := "series.id, last, expired, rolled, through, open, key, coalesce(units, ''), corrected, block_type, " + segmentColumns
	return &tables{joined, ends, "SELECT " + columns + " FROM " + joined + " WHERE ", columns}
}

var (
	plainTables     = tablesOf("series", "series", "0, 0")
	segmentedTables = tablesOf("series CROSS JOIN ends USING (id)", "ends", "cut, filed + 1")
)

// IsSegmented reports whether the file can have segments and a columnar journal.
func (d *DB) IsSegmented() bool { return d.tables == segmentedTables }

// Segment upgrades the file to the version that can have segments. Its blocks stay where they are.
func (d *DB) Segment(ctx context.Context) error {
	err := d.Write(ctx, func(ctx context.Context, tx *Tx) error {
		_, err := tx.ExecContext(ctx, sqlWhitespace.ReplaceAllString(schema5, " "))
		return err
	})
	if err == nil {
		d.tables = segmentedTables
		clear(d.cache)
	}
	return err
}

// refreshFormat makes a reader use the schema version and the segments of its snapshot.
func (d *DB) refreshFormat(ctx context.Context) error {
	if !d.IsSegmented() {
		var version int
		if err := d.SQL.QueryRowContext(ctx, "PRAGMA user_version").Scan(&version); err != nil || version < segmentedVersion {
			return err
		}
		d.tables = segmentedTables
	}

	var version int64
	if err := d.SQL.QueryRowContext(ctx, "SELECT segments FROM state").Scan(&version); err != nil {
		return err
	}
	if shared := d.files.catalog.Load(); shared != nil && shared.version == version {
		d.catalog = shared
		return nil
	}

	d.catalog = nil
	c, err := d.loadCatalog(ctx)
	if err == nil {
		c.version = version
		d.files.catalog.Store(c)
	}
	return err
}

// updateEnds updates columns of a series in tables.ends. The last argument is the series ID.
func (tx *Tx) updateEnds(ctx context.Context, assignments string, args ...any) error {
	_, err := tx.ExecContext(ctx, "UPDATE "+tx.DB.tables.ends+" SET "+assignments+" WHERE id = ?", args...)
	return err
}

// insertSeries adds the row of a new series.
func (tx *Tx) insertSeries(ctx context.Context, key Key) (id int64, err error) {
	identity := key.Identity()
	if !tx.DB.IsSegmented() {
		const insert = "INSERT INTO series (key, identity, last, open, expired) VALUES (?, ?, 0, 0, 0) RETURNING id"
		err = tx.QueryRowContext(ctx, insert, key.Text(), identity[:]).Scan(&id)
		return id, err
	}

	if err := tx.QueryRowContext(ctx, "UPDATE state SET last_series = last_series + 1 RETURNING last_series").Scan(&id); err != nil {
		return 0, err
	}
	const insert = "INSERT INTO series (id, key, identity, unused_last, unused_open, unused_expired) VALUES (?, ?, ?, 0, 0, 0)"
	if _, err := tx.ExecContext(ctx, insert, id, key.Text(), identity[:]); err != nil {
		return 0, err
	}
	_, err = tx.ExecContext(ctx, "INSERT INTO ends (id) VALUES (?)", id)
	return id, err
}

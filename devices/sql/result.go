package sql

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"banyan/devices/internal/mapping"
	"banyan/devices/profiles"
	"banyan/model"
)

// result is the outcome of one query. Values are the server's text, so no digit is lost; nil is NULL.
type result struct {
	columns []string
	rows    [][]*string
	at      model.Time
	err     error

	maxRows, size int
}

var errTooLarge = fmt.Errorf("the reply is larger than %d MiB", maxReply>>20)

// add appends a row, unless that exceeds a limit.
func (r *result) add(row []*string) error {
	for _, text := range row {
		r.size += 8
		if text != nil {
			*text = strings.ToValidUTF8(*text, "\uFFFD")
			r.size += len(*text)
		}
	}
	switch {
	case len(row) != len(r.columns) || len(row) == 0:
		return fmt.Errorf("row %d has %d values for %d columns", len(r.rows)+1, len(row), len(r.columns))
	case len(r.rows) == r.maxRows:
		return fmt.Errorf("it has more rows than max_rows, %d", r.maxRows)
	case r.size > maxReply:
		return errTooLarge
	}
	r.rows = append(r.rows, row)
	return nil
}

// cell returns the value in a column. Of several names, as in "a|b", the first that the result has
// counts.
func (r *result) cell(row []*string, names string) (string, error) {
	for name := range strings.SplitSeq(names, "|") {
		named := func(column string) bool { return strings.EqualFold(column, name) }
		switch i := slices.IndexFunc(r.columns, named); {
		case i < 0:
		case slices.ContainsFunc(r.columns[i+1:], named):
			return "", fmt.Errorf("the result has two columns %s", name)
		case row[i] == nil:
			return "", mapping.ErrNull
		default:
			return *row[i], nil
		}
	}
	return "", fmt.Errorf("the result has no column %s", names)
}

// point returns the value of a point, from the only row or from the row that the profile's key "row"
// selects.
func (r *result) point(p *profiles.Point, k pointKeys) (string, error) {
	if r.err != nil {
		return "", r.err
	}
	rows, column := r.rows, p.Name
	if k.Row != "" {
		rows = slices.DeleteFunc(slices.Clone(rows), func(row []*string) bool { return row[0] == nil || !strings.EqualFold(*row[0], k.Row) })
	}
	switch {
	case len(rows) != 1 && k.Row != "":
		return "", fmt.Errorf("the query %s has %d rows %s instead of one", k.Query, len(rows), k.Row)
	case len(rows) != 1:
		return "", fmt.Errorf("the query %s has %d rows instead of one", k.Query, len(rows))
	case k.Row != "" && len(r.columns) == 2:
		column = r.columns[1]
	}
	return r.cell(rows[0], cmp.Or(k.Column, column))
}

// table returns the rows, each named by the values of its index columns.
func (r *result) table(index []string) ([]mapping.Row, error) {
	if r.err != nil {
		return nil, r.err
	}
	rows := make([]mapping.Row, len(r.rows))
	for i, row := range r.rows {
		parts := make([]string, len(index))
		for j, column := range index {
			var err error
			if parts[j], err = r.cell(row, column); err != nil {
				return nil, fmt.Errorf("the index of row %d: %w", i+1, err)
			}
		}
		// MySQL's default replication channel has an empty name.
		rows[i] = mapping.Row{Name: cmp.Or(mapping.RowName(parts), "unnamed"), Lookup: func(p *profiles.Point) (string, model.Time, error) {
			k, _ := p.Driver.(pointKeys)
			text, err := r.cell(row, cmp.Or(k.Column, p.Name))
			return text, r.at, err
		}}
	}
	return rows, nil
}

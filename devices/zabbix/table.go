package zabbix

import (
	"context"
	"fmt"
	"strings"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

// maxRowName limits the values of a row's index macros, which are stored as its label.
const maxRowName = 1024

// tableState is one table of one device.
type tableState struct {
	*table
	declared *profiles.Table
	rows     *devices.Rows
}

// discovered is a row that the table's conditions admit.
type discovered struct {
	name   string
	macros map[string]string
}

// poll discovers the rows and reads them. If discovery fails, the rows stay, without values.
func (t *tableState) poll(ctx context.Context, r *round, publish devices.Publisher, limit int) error {
	sent, got := r.getKey(ctx, t.discovery, nil)
	found, err := t.discover(ctx, got, limit)
	if err != nil {
		return t.markBad(ctx, r, publish, r.problem(subject{key: t.discovery, sent: sent, owner: t.declared.Name}, err))
	}
	rows := make([]devices.Row, len(found))
	values := make([][]devices.Update, len(found))
	for i, row := range found {
		name := r.secrets.rowName(row.name)
		rows[i] = devices.Row{Name: name, Label: printable(name), Schema: t.schema}
		values[i] = r.values(ctx, t.declared.Columns, row.macros, t.declared.Name+"\x00"+row.name)
		for c, u := range values[i] {
			if t.declared.Columns[c].Name == t.declared.Label && !u.Value.IsNone() && u.Value.String() != "" {
				rows[i].Label = printable(u.Value.String())
			}
		}
	}
	return r.place(ctx, publish, t.rows, rows, values)
}

// markBad gives a quality to the values of all rows, including rows from before the device was started.
func (t *tableState) markBad(ctx context.Context, r *round, publish devices.Publisher, quality model.Quality) error {
	if r.failed != nil {
		return r.failed
	}
	defer devices.PaceOf(ctx).Pause()()
	folder, err := publish.Child(t.rows.Segment, t.rows.Label, devices.FolderSchema)
	if err != nil {
		return err
	}
	batch := make([]devices.Update, len(t.declared.Columns))
	for i := range batch {
		batch[i] = devices.Update{Variable: i, Quality: quality, Source: now()}
	}
	for _, stored := range devices.StoredChildren(folder) {
		row, err := folder.Child(stored.Segment, stored.Label, t.schema)
		if err != nil {
			return err
		}
		row.Publish(batch)
	}
	return nil
}

func (t *tableState) discover(ctx context.Context, got *reply, limit int) (found []discovered, err error) {
	if got.err != nil {
		return nil, got.err
	}
	all, err := t.candidates(got.text)
	if err != nil {
		return nil, err
	}
	seen := map[string]bool{}
	for i, macros := range all {
		if !t.admits(ctx, macros) {
			continue
		}
		parts := make([]string, len(t.index))
		for j, name := range t.index {
			var there bool
			if parts[j], there = macros[name]; !there || len(parts[j]) > maxRowName {
				return nil, fmt.Errorf("element %d of the reply has no %s of at most %d bytes", i+1, name, maxRowName)
			}
		}
		if name := strings.Join(parts, ","); !seen[name] { // a mount point can be listed twice
			seen[name] = true
			found = append(found, discovered{name, macros})
		}
	}
	if len(found) > limit {
		return nil, fmt.Errorf("it finds %d rows, and max_rows is %d", len(found), limit)
	}
	return found, nil
}

// candidates returns the macros of each row that a reply lists.
func (t *tableState) candidates(reply string) (all []map[string]string, err error) {
	if t.each == nil {
		document, err := t.format.decode(reply)
		if err != nil {
			return nil, err
		}
		return parseDiscovery(document, t.paths)
	}
	text, err := t.format.part(reply)
	if err != nil {
		return nil, err
	}
	for _, found := range t.each.FindAllStringSubmatch(text, maxRows+1) {
		all = append(all, map[string]string{t.index[0]: found[1]})
	}
	if len(all) > maxRows {
		return nil, fmt.Errorf("each matches more than %d times", maxRows)
	}
	return all, nil
}

// admits applies the table's conditions, which see only the macro columns.
func (t *tableState) admits(ctx context.Context, macros map[string]string) bool {
	column := func(i int) (model.Value, model.Quality) {
		u := (&round{after: map[string]counter{}}).value(ctx, &t.declared.Columns[i], macros, "") // a hidden row's problems are dropped
		return u.Value, u.Quality
	}
	if t.filter != nil {
		if holds, _ := t.filter.Holds(column); !holds {
			return false
		}
	}
	return t.where.match(column) && (len(t.unless) == 0 || !t.unless.match(column))
}

// match reports whether all patterns match. A missing value is the empty text.
func (p patterns) match(column func(int) (model.Value, model.Quality)) bool {
	for i, pattern := range p {
		text := ""
		if v, _ := column(i); !v.IsNone() {
			text = v.String()
		}
		if !pattern.MatchString(text) {
			return false
		}
	}
	return true
}

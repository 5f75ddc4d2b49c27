package reports

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"banyan/internal/condition"
	"banyan/model"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/reporting/reports/document"
	"banyan/server/internal/timeseries/history"
)

const good = "good"

// field is a column of values. Variables of one name with different units are different columns,
// so that watts are never added to kilowatts.
type field struct{ name, unit string }

// reading is a value as the user may see it.
type reading struct {
	field
	value   model.Value
	quality model.Quality
}

// entry is one context's row.
type entry struct {
	*subject
	readings []reading
	tags     model.Tags
}

func fitsCell(t model.Type) bool { return t != model.TypeTable && t != model.TypeBytes }

// table fills the document of a table of current values.
func (r *run) table(ctx context.Context) error {
	if err := r.cfg.Tree.AwaitLoaded(ctx); err != nil {
		return err
	}

	r.doc.Title = "Table"
	r.doc.Until = r.at
	r.doc.Subtitle = "Values at " + r.at.Format("2006-01-02 15:04:05, ") + zoneName(r.at)
	subjects, err := r.subjects(func(s *model.Schema) []string {
		names := r.variablesOf(s, fitsCell)
		for _, name := range r.variables {
			if i := s.SettingIndex(name); i >= 0 && fitsCell(s.Settings[i].Type) && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
		return names
	})
	if err != nil {
		return err
	}

	entries, fields, err := r.entries(ctx, subjects)
	if err != nil {
		return err
	}
	if len(r.groupBy) > 0 {
		r.groups(entries, fields)
	} else {
		r.list(entries, fields)
	}
	return r.sortAndLimit(r.doc.Tables[0])
}

// entries returns the rows that pass the filter, and the columns of all subjects.
func (r *run) entries(ctx context.Context, subjects []subject) (entries []entry, fields []field, err error) {
	var doubtful, undecided []string
	var reason error
	tagsOf := tags.NewReader(r.cfg.Tree, r.authorizer, r.who)
	cells := 0
	for i := range subjects {
		e := entry{subject: &subjects[i], tags: tagsOf.At(subjects[i].Path)}
		r.addTagSources(tagsOf, e.Path, func(key string) bool {
			return slices.Contains(r.variables, tagPrefix+key) || slices.Contains(r.groupBy, tagPrefix+key)
		})
		if overlay, stale := r.cfg.Tree.Staleness(e.Path); stale && overlay.Before == 0 {
			r.addMissing(history.Missing(e.owner, e.Path, "down"))
		}
		for _, name := range e.names {
			v := r.current(e.subject, name)
			e.readings = append(e.readings, v)
			if !slices.Contains(fields, v.field) {
				fields = append(fields, v.field)
			}
		}
		switch holds, certain, err := r.filter(&e); {
		case err != nil:
			undecided = append(undecided, e.Path.String())
			reason = err
		case holds:
			entries = append(entries, e)
			cells = cells + len(e.readings)
			fallthrough
		default:
			if !certain || holds && e.quality() != good {
				doubtful = append(doubtful, e.Path.String())
			}
		}
		if len(fields) > maxListed || cells > document.MaxCells {
			return nil, nil, model.Errorf(model.KindExhausted, "the table has more than %d columns or %d values: select less", maxListed, document.MaxCells)
		}
		if err := ctx.Err(); err != nil {
			return nil, nil, err
		}
	}
	if len(doubtful) > 0 {
		r.doc.Warn("Values that are not good are left out of aggregates, and filtered by their last known value: %s.", document.Some(doubtful))
	}
	if len(undecided) > 0 {
		r.doc.Warn("Left out, because the condition cannot be evaluated (%v): %s.", reason, document.Some(undecided))
	}

	position := func(f field) int {
		return slices.IndexFunc(r.variables, func(pattern string) bool { return matches(pattern, f.name) })
	}
	for _, name := range r.variables {
		if strings.HasPrefix(name, tagPrefix) && !slices.ContainsFunc(fields, func(f field) bool { return f.name == name }) {
			fields = append(fields, field{name: name})
		} else if len(subjects) > 0 && !slices.ContainsFunc(fields, func(f field) bool { return matches(name, f.name) }) {
			r.doc.Warn("None of the contexts has %s.", name)
		}
	}
	slices.SortStableFunc(fields, func(a, b field) int { return position(a) - position(b) })
	return entries, fields, nil
}

func (r *run) current(s *subject, name string) reading {
	now, exists := r.cfg.Tree.Read(model.Address{Path: s.Path, Name: name})
	if !exists { // it has just been removed
		now.Sample.Quality.Level = model.Bad
	}
	if now.Setting { // a report is stored and sent, whoever has made it
		now.Sample.Value = router.Masked(&s.Context, name, now.Sample.Value)
	}
	value := r.cfg.Router.ShownAt(r.who, model.Address{Path: s.Path, Name: name}, now.Sample.Value)
	if to, inside := value.Ref(); inside {
		r.addSource(to.Path, "", "", model.EntryUnknown)
	}
	r.addEntrySource(s, name)
	return reading{field{name, now.Unit}, value, now.Sample.Quality}
}

// filter evaluates the condition where. The answer is certain if all inputs are of good quality.
func (r *run) filter(e *entry) (holds, certain bool, err error) {
	if r.condition == nil {
		return true, true, nil
	}
	certain = true
	input := func(names []string) map[string]model.Value {
		values := map[string]model.Value{}
		for _, name := range names {
			if r.mayRead(&e.Context, name) { // a hidden one is absent, or the filter would reveal it
				v := r.current(e.subject, name)
				values[name] = v.value
				certain = certain && v.quality.Level == model.Good
			}
		}
		return values
	}

	in := &condition.Input{
		Path: e.Path, Kind: e.Schema.Kind, Device: subjects.IsDevice(e.Schema), Now: model.TimeOf(r.at),
		Vars: input(r.condition.Vars), Settings: input(r.condition.Settings),
	}
	if i := slices.IndexFunc(e.readings, func(v reading) bool { return r.isFirst(v.name) }); i >= 0 {
		in.Value = e.readings[i].value
		certain = certain && e.readings[i].quality.Level == model.Good
	}
	holds, err = r.condition.Holds(in)
	return holds, certain, err
}

// quality is "good", or says which values are not.
func (e *entry) quality() string {
	var each []string
	for _, v := range e.readings {
		if v.quality.Level != model.Good {
			each = append(each, v.name+": "+v.quality.String())
		}
	}
	first := e.readings[0].quality
	if len(each) > 0 && !slices.ContainsFunc(e.readings, func(v reading) bool { return v.quality != first }) {
		return first.String()
	}
	return cmp.Or(strings.Join(each, ", "), good)
}

// cell returns the value in a column, nil if there is none, and whether it is good.
func (r *run) cell(e *entry, f field) (cell any, isGood bool) {
	i := slices.IndexFunc(e.readings, func(v reading) bool { return v.field == f })
	if i < 0 {
		if key, isTag := strings.CutPrefix(f.name, tagPrefix); isTag && e.tags[key] != "" {
			return e.tags[key], true
		}
		return nil, true
	}
	switch v := e.readings[i].value; v.Type() {
	case model.TypeNone:
	case model.TypeBool:
		cell = v.Bool()
	case model.TypeInt64:
		cell = v.Int64()
	case model.TypeFloat64:
		cell = v.Float64()
	case model.TypeDuration:
		cell = v.Duration()
	case model.TypeTime:
		cell = v.Time().Std().In(r.at.Location())
	default:
		cell = v.String()
	}
	return cell, e.readings[i].quality.Level == model.Good
}

func (r *run) list(entries []entry, fields []field) {
	t := r.addTable("Values", textColumn("path"), textColumn("node"))
	for _, f := range fields {
		t.Columns = append(t.Columns, document.Column{Name: f.name, Unit: f.unit})
	}
	for i := range entries {
		e := &entries[i]
		cells := []any{e.Path.String(), e.owner.Name}
		for _, f := range fields {
			cell, _ := r.cell(e, f)
			if _, numeric := document.Number(cell); numeric {
				t.Columns[len(cells)].Numeric = true
			}
			cells = append(cells, cell)
		}
		t.Add(e.quality() != good, append(cells, e.quality())...)
	}
	t.Columns = append(t.Columns, textColumn("quality"))
}

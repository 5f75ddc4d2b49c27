package releases

import (
	"slices"

	"banyan/model"
)

// SystemVariable of /system shows the history to users, and tells the tiers above when a site was upgraded.
var SystemVariable = model.Variable{
	Name: "versions", Type: model.TypeTable,
	Description: "The versions of Banyan that the node has run, the oldest first. A row without a time was not recorded, and the first such row can stand for an earlier release.",
}

// columns are those of SystemVariable. Later versions may only append to them.
var columns = []model.Column{
	{Name: "release", Type: model.TypeString}, {Name: "since", Type: model.TypeTime}, {Name: "program", Type: model.TypeString},
}

// Value returns the value of SystemVariable.
func (h History) Value() model.Value {
	t := &model.Table{Columns: columns}
	for _, run := range h {
		var since model.Value
		if !run.Since.IsZero() {
			since = model.Instant(model.TimeOf(run.Since))
		}
		t.Rows = append(t.Rows, []model.Value{model.String(run.Release.String()), since, model.String(run.Program)})
	}
	return model.TableValue(t)
}

// HistoryOf reads the releases and times in another node's SystemVariable. It is empty for any other value.
func HistoryOf(v model.Value) (h History) {
	if v.Type() != model.TypeTable {
		return nil
	}
	t := v.Table()
	if len(t.Columns) < len(columns) || !slices.Equal(t.Columns[:len(columns)], columns) {
		return nil
	}

	for _, row := range t.Rows {
		release, err := Parse(row[0].Text())
		if err != nil {
			return nil
		}
		run := Run{Release: release}
		if !row[1].IsNone() {
			run.Since = row[1].Time().Std()
		}
		h = append(h, run)
	}
	return h
}

package releases

import "banyan/model"

// SystemVariable of /system shows the history to users.
var SystemVariable = model.Variable{
	Name: "versions", Type: model.TypeTable,
	Description: "The versions of Banyan that the node has run, the oldest first. A row without a time was not recorded, and the first such row can stand for an earlier release.",
}

// columns are those of SystemVariable. Later versions may only append to them.
var columns = []model.Column{
	{Name: "release", Type: model.TypeString}, {Name: "since", Type: model.TypeTime}, {Name: "program", Type: model.TypeString},
}

// Running returns the release that a node runs, given its SystemVariable, or zero.
func Running(versions model.Value) Release {
	t := versions.Table()
	if t == nil || len(t.Rows) == 0 || len(t.Columns) == 0 {
		return 0
	}
	running, _ := Parse(t.Rows[len(t.Rows)-1][0].Text())
	return running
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

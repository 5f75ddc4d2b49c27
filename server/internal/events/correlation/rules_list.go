package correlation

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// FunctionRules lists the rules and processors.
const FunctionRules = "list"

var rulesFunction = model.Function{
	Name: FunctionRules, Right: model.RightView, Idempotent: true, Description: "Lists the rules and processors that you may see.",
	Results: []model.Field{
		{Name: "rules", Type: model.TypeTable, Description: "Each rule's name, state, condition and statistics."},
		{Name: "processors", Type: model.TypeTable, Description: "Each processor's name, state, condition, and numbers of matched events and parse failures."},
	},
}

var rulesTable = []model.Column{
	{Name: "name", Type: model.TypeString}, {Name: "state", Type: model.TypeString}, {Name: "matched", Type: model.TypeInt64}, {Name: "found", Type: model.TypeInt64},
	{Name: "newest", Type: model.TypeTime}, {Name: "when", Type: model.TypeString}, {Name: "detail", Type: model.TypeString},
}

var processorsTable = []model.Column{
	{Name: "name", Type: model.TypeString}, {Name: "state", Type: model.TypeString}, {Name: "applied", Type: model.TypeInt64}, {Name: "unread", Type: model.TypeInt64},
	{Name: "when", Type: model.TypeString}, {Name: "detail", Type: model.TypeString},
}

func (n *Correlation) listRules(by access.Principal) []model.Argument {
	return []model.Argument{
		{Name: "rules", Value: n.tableOf(by, KindRule, rulesTable)}, {Name: "processors", Value: n.tableOf(by, KindProcessor, processorsTable)},
	}
}

// tableOf returns a row for each context of a kind below /rules, with its name and the settings and
// variables that the caller may see.
func (n *Correlation) tableOf(by access.Principal, kind string, columns []model.Column) model.Value {
	table := &model.Table{Columns: columns}
	contexts, _ := n.Tree.Snapshot(controller.RulesPath) // not Walk, whose callback must not call the tree
	for i := range contexts {
		c := &contexts[i]
		if !controller.Own(c) || c.Schema.Kind != kind || !n.Router.Sees(by, c) {
			continue
		}
		name, _ := controller.RulesPath.Below(c.Path)
		row := []model.Value{model.String(name.String()[1:])}
		for _, column := range columns[1:] {
			value := model.Value{}
			switch setting := c.Schema.SettingIndex(column.Name) >= 0; {
			case setting && n.seesEntry(by, c, column.Name, model.EntrySetting):
				value = n.Router.ShownAt(by, model.Address{Path: c.Path, Name: column.Name}, c.SettingNamed(column.Name))
			case !setting && n.seesEntry(by, c, column.Name, model.EntryVariable):
				value = n.Variable(c.Path, column.Name)
			}
			row = append(row, value)
		}
		table.Rows = append(table.Rows, row)
	}
	slices.SortFunc(table.Rows, func(a, b []model.Value) int { return strings.Compare(a[0].Text(), b[0].Text()) })
	return model.TableValue(table)
}

// seesEntry reports whether the caller may view a context's setting or variable.
func (n *Correlation) seesEntry(by access.Principal, c *tree.Context, name string, sort model.EntrySort) bool {
	return n.Router.Decide(by, access.Entity{Path: c.Path, Kind: c.Schema.Kind, Name: name, Sort: sort}, model.RightView, false).Allowed
}

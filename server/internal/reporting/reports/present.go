package reports

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/reporting/reports/document"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/server/internal/timeseries/history"
	"banyan/tree"
)

// pathColumns are the columns whose cells are paths or addresses.
var pathColumns = []string{"path", "counter", "about", "definition", "parent"}

// present adds what human readers need to the document: labels, marks, charts and the logo.
func (r *run) present(ctx context.Context) {
	var texts []string
	for _, t := range r.doc.Tables {
		markInexact(r.kind, t)
		t.Rank = map[string]int{titleCharges: -3, "Meter readings": -2, "Meter changes": -1, "Consumption": 1}[t.Title]
		t.Redundant = t.Title == "Totals by counter"
		for j := range t.Columns {
			if t.Columns[j].Paths = slices.Contains(pathColumns, t.Columns[j].Name) && !t.Columns[j].Numeric; t.Columns[j].Paths {
				for _, row := range t.Rows {
					texts = append(texts, document.Text(row.Cells[j]))
				}
			}
		}
	}
	removed := r.removedAmong(ctx, texts)
	r.addLabels(append(texts, document.PathsIn(strings.Join(slices.Concat(r.doc.Warnings, r.doc.Notes), " "))...), removed)
	r.doc.Charts = chartsOf(r.kind, slices.DeleteFunc(slices.Clone(r.doc.Tables), func(t *document.Table) bool { return t.Title == titleCharges }))
	r.addLogo()
}

// removedAmong returns the removed contexts at or above some paths and addresses that had a label and
// that the user could see. A context without a label is shown by its path.
func (r *run) removedAmong(ctx context.Context, texts []string) map[model.Path]tree.Context {
	wanted, found := map[model.Path]bool{}, map[model.Path]tree.Context{}
	for _, text := range texts {
		path, _, _ := strings.Cut(text, ":")
		for at, err := model.ParsePath(path); err == nil && !at.IsRoot(); at = at.Parent() {
			if _, exists := r.cfg.Tree.Lookup(at); exists {
				break
			}
			wanted[at] = true
		}
	}
	if len(wanted) == 0 {
		return nil
	}

	list, _, _ := r.cfg.History.RemovedWhere(ctx, r.who, model.Root, func(gone *history.Removed) bool { return gone.Context.Label != "" && wanted[gone.Context.Path] })
	for _, gone := range list {
		c, known := found[gone.Context.Path]
		if !known {
			c = *gone.Context
			c.Schema = &model.Schema{Kind: c.Schema.Kind}
		}
		c.Schema.Variables = append(c.Schema.Variables, *gone.Variable)
		found[c.Path] = c
	}
	return found
}

// addLabels finds the labels of paths and addresses. If there are several variables, the label of an
// address includes the variable's name.
func (r *run) addLabels(texts []string, removed map[model.Path]tree.Context) {
	addresses, variables := map[string]model.Address{}, map[string]bool{}
	for _, text := range texts {
		path, name, _ := strings.Cut(text, ":")
		if at, err := model.ParsePath(path); err == nil {
			addresses[text] = (model.Address{Path: at, Name: name})
			if name != "" {
				variables[name] = true
			}
		}
	}
	r.doc.Labels = map[string]string{}
	for text, at := range addresses {
		if label := r.labelOf(at.Path, removed); label != "" && at.Name != "" && len(variables) > 1 {
			r.doc.Labels[text] = document.Text(label + ": " + at.Name)
		} else if label != "" {
			r.doc.Labels[text] = document.Text(label)
		}
	}
}

// labelOf returns the label of a context, prefixed with the label of the device that contains it.
func (r *run) labelOf(path model.Path, removed map[model.Path]tree.Context) string {
	visible := func(at model.Path) (tree.Context, bool) {
		if c, was := removed[at]; was {
			return c, true
		}
		c, exists := r.cfg.Tree.Lookup(at)
		return c, exists && controller.Sees(r.authorizer, r.who, &c)
	}
	label := ""
	if c, seen := visible(path); seen {
		if label = c.Label; label != "" {
			r.addSource(path, c.Schema.Kind, "", model.EntryUnknown)
		}
		if subjects.IsDevice(c.Schema) {
			return label
		}
	}

	for above := path.Parent(); !above.IsRoot(); above = above.Parent() {
		if c, seen := visible(above); seen && subjects.IsDevice(c.Schema) && c.Label != "" {
			r.addSource(above, c.Schema.Kind, "", model.EntryUnknown)
			rest, _ := above.Below(path)
			return c.Label + " / " + cmp.Or(label, rest.String()[1:])
		}
	}
	return label
}

// cell returns a row's cell in the column of a name, or nil if there is none.
func cell(t *document.Table, row document.Row, name string) any {
	if i := slices.IndexFunc(t.Columns, func(c document.Column) bool { return c.Name == name }); i >= 0 {
		return row.Cells[i]
	}
	return nil
}

// markInexact marks the amounts that are not complete, and the availabilities with unknown time.
func markInexact(kind string, t *document.Table) {
	name := map[string]string{kindConsumption: "consumption", kindAvailability: "availability", kindQuery: "value"}[kind]
	main := slices.IndexFunc(t.Columns, func(c document.Column) bool { return c.Name == name && c.Numeric })
	if main < 0 {
		return
	}
	t.Columns[main].Main = true
	for i, row := range t.Rows {
		inexact := row.Flagged
		if kind == kindAvailability {
			unknown, _ := document.Number(cell(t, row, "unknown"))
			inexact = row.Inexact || unknown > 0
		} else if status := cell(t, row, "status"); kind == kindConsumption && status != nil {
			inexact = status != tally.Complete
		}
		t.Rows[i].Inexact = inexact && row.Cells[main] != nil
	}
}

// describeMissing says what a report lacks of a node.
func describeMissing(m *apiv1.MissingNode) string {
	switch m.GetReason() {
	case "damaged":
		return fmt.Sprintf("Node %s has lost event files, or was restored from a backup: some of its alerts may be missing.", m.GetName())
	case "failed":
		return fmt.Sprintf("Node %s could not read its history (failed): its data is missing or out of date.", m.GetName())
	}
	return fmt.Sprintf("Node %s did not answer (%s): its data is missing or out of date.", m.GetName(), m.GetReason())
}

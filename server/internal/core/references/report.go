package references

import (
	"fmt"
	"maps"
	"slices"

	"banyan/model"
	"banyan/proto/apiv1"
)

// Outcome is what a move does to something that refers to the moved contexts.
type Outcome string

// The outcomes.
const (
	Rewritten    Outcome = "rewritten"
	NotRewritten Outcome = "not-rewritten"
	NeedsRights  Outcome = "needs-rights" // it grants rights, and the caller has asked to leave those
	Deselected   Outcome = "deselected"   // a pattern no longer selects them
	Selected     Outcome = "selected"     // a pattern now selects them
	RightsChange Outcome = "rights"
	TagChange    Outcome = "tag"     // an inherited one
	Unknown      Outcome = "unknown" // the report is incomplete

	// Outcomes of a move below a region.
	Shared   Outcome = "shared"   // a further node gets the site
	Extended Outcome = "extended" // a list gets a pattern for the new path

	// Outcomes of a handover.
	Carried Outcome = "carried" // it goes to the new node with the device
	Queued  Outcome = "queued"  // the old node removes it when it is reachable
)

// Note is one line of a move's report.
type Note struct {
	// Node is the node whose setting it is. Before and After are paths in that node's tree.
	Node          string
	Path          model.Path // the root if it is about the node, or cannot be named
	Setting       string
	Outcome       Outcome
	Before, After string
	Detail        string
}

// Notes returns a line for each change that an edit makes to a setting.
func (e *Edit) Notes(setting string) (notes []Note) {
	for _, r := range e.Replaced {
		notes = append(notes, Note{Setting: setting, Outcome: Rewritten, Before: r.Before, After: r.After})
	}
	for _, r := range e.Added {
		notes = append(notes, Note{Setting: setting, Outcome: Extended, Before: r.Before, After: r.After})
	}
	return notes
}

// TagChanges returns a note about a context for each tag that differs.
func TagChanges(about Note, before, after model.Tags) (notes []Note) {
	text := func(tags model.Tags, key string) string {
		if tags[key] == "" {
			return ""
		}
		return key + "=" + tags[key]
	}

	keys := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		if before[key] != after[key] {
			about.Outcome, about.Detail = TagChange, "it is inherited"
			about.Before, about.After = text(before, key), text(after, key)
			notes = append(notes, about)
		}
	}
	return notes
}

// Wire converts a report for the API.
func Wire(notes []Note) (report []*apiv1.MoveReference) {
	for _, n := range notes {
		line := &apiv1.MoveReference{Node: n.Node, Setting: n.Setting, Outcome: string(n.Outcome), Before: n.Before, After: n.After, Detail: n.Detail}
		if !n.Path.IsRoot() {
			line.Path = n.Path.String()
		}
		report = append(report, line)
	}
	return report
}

// resultName names the report among the results of a request, which is how it crosses links.
const resultName = "references"

// maxReportBytes keeps a report within the size of a recorded result.
const maxReportBytes = 512 << 10

var columns = []model.Column{
	{Name: "path", Type: model.TypeRef}, {Name: "node", Type: model.TypeString}, {Name: "setting", Type: model.TypeString},
	{Name: "outcome", Type: model.TypeString}, {Name: "before", Type: model.TypeString}, {Name: "after", Type: model.TypeString},
	{Name: "detail", Type: model.TypeString},
}

// Results encodes a report.
func Results(notes []Note) []model.Argument {
	const rowOverhead = 100
	table, size := &model.Table{Columns: columns}, 0
	for i, n := range notes {
		size += rowOverhead + len(n.Path.String()+n.Node+n.Setting+n.Before+n.After+n.Detail)
		if size > maxReportBytes {
			n = Note{Node: n.Node, Outcome: Unknown, Detail: fmt.Sprintf("%d more lines do not fit into this report", len(notes)-i)}
		}

		path := model.RefOutside()
		if !n.Path.IsRoot() {
			path = model.Ref(model.Address{Path: n.Path})
		}
		table.Rows = append(table.Rows, []model.Value{
			path, model.String(n.Node), model.String(n.Setting), model.String(string(n.Outcome)),
			model.String(n.Before), model.String(n.After), model.String(n.Detail),
		})
		if size > maxReportBytes {
			break
		}
	}
	return []model.Argument{{Name: resultName, Value: model.TableValue(table)}}
}

// Notes decodes a report. It returns false if there is none, as from an outdated node.
func Notes(results []model.Argument) (notes []Note, reported bool) {
	for _, result := range results {
		table := result.Value.Table()
		if result.Name != resultName || table == nil || len(table.Columns) < len(columns) {
			continue
		}

		for _, row := range table.Rows {
			at, _ := row[0].Ref()
			notes = append(notes, Note{row[1].Text(), at.Path, row[2].Text(), Outcome(row[3].Text()), row[4].Text(), row[5].Text(), row[6].Text()})
		}
		return notes, true
	}
	return nil, false
}

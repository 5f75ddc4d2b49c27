package eventrecorder

import (
	"context"

	"banyan/model"
	"banyan/server/internal/core/controller"
)

const (
	functionGaps    = "gaps"
	functionDiscard = "discard_lost"
)

var discardFunction = model.Function{
	Name: functionDiscard, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Stops reporting the restores and outages so far, and missing files at the beginning of the log. Those files cannot be put back afterwards.",
}

var gapsFunction = model.Function{
	Name: functionGaps, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Lists the events that other nodes deleted before they could be replicated here, those in lost files of this node, and the times that restores and stopped receivers have lost. All severities are counted, so the list may include events that would not have been replicated.",
	Results:     []model.Field{{Name: "gaps", Type: model.TypeTable, Description: "One row for each range of event numbers or of time."}},
}

// gaps implements the function gaps.
func (e *Log) gaps(ctx context.Context) ([]model.Argument, error) {
	gaps, err := e.Kept.Gaps(ctx)
	if err != nil {
		return nil, err
	}
	known := NodesBelow(e.tree)
	table := &model.Table{Columns: []model.Column{
		{Name: "node", Type: model.TypeString}, {Name: "mount", Type: model.TypeString}, {Name: "events", Type: model.TypeInt64}, {Name: "after", Type: model.TypeTime},
		{Name: "before", Type: model.TypeTime}, {Name: "first", Type: model.TypeString}, {Name: "last", Type: model.TypeString}, {Name: "id", Type: model.TypeString},
	}}
	for severity := model.SeverityDebug; severity <= model.SeverityCritical; severity++ {
		table.Columns = append(table.Columns, model.Column{Name: severity.String(), Type: model.TypeInt64})
	}
	table.Columns = append(table.Columns, model.Column{Name: "reason", Type: model.TypeString}, model.Column{Name: "receiver", Type: model.TypeString})
	for i := range gaps {
		g := &gaps[i]
		name, mount := "", ""
		if n := known[g.Origin]; n != nil {
			name, mount = n.Hop.Name, n.Mount.String()
		} else if g.Origin == e.node {
			name = e.name
		}
		position := func(number uint64) model.Value {
			return model.String(model.Position{Epoch: g.Epoch, Number: number}.String())
		}
		row := []model.Value{
			model.String(name), model.String(mount), model.Int64(int64(g.Last - g.First + 1)), controller.InstantOrNone(g.After), controller.InstantOrNone(g.Before), position(g.First), position(g.Last),
			model.String(g.Origin.String()),
		}
		for _, n := range g.Severities[model.SeverityDebug:] {
			if g.Severities.Sum() == 0 {
				row = append(row, model.Value{}) // unknown
			} else {
				row = append(row, model.Int64(int64(n)))
			}
		}
		reason := "not-copied"
		if g.InFiles {
			reason = ReasonFiles
		}
		table.Rows = append(table.Rows, append(row, model.String(reason), model.String("")))
	}

	for _, o := range e.Outages() {
		receiver := ""
		if paths := e.tree.ByID(o.Device); len(paths) > 0 && o.IsOfReceiver() {
			receiver = paths[0].String()
		}
		none := model.String("")
		row := []model.Value{model.String(e.name), none, {}, controller.InstantOrNone(o.From), model.Instant(o.Until), none, none, model.String(e.node.String())}
		row = append(row, make([]model.Value, len(table.Columns)-len(row)-2)...) // nobody knows how many were lost
		table.Rows = append(table.Rows, append(row, model.String(o.Reason), model.String(receiver)))
	}
	return []model.Argument{{Name: "gaps", Value: model.TableValue(table)}}, nil
}

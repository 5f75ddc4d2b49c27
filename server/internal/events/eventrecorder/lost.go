package eventrecorder

import (
	"context"

	"banyan/model"
	"banyan/server/internal/core/controller"
)

const functionGaps = "gaps"

var gapsFunction = model.Function{
	Name: functionGaps, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Lists the events that other nodes deleted before they could be replicated here, and those in lost files of this node. All severities are counted, so the list may include events that would not have been replicated.",
	Results:     []model.Field{{Name: "gaps", Type: model.TypeTable, Description: "One row for each range of event numbers."}},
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
		table.Rows = append(table.Rows, row)
	}
	return []model.Argument{{Name: "gaps", Value: model.TableValue(table)}}, nil
}

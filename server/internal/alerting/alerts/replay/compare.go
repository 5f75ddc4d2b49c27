package replay

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
)

// compareWithin limits the duration of a whole comparison. Changes not finished by then are partial
// or unknown.
const compareWithin = 20 * time.Second

// Change is a definition or a check as it is stored, and as proposed. A nil side raises no alerts.
type Change struct {
	Subject       string
	Before, After *Definition
}

// count is the outcome of replaying one side of a change.
type count struct {
	alerts int
	state  string
	notes  map[string]bool
}

// Compare counts the alerts that would have been raised with and without each change.
func (s *Source) Compare(ctx context.Context, changes []Change, given controller.Arguments, now time.Time) ([]model.Argument, error) {
	from, until, err := periodOf(given, now)
	if err != nil {
		return nil, err
	}
	within := compareWithin
	if deadline, limited := ctx.Deadline(); limited { // leave time for the answer to travel
		within = min(within, time.Until(deadline)*3/4)
	}
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()

	table := &model.Table{Columns: []model.Column{
		{Name: "subject", Type: model.TypeString}, {Name: "state", Type: model.TypeString},
		{Name: "alerts", Type: model.TypeInt64}, {Name: "before", Type: model.TypeInt64}, {Name: "notes", Type: model.TypeString},
	}}
	for _, c := range changes {
		after := s.count(ctx, c.After, from, until)
		before := s.count(ctx, c.Before, from, until)
		maps.Copy(after.notes, before.notes)
		notes := controller.Clip(strings.Join(slices.Sorted(maps.Keys(after.notes)), "; "), 1000)

		state := complete
		alerts := model.Int64(int64(after.alerts))
		without := model.Int64(int64(before.alerts))
		switch {
		case after.state == unknown, before.state == unknown && c.After == nil:
			state = unknown
			alerts, without = model.Value{}, model.Value{}
		case after.state != complete, before.state != complete:
			state = partial
		}
		table.Rows = append(table.Rows, []model.Value{model.String(c.Subject), model.String(state), alerts, without, model.String(notes)})
	}
	return []model.Argument{{Name: "counts", Value: model.TableValue(table)}}, nil
}

func (s *Source) count(ctx context.Context, d *Definition, from, until time.Time) count {
	if d == nil {
		return count{state: complete, notes: map[string]bool{}}
	}
	r := newRun(d, from, until)
	r.tolerant = true
	found, err := r.replay(ctx, s)
	if err != nil {
		return count{state: unknown, notes: map[string]bool{err.Error(): true}}
	}
	return count{len(found), r.state(), r.notes}
}

package router

import (
	"context"
	"fmt"

	"banyan/model"
	"banyan/server/internal/core/references"
	"banyan/tree"
)

// eventLeftBehind is the name of the entry in the alert log.
const eventLeftBehind = "left_behind"

// noteHidden handles a report line about a context that is hidden from the caller. If the line says
// that the moved contexts are no longer watched or routed, it is saved for announceLosses.
func (f *rewriter) noteHidden(c *tree.Context, n references.Note) {
	isLoss := n.Outcome == references.NotRewritten || n.Outcome == references.Deselected
	if _, noted := f.losses[c.ID]; isLoss && !noted && f.declared(c).Traits.Alerting {
		n.Path = c.Path
		f.losses[c.ID] = n
	}
}

// announceLosses raises an alert for each context that noteHidden saved. Only those who may see the
// context see its alert. They may not see what has moved, so the message quotes only the context's
// own setting.
func (f *rewriter) announceLosses(ctx context.Context) {
	for id, n := range f.losses {
		event := model.Event{
			Time: model.TimeOf(f.base.Now()), Name: eventLeftBehind, Severity: model.SeverityError,
			Message: fmt.Sprintf("%s no longer covers something that was moved away from %.500s; correct its setting %s", n.Path, n.Before, n.Setting),
		}
		if err := f.base.RecordAlert(context.WithoutCancel(ctx), id, []model.Event{event}, nil); err != nil {
			f.base.log.Error("a move has left a setting behind, and no alert says so", "path", n.Path, "error", err)
		}
	}
}

package notify

import (
	"context"

	"banyan/model"
	"banyan/tree"
)

const functionCheck = "check"

var routeCheckFunction = model.Function{
	Name: functionCheck, Right: model.RightView, Idempotent: true,
	Description: "Returns the state for the latest settings. The variables state and detail may lag behind an edit.",
	Results: []model.Field{
		{Name: "state", Type: model.TypeString, Description: "As the variable state."},
		{Name: "detail", Type: model.TypeString, Description: "Why it is failing, or what it names that is unknown."},
	},
}

// checkRoute returns the state of a route with its latest settings.
func (s *Service) checkRoute(ctx context.Context, at *tree.Context) ([]model.Argument, error) {
	var state, detail string
	err := s.inLoop(ctx, func(d *dispatcher) {
		if s.changed.Swap(false) {
			d.reconcile(context.WithoutCancel(ctx), true)
		}
		if r := d.routes[at.ID.String()]; r != nil {
			state, detail, _ = d.routeState(r, s.cfg.Now())
		}
	})
	if err == nil && state == "" {
		err = model.Errorf(model.KindNotFound, "the route has been removed")
	}
	return []model.Argument{{Name: "state", Value: model.String(state)}, {Name: "detail", Value: model.String(detail)}}, err
}

package endpoint

import (
	"context"

	"banyan/access"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
)

// Explainer says what the routes have done about an alert that the caller may see. events are those
// about it, newest first. other returns a further alert, or nil if the caller may not see that.
type Explainer interface {
	Explain(
		ctx context.Context, who access.Principal, found *apiv1.GetAlertResponse, events []*apiv1.Event, other func(context.Context, string) *apiv1.Alert,
	) *apiv1.ExplainAlertResponse
}

// ExplainAlert says for each route who was notified of an alert, or why not.
func (s *Server) ExplainAlert(ctx context.Context, q *apiv1.ExplainAlertRequest) (*apiv1.ExplainAlertResponse, error) {
	found, events, err := s.detail(ctx, q.GetId())
	if err != nil {
		return nil, err
	}
	return s.Explainer.Explain(ctx, auth.CallerOf(ctx).Principal, found, events, s.visibleAlert), nil
}

// visibleAlert returns an alert, open or closed, or nil if the caller cannot be shown it.
func (s *Server) visibleAlert(ctx context.Context, id string) *apiv1.Alert {
	if a, err := s.Find(ctx, id); err == nil {
		return messageOf(a.For(s.Router.Decider(), auth.CallerOf(ctx).Principal))
	}
	found, _, _ := s.detail(ctx, id)
	return found.GetAlert()
}

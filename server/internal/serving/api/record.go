package api

import (
	"context"

	"banyan/model"
	"banyan/server/internal/core/auth"
)

// Record is Append for events that are already decoded. It returns once they are on disk.
func (a *API) Record(ctx context.Context, log model.Log, path string, events []model.Event) error {
	c, err := a.eventTarget(auth.CallerOf(ctx).Principal, path)
	if err != nil || len(events) == 0 {
		return err
	}
	return a.node.Logs.All[log].Record(ctx, c.ID, events, nil)
}

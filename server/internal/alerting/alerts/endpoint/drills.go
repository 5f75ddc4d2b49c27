package endpoint

import (
	"context"

	"banyan/server/internal/alerting/alerts/index"
)

// findWithDrills is Find, but also knows a drill by its full ID, even after its end.
func (s *Server) findWithDrills(ctx context.Context, id string) (a *index.Alert, open bool, err error) {
	f, _ := s.filter(ctx, "", "")
	if drill, running := s.Index.Drill(ctx, id); drill != nil && f.selects(drill) {
		return drill, running, nil
	}
	a, err = s.Find(ctx, id)
	return a, err == nil, err
}

package notify

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"

	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/notify/explanation"
)

// addDrilled adds a route's finished deliveries of a drill. Those of an alert are in the event log.
func (s *Service) addDrilled(ctx context.Context, to *explanation.Standing, route, id string) error {
	if !lifecycle.IsDrill(id) {
		return nil
	}
	return s.cfg.Store.Records(ctx, space, logPrefix, func(_ string, value []byte) error {
		var d delivery
		if !bytes.Contains(value, []byte(id)) || json.Unmarshal(value, &d) != nil {
			return nil
		}
		if d.Route == route && d.Tenant == s.tenantOf(d.Channel) && slices.Contains(d.AlertIDs, id) {
			to.Waiting = append(to.Waiting, d.shown())
		}
		return nil
	})
}

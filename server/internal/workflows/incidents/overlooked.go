package incidents

import (
	"cmp"
	"context"
	"time"

	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/workflows/incidents/index"
)

// overlookedFor is how long an incident must be overlooked before its node pages for it. Each tier
// above waits that much longer. Its alerts, or the call of a lower tier, may still be on their way.
const overlookedFor = 3 * time.Second

// staysOverlooked reports whether isOverlooked has held for long enough.
func (c *callPass) staysOverlooked(ctx context.Context, in *index.Stored, call *alerts.External) bool {
	if !c.isOverlooked(ctx, in, call) {
		return false
	}

	c.stillOverlooked[in.ID] = cmp.Or(c.overlooked[in.ID], time.Now())
	return time.Since(c.stillOverlooked[in.ID]) >= time.Duration(in.Tier()+1)*overlookedFor
}

// isOverlooked reports whether this node's routes would send an incident's call to someone whom the
// incident's own alerts do not page. Each tier must check that itself, because a site knows neither
// the routes nor the maintenance windows above it.
func (c *callPass) isOverlooked(ctx context.Context, in *index.Stored, call *alerts.External) bool {
	// The incident's own node has already paged for it.
	if in.Unpaged {
		return false
	}
	for _, route := range c.all.ByID[in.ID] {
		for _, a := range c.below[route.Context.Path] {
			if a.Labels[labelCall] == call.Labels[labelCall] {
				return false
			}
		}
	}

	var paging []*alerts.Alert
	for _, m := range in.StandIns() {
		switch a := c.open[m.ID]; {
		case m.End != nil && m.End.Value == lifecycle.Cleared && m.End.Arrived > in.Called: // it has paged until then
			return false
		case a == nil, !a.Active:
		case a.Suppressed != alerts.SuppressedMaintenance && a.Suppressed != alerts.SuppressedShelved:
			paging = append(paging, a)
		}
	}

	definition := c.definitionFor(in)
	hypothetical := &alerts.Alert{
		Path: in.Context.Path, Definition: definition, Context: lifecycle.ContextPath(definition, in.Context.Path, ""),
		Severity: call.Severity, Labels: call.Labels, Named: call.Named, Active: true,
	}
	return c.notifier.ReachesMore(ctx, hypothetical, paging)
}

package api

import (
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/proto/apiv1"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// freshnessOf returns the freshness of a mounted context. It is nil for a local one, which is
// always current.
func (a *API) freshnessOf(c *tree.Context) *apiv1.Freshness {
	if controller.Own(c) {
		return nil
	}
	hops, asOf := a.node.Peers.Freshness(c.Path, c.Route)
	out := &apiv1.Freshness{AsOf: asOf.String()}
	for i := range hops {
		out.Hops = append(out.Hops, freshnessHop(&hops[i]))
	}
	return out
}

func freshnessHop(h *peering.HopFreshness) *apiv1.FreshnessHop {
	out := &apiv1.FreshnessHop{
		Path: h.Path.String(), From: h.From.Name, To: h.To.Name, State: string(h.State), Since: h.Since.String(), AsOf: h.AsOf.String(),
		Lag: rounded(h.Lag), Skew: rounded(h.Skew), Interval: h.Interval.String(),
	}
	if h.Interval < 0 {
		out.Interval = "never"
	}
	if h.State == peering.StateUnknown {
		out.Lag, out.Skew, out.Interval = "", "", ""
	}
	for _, lane := range h.Lanes {
		switch lane.Kind {
		case linkv1.LaneKind_LANE_KIND_CHANGES:
			out.ChangesBehind = rounded(lane.Behind)
		case linkv1.LaneKind_LANE_KIND_SAMPLES:
			out.SamplesBehind = rounded(lane.Behind)
		}
	}
	return out
}

// rounded formats a duration with readable precision.
func rounded(d time.Duration) string {
	digits := time.Millisecond
	if d.Abs() < 10*time.Millisecond {
		digits = 10 * time.Microsecond
	}
	return d.Round(digits).String()
}

// lastConfirmed returns when a mounted reading was last confirmed. That is when its links were last
// confirmed, or when it went stale if that is earlier. It is empty while a hop's state is unknown.
func lastConfirmed(r *model.Reading, fresh *apiv1.Freshness) string {
	asOf := fresh.GetAsOf()
	wentStale := r.Sample.Quality.Reason == model.ReasonStale && r.Since != 0
	if at, err := model.ParseTime(asOf); err == nil && wentStale && r.Since < at {
		asOf = r.Since.String()
	}
	return asOf
}

package endpoint

import (
	"cmp"
	"context"

	"banyan/server/internal/alerting/alerts/lifecycle"
)

// olderEpisodes completes the alerts whose end release 0.5.0 or an earlier one has logged. Such an end
// names neither the severity nor the labels.
func (s *Server) olderEpisodes(ctx context.Context, older []*occurrence, h *history, nodes owners) (all []Episode, doubts []Doubt, err error) {
	if err := s.complete(ctx, older, h); err != nil {
		return nil, nil, err
	}
	for _, o := range older {
		one := Episode{Alert: reconstruct(o.id, o.events, nodes), Until: cmp.Or(o.at(lifecycle.Cleared), o.at(lifecycle.Withdrawn))}
		all = append(all, one)
		doubts = append(doubts, Doubt{
			Node: one.Node, Reason: doubtLabels, From: one.Since, Until: one.Until,
			Text: "an earlier release logged alerts of node " + one.Node + " without their own labels, and with only their highest severity",
		})
	}
	return all, doubts, nil
}

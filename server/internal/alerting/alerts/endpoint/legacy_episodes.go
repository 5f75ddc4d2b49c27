package endpoint

import (
	"cmp"
	"context"

	"banyan/server/internal/alerting/alerts/lifecycle"
)

// olderEpisodes completes the alerts whose end release 0.5.0 or an earlier one has logged. Such an end
// names neither the severity nor the labels.
func (s *Server) olderEpisodes(ctx context.Context, older []*occurrence, h *searchResult, nodes owners) (all []Episode, doubts []Doubt, err error) {
	if err := s.fetchAllEvents(ctx, older, h); err != nil {
		return nil, nil, err
	}
	for _, o := range older {
		episode := Episode{Alert: reconstruct(o.id, o.events, nodes), Until: cmp.Or(o.at(lifecycle.Cleared), o.at(lifecycle.Withdrawn))}
		all = append(all, episode)
		doubts = append(doubts, Doubt{
			Node: episode.Node, Reason: doubtLabels, From: episode.Since, Until: episode.Until,
			Text: "an earlier release logged alerts of node " + episode.Node + " without their own labels, and with only their highest severity",
		})
	}
	return all, doubts, nil
}

package search

import (
	"context"

	"banyan/model"
	"banyan/server/internal/events/eventlog"
)

// recount counts for a peer whose own count cannot be used, for example because its release supports
// only plain words. It fetches the candidates page by page; Ask keeps those that match. If time runs
// out it returns an error, and the peer is reported as missing.
func (m *Mount) recount(ctx context.Context, c *Census) (map[model.EventClass]uint64, error) {
	var counted Tally
	for after := (model.EventPlace{}); ; {
		page := m.Ask(ctx, after, eventlog.MostRead)
		if page.Err != nil {
			return nil, page.Err
		}
		if (&branch{branchAnswer: branchAnswer{nodes: m.Nodes}}).hasNewlyMissing(page.nodes) {
			return nil, model.Errorf(model.KindTimeout, "a node behind %s did not answer for all pages", m.Point.Path)
		}
		for i := range page.Events {
			if class, counts := c.classOf(&page.Events[i]); counts {
				counted.add(class, 1)
			}
		}
		if after = page.through; after.IsZero() {
			return counted.Counts, nil
		}
		clear(m.accepted) // later pages start after this one, so they cannot repeat its events
	}
}

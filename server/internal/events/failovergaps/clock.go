package failovergaps

import (
	"context"
	"time"

	"banyan/model"
	"banyan/server/internal/events/eventrecorder"
)

// markJump marks the time before a new jump of the clock. By the new time, the events of that time are
// misdated. It is as long as the jump, unless the node has not run that long.
func (s *service) markJump(ctx context.Context, from, to time.Time) {
	log, exists := s.env.Tree.Lookup(s.log.Path())
	if to.Equal(s.jumpedTo) || !exists {
		return
	}
	s.jumpedTo = to

	length := min(to.Sub(from).Abs(), time.Since(s.began)+heartbeatEvery)
	outage := eventrecorder.Outage{Device: log.ID, From: model.TimeOf(to.Add(-length)), Until: model.TimeOf(to), Reason: eventrecorder.ReasonClock}
	s.retry(ctx, func() error { return s.log.RecordOutages(ctx, []eventrecorder.Outage{outage}, nil) })
}

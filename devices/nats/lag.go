package nats

import (
	"cmp"
	"context"
	"errors"

	"github.com/nats-io/nats.go/jetstream"

	"banyan/devices"
	"banyan/internal/backoff"
)

// lagAttempts is how often a poll asks a server that has not counted the group's messages yet.
const lagAttempts = 3

// reportLag publishes how many messages the group has yet to store, or that this is unknown.
func (s *session) reportLag(ctx context.Context, publish devices.Publisher) error {
	for attempt := range lagAttempts {
		if attempt > 0 {
			backoff.Sleep(ctx, retryPause)
		}
		group, err := s.groupInfo(ctx)
		if errors.Is(err, jetstream.ErrConsumerNotFound) { // Stream is about to create it
			break
		}
		if err != nil {
			return err
		}

		counted, err := s.isCounted(ctx, group)
		if err != nil {
			return err
		}
		if counted {
			s.Report(publish, int64(group.NumPending)+int64(group.NumAckPending))
			return nil
		}
	}
	s.ReportUnknownLag(publish)
	return nil
}

// isCounted verifies the server's claim that no message is pending for the group. The server claims this
// wrongly while it creates the consumer or elects a new leader for it, and briefly after it has confirmed
// a message. Only messages that the stream had when the session began can refute the claim, since later
// ones may have arrived after it.
func (s *session) isCounted(ctx context.Context, group *jetstream.ConsumerInfo) (bool, error) {
	last := s.stream.CachedInfo().State.LastSeq
	if group.NumPending > 0 || group.Delivered.Stream >= last {
		return true, nil
	}

	next, err := retry(ctx, func(ctx context.Context) (*jetstream.RawStreamMsg, error) {
		return s.stream.GetMsg(ctx, group.Delivered.Stream+1, jetstream.WithGetMsgSubject(cmp.Or(s.subject, ">")))
	})
	switch {
	case errors.Is(err, jetstream.ErrMsgNotFound): // the rest was deleted, or has other subjects
		return true, nil
	case err != nil:
		return false, err
	}
	return next.Sequence > last, nil
}

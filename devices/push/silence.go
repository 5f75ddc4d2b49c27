package push

import (
	"cmp"
	"context"
	"strings"
	"time"

	"banyan/devices"
)

// startGrace is how long a sender has to report after the node starts, since it could not report while the
// node was down. It is also the minimum time between two writes of the last contact.
const startGrace = 10 * time.Minute

// offlineSuffix follows the time in the mark of a device that is offline.
const offlineSuffix = " offline"

// silence decides when a device is offline. It stores that and the last contact as the mark of the
// device's events, so that a restart neither resets the time nor ends an outage. Only Poll uses it.
type silence struct {
	limit   time.Duration // offline_after
	hours   workingHours
	started time.Time

	loaded     bool
	saved      time.Time // the last message, or the first start
	wasOffline bool
	savedAt    time.Time
}

// isTooLong reports whether the device is offline. lastMessage is the time of its last message since the
// start, or zero.
func (s *silence) isTooLong(ctx context.Context, publish devices.Publisher, lastMessage time.Time) bool {
	s.load(ctx, publish)
	last := cmp.Or(lastMessage, s.started)
	if lastMessage.IsZero() && !s.saved.IsZero() && s.saved.Before(last) {
		last = s.saved
	}

	hadTime := s.wasOffline || s.hours.havePassed(min(s.limit, startGrace), s.started)
	offline := s.limit > 0 && hadTime && s.hours.havePassed(s.limit, last)
	if offline != s.wasOffline || s.isContactDue(last) {
		s.save(ctx, publish, last, offline)
	}
	return offline
}

// isContactDue reports whether to store a contact. A short limit needs none: the grace covers it.
func (s *silence) isContactDue(last time.Time) bool {
	return s.limit > startGrace && !last.Equal(s.saved) && time.Since(s.savedAt) >= startGrace
}

func (s *silence) load(ctx context.Context, publish devices.Publisher) {
	if s.loaded {
		return
	}
	mark, err := publish.Mark(ctx)
	s.loaded = err == nil

	contact, offline := strings.CutSuffix(string(mark), offlineSuffix)
	s.wasOffline = offline
	s.saved, _ = time.Parse(time.RFC3339Nano, contact) // without a mark, the time counts from the start
}

// save stores the mark. If that fails, as on a full disk, the next poll tries again.
func (s *silence) save(ctx context.Context, publish devices.Publisher, last time.Time, offline bool) {
	mark := last.Format(time.RFC3339Nano)
	if offline {
		mark += offlineSuffix
	}
	if s.loaded && publish.Record(ctx, nil, []byte(mark)) == nil {
		s.saved = last
		s.wasOffline = offline
		s.savedAt = time.Now()
	}
}

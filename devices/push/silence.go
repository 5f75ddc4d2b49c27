package push

import (
	"cmp"
	"context"
	"time"

	"banyan/devices"
)

// startGrace is how long after a start a sender has to report, since it could not while the node was
// down. It is also the shortest time between two writes of the last contact.
const startGrace = 10 * time.Minute

// silence decides when a device is offline. It stores the last contact as the mark of the device's
// events, so that a restart does not reset the time. Only Poll uses it.
type silence struct {
	limit   time.Duration // offline_after
	started time.Time

	loaded  bool
	saved   time.Time // the last message, or the first start
	savedAt time.Time
}

// isTooLong reports whether the device is offline. heard is its last message since the start, or zero.
func (s *silence) isTooLong(ctx context.Context, publish devices.Publisher, heard time.Time) bool {
	last := cmp.Or(heard, s.started)
	if s.limit <= startGrace {
		return s.limit > 0 && time.Since(last) > s.limit
	}

	s.load(ctx, publish)
	if heard.IsZero() && !s.saved.IsZero() && s.saved.Before(last) {
		last = s.saved
	}
	s.save(ctx, publish, last)
	return time.Since(s.started) > startGrace && time.Since(last) > s.limit
}

func (s *silence) load(ctx context.Context, publish devices.Publisher) {
	if s.loaded {
		return
	}
	mark, err := publish.Mark(ctx)
	s.loaded = err == nil
	s.saved, _ = time.Parse(time.RFC3339Nano, string(mark)) // without a mark, the time counts from the start
}

// save stores a new contact. If that fails, as on a full disk, the next poll tries again.
func (s *silence) save(ctx context.Context, publish devices.Publisher, last time.Time) {
	if !s.loaded || last.Equal(s.saved) || time.Since(s.savedAt) < startGrace {
		return
	}
	if publish.Record(ctx, nil, []byte(last.Format(time.RFC3339Nano))) == nil {
		s.saved = last
		s.savedAt = time.Now()
	}
}

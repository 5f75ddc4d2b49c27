package push

import (
	"context"
	"encoding/json"
	"time"

	"banyan/devices"
)

// startGrace is how long after a start a sender has to report, since it could not while the node was
// down. It is also the shortest time between two writes of a device that keeps reporting.
const startGrace = 10 * time.Minute

// contact is what a device stores as the mark of its events, so that a restart does not hide its silence.
type contact struct {
	Heard   time.Time `json:"heard"` // its last message, or its first start
	Offline bool      `json:"offline,omitempty"`
}

// silence decides when a device is offline. Only Poll uses it.
type silence struct {
	limit   time.Duration // offline_after
	started time.Time

	loaded  bool
	saved   contact
	savedAt time.Time
}

// isTooLong reports whether the device is offline. heard is its last message since the start, or zero.
func (s *silence) isTooLong(ctx context.Context, publish devices.Publisher, heard time.Time) bool {
	if s.limit == 0 {
		return false
	}
	s.load(ctx, publish)

	now := contact{Heard: heard, Offline: time.Since(heard) > s.limit}
	if heard.IsZero() {
		now.Heard = s.started
		if !s.saved.Heard.IsZero() && s.saved.Heard.Before(s.started) {
			now.Heard = s.saved.Heard
		}
		hadItsChance := s.saved.Offline || time.Since(s.started) > min(s.limit, startGrace)
		now.Offline = hadItsChance && time.Since(now.Heard) > s.limit
	}

	s.save(ctx, publish, now)
	return now.Offline
}

func (s *silence) load(ctx context.Context, publish devices.Publisher) {
	if s.loaded {
		return
	}
	mark, err := publish.Mark(ctx)
	s.loaded = err == nil
	_ = json.Unmarshal(mark, &s.saved) // without a mark, the time counts from the start
}

// save stores what has changed. If that fails, as on a full disk, the next poll tries again.
func (s *silence) save(ctx context.Context, publish devices.Publisher, now contact) {
	outdated := s.limit > startGrace && !now.Heard.Equal(s.saved.Heard) && time.Since(s.savedAt) >= startGrace
	due := outdated || now.Offline != s.saved.Offline
	if !s.loaded || !due {
		return
	}

	mark, _ := json.Marshal(now) // a time of this clock always encodes
	if publish.Record(ctx, nil, mark) == nil {
		s.saved = now
		s.savedAt = time.Now()
	}
}

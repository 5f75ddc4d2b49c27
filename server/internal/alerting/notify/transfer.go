package notify

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"banyan/internal/backoff"
	"banyan/store"
)

// Only a cluster's leader delivers. If a receiver gives it no answer, the fault may lie in its own
// network, so it passes the leadership to a member that has not tried yet. Nothing but a real attempt
// goes through that member's proxy, resolver and firewall.

const (
	// transferAfter is how long a receiver must stay unreachable after the first failed attempt.
	transferAfter = 15 * time.Second
	transferEvery = 2 * time.Second

	// Once all members have tried, the next round waits: 15 minutes, then four times as long each time.
	firstRoundPause  = 15 * time.Minute
	roundPauseFactor = 4
	maxRoundPause    = 24 * time.Hour

	// The record has the turns of each channel, by its path. A leader of 0.4.0 would drop it from the
	// module's own space.
	transferSpace = "notify-transfers"
	transferKey   = "turns"
)

// turns is which members have failed to reach one channel's receiver.
type turns struct {
	Tried []string      `json:"tried"` // in this round
	At    time.Time     `json:"at"`    // of the latest transfer
	Pause time.Duration `json:"pause"` // from then until the next round
}

// next returns the member that should try now, or "", and the turns after that transfer. delivered is
// when this leader last reached the receiver.
func (t turns) next(self string, others []string, delivered, now time.Time) (string, turns) {
	if t.isOver(delivered, now) {
		t.Tried = nil
		t.Pause = min(max(t.Pause*roundPauseFactor, firstRoundPause), maxRoundPause)
	}
	if delivered.After(t.At) {
		t.Pause = firstRoundPause
	}

	for _, member := range others {
		if !slices.Contains(t.Tried, member) {
			return member, turns{Tried: append(slices.Clip(t.Tried), self, member), At: now, Pause: t.Pause}
		}
	}
	return "", t
}

// isOver reports whether a new round may begin.
func (t turns) isOver(delivered, now time.Time) bool {
	if delivered.After(t.At) {
		t.Pause = firstRoundPause
	}
	return now.Sub(t.At).Abs() >= t.Pause
}

func (l *lane) noteReach(refused *failure, now time.Time) {
	if refused != nil && refused.Unreached {
		l.unreached = cmp.Or(l.unreached, now)
	} else {
		l.unreached = time.Time{}
	}
}

// isCutOff reports whether a page waits for a receiver that gives no answer. A tenant's channel does not
// count, or a tenant could cause elections.
func (l *lane) isCutOff(now time.Time) bool {
	if l.tenant != "" || l.unreached.IsZero() || now.Sub(l.unreached) < transferAfter {
		return false
	}
	return slices.ContainsFunc(l.waiting, func(d *delivery) bool { return d.Urgent() && !d.Held && now.Sub(d.Time) >= transferAfter })
}

// runTransfers lets other members try what this leader cannot deliver, until ctx ends.
func (s *Service) runTransfers(ctx context.Context) error {
	for s.cfg.Cluster != nil && backoff.Sleep(ctx, transferEvery) {
		cutOff := map[string]time.Time{}
		_ = s.inLoop(ctx, func(d *dispatcher) { // it fails only when ctx ends
			for _, l := range d.queue.lanes {
				if l.isCutOff(s.cfg.Now()) {
					cutOff[l.path] = cmp.Or(l.parent, l).last
				}
			}
		})
		if len(cutOff) == 0 {
			continue
		}
		if err := s.transfer(ctx, cutOff); err != nil && ctx.Err() == nil {
			s.cfg.Log.Warn("no other member could be asked to deliver notifications", "error", err)
		}
	}
	<-ctx.Done()
	return nil
}

// transfer passes the leadership on if a member has a turn left. cutOff has the last delivery of each
// channel. The turn is stored first, and counts for all of them.
func (s *Service) transfer(ctx context.Context, cutOff map[string]time.Time) error {
	stored, _, err := s.cfg.Store.Record(ctx, transferSpace, transferKey)
	if err != nil {
		return err
	}
	all, now := map[string]turns{}, s.cfg.Now()
	_ = json.Unmarshal(stored, &all) // without a record, nobody has tried
	maps.DeleteFunc(all, func(_ string, t turns) bool { return now.Sub(t.At) > 2*maxRoundPause })

	var channels []string
	self, others := s.cfg.Cluster.Successors(ctx)
	for _, path := range slices.Sorted(maps.Keys(cutOff)) {
		if member, after := all[path].next(self, others, cutOff[path], now); member != "" {
			all[path] = after
			others = []string{member}
			channels = append(channels, path)
		}
	}
	if len(channels) == 0 {
		return nil
	}

	put := store.PutRecord{Space: transferSpace, Key: transferKey, Value: marshal(all)}
	if _, err := s.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: []store.Change{put}}); err != nil {
		return err
	}
	if err := s.inLoop(ctx, func(d *dispatcher) { d.forgetPauses(ctx, now) }); err != nil {
		return err
	}

	s.cfg.Log.Warn("the leader steps down, because it cannot deliver notifications", "channels", channels, "successor", others[0])
	return s.cfg.Cluster.Transfer(ctx, others[0])
}

// forgetPauses removes the backoff from the stored deliveries, so that the next leader tries at once.
func (d *dispatcher) forgetPauses(ctx context.Context, now time.Time) {
	for _, l := range d.queue.lanes {
		for _, w := range l.waiting {
			if !l.unreached.IsZero() && w.NotBefore.After(now) {
				w.NotBefore = time.Time{}
				d.queue.journal[w.key] = marshal(w)
			}
		}
	}
	d.save(ctx, now)
}

package notify

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/store"
)

// Only a cluster's leader delivers. If a receiver does not answer it, the fault may lie in the
// leader's own network. The leader then asks the voters that have not had a turn yet to try the
// receiver, and transfers leadership to one that gets an answer. A receiver that no member can
// reach causes no election.

const (
	// transferAfter is how long a receiver must stay unreachable after the first failed attempt.
	transferAfter = 15 * time.Second
	transferEvery = 2 * time.Second

	// Once all members have tried, the next round waits: 15 minutes, then four times as long each time.
	firstRoundPause  = 15 * time.Minute
	roundPauseFactor = 4
	maxRoundPause    = 24 * time.Hour

	// The record holds the turns of each channel, by path. It has its own space because an older
	// leader would delete it from the module's space.
	transferSpace = "notify-transfers"
	transferKey   = "turns"
)

// turns records which members have failed to reach one channel's receiver.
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

// untried returns the members that have a turn left.
func (t turns) untried(others []string, delivered, now time.Time) []string {
	if t.isOver(delivered, now) {
		return others
	}
	return slices.DeleteFunc(slices.Clone(others), func(member string) bool { return slices.Contains(t.Tried, member) })
}

// isOver reports whether a new round may begin.
func (t turns) isOver(delivered, now time.Time) bool {
	if delivered.After(t.At) {
		t.Pause = firstRoundPause
	}
	return now.Sub(t.At).Abs() >= t.Pause
}

// transfers is the state of runTransfers.
type transfers struct {
	*Service
	inquiries map[string]*inquiry // the latest of each silent channel
	asking    sync.WaitGroup
	own       Prober // tries a receiver from here, in the way in which the voters do
}

// runTransfers lets other members try what this leader cannot deliver, until ctx ends.
func (s *Service) runTransfers(ctx context.Context) error {
	t := &transfers{Service: s, inquiries: map[string]*inquiry{}}
	defer t.asking.Wait()
	for s.cfg.Cluster != nil && backoff.Sleep(ctx, transferEvery) {
		if err := t.advance(ctx); err != nil && ctx.Err() == nil {
			s.cfg.Log.Warn("no other member could be asked to deliver notifications", "error", err)
		}
	}
	<-ctx.Done()
	return nil
}

// advance takes the next step for each silent channel.
func (t *transfers) advance(ctx context.Context) error {
	var silent map[string]silence
	err := t.inLoop(ctx, func(d *dispatcher) { silent = d.queue.silences(t.cfg.Now()) })
	maps.DeleteFunc(t.inquiries, func(path string, _ *inquiry) bool {
		_, lasts := silent[path]
		return !lasts
	})

	for _, path := range slices.Sorted(maps.Keys(silent)) {
		switch latest := t.inquiries[path]; latest.next(silent[path], t.cfg.Now()) {
		case stepWait:
		case stepAsk:
			err = errors.Join(err, t.inquire(ctx, path, silent[path].delivered))
		case stepRetry:
			err = errors.Join(err, t.inLoop(ctx, func(d *dispatcher) { d.queue.retrySilent(path) }))
		case stepTransfer:
			delete(t.inquiries, path)
			return t.transfer(ctx, latest.successor, silent)
		}
	}
	return err
}

// inquire begins to ask the voters that have a turn left. It does not wait, so that a receiver that
// hangs holds up no other channel.
func (t *transfers) inquire(ctx context.Context, path string, delivered time.Time) error {
	now := t.cfg.Now()
	all, err := t.storedTurns(ctx, now)
	if err != nil {
		return err
	}

	q := &inquiry{began: now, done: make(chan struct{})}
	t.inquiries[path] = q
	t.asking.Go(func() {
		defer close(q.done)
		_, others := t.cfg.Cluster.Successors(ctx)
		ask := func(ctx context.Context, member string) (bool, error) { return t.askVoter(ctx, member, path) }
		q.successor = findSuccessor(ctx, all[path].untried(others, delivered, now), ask)
	})
	return nil
}

// storedTurns returns the turns of each channel, by its path.
func (s *Service) storedTurns(ctx context.Context, now time.Time) (map[string]turns, error) {
	stored, _, err := s.cfg.Store.Record(ctx, transferSpace, transferKey)
	all := map[string]turns{}
	_ = json.Unmarshal(stored, &all) // without a record, nobody has tried
	maps.DeleteFunc(all, func(_ string, t turns) bool { return now.Sub(t.At) > 2*maxRoundPause })
	return all, err
}

// transfer passes the leadership to a member, if that can still take it. The turn is stored first, and
// counts for all channels that are cut off.
func (s *Service) transfer(ctx context.Context, successor string, silent map[string]silence) error {
	now := s.cfg.Now()
	all, err := s.storedTurns(ctx, now)
	if err != nil {
		return err
	}

	var channels []string
	self, others := s.cfg.Cluster.Successors(ctx)
	others = slices.DeleteFunc(others, func(member string) bool { return member != successor })
	for _, path := range slices.Sorted(maps.Keys(silent)) {
		member, after := all[path].next(self, others, silent[path].delivered, now)
		if member != "" && silent[path].cutOff {
			all[path] = after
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

	s.cfg.Log.Warn("the leader steps down, because it cannot deliver notifications", "channels", channels, "successor", successor)
	return s.cfg.Cluster.Transfer(ctx, successor)
}

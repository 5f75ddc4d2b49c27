package links

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/store/mirror"
)

const (
	// withdrawalSpace has the mirror.Withdrawals of each mount of a cluster, by the mount's ID.
	withdrawalSpace = "mount-withdrawals"
	// withdrawalPause bounds the commits that providers can cause.
	withdrawalPause     = 100 * time.Millisecond
	withdrawalWait      = 2 * time.Second
	withdrawalsInCommit = 8
)

// withdrawalLog commits what providers withdraw, so that a new leader does not show it from its older
// copy of a mirror. It is nil on a single node, whose mirrors are no copies.
type withdrawalLog struct {
	links *Links
	wake  chan struct{} // capacity 1

	mu      sync.Mutex // guards the rest
	byMount map[model.ContextID]*mirror.Withdrawals
	unsaved map[model.ContextID]bool
}

// LoadWithdrawals gives the mounts their committed withdrawals. Call it before their mirrors are loaded.
func (l *Links) LoadWithdrawals(ctx context.Context, mounts []mirror.Mount) error {
	if l.Config.Cluster == nil {
		return nil
	}

	w := &withdrawalLog{links: l, wake: make(chan struct{}, 1), byMount: map[model.ContextID]*mirror.Withdrawals{}, unsaved: map[model.ContextID]bool{}}
	l.withdrawals = w
	for i := range mounts {
		raw, found, err := l.Store.Record(ctx, withdrawalSpace, mounts[i].ID.String())
		if err != nil {
			return err
		}
		if found && json.Unmarshal(raw, &mounts[i].Withdrawals) != nil {
			mounts[i].Withdrawals = mirror.Withdrawals{Through: l.Store.FirstChange()} // the record is damaged
			w.unsaved[mounts[i].ID] = true
		}
		w.byMount[mounts[i].ID] = new(mounts[i].Withdrawals)
	}
	return nil
}

// note records the withdrawals among the changes of a mount.
func (w *withdrawalLog) note(mount model.ContextID, gone []peering.Gone, rows []peering.Row) {
	for i := range gone {
		if gone[i].Withdrawn {
			w.update(mount, func(all *mirror.Withdrawals) { all.Add(gone[i].Path, gone[i].Local) })
		}
	}
	for i := range rows {
		if rows[i].Narrowed {
			w.update(mount, func(all *mirror.Withdrawals) { all.Add(rows[i].Path, rows[i].Local) })
		}
	}
}

// update changes the withdrawals of a mount, without waiting for their commit.
func (w *withdrawalLog) update(mount model.ContextID, change func(*mirror.Withdrawals)) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.byMount[mount] == nil {
		w.byMount[mount] = &mirror.Withdrawals{}
	}
	change(w.byMount[mount])
	w.unsaved[mount] = true
	controller.Signal(w.wake)
}

// run commits withdrawals until ctx ends, and once more then.
func (w *withdrawalLog) run(ctx context.Context) {
	for running := w != nil; running; {
		select {
		case <-w.wake:
		case <-ctx.Done():
			running = false
		}
		if err := w.save(ctx); err != nil {
			w.links.Log.Debug("withdrawals were not committed; retrying", "error", err)
		}
		backoff.Sleep(ctx, withdrawalPause)
	}
}

func (w *withdrawalLog) save(ctx context.Context) error {
	var mounts []model.ContextID
	var changes []store.Change
	w.mu.Lock()
	for id := range w.unsaved {
		mounts = append(mounts, id)
		if w.links.contextOf(id) == nil {
			delete(w.byMount, id)
			changes = append(changes, store.DeleteRecord{Space: withdrawalSpace, Key: id.String()})
			continue
		}
		raw, _ := json.Marshal(w.byMount[id]) // paths and numbers always encode
		changes = append(changes, store.PutRecord{Space: withdrawalSpace, Key: id.String(), Value: raw})
	}
	clear(w.unsaved)
	w.mu.Unlock()

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), withdrawalWait)
	defer cancel()
	done := 0
	for batch := range slices.Chunk(changes, withdrawalsInCommit) {
		if _, err := w.links.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: batch}); err != nil {
			for _, id := range mounts[done:] {
				w.update(id, func(*mirror.Withdrawals) {})
			}
			return err
		}
		done += len(batch)
	}
	return nil
}

package replication

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/internal/condition"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/store"
	"banyan/store/eventlog"
	"banyan/tree"
)

const (
	// demandSpace stores, by mount, when a consumer last asked for its info events. Without it, each
	// restart would narrow the filter until the consumer is back, and then fetch all events again.
	demandSpace         = "transition-demand"
	demandTTL           = 30 * 24 * time.Hour
	demandRenewInterval = time.Hour
)

var sinksPath = model.MustPath("/sinks")

// transitions decides which mounts copy all alert transitions, most of which have the severity info.
// Providers have to read all their events to find them, so they are copied only on demand. The
// demand comes from an alerts sink on this node, or from a consumer that asks for info events, as a
// consumer with such a sink does.
type transitions struct {
	replication *Replication
	wake        chan struct{} // capacity 1

	mu    sync.Mutex               // guards asked, and the field demanded of each Copying
	asked map[model.ContextID]bool // mounts whose demand is not stored yet
}

// withTransitions widens a mount's filter to include alert transitions. The mount's own condition
// still applies.
func withTransitions(wish eventlog.Wish) (eventlog.Wish, error) {
	if wish.Least <= model.SeverityInfo {
		return wish, nil
	}

	where := fmt.Sprintf("severity >= %s || name.startsWith(%q)", wish.Least, subjects.EventPrefix)
	if wish.Where != "" {
		where = fmt.Sprintf("(%s) && (%s\n)", where, wish.Where) // it may end in a comment
	}
	if _, err := condition.Parse(where); err != nil {
		return wish, err
	}
	return eventlog.Wish{Least: model.SeverityDebug, Where: where}, nil
}

// filterFor returns the filter with which a mount copies events.
func (t *transitions) filterFor(ctx context.Context, mount *tree.Context, configured eventlog.Wish) eventlog.Wish {
	sendsAlerts := func(sink tree.Context) bool { return sink.SettingNamed("data").Text() == "alerts" }
	if !slices.ContainsFunc(controller.DirectlyBelow(t.replication.Tree, sinksPath), sendsAlerts) && t.demandAge(ctx, mount.ID) >= demandTTL {
		return configured
	}

	wish, err := withTransitions(configured)
	if err != nil {
		t.replication.Log.Warn("a mount cannot copy all transitions of alerts: shorten its copy_where", "mount", mount.Path, "error", err)
	}
	return wish
}

// demandAge returns the time since a mount's demand was stored, or demandTTL if there is none.
func (t *transitions) demandAge(ctx context.Context, mount model.ContextID) time.Duration {
	var asked time.Time
	stored, _, err := t.replication.Store.Record(ctx, demandSpace, mount.String())
	if err != nil || asked.UnmarshalText(stored) != nil {
		return demandTTL
	}
	return time.Since(asked)
}

// noteDemand records a consumer's demand for the mounts that its export reaches.
func (t *transitions) noteDemand(e *EventExport, q *linkv1.OfferEventsRequest) {
	wantsInfo := func(wish *linkv1.LogWish) bool {
		return wish.GetLog() == linkv1.EventLog(model.LogEvent) && wish.GetSeverity() <= uint32(model.SeverityInfo)
	}
	if !slices.ContainsFunc(q.GetLogs(), wantsInfo) || e.selected.LeastEvent() > model.SeverityInfo {
		return
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range t.replication.Copies.all() {
		if time.Since(r.demanded) > demandRenewInterval && e.selected.MayMatchBelow(r.Point.Path) {
			r.demanded = time.Now()
			t.asked[r.mount] = true
			controller.Signal(t.wake)
		}
	}
}

// Observe wakes Run when a sink is changed or removed.
func (t *transitions) Observe(changed []tree.Context, removed []tree.Tombstone) {
	isChanged := slices.ContainsFunc(changed, func(c tree.Context) bool { return sinksPath.Contains(c.Path) })
	isRemoved := slices.ContainsFunc(removed, func(s tree.Tombstone) bool { return sinksPath.Contains(s.Path) })
	if isChanged || isRemoved {
		controller.Signal(t.wake)
	}
}

// Run applies changes of demand to the mounts until ctx ends.
func (t *transitions) Run(ctx context.Context) error {
	for {
		select {
		case <-t.wake:
		case <-ctx.Done():
			return nil
		}

		if err := t.save(ctx); err != nil && ctx.Err() == nil {
			t.replication.Log.Warn("a consumer's demand for transitions of alerts was not stored; will retry", "error", err)
			time.AfterFunc(longCopyPause, func() { controller.Signal(t.wake) })
		}
		t.replication.Settle(ctx)
	}
}

// save stores new demand, and deletes the demand of removed mounts.
func (t *transitions) save(ctx context.Context) error {
	t.mu.Lock()
	asked := slices.Collect(maps.Keys(t.asked))
	t.mu.Unlock()
	if len(asked) == 0 {
		return nil
	}

	var changes []store.Change
	for _, mount := range asked {
		changes = append(changes, store.PutRecord{Space: demandSpace, Key: mount.String(), Value: []byte(time.Now().Format(time.RFC3339))})
	}
	err := t.replication.Store.Records(ctx, demandSpace, "", func(key string, _ []byte) error {
		if id, err := model.ParseContextID(key); err == nil && len(t.replication.Tree.ByID(id)) == 0 {
			changes = append(changes, store.DeleteRecord{Space: demandSpace, Key: key})
		}
		return nil
	})
	if err == nil {
		_, err = t.replication.Commits.Do(ctx, store.Commit{Class: store.ClassEvents, Changes: changes})
	}
	if err != nil {
		return err
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	for _, mount := range asked {
		delete(t.asked, mount)
	}
	return nil
}

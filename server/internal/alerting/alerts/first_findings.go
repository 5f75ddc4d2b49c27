package alerts

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

// LabelAfterUpgrade marks what a check or a built-in alert finds when an upgrade has just brought it. Such
// a problem is not new, so it starts no task and no action.
const LabelAfterUpgrade = "after_upgrade"

// The values of LabelAfterUpgrade. Routes collect the alerts with markSummary into one message.
const (
	markSummary = "summary"
	markNew     = "true"
)

const (
	// newFor is how long findings are marked. The slowest checks need hours of readings.
	newFor = 24 * time.Hour
	// summarizedFor outlasts the longest delay of a built-in check.
	summarizedFor = 20 * time.Minute
)

// The record of appearances.
const appearancesSpace, appearancesKey = "alerts-appeared", "all"

// appearances remembers the checks and built-in alerts that a node has had, and so recognizes those that
// come with an upgrade. It is safe for concurrent use.
type appearances struct {
	env  *controller.Env
	wake chan struct{}

	mu    sync.Mutex
	since map[string]time.Time // the upgrade that has brought each, or zero
}

func newAppearances(env *controller.Env) *appearances {
	return &appearances{env: env, wake: make(chan struct{}, 1), since: map[string]time.Time{}}
}

func (a *appearances) load(ctx context.Context) error {
	stored, found, err := a.env.Store.Record(ctx, appearancesSpace, appearancesKey)
	if found {
		a.mu.Lock()
		defer a.mu.Unlock()
		_ = json.Unmarshal(stored, &a.since) // without it, all of them count as new once more
	}
	return err
}

// note records that the node has a check or a built-in alert, and returns what of does.
func (a *appearances) note(name string) time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	since, known := a.since[name]
	if !known {
		since = a.recentUpgrade()
		a.since[name] = since
		controller.Signal(a.wake)
	}
	return since
}

// of returns the time of the upgrade that has brought a check or a built-in alert, or zero.
func (a *appearances) of(name string) time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.since[name]
}

// recentUpgrade returns the time of an upgrade whose findings are still summarized, or zero.
func (a *appearances) recentUpgrade() time.Time {
	if upgraded := a.env.Releases.History().Upgraded(); markAt(upgraded, a.env.Now()) == markSummary {
		return upgraded
	}
	return time.Time{}
}

// run stores what was noted, until ctx ends. Devices report their checks in bursts, so it waits for more.
func (a *appearances) run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-a.wake:
		}
		if !backoff.Sleep(ctx, 5*time.Second) {
			return nil // the next start notes the checks again
		}

		a.mu.Lock()
		value, _ := json.Marshal(a.since) // it fails only for a year after 9999
		a.mu.Unlock()
		put := store.PutRecord{Space: appearancesSpace, Key: appearancesKey, Value: value}
		if _, err := a.env.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: []store.Change{put}}); err != nil {
			controller.Signal(a.wake)
		}
	}
}

// markAt returns the value of LabelAfterUpgrade for a finding of what appeared at a time, or "" for none.
func markAt(appeared, now time.Time) string {
	switch age := now.Sub(appeared); {
	case appeared.IsZero(), age >= newFor:
		return ""
	case age < -summarizedFor: // a clock was ahead, and must not hold alerts back until then
		return ""
	case age >= summarizedFor:
		return markNew
	}
	return markSummary
}

// appearanceOfCheck returns when an upgrade has brought the check of an instance, or zero. It is also zero
// for a part that is found long after the start, since what that has is new.
func (e *engine) appearanceOfCheck(in *instance) time.Time {
	appeared := e.appearances.note(in.kind + " " + in.check.Name)
	if !e.within(e.started, summarizedFor) {
		return time.Time{}
	}
	return appeared
}

// markAfterUpgrade gives the record of an alert on a variable or a query its LabelAfterUpgrade.
func (e *engine) markAfterUpgrade(in *instance, r *lifecycle.Record) {
	appeared := e.appearances.of(in.def.builtin)
	if in.check != nil {
		appeared = in.check.appeared
	}
	setMark(r, markAt(appeared, e.Now()))
}

// markUnsilenced marks an open alert of a check that an upgrade lets notify. window is what covers it now.
func (e *engine) markUnsilenced(in *instance, window model.Path) {
	wasQuiet := in.def.builtin == builtinChecks && slices.Contains(checks.Places(checks.Scope(in.def.path)), in.Record.Maintenance)
	if wasQuiet && window.IsRoot() {
		setMark(in.Record, markAt(e.appearances.recentUpgrade(), e.Now()))
	}
}

func setMark(r *lifecycle.Record, mark string) {
	if mark != "" {
		labels := map[string]string{LabelAfterUpgrade: mark}
		maps.Copy(labels, r.Labels)
		r.Labels = labels
	}
}

// externalMark returns the LabelAfterUpgrade of an alert that another module passes to a built-in
// definition. had is the alert's previous mark, or "".
func (e *engine) externalMark(definition, had string) string {
	mark := markAt(e.appearances.of(definition), e.Now())
	if mark != "" && had != "" {
		return had
	}
	return mark
}

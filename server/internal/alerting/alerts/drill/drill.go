// Package drill stores and ends the test alerts that this node owns. It checks no rights, and does not
// route them. It writes no events and runs no actions, which is why the alert engine does not hold them.
package drill

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

// Limits for the node, and for each of its tenants.
const (
	maxRunning = 10
	maxStored  = 100
	retention  = 24 * time.Hour
)

// Keeper holds the drills of a node. Each is stored as an alert context, so it is mirrored like
// one.
type Keeper struct {
	env  controller.Env
	wake chan struct{} // capacity 1

	mu     sync.Mutex // guards drills, and is held during commits
	drills map[model.Path]*lifecycle.Record
}

// New makes a Keeper without drills.
func New(env controller.Env) *Keeper {
	return &Keeper{env: env, wake: make(chan struct{}, 1), drills: map[model.Path]*lifecycle.Record{}}
}

// Restore loads a stored drill at startup.
func (k *Keeper) Restore(at model.Path, r *lifecycle.Record) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.drills[at] = r
}

// unlogged is a lifecycle.Host that numbers the transitions of a drill without logging them.
type unlogged struct{}

func (unlogged) Describe(*lifecycle.Record) {}

func (unlogged) Transition(r *lifecycle.Record, _ lifecycle.Entry) (serial, logged uint64) {
	serial = r.Latest(lifecycle.Kinds...).Serial + 1
	return serial, serial
}

func (k *Keeper) step() lifecycle.Step {
	return lifecycle.Step{Now: model.TimeOf(k.env.Now()), Policy: &lifecycle.Policy{}, Host: unlogged{}}
}

// Start raises a drill that simulates the alert r, and fills in the rest of r.
func (k *Keeper) Start(ctx context.Context, r *lifecycle.Record, length time.Duration, cutOff bool, by access.Principal) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if err := k.admit(ctx, r); err != nil {
		return err
	}

	s := k.step()
	raised := lifecycle.Entry{Kind: lifecycle.Raised}
	raised.By, raised.Via = controller.Actor(by, k.env.Name)
	r.ID = lifecycle.DrillPrefix + lifecycle.NewID(s.Now)
	r.Key = r.ID // so that it replaces no alert, and repeated drills do not flap
	r.Message = "Drill for " + r.Label + ": only a test, started by " + raised.By
	r.Labels = map[string]string{"drill": "true"}
	if cutOff {
		r.Labels[lifecycle.LabelCutOff] = "true"
	}
	r.SharedDrill = !r.Local
	r.Local = true
	r.Clearable = true
	r.Count = 1
	r.Active = true
	r.Since = s.Now
	r.Expires = s.Now + model.Time(length)
	r.Note(s, raised)

	definition, _ := k.env.Tree.Lookup(r.Definition)
	schema := k.env.Kinds[access.KindOpenAlert].Schema
	_, err := k.env.Commits.Do(ctx, store.Commit{
		Conditions: []store.Condition{{Target: store.ByID(definition.ID)}},
		Changes:    []store.Change{store.PutSchema{Schema: schema}, store.Create{ID: k.env.Commits.NewID(), Path: pathOf(r), Schema: schema.Hash, Settings: settingsOf(r)}},
	})
	k.drills[pathOf(r)] = r // a failed commit may have been applied, and the drill must end then too
	controller.Signal(k.wake)
	return err
}

func pathOf(r *lifecycle.Record) model.Path {
	return lifecycle.ContextPath(r.Definition, r.Path, r.Key)
}

func settingsOf(r *lifecycle.Record) []store.Setting {
	state, _ := json.Marshal(r) // a record always encodes
	return []store.Setting{{Name: lifecycle.SettingState, Value: model.String(string(state))}}
}

// admit applies the limits, and removes the oldest drill that has ended if there are too many.
func (k *Keeper) admit(ctx context.Context, r *lifecycle.Record) error {
	var ended []*lifecycle.Record
	running := 0
	for at, other := range k.drills {
		switch _, stored := k.env.Tree.Lookup(at); {
		case !stored, other.Definition != r.Definition:
		case !other.Open():
			ended = append(ended, other)
		case other.Path == r.Path:
			return &model.Error{Kind: model.KindConflict, Detail: "a drill of this device is running", Remedy: "wait, or end it with `banyan alerts clear " + other.ID + "`"}
		default:
			running++
		}
	}

	switch {
	case running >= maxRunning:
		return model.Errorf(model.KindExhausted, "at most %d drills run at a time", maxRunning)
	case running+len(ended) >= maxStored:
		return k.save(ctx, pathOf(slices.MinFunc(ended, func(a, b *lifecycle.Record) int { return cmp.Compare(a.Since, b.Since) })), nil)
	}
	return nil
}

// Act applies a user's action to the drill whose context is at.
func (k *Keeper) Act(ctx context.Context, at model.Path, action lifecycle.Action) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.drills[at] == nil {
		return lifecycle.ErrOver()
	}

	m := lifecycle.Machine{Record: new(*k.drills[at])}
	if err := m.Act(k.step(), action); err != nil {
		return err
	}
	if !m.Active() { // close it without waiting for an acknowledgement
		m.Dismiss(k.step(), lifecycle.Entry{})
	}
	return k.save(ctx, at, m.Record)
}

// save commits the next state of a drill; nil removes it.
func (k *Keeper) save(ctx context.Context, at model.Path, r *lifecycle.Record) error {
	c, there := k.env.Tree.Lookup(at)
	if there {
		var change store.Change = store.Remove{Target: store.ByID(c.ID)}
		if r != nil {
			change = store.Set{Target: store.ByID(c.ID), Settings: settingsOf(r)}
		}
		if _, err := k.env.Commits.Do(ctx, store.Commit{Changes: []store.Change{change}}); err != nil {
			return err
		}
	}

	k.drills[at] = r
	if !there || r == nil {
		delete(k.drills, at)
	}
	return nil
}

// Run ends and removes drills when their time has come, until ctx ends.
func (k *Keeper) Run(ctx context.Context) error {
	for {
		var again <-chan time.Time
		if k.sweep(ctx) > 0 {
			again = time.After(time.Second)
		}
		select {
		case <-again:
		case <-k.wake:
		case <-ctx.Done():
			return nil
		}
	}
}

// sweep ends expired drills, removes old ones, and returns how many are left. A failed commit is
// retried by the next sweep.
func (k *Keeper) sweep(ctx context.Context) int {
	k.mu.Lock()
	defer k.mu.Unlock()
	s := k.step()
	for at, r := range maps.Clone(k.drills) {
		switch age := time.Duration(s.Now - r.Since).Abs(); { // the clock may have been set back
		case r.Open() && age >= time.Duration(r.Expires-r.Since):
			m := lifecycle.Machine{Record: new(*r)}
			m.Dismiss(s, lifecycle.Entry{Text: lifecycle.DrillOver})
			_ = k.save(ctx, at, m.Record)
		case !r.Open() && time.Duration(s.Now-r.ClosedAt).Abs() >= retention:
			_ = k.save(ctx, at, nil)
		}
	}
	return len(k.drills)
}

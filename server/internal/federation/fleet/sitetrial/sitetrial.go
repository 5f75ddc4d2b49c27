// Package sitetrial runs the trials (canary tests) of staged assignments at the site that receives
// them. It records the state before a change, monitors the effects, and rolls back connection
// settings with the rights of the change's author. It does not apply the change, which is an
// ordinary batch, and leaves the rules to package trial.
package sitetrial

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/federation/fleet/trial"
	"banyan/tree"
)

const stepEvery = time.Second

// Alert is an open alert of this node.
type Alert struct {
	ID                           string
	Context, Definition, Subject model.Path
	Since                        model.Time
}

// Config is what the module needs of a node.
type Config struct {
	controller.Env
	Router  *router.Router
	Authors *runas.Remote
	Sealer  *pki.Sealer
	Alerts  func() []Alert
	// Prompt schedules a device to be polled soon.
	Prompt func(model.ContextID)
	// CheckDelay returns the longest delay of the checks that an override applies to. It returns zero
	// for any other kind of context.
	CheckDelay func(*tree.Context) time.Duration
}

// Trials is the module.
type Trials struct {
	cfg     Config
	wake    chan struct{}
	awaited atomic.Bool // a trial waits for its batch

	mu  sync.Mutex // guards all, and what it points to
	all map[string]*record
}

// New makes the module.
func New(cfg Config) *Trials {
	cfg.Log = cfg.Log.Named("fleet")
	return &Trials{cfg: cfg, wake: make(chan struct{}, 1), all: map[string]*record{}}
}

// Module registers it with a node.
func (t *Trials) Module() controller.Module {
	return controller.Module{
		Name: "fleet trials", Start: t.load, Tasks: []controller.Task{{Name: "fleet trials", Run: t.run}},
		// Record what a batch has set at once, or a later change would count as part of it.
		Observe: func([]tree.Context, []tree.Tombstone) {
			if t.awaited.Load() {
				controller.Signal(t.wake)
			}
		},
	}
}

func (t *Trials) signal() {
	t.awaited.Store(true)
	controller.Signal(t.wake)
}

func (t *Trials) run(ctx context.Context) error {
	for {
		var again <-chan time.Time
		if t.stepAll(ctx) {
			again = time.After(stepEvery)
		}
		select {
		case <-again:
		case <-t.wake:
		case <-ctx.Done():
			return nil
		}
	}
}

// stepAll advances all trials, and reports whether any needs another step.
func (t *Trials) stepAll(ctx context.Context) (more bool) {
	t.mu.Lock()
	defer t.mu.Unlock()

	awaited := false
	for _, r := range t.all {
		failedBefore := r.unsaved
		err := t.step(ctx, r)
		if err != nil && !failedBefore && ctx.Err() == nil {
			t.cfg.Log.Warn("a step of a trial failed, and will be repeated", "error", err)
		}
		awaited = awaited || r.Report.Verdict == trial.Ready
		more = more || r.active() || r.unsaved
	}
	t.awaited.Store(awaited)
	return more
}

func (t *Trials) step(ctx context.Context, r *record) error {
	if err := t.startIfApplied(ctx, r); err != nil {
		return err
	}
	age := t.cfg.Now().Sub(r.Began)
	if r.Report.Verdict == trial.Ready && age > keepReady {
		return t.remove(ctx, r)
	}
	if r.secrets != nil && age > keepSecrets {
		r.secrets, r.unsaved = nil, true
	}

	if r.Report.Verdict.Watching() {
		if err := t.watch(ctx, r); err != nil {
			return err
		}
	}
	if r.unsaved {
		return t.save(ctx, r)
	}
	return nil
}

// watch evaluates a running trial, and performs the rollbacks that are due.
func (t *Trials) watch(ctx context.Context, r *record) error {
	author, err := runas.Parse(r.Author)
	if err != nil {
		return err
	}
	readings := make([]trial.Reading, len(r.Subjects))
	for i := range readings {
		if readings[i], err = t.read(ctx, r, i); err != nil {
			return err
		}
	}

	before := r.Report.Verdict
	r.Step(t.cfg.Now(), readings, t.countAlerts(r, author.Principal))
	r.unsaved = r.unsaved || r.Report.Verdict != before
	if !r.active() {
		r.Subjects = nil
		r.Places = nil
		r.secrets = nil
		r.alerts = nil
	}
	if !slices.ContainsFunc(r.Subjects, func(s *trial.Subject) bool { return s.Undo == trial.Due }) {
		return nil
	}

	// The decision is stored first. After a crash, the restored settings would otherwise look like
	// someone's later change, and the rollback would go unreported.
	if err := t.save(ctx, r); err != nil {
		return err
	}
	r.unsaved = true
	for i, s := range r.Subjects {
		if s.Undo == trial.Due {
			t.rollBack(ctx, author.Principal, r, i)
		}
	}
	return nil
}

// countAlerts counts the alerts that were raised since the change, also those that have closed.
func (t *Trials) countAlerts(r *record, who access.Principal) (count trial.Alerts) {
	if r.alerts == nil {
		r.alerts = map[string]bool{}
	}
	for _, a := range t.cfg.Alerts() {
		_, counted := r.alerts[a.ID]
		if counted || a.Since < model.TimeOf(r.Began) || len(r.alerts) >= router.MaxEdits {
			continue
		}
		if _, visible := t.lookup(who, a.Context); visible {
			r.alerts[a.ID] = slices.ContainsFunc(r.Places, func(p location) bool { return p.concerns(&a) })
		}
	}

	for _, related := range r.alerts {
		count.All++
		if related {
			count.Related++
		}
	}
	return count
}

var (
	checksFolder     = model.MustPath("/checks")
	checksDefinition = model.MustPath("/alerts/checks")
)

// concerns reports whether an alert is about a changed context, or was raised by one.
func (p *location) concerns(a *Alert) bool {
	byOverride := checksFolder.Contains(p.Path) && a.Definition == checksDefinition
	return byOverride || p.Path == a.Definition || p.Path.Contains(a.Subject)
}

// lookup returns a context that this node owns and that a principal may see.
func (t *Trials) lookup(who access.Principal, path model.Path) (tree.Context, bool) {
	c, err := t.cfg.Router.Look(who, "get", model.Address{Path: path})
	return c, err == nil && controller.Own(&c)
}

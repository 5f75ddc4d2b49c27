// Package targets provides the kind prometheus-targets, which keeps a prometheus device for each target
// of static, file or HTTP service discovery. It stores nothing of its own: the devices are ordinary contexts,
// changed through the router as the list's author, so rights, quotas, the audit log and replication
// apply to them. It does not scrape.
package targets

import (
	"context"
	"sync"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

// Config holds the module's dependencies.
type Config struct {
	controller.Env
	Router      *router.Router
	CheckDevice func(kind string, settings devices.Settings) error
}

type module struct {
	controller.Passive
	Config
	wake chan struct{}

	mu    sync.Mutex // guards lists, and the fields running and interrupt of each
	lists map[model.ContextID]*list
}

// Module registers the kind.
func Module(cfg Config) controller.Module {
	cfg.Log = cfg.Log.Named("targets")
	m := &module{Config: cfg, wake: make(chan struct{}, 1), lists: map[model.ContextID]*list{}}
	kind := controller.Kind{Controller: m, Whole: true, Folder: controller.DevicesPath, Implied: runas.Implied}
	return controller.Module{
		Name: "targets", Kinds: []controller.Declaration{{Schema: schema, Kind: kind}},
		Observe: m.observe, Tasks: []controller.Task{{Name: "targets", Run: m.run}}, Checks: m.checks,
	}
}

func (m *module) observe(changed []tree.Context, removed []tree.Tombstone) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := range removed {
		if l := m.lists[removed[i].ID]; l != nil {
			delete(m.lists, l.id)
			l.interrupt()
			close(l.removed)
		}
	}
	for i := range changed {
		c := &changed[i]
		if c.Schema.Kind != Kind {
			continue
		}
		if l := m.lists[c.ID]; l != nil {
			l.interrupt() // a slow source must not delay new settings
			controller.Signal(l.changed)
			continue
		}
		m.lists[c.ID] = &list{
			module: m, id: c.ID, path: c.Path, interrupt: func() {},
			changed: make(chan struct{}, 1), removed: make(chan struct{}), asked: make(chan chan error),
		}
		controller.Signal(m.wake)
	}
}

// run gives each list a goroutine, so that a slow source holds up no other.
func (m *module) run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	for {
		m.mu.Lock()
		for _, l := range m.lists {
			if !l.running {
				l.running = true
				running.Go(func() { l.run(ctx) })
			}
		}
		m.mu.Unlock()
		select {
		case <-ctx.Done():
			return nil
		case <-m.wake:
		}
	}
}

func (l *list) run(ctx context.Context) {
	var answer chan error
	for {
		round, interrupt := context.WithCancel(ctx)
		l.mu.Lock()
		l.interrupt = interrupt
		l.mu.Unlock()
		every, err := l.refresh(round)
		if round.Err() == nil && answer != nil {
			answer <- err
			answer = nil
		}
		interrupt()
		asked := l.asked
		if answer != nil { // the round was interrupted, and the next one answers
			asked, every = nil, 0
		}
		select {
		case <-ctx.Done():
			return
		case <-l.removed:
			return
		case <-l.changed:
		case <-time.After(every):
		case answer = <-asked:
			l.refused = nil
		}
	}
}

// Call runs refresh, the only function.
func (m *module) Call(ctx context.Context, at *tree.Context, _ string, _ []model.Argument, _ access.Principal) ([]model.Argument, error) {
	m.mu.Lock()
	l := m.lists[at.ID]
	m.mu.Unlock()
	gone := model.Errorf(model.KindNotFound, "the list was removed")
	if l == nil {
		return nil, gone
	}
	for answer, asked := make(chan error, 1), l.asked; ; asked = nil {
		select {
		case asked <- answer:
		case err := <-answer:
			return nil, err
		case <-l.removed:
			return nil, gone
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (m *module) checks(_ context.Context, by access.Principal) (found []doctor.Finding) {
	for _, c := range controller.OwnWhere(m.Tree, func(c *tree.Context) bool { return c.Schema.Kind == Kind }) {
		entity := access.Entity{Path: c.Path, Kind: Kind, Name: "detail", Sort: model.EntryVariable}
		if detail := m.Variable(c.Path, "detail").Text(); detail != "" && m.Router.Decide(by, entity, model.RightView, false).Allowed {
			found = append(found, doctor.Found("targets", doctor.Warning, "correct the cause; the list is read again by itself",
				"%s is %s: %s", c.Path, m.Variable(c.Path, "state").Text(), detail))
		}
	}
	return found
}

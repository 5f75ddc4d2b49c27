package runas

import (
	"context"
	"maps"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// Variable is to be added to the schema of a kind that acts unattended with its author's rights. A
// Monitor publishes it, and the built-in alert author-lost watches it.
var Variable = model.Variable{
	Name: "author_problem", Type: model.TypeString, Description: "Why it cannot act with its author's rights; empty if it can, or has nothing to do.",
}

// Gone is the problem of a context whose author is not Present.
const Gone = "its author was removed or disabled, or may no longer see it"

// monitorEvery is how often the authors' rights are checked.
const monitorEvery = 10 * time.Second

// Monitor publishes Variable for a module's contexts, so that a lost author is noticed before they
// next need to act.
type Monitor struct {
	env     controller.Env
	ofKind  func(kind string) bool
	problem func(*tree.Context) string
	wake    chan struct{} // capacity 1

	mu    sync.Mutex // guards paths
	paths map[model.ContextID]model.Path
}

// NewMonitor returns a monitor for the own contexts of some kinds. problem gives the variable's value.
func NewMonitor(env controller.Env, ofKind func(kind string) bool, problem func(*tree.Context) string) *Monitor {
	return &Monitor{env: env, ofKind: ofKind, problem: problem, wake: make(chan struct{}, 1), paths: map[model.ContextID]model.Path{}}
}

// Observe is a controller.Observer.
func (m *Monitor) Observe(changed []tree.Context, removed []tree.Tombstone) {
	m.mu.Lock()
	defer m.mu.Unlock()

	for i := range removed {
		delete(m.paths, removed[i].ID)
	}
	for i := range changed {
		if c := &changed[i]; m.ofKind(c.Schema.Kind) {
			m.paths[c.ID] = c.Path
			controller.Signal(m.wake)
		}
	}
}

// Run keeps the variables current until ctx ends.
func (m *Monitor) Run(ctx context.Context) error {
	for ticks := time.Tick(monitorEvery); ; {
		m.Each(m.publish)
		select {
		case <-m.wake:
		case <-ticks:
		case <-ctx.Done():
			return nil
		}
	}
}

// Each visits the monitored contexts with their problems, which may be empty.
func (m *Monitor) Each(visit func(c *tree.Context, problem string)) {
	m.mu.Lock()
	paths := maps.Clone(m.paths)
	m.mu.Unlock()

	for id, path := range paths {
		if c, there := m.env.Tree.Lookup(path); there && c.ID == id {
			visit(&c, m.problem(&c))
		}
	}
}

func (m *Monitor) publish(c *tree.Context, problem string) {
	m.env.PublishText(c, Variable.Name, problem)
}

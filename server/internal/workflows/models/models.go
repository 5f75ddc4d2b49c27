// Package models provides the kind model: a context whose variables are computed from others. The
// results are ordinary variables, so recording, alerts and exports need no code here. The formula
// language is in the subpackage formula.
package models

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/timeseries/query"
	"banyan/tree"
)

const (
	kind = "model"

	settingFormulas = "formulas"
	settingInterval = "interval"
	settingEnabled  = "enabled"
	variableProblem = "problem"

	maxModels = 2000
)

var root = model.MustPath("/models")

// schema is what a model is created with. Each model is then rebound to one that has its variables.
var schema = model.Schema{
	Kind: kind, Description: "Computes variables from other variables, own or mounted.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: "its variables are no longer computed",
		Tenants: model.Allowed, Displays: model.ShowsAll, Undo: model.Allowed, Watches: true,
	},
	Form: model.Form{
		{Setting: "formulas", Basic: true, Syntax: model.SyntaxLines, Example: `power [kW] = sum(values("/devices/*:power"))`},
		{Setting: "interval", Min: "100ms", Max: "24h"},
		{Setting: "receiver", Kinds: []string{"metrics-receiver"}},
	},
	Settings: slices.Concat([]model.Setting{
		model.TextOption(settingFormulas, model.HoldsCode, `One variable a line, like power [kW] = sum(values("/devices/*:power")) / 1000. Inputs are read with value, text, values, good and promql.`),
		model.Option(settingInterval, model.Plain, model.Duration(5*time.Second), "How often it is computed, 100ms to 24h."),
		model.Option(settingEnabled, model.Plain, model.Bool(true), "False stops computing."),
	}, runas.Settings, recordSettings),
	Variables: []model.Variable{{Name: variableProblem, Type: model.TypeString, Description: "Why a formula cannot be evaluated; empty if all can."}},
}

// Fits reports whether a stored model's schema has no setting that this version lacks. Such a model is
// not rebound at start, which would drop its variables. Its runner declares the current schema.
func Fits(c *tree.Context, current *model.Schema) bool {
	return c.Schema.Kind == kind && !slices.ContainsFunc(c.Schema.Settings, func(s model.Setting) bool {
		i := current.SettingIndex(s.Name)
		return i < 0 || current.Settings[i].Type != s.Type
	})
}

// Config holds the dependencies of the module.
type Config struct {
	controller.Env
	Decider func() *access.Decider
	Query   *query.Engine
	// Receivers stores the series of recording rules.
	Receivers Receivers
}

// Models is the module.
type Models struct {
	controller.Passive
	Config
	wake    chan struct{}
	started time.Time // when run began

	mu             sync.Mutex // guards the fields below
	stored         map[model.ContextID]tree.Context
	changed        bool
	recordersStale bool // recorders does not reflect the stored models yet
	recorders      []*recorder
	compiled       map[string][]variable  // by the text of the formulas
	budgets        map[model.Path]*budget // by tenant; belongs to the goroutine of run
}

// New makes the module.
func New(cfg Config) *Models {
	cfg.Log = cfg.Log.Named("models")
	return &Models{
		Config: cfg, wake: make(chan struct{}, 1),
		stored: map[model.ContextID]tree.Context{}, compiled: map[string][]variable{}, budgets: map[model.Path]*budget{},
	}
}

// Module registers models with a node.
func (m *Models) Module() controller.Module {
	return controller.Module{
		Name: "models", Roots: []controller.Root{{Path: root, Label: "Models"}}, Observe: m.observe,
		Kinds: []controller.Declaration{{Schema: schema, Kind: controller.Kind{Controller: m, Implied: runas.Implied, Folder: root}}},
		Tasks: []controller.Task{{Name: "models", Run: m.run}},
	}
}

func (m *Models) observe(changed []tree.Context, removed []tree.Tombstone) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := range removed {
		if removed[i].Kind == kind {
			delete(m.stored, removed[i].ID)
			m.changed = true
		}
	}
	for i := range changed {
		if changed[i].Schema.Kind == kind {
			m.stored[changed[i].ID], m.changed = changed[i], true
		}
	}
	if m.changed {
		m.recordersStale = true
		controller.Signal(m.wake)
	}
}

// run keeps one runner going for each model, and looks for cycles when models or rights change.
func (m *Models) run(ctx context.Context) error {
	var wait sync.WaitGroup
	defer wait.Wait()
	m.started = m.Now()
	runners := map[model.ContextID]*runner{}
	var decider *access.Decider
	for {
		var pulse <-chan struct{}
		if len(runners) > 0 {
			pulse = m.Commits.Pulse.Next()
		}
		m.mu.Lock()
		var stored map[model.ContextID]tree.Context
		if now := m.Decider(); m.changed || now != decider {
			stored = maps.Clone(m.stored)
			decider = now
			m.changed = false
		}
		m.mu.Unlock()
		if stored != nil {
			for _, r := range m.reconcile(ctx, runners, stored, decider) {
				runCtx, cancel := context.WithCancel(ctx)
				r.cancel = cancel
				wait.Go(func() { r.run(runCtx) })
			}
			m.publishRecorders(runners)
			continue
		}
		select {
		case <-m.wake:
		case <-pulse:
		case <-ctx.Done():
			return nil
		}
	}
}

// reconcile stops the runners of changed and removed models, and returns those to start.
func (m *Models) reconcile(ctx context.Context, runners map[model.ContextID]*runner, stored map[model.ContextID]tree.Context, d *access.Decider) (fresh []*runner) {
	for id, r := range runners {
		c, exists := stored[id]
		if !exists || c.Path != r.path || !slices.EqualFunc(c.Settings, r.settings, model.Value.Equal) {
			r.cancel()
			<-r.done // it must not publish after its successor
			r.recorder.end(ctx)
			delete(runners, id)
		}
	}

	for id, c := range stored {
		if runners[id] == nil {
			runners[id] = m.newRunner(&c)
			fresh = append(fresh, runners[id])
		}
	}
	g, byPath := m.newGraph(d), map[model.Path]*runner{}
	for _, r := range runners {
		g.models = append(g.models, r.spec)
		byPath[r.path] = r
	}

	plans := map[*runner]*plan{}
	for _, r := range runners {
		plans[r] = &plan{cyclic: make([]bool, len(r.variables))}
	}
	for _, r := range runners {
		for i := range r.variables {
			plans[r].cyclic[i] = g.cycle(node{r.spec, i}) != nil
			for _, from := range g.inputs(node{r.spec, i}) {
				if p := plans[byPath[from.model.path]]; from.model != r.spec && !r.usesQueries() && !slices.Contains(p.readers, r) {
					p.readers = append(p.readers, r)
				}
			}
		}
	}
	for r, p := range plans {
		r.plan.Store(p)
	}
	return fresh
}

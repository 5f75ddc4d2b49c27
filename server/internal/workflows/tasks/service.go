// Package tasks provides the kind task: a Starlark script with triggers, limits, a retry policy and
// a log of runs. It does not interpret scripts: package script does, in a child process.
//
// A run is committed before its trigger is acknowledged, together with the trigger's new position, so
// each trigger makes exactly one run. An attempt is committed before it starts, so a crash never
// repeats a script beyond its retries.
package tasks

import (
	"context"
	"slices"
	"sync"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/query"
	"banyan/tree"
)

// Limits on child processes. Tests have their own, so that an editor does not wait for busy tasks.
const (
	maxProcesses = 8
	maxTests     = 2
)

var root = model.MustPath("/tasks")

// Config holds the dependencies of the module.
type Config struct {
	controller.Env
	Router  *router.Router
	Logs    *eventrecorder.Logs
	History *history.History
	Query   *query.Engine
	Alerts  *alerts.Service
}

// Service is the module, and the controller of its kind.
type Service struct {
	controller.Passive
	cfg              Config
	processes, tests chan struct{} // semaphores
	wake             chan struct{}
	lineage          lineage
	authors          *runas.Monitor

	mu    sync.Mutex // guards tasks; never held during a commit
	tasks map[model.ContextID]*task
}

// New makes the module.
func New(cfg Config) *Service {
	cfg.Log = cfg.Log.Named("tasks")
	s := &Service{
		cfg: cfg, processes: make(chan struct{}, maxProcesses), tests: make(chan struct{}, maxTests),
		wake: make(chan struct{}, 1), tasks: map[model.ContextID]*task{},
	}
	s.authors = runas.NewMonitor(cfg.Env, func(k string) bool { return k == kind }, s.authorProblem)
	return s
}

// Module describes the module to the node.
func (s *Service) Module() controller.Module {
	return controller.Module{
		Name: "tasks", Roots: []controller.Root{{Path: root, Label: "Tasks"}}, Observe: s.observe, Start: s.load,
		Kinds: []controller.Declaration{{Schema: schema, Kind: controller.Kind{Controller: s, Folder: root, Implied: runas.Implied}}},
		Tasks: []controller.Task{{Name: "tasks", Run: s.supervise}, {Name: "authors of tasks", Run: s.authors.Run}},
		Routes: []controller.Route{{
			Pattern: "POST /v1/tasks", Requirement: access.Requirement{Who: access.Entitled, Right: model.RightOperate, Field: "path"}, Handler: s,
		}},
	}
}

func (s *Service) observe(changed []tree.Context, removed []tree.Tombstone) {
	s.authors.Observe(changed, removed)

	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range removed {
		if _, ours := s.tasks[removed[i].ID]; ours {
			delete(s.tasks, removed[i].ID)
			controller.Signal(s.wake)
		}
	}

	for i := range changed {
		c := &changed[i]
		if c.Schema.Kind != kind {
			continue
		}
		d := &definition{Context: *c}
		for log := range d.logEnds {
			d.logEnds[log] = s.cfg.Logs.All[log].Kept.Last()
		}
		t := s.tasks[c.ID]
		if t == nil {
			t = newTask(s, c.ID)
			s.tasks[c.ID] = t
			controller.Signal(s.wake)
		} else if was := t.def.Load(); was.Path == c.Path && slices.EqualFunc(was.Settings, c.Settings, model.Value.Equal) {
			continue
		}
		t.def.Store(d)
		t.changed.Ring()
	}
}

func (s *Service) all() []*task {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := make([]*task, 0, len(s.tasks))
	for _, t := range s.tasks {
		all = append(all, t)
	}
	return all
}

// supervise keeps one goroutine going for each task, and deletes the records of removed ones.
func (s *Service) supervise(ctx context.Context) error {
	var wait sync.WaitGroup
	defer wait.Wait()
	stop := map[*task]context.CancelFunc{}
	for {
		wanted := map[*task]bool{}
		for _, t := range s.all() {
			wanted[t] = true
			if stop[t] != nil {
				continue
			}
			taskCtx, cancel := context.WithCancel(ctx)
			stop[t] = cancel
			wait.Go(func() {
				t.serve(taskCtx)
				if ctx.Err() == nil {
					s.purge(ctx, t.key)
				}
			})
		}
		for t, cancel := range stop {
			if !wanted[t] {
				cancel()
				delete(stop, t)
			}
		}
		select {
		case <-s.wake:
		case <-ctx.Done():
			return nil
		}
	}
}

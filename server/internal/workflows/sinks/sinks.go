// Package sinks sends events, alerts and history to other systems. It has no queue of its own: the
// logs and history serve as the queue, and each sink stores its position in them after the
// destination has confirmed. It implements no protocol: package destination does.
package sinks

import (
	"context"
	"slices"
	"strings"
	"sync"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/search"
	"banyan/server/internal/timeseries/history"
	"banyan/store"
	"banyan/tree"
)

var root = model.MustPath("/sinks")

// Config holds the dependencies of the module.
type Config struct {
	controller.Env
	Router   *router.Router
	Logs     *eventrecorder.Logs
	Searcher *search.Searcher
	History  *history.History
}

type sinks struct {
	controller.Passive
	Config
	wake chan struct{}

	mu          sync.Mutex // guards asides and seen
	deadLetters map[model.ContextID]*deadLetters
	// seen holds when each sink was first observed. That is recorded during the commit, so that a sink
	// with start=now misses nothing that is written after its creation was confirmed.
	seen map[model.ContextID]startPoint
}

// startPoint is a moment, and the end of each log at that moment.
type startPoint struct {
	time model.Time
	keys [model.Logs]model.EventKey
}

// Module registers sinks with a node.
func Module(cfg Config) controller.Module {
	cfg.Log = cfg.Log.Named("sinks")
	m := &sinks{Config: cfg, wake: make(chan struct{}, 1), seen: map[model.ContextID]startPoint{}, deadLetters: map[model.ContextID]*deadLetters{}}
	module := controller.Module{
		Name: "sinks", Roots: []controller.Root{{Path: root, Label: "Sinks"}}, Observe: m.observe,
		Tasks: []controller.Task{{Name: "sinks", Run: m.run}}, Checks: m.checks,
	}
	kind := controller.Kind{Controller: m, Implied: runas.Implied, Folder: root, Shows: map[string]bool{functionList: true, functionRead: true}}
	for _, schema := range schemas {
		module.Kinds = append(module.Kinds, controller.Declaration{Schema: schema, Kind: kind})
	}
	return module
}

func (m *sinks) observe(changed []tree.Context, removed []tree.Tombstone) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := range removed {
		if isSink(removed[i].Kind) {
			delete(m.deadLetters, removed[i].ID)
			delete(m.seen, removed[i].ID)
			controller.Signal(m.wake)
		}
	}

	for i := range changed {
		if !isSink(changed[i].Schema.Kind) {
			continue
		}
		if _, known := m.seen[changed[i].ID]; !known {
			b := startPoint{time: model.TimeOf(m.Now())}
			for log := range b.keys {
				b.keys[log] = m.Logs.All[log].Kept.Last()
			}
			m.seen[changed[i].ID] = b
			m.deadLetters[changed[i].ID] = newDeadLetters(m.Store, m.commitRecords, changed[i].ID)
		}
		controller.Signal(m.wake)
	}
}

// run keeps one runner for each sink, and replaces it when the sink changes.
func (m *sinks) run(ctx context.Context) error {
	var all sync.WaitGroup
	defer all.Wait()
	runners := map[model.ContextID]*runner{}
	for {
		next := map[model.ContextID]*runner{}
		for _, c := range sinksIn(m.Tree) {
			m.mu.Lock()
			begun, observed := m.seen[c.ID]
			letters := m.deadLetters[c.ID]
			m.mu.Unlock()
			before := runners[c.ID]
			if before != nil && before.context.Change == c.Change {
				next[c.ID] = before
			} else if observed { // otherwise observe is about to wake this loop
				callCtx, cancel := context.WithCancel(ctx)
				r := &runner{sinks: m, context: c, start: begun, deadLetters: letters, cancel: cancel, done: make(chan struct{})}
				next[c.ID] = r
				all.Go(func() {
					defer close(r.done)
					if before != nil {
						<-before.done // it must not send or store anything after its successor
					}
					r.run(callCtx)
				})
			}
		}
		for id, r := range runners {
			if next[id] != r {
				r.cancel()
			}
		}
		runners = next
		if err := m.forgetRemoved(ctx); err != nil && ctx.Err() == nil {
			m.Log.Warn("the positions of removed sinks were not deleted", "error", err)
		}
		select {
		case <-m.wake:
		case <-ctx.Done():
			return nil
		}
	}
}

// forgetRemoved deletes the positions and dead letters of sinks that are gone. Whatever a stopping
// runner stores afterwards is deleted at the next change or start.
func (m *sinks) forgetRemoved(ctx context.Context) error {
	var changes []store.Change
	for _, in := range []string{space, asideSpace} {
		err := m.Store.Records(ctx, in, "", func(key string, _ []byte) error {
			sink, _, _ := strings.Cut(key, " ")
			if id, err := model.ParseContextID(sink); err == nil && len(m.Tree.ByID(id)) == 0 {
				changes = append(changes, store.DeleteRecord{Space: in, Key: key})
			}
			return nil
		})
		if err != nil {
			return err
		}
	}

	for batch := range slices.Chunk(changes, 1000) {
		if err := m.commitRecords(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

func (m *sinks) commitRecords(ctx context.Context, changes []store.Change) error {
	_, err := m.Commits.Do(ctx, store.Commit{Class: store.ClassEvents, Changes: changes})
	return err
}

// checks returns the doctor's findings about sinks. It reports only problems.
func (m *sinks) checks(_ context.Context, by access.Principal) (found []doctor.Finding) {
	for _, c := range sinksIn(m.Tree) {
		sees := func(name string) bool {
			entity := access.Entity{Path: c.Path, Kind: c.Schema.Kind, Name: name, Sort: model.EntryVariable}
			return m.Router.Sees(by, &c) && m.Router.Decide(by, entity, model.RightView, false).Allowed
		}
		if sees("detail") && m.Variable(c.Path, "state").Text() == stateFailing {
			found = append(found, doctor.Found("sinks", doctor.Warning, "correct the cause; it continues where it stopped",
				"%s is failing: %s", c.Path, m.Variable(c.Path, "detail").Text()))
		}
		if sees("detail") && m.Variable(c.Path, "left_out").Int64() > 0 && m.Variable(c.Path, "state").Text() == stateIncomplete {
			found = append(found, doctor.Found("sinks", doctor.Warning, "raise the limit, or narrow paths and variables",
				"%s leaves out variables: %s", c.Path, m.Variable(c.Path, "detail").Text()))
		}
		if count := m.Variable(c.Path, "set_aside").Int64(); count > 0 && sees("set_aside") {
			found = append(found, doctor.Found("sinks", doctor.Warning, "call the sink's list_set_aside for the reasons, then resend or discard",
				"%s has set aside %d records that its destination refuses", c.Path, count))
		}

		recent := isRecent(m.Variable(c.Path, "last_drop_time").Time(), model.TimeOf(m.Now()))
		if drop := m.Variable(c.Path, "last_drop").Text(); recent && drop != dropSetAside && sees("last_drop") {
			found = append(found, doctor.Found("sinks", doctor.Warning, "see the sink's variable dropped; a longer retention bridges longer outages",
				"%s has lost data: %s", c.Path, drop))
		}
	}
	return found
}

package eventrecorder

import (
	"context"
	"errors"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/store/eventlog"
	"banyan/tree"

	"github.com/prometheus/client_golang/prometheus"
)

// Logs are the event logs of a node.
type Logs struct {
	All          [model.Logs]*Log
	Happened     controller.Bell // signalled when an event is stored in any of them
	systemEvents *systemEvents
}

// Open opens the logs. Env.Commits is not used: the committer needs the logs, so it is created
// after them and passed to Connect.
func Open(ctx context.Context, env controller.Env) (*Logs, error) {
	var stores [model.Logs]*eventlog.Log
	for of := range stores {
		opened, err := eventlog.Open(ctx, env.Store, eventlog.Config{Log: model.Log(of)})
		if err != nil {
			for _, earlier := range stores[:of] {
				err = errors.Join(err, earlier.Close())
			}
			return nil, err
		}
		stores[of] = opened
	}
	return New(env, stores), nil
}

// New is Open for files that are open already.
func New(env controller.Env, stores [model.Logs]*eventlog.Log) *Logs {
	l := &Logs{}
	for of, opened := range stores {
		log := model.Log(of)
		l.All[of] = &Log{
			Of: log, node: env.ID, name: env.Name, Log: env.Log.Named(log.String() + "s"), Kept: opened, tree: env.Tree, Now: env.Now, dir: env.Dir,
			anyLog: &l.Happened, Before: opened.Last(), store: env.Store,
		}
		l.All[of].events = l.All[model.LogEvent]
		l.All[of].loadOutages()
	}
	l.All[model.LogEvent].alerts = l.All[model.LogAlert]
	l.systemEvents = &systemEvents{
		events: l.All[model.LogEvent], tree: env.Tree, subjects: env.Subjects, node: env.Name, now: env.Now, log: env.Log.Named("events"),
		wake: make(chan struct{}, 1), actions: make(chan store.Audit, maxQueuedActions),
	}
	return l
}

// Stores returns the files of the logs, for the committer.
func (l *Logs) Stores() (stores [model.Logs]*eventlog.Log) {
	for of, log := range l.All {
		stores[of] = log.Kept
	}
	return stores
}

// Retention returns a log's age and size limits.
func (l *Logs) Retention(of model.Log) eventlog.Retention { return l.All[of].currentRetention() }

// Connect sets the writer that makes events durable.
func (l *Logs) Connect(to eventWriter) {
	for _, log := range l.All {
		log.To = to
	}
}

// Committed turns the audit rows of a confirmed commit into events.
func (l *Logs) Committed(changes []store.Change) { l.systemEvents.committed(changes) }

// Module registers the logs with a node.
func (l *Logs) Module() controller.Module {
	m := controller.Module{
		Name: "eventlog",
		Kinds: []controller.Declaration{{
			Schema: EventsSchema,
			Kind:   controller.Kind{Controller: eventLogs{logs: l.All}, Fixed: true, Shows: map[string]bool{FunctionQuarantine: true}},
		}},
		Observe: func(changed []tree.Context, removed []tree.Tombstone) {
			l.observeLogs(changed, removed)
			l.systemEvents.observe(changed, removed)
		},
		Tasks:   []controller.Task{{Name: "witness", Run: l.systemEvents.Run}},
		Metrics: []prometheus.Collector{&eventMetrics{l}},
	}
	for _, log := range l.All {
		m.Tasks = append(m.Tasks, controller.Task{Name: log.Of.String() + "s", Run: log.Run}, controller.Task{Name: "words of " + log.Of.String() + "s", Run: log.index})
	}
	return m
}

// Close closes the files of the logs.
func (l *Logs) Close() error {
	var problems []error
	for _, log := range l.All {
		if log != nil {
			problems = append(problems, log.Kept.Close())
		}
	}
	return errors.Join(problems...)
}

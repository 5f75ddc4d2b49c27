package server

import (
	"context"
	"errors"

	"banyan/model"
	"banyan/store"
	"banyan/tree"

	"github.com/prometheus/client_golang/prometheus"
)

// Logs are the event logs of a node.
type Logs struct {
	all      [model.Logs]*events
	happened bell // rings when an event was stored in any of them
	witness  *witness
}

// openLogs opens the logs. Env.Commits is not used: the committer needs the logs, so it is made
// after them and handed in with Connect.
func openLogs(ctx context.Context, env Env) (*Logs, error) {
	l := &Logs{}
	for of := range l.all {
		log := model.Log(of)
		opened, err := env.Store.OpenEvents(ctx, store.EventLogConfig{Log: log})
		if err != nil {
			return nil, errors.Join(err, l.Close())
		}
		l.all[of] = &events{
			of: log, node: env.ID, log: env.Log.Named(log.String() + "s"), kept: opened, tree: env.Tree, now: env.Now, dir: env.Dir,
			any: &l.happened, before: opened.Last(),
		}
	}
	l.all[model.LogEvent].alerts = l.all[model.LogAlert]
	l.witness = &witness{
		events: l.all[model.LogEvent], tree: env.Tree, node: env.Name, now: env.Now, log: env.Log.Named("events"),
		wake: make(chan struct{}, 1), acts: make(chan store.Audit, mostActs),
	}
	return l, nil
}

// Stores returns the files of the logs, for the committer.
func (l *Logs) Stores() (stores [model.Logs]*store.EventLog) {
	for of, log := range l.all {
		stores[of] = log.kept
	}
	return stores
}

// Retention returns how long and how much a log stores.
func (l *Logs) Retention(of model.Log) store.Retention { return l.all[of].keep() }

// Connect sets what makes events durable.
func (l *Logs) Connect(to eventKeeper) {
	for _, log := range l.all {
		log.to = to
	}
}

// Committed turns the audit rows of a confirmed commit into events.
func (l *Logs) Committed(changes []store.Change) { l.witness.committed(changes) }

// Module registers the logs with a node.
func (l *Logs) Module() Module {
	m := Module{
		Name:  "eventlog",
		Kinds: []Declaration{{Schema: eventsSchema, Kind: Kind{Controller: eventLogs{logs: l.all}, Fixed: true, Shows: map[string]bool{functionQuarantine: true}}}},
		Observe: func(changed []tree.Context, removed []tree.Tombstone) {
			l.observeLogs(changed, removed)
			l.witness.observe(changed, removed)
		},
		Tasks:   []Task{{Name: "witness", Run: l.witness.Run}},
		Metrics: []prometheus.Collector{&eventMetrics{l}},
	}
	for _, log := range l.all {
		m.Tasks = append(m.Tasks, Task{Name: log.of.String() + "s", Run: log.Run}, Task{Name: "words of " + log.of.String() + "s", Run: log.index})
	}
	return m
}

// Close closes the files of the logs.
func (l *Logs) Close() error {
	var problems []error
	for _, log := range l.all {
		if log != nil {
			problems = append(problems, log.kept.Close())
		}
	}
	return errors.Join(problems...)
}

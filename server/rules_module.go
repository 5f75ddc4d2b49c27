package server

import (
	"context"
	"time"

	"banyan/events/rules"
	"banyan/model"
	"banyan/tree"
)

// Correlation is the event processors and rules of a node.
type Correlation struct {
	correlationConfig
	processors *processors
	rules      *ruleRunner
}

// correlationConfig is what Correlation is made of.
type correlationConfig struct {
	Env
	Router   *Router
	Logs     *Logs
	Searcher *Searcher
	Coverage Coverage
}

// Coverage says which events are missing here, and which a peer may see.
type Coverage interface {
	// Absent names the links over which events may be missing.
	Absent() []string
	// Tells returns a filter for the events that the peer of a link may see.
	Tells(link string) func(*model.KeptEvent) bool
}

// newCorrelation makes the module, and puts the processors in front of the event log.
func newCorrelation(cfg correlationConfig) *Correlation {
	n := &Correlation{correlationConfig: cfg}
	n.processors = &processors{
		node: cfg.ID, tree: cfg.Tree, now: cfg.Now, log: cfg.Log.Named("processors"), wake: make(chan struct{}, 1), names: newHostNames(cfg.Now),
	}
	n.rules = n.newRuleRunner()
	cfg.Logs.all[model.LogEvent].process = n.processors.process
	return n
}

// newRuleRunner makes a runner that has read nothing yet.
func (n *Correlation) newRuleRunner() *ruleRunner {
	cfg, began := &n.correlationConfig, time.Now()
	return &ruleRunner{
		engine: rules.Engine{Clock: func() time.Duration { return time.Since(began) }},
		logs:   cfg.Logs.all, tree: cfg.Tree, file: cfg.Dir + "/rules.state", now: cfg.Now, log: cfg.Log.Named("rules"),
		wake: make(chan struct{}, 1), passed: make(chan latePass, 1),
		absent: cfg.Coverage.Absent, awaited: newAwaited(cfg.Env), away: rules.Away{Until: model.TimeOf(cfg.Started)},
	}
}

// Module registers rules and processors with a node.
func (n *Correlation) Module() Module {
	control := ruleControl{node: n}
	return Module{
		Name: "correlation",
		Kinds: []Declaration{
			{Schema: rulesSchema, Kind: Kind{Controller: control, Fixed: true, Shows: map[string]bool{functionRules: true, functionTry: true, functionTryProcessor: true}}},
			{Schema: processorSchema, Kind: Kind{Controller: processorControl{}}},
			{Schema: ruleSchema, Kind: Kind{Controller: control, Shows: map[string]bool{functionBehind: true}}},
		},
		Observe: func(changed []tree.Context, removed []tree.Tombstone) {
			n.processors.observe(changed, removed)
			n.rules.observe(changed, removed)
		},
		Start: func(context.Context) error {
			n.processors.resolve() // before the first event comes in
			return nil
		},
		Tasks: []Task{{Name: "processors", Run: n.processors.Run}, {Name: "rules", Run: n.rules.Run}},
	}
}

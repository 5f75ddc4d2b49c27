package correlation

import (
	"context"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/rules"
	"banyan/server/internal/events/search"
	"banyan/tree"
)

// Correlation holds the event processors and rules of a node.
type Correlation struct {
	Config
	processors *processors
	rules      *RuleRunner
}

// Config holds the dependencies of Correlation.
type Config struct {
	controller.Env
	Router   *router.Router
	Logs     *eventrecorder.Logs
	Searcher *search.Searcher
	Coverage Coverage
}

// Coverage says which events are missing here, and which a peer may see.
type Coverage interface {
	// Absent names the links over which events may be missing.
	Absent() []string
	// Tells returns a filter for the events that the peer of a link may see.
	Tells(link string) func(*model.KeptEvent) bool
}

// New returns the module, and installs the processors in front of the event log.
func New(cfg Config) *Correlation {
	n := &Correlation{Config: cfg}
	n.processors = &processors{
		node: cfg.ID, tree: cfg.Tree, now: cfg.Now, log: cfg.Log.Named("processors"), wake: make(chan struct{}, 1), names: newHostNames(cfg.Now),
	}
	n.rules = n.NewRuleRunner()
	cfg.Logs.All[model.LogEvent].Process = n.processors.process
	return n
}

// NewRuleRunner returns a runner that has read nothing yet.
func (n *Correlation) NewRuleRunner() *RuleRunner {
	cfg, began := &n.Config, time.Now()
	return &RuleRunner{
		Engine: rules.Engine{Clock: func() time.Duration { return time.Since(began) }},
		logs:   cfg.Logs.All, tree: cfg.Tree, node: cfg.ID, File: cfg.Dir + "/rules.state", Now: cfg.Now, log: cfg.Log.Named("rules"),
		wake: make(chan struct{}, 1), reviewDone: make(chan lateReview, 1),
		absent: cfg.Coverage.Absent, awaited: eventrecorder.NewAwaited(cfg.Env), Away: rules.Away{Until: model.TimeOf(cfg.Started)},
	}
}

// Module registers rules and processors with a node.
func (n *Correlation) Module() controller.Module {
	control := ruleControl{node: n}
	return controller.Module{
		Name: "correlation",
		Kinds: []controller.Declaration{
			{Schema: RulesSchema, Kind: controller.Kind{Controller: control, Fixed: true, Shows: map[string]bool{FunctionRules: true, FunctionTry: true, FunctionTryProcessor: true}}},
			{Schema: processorSchema, Kind: controller.Kind{Controller: processorControl{}, Folder: controller.RulesPath, Movable: true}},
			{Schema: ruleSchema, Kind: controller.Kind{Controller: control, Shows: map[string]bool{FunctionBehind: true}, Folder: controller.RulesPath, Movable: true}},
		},
		Observe: func(changed []tree.Context, removed []tree.Tombstone) {
			n.processors.observe(changed, removed)
			n.rules.observe(changed, removed)
		},
		Start: func(context.Context) error {
			n.processors.reload() // before the first event arrives
			return nil
		},
		Tasks: []controller.Task{{Name: "processors", Run: n.processors.Run}, {Name: "rules", Run: n.rules.Run}},
	}
}

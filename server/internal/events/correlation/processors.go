package correlation

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/processing"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// processors applies the processor contexts below /rules, in path order, to events before they are
// stored. Replicated events are not processed: they are already numbered, and must be the same on
// every tier.
type processors struct {
	node  model.NodeID
	tree  *tree.Tree
	now   func() time.Time
	log   hclog.Logger
	wake  chan struct{} // capacity 1
	names *hostNames

	chain  atomic.Pointer[processing.Chain] // nil for none
	states []*processorState                // used only by Run
}

// processorState is a processor's current settings and state.
type processorState struct {
	id       model.ContextID
	path     string
	settings []model.Value
	ready    *processing.Ready // nil if disabled, failed or stopped
	state    string
	detail   string
	usage    cpuUsage
	stats    publishedStats

	applied, unread int64 // matched events and parse failures, as of when it was last active
}

// process applies the processors to a context's events, and returns those to store.
func (p *processors) process(id model.ContextID, events []model.Event) []model.Event {
	chain := p.chain.Load()
	if chain == nil {
		return events
	}
	at := processing.Place{Node: p.node, Now: model.TimeOf(p.now())}
	if all := p.tree.ByID(id); len(all) > 0 {
		at.Path = all[0].String()
	}
	kept := make([]model.Event, 0, len(events)) // a copy, because the caller may retry with the same events
	for _, e := range events {
		if chain.Process(&e, at) {
			kept = append(kept, e)
		}
	}
	return kept
}

// observe marks that processors may have changed.
func (p *processors) observe(changed []tree.Context, removed []tree.Tombstone) {
	if slices.ContainsFunc(changed, func(c tree.Context) bool { return c.Schema.Kind == KindProcessor }) ||
		slices.ContainsFunc(removed, func(t tree.Tombstone) bool { return t.Kind == KindProcessor }) {
		controller.Signal(p.wake)
	}
}

// Run keeps the processors up to date until ctx ends.
func (p *processors) Run(ctx context.Context) error {
	var lookups sync.WaitGroup
	defer lookups.Wait()
	lookups.Go(func() { p.names.Run(ctx) })
	ticker := time.NewTicker(rulesTick)
	refresh := time.NewTicker(tableRefreshInterval)
	defer ticker.Stop()
	defer refresh.Stop()
	for {
		select {
		case <-p.wake:
			p.reload()
		case <-refresh.C:
			p.refreshTables()
		case <-ticker.C:
			p.checkAndPublish()
		case <-ctx.Done():
			return nil
		}
	}
}

// reload reloads the processors from the tree. Unchanged ones keep their state.
func (p *processors) reload() {
	before := map[model.ContextID]*processorState{}
	for _, proc := range p.states {
		before[proc.id] = proc
	}
	p.states = nil
	contexts, _ := p.tree.Snapshot(controller.RulesPath) // not Walk, whose callback must not call the tree
	for i := range contexts {
		c := &contexts[i]
		if !controller.Own(c) || c.Schema.Kind != KindProcessor {
			continue
		}
		proc := before[c.ID]
		if proc == nil || !reflect.DeepEqual(proc.settings, c.Settings) {
			proc = &processorState{id: c.ID, settings: c.Settings, state: RuleActive}
			p.compile(proc, c)
		}
		proc.path = c.Path.String()
		p.states = append(p.states, proc)
	}
	slices.SortFunc(p.states, func(a, b *processorState) int { return strings.Compare(a.path, b.path) })
	p.buildChain()
	p.checkAndPublish()
}

// compile prepares a processor from its settings, or marks it as disabled or failed.
func (p *processors) compile(proc *processorState, c *tree.Context) {
	if !c.SettingNamed(auth.SettingEnabled).Bool() {
		proc.state = ruleDisabled
		return
	}
	spec, err := processorOf(p.tree, c.SettingNamed)
	if err == nil {
		proc.ready, err = processing.New(spec, p.names.nameOf)
	}
	if err != nil { // for example, settings that another version accepted
		proc.state = ruleFailed
		proc.detail = err.Error()
		proc.ready = nil
	}
}

// tableRefreshInterval is how often the tables of contexts are refreshed. They are polled because
// mounted contexts change without a commit.
const tableRefreshInterval = 10 * time.Second

// refreshTables refreshes the tables of the processors that look up contexts.
func (p *processors) refreshTables() {
	changed := false
	for _, proc := range p.states {
		c, exists := p.tree.Lookup(model.MustPath(proc.path))
		if !exists || proc.ready == nil || c.SettingNamed(settingContexts).Text() == "" {
			continue
		}
		spec, err := processorOf(p.tree, c.SettingNamed)
		if err != nil || reflect.DeepEqual(spec.Table, proc.ready.Table) {
			continue
		}
		if ready, err := processing.New(spec, p.names.nameOf); err == nil {
			ready.Continue(proc.ready)
			proc.ready, changed = ready, true
		}
	}
	if changed {
		p.buildChain()
	}
}

// buildChain builds the chain from the active processors.
func (p *processors) buildChain() {
	var chain processing.Chain
	for _, proc := range p.states {
		if proc.ready != nil {
			chain = append(chain, proc.ready)
		}
	}
	if len(chain) == 0 {
		p.chain.Store(nil)
		return
	}
	p.chain.Store(&chain)
}

// checkAndPublish stops processors that are too slow, and publishes the statistics of all.
func (p *processors) checkAndPublish() {
	for _, proc := range p.states {
		if proc.ready != nil {
			proc.applied = proc.ready.Applied.Load()
			proc.unread = proc.ready.Unread.Load()
			if why := proc.usage.check(uint64(proc.ready.Tried.Load()), time.Duration(proc.ready.Took.Load())); why != "" {
				p.log.Warn("a processor was stopped", "processor", proc.path, "why", why)
				proc.state = RuleStopped
				proc.detail = why
				proc.ready = nil
				p.buildChain()
			}
		}
		proc.stats.publish(p.tree, proc.id, &processorSchema, model.TimeOf(p.now()), []model.Value{
			variableProcessorState: model.String(proc.state), variableProcessorDetail: model.String(proc.detail), variableProcessorApplied: model.Int64(proc.applied),
			variableProcessorUnread: model.Int64(proc.unread),
		})
	}
}

package correlation

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/events/processing"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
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

	chain atomic.Pointer[processing.Chain] // nil for none
	set   []*processorState                // used only by Run
}

// processorState is a processor's current settings and state.
type processorState struct {
	id       model.ContextID
	path     string
	settings []model.Value
	ready    *processing.Ready // nil if disabled, failed or stopped
	state    string
	detail   string
	pace     pace
	figures  figures

	applied, unread int64 // counters as of when it was last active
}

// process applies the processors to a context's events, and returns those to store.
func (p *processors) process(of model.ContextID, happened []model.Event) []model.Event {
	chain := p.chain.Load()
	if chain == nil {
		return happened
	}
	at := processing.Place{Node: p.node, Now: model.TimeOf(p.now())}
	if all := p.tree.ByID(of); len(all) > 0 {
		at.Path = all[0].String()
	}
	kept := make([]model.Event, 0, len(happened)) // a copy, because the caller may retry with the same events
	for _, e := range happened {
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
	var asking sync.WaitGroup
	defer asking.Wait()
	asking.Go(func() { p.names.Run(ctx) })
	ticker, again := time.NewTicker(rulesTick), time.NewTicker(lookUpAgain)
	defer ticker.Stop()
	defer again.Stop()
	for {
		select {
		case <-p.wake:
			p.resolve()
		case <-again.C:
			p.lookUp()
		case <-ticker.C:
			p.look()
		case <-ctx.Done():
			return nil
		}
	}
}

// resolve reloads the processors from the tree. Unchanged ones keep their state.
func (p *processors) resolve() {
	before := map[model.ContextID]*processorState{}
	for _, now := range p.set {
		before[now.id] = now
	}
	p.set = nil
	contexts, _ := p.tree.Snapshot(controller.RulesPath) // not Walk, whose callback must not call the tree
	for i := range contexts {
		c := &contexts[i]
		if !controller.Own(c) || c.Schema.Kind != KindProcessor {
			continue
		}
		now := before[c.ID]
		if now == nil || !reflect.DeepEqual(now.settings, c.Settings) {
			now = &processorState{id: c.ID, settings: c.Settings, state: RuleActive}
			p.make(now, c)
		}
		now.path = c.Path.String()
		p.set = append(p.set, now)
	}
	slices.SortFunc(p.set, func(a, b *processorState) int { return strings.Compare(a.path, b.path) })
	p.link()
	p.look()
}

func (p *processors) make(now *processorState, c *tree.Context) {
	if !c.SettingNamed(auth.SettingEnabled).Bool() {
		now.state = ruleDisabled
		return
	}
	made, err := processorOf(p.tree, c.SettingNamed)
	if err == nil {
		now.ready, err = processing.New(made, p.names.of)
	}
	if err != nil { // for example, settings that another version accepted
		now.state, now.detail, now.ready = ruleFailed, err.Error(), nil
	}
}

// lookUpAgain is how often the tables of contexts are refreshed. They are polled because mounted
// contexts change without a commit.
const lookUpAgain = 10 * time.Second

// lookUp refreshes the tables of the processors that look up contexts.
func (p *processors) lookUp() {
	changed := false
	for _, now := range p.set {
		c, there := p.tree.Lookup(model.MustPath(now.path))
		if !there || now.ready == nil || c.SettingNamed(settingWithin).Text() == "" {
			continue
		}
		made, err := processorOf(p.tree, c.SettingNamed)
		if err != nil || reflect.DeepEqual(made.Table, now.ready.Table) {
			continue
		}
		if ready, err := processing.New(made, p.names.of); err == nil {
			ready.Continue(now.ready)
			now.ready, changed = ready, true
		}
	}
	if changed {
		p.link()
	}
}

// link builds the chain from the active processors.
func (p *processors) link() {
	var chain processing.Chain
	for _, now := range p.set {
		if now.ready != nil {
			chain = append(chain, now.ready)
		}
	}
	if len(chain) == 0 {
		p.chain.Store(nil)
		return
	}
	p.chain.Store(&chain)
}

// look stops processors that are too slow, and publishes the statistics of all.
func (p *processors) look() {
	for _, now := range p.set {
		if now.ready != nil {
			now.applied, now.unread = now.ready.Applied.Load(), now.ready.Unread.Load()
			if why := now.pace.look(uint64(now.ready.Tried.Load()), time.Duration(now.ready.Took.Load())); why != "" {
				p.log.Warn("a processor was stopped", "processor", now.path, "why", why)
				now.state, now.detail, now.ready = RuleStopped, why, nil
				p.link()
			}
		}
		now.figures.publish(p.tree, now.id, &processorSchema, model.TimeOf(p.now()), []model.Value{
			variableProcessorState: model.String(now.state), variableProcessorDetail: model.String(now.detail), variableProcessorApplied: model.Int64(now.applied),
			variableProcessorUnread: model.Int64(now.unread),
		})
	}
}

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
	"banyan/server/internal/auth"
	"banyan/server/internal/controller"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// processors makes more of events before the node keeps them, as the contexts of the kind processor below /rules say, in the order of their paths. Events of other nodes
// stay as they are: those have a number, and are the same on each tier.
type processors struct {
	node  model.NodeID
	tree  *tree.Tree
	now   func() time.Time
	log   hclog.Logger
	wake  chan struct{} // capacity 1
	names *hostNames

	chain atomic.Pointer[processing.Chain] // nil for none
	set   []*processorNow                  // for Run
}

// processorNow is a processor as it was set last.
type processorNow struct {
	id       model.ContextID
	path     string
	settings []model.Value
	ready    *processing.Ready // nil where it does nothing now
	state    string
	detail   string
	pace     pace
	figures  figures

	applied, unread int64 // when it was ready last
}

// process changes events of a context, and returns those that are to be kept.
func (p *processors) process(of model.ContextID, happened []model.Event) []model.Event {
	chain := p.chain.Load()
	if chain == nil {
		return happened
	}
	at := processing.Place{Node: p.node, Now: model.TimeOf(p.now())}
	if all := p.tree.ByID(of); len(all) > 0 {
		at.Path = all[0].String()
	}
	kept := make([]model.Event, 0, len(happened)) // whoever tells them may do it again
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

// Run works until ctx ends.
func (p *processors) Run(ctx context.Context) error {
	var asking sync.WaitGroup
	defer asking.Wait()
	asking.Go(func() { p.names.Run(ctx) })
	ticker, again := time.NewTicker(rulesTold), time.NewTicker(lookUpAgain)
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

// resolve takes the processors as they are set now. One that is as it was goes on.
func (p *processors) resolve() {
	before := map[model.ContextID]*processorNow{}
	for _, now := range p.set {
		before[now.id] = now
	}
	p.set = nil
	contexts, _ := p.tree.Snapshot(controller.RulesPath) // whoever walks through the tree may not look for others in it
	for i := range contexts {
		c := &contexts[i]
		if !controller.Own(c) || c.Schema.Kind != KindProcessor {
			continue
		}
		now := before[c.ID]
		if now == nil || !reflect.DeepEqual(now.settings, c.Settings) {
			now = &processorNow{id: c.ID, settings: c.Settings, state: RuleActive}
			p.make(now, c)
		}
		now.path = c.Path.String()
		p.set = append(p.set, now)
	}
	slices.SortFunc(p.set, func(a, b *processorNow) int { return strings.Compare(a.path, b.path) })
	p.link()
	p.look()
}

func (p *processors) make(now *processorNow, c *tree.Context) {
	if !c.SettingNamed(auth.SettingEnabled).Bool() {
		now.state = ruleDisabled
		return
	}
	made, err := processorOf(p.tree, c.SettingNamed)
	if err == nil {
		now.ready, err = processing.New(made, p.names.of)
	}
	if err != nil { // as where another version of the node took it
		now.state, now.detail, now.ready = ruleFailed, err.Error(), nil
	}
}

// lookUpAgain is how often it is looked whether there are other contexts to be looked up: also of other nodes, which no commit tells.
const lookUpAgain = 10 * time.Second

// lookUp lets processors know the contexts that there are now.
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

// link makes a chain of the processors that are ready.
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

// look stops processors that take too long, and tells how all are.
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

package correlation

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"banyan/condition"
	"banyan/events/rules"
	"banyan/model"
	"banyan/server/internal/controller"
	"banyan/server/internal/eventlog"
	"banyan/store"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// RuleRunner applies the node's rules to its event log.
//
// Everything that a rule finds is kept exactly once, whenever the node ends: findings are numbered, and what rules remember is saved now and then. After a start the log is
// read again from there, and what is found again with a number that is kept already is not told. That is right since what rules find depends on the log alone.
type RuleRunner struct {
	logs [model.Logs]*eventlog.Log
	tree *tree.Tree
	File string // where is saved what rules remember
	Now  func() time.Time
	log  hclog.Logger
	// absent names the nodes of which events may be missing.
	absent func() []string

	wake    chan struct{} // capacity 1
	changed atomic.Bool   // rules may have

	// What follows is for Run.
	Engine  rules.Engine
	Rules   map[model.ContextID]*ruleNow
	active  int // of them
	placed  placed
	awaited *eventlog.Awaited
	at      model.EventKey            // rules have seen everything up to here
	told    toldFindings              // that were kept before the start
	Away    rules.Away                // when the node was not there last
	back    bool                      // rules have seen all that was before that
	found   [model.Logs][]model.Event // that is not kept yet
	saved   time.Time
	savedAt model.EventKey // up to where rules had seen everything then
	stuck   bool           // they cannot go on, which was said
	unsure  bool           // some of what was found may be kept, though there was an error

	passing bool       // somebody looks at late events
	rests   model.Time // until when nobody does
	passes  sync.WaitGroup
	passed  chan latePass
}

const (
	// rulesRest is how long events are collected before rules look at them.
	rulesRest = 50 * time.Millisecond
	rulesTold = time.Second // how often they are told the time, and tell how they are
	rulesSave = 5 * time.Minute
)

// observe marks that rules may have changed.
func (r *RuleRunner) observe(changed []tree.Context, removed []tree.Tombstone) {
	touched := false
	for i := range changed {
		touched = touched || changed[i].Schema.Kind == KindRule
	}
	for i := range removed {
		touched = touched || removed[i].Kind == KindRule
	}
	if touched {
		r.changed.Store(true)
		controller.Signal(r.wake)
	}
}

// Run works until ctx ends.
func (r *RuleRunner) Run(ctx context.Context) error {
	if !r.begin(ctx) {
		return nil
	}
	defer r.passes.Wait()
	ticker := time.NewTicker(rulesTold)
	defer ticker.Stop()
	rest := time.NewTimer(0)
	defer rest.Stop()
	for ctx.Err() == nil {
		if r.changed.Swap(false) {
			r.resolve()
			r.Save()
		}
		came := r.logs[model.LogEvent].Came.Next()
		more, err := r.ReadOn(ctx)
		switch {
		case err != nil:
			if ctx.Err() == nil && !r.stuck {
				r.log.Warn("what rules find cannot be kept now; they try again", "error", err)
			}
			came, r.stuck = nil, true // after a pause
		case r.stuck:
			r.stuck = false
		case r.Now().Sub(r.saved) > rulesSave:
			r.Save()
		}
		if more { // which took as long as from one tick to the next
			r.Tick(ctx)
			came = already
		} else {
			rest.Reset(rulesRest)
			select {
			case <-rest.C:
			case <-ctx.Done():
			}
		}
		select {
		case <-came:
		case <-r.wake:
		case pass := <-r.passed:
			r.endLate(pass)
		case <-ticker.C:
			r.Tick(ctx)
		case <-ctx.Done():
		}
	}
	r.Save()
	return nil
}

func (r *RuleRunner) Tick(ctx context.Context) {
	r.stopGreedy()
	r.startLate(ctx)
	r.Publish()
}

// already is for who need not wait.
var already = func() <-chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()

// ReadOn applies rules to all that has come, and tells them the time. There is more where that takes longer than others may wait.
func (r *RuleRunner) ReadOn(ctx context.Context) (more bool, err error) {
	if err := r.flush(ctx); r.isFull() { // what could not be kept the last time
		return false, err
	}
	if r.active == 0 {
		r.at = r.logs[model.LogEvent].Kept.Last()
		return false, nil
	}
	r.placed = newPlaced(r.tree)
	for began := time.Now(); ; {
		now := r.logs[model.LogEvent].Arriving.Settled(r.Now)
		page, err := r.logs[model.LogEvent].Kept.Read(ctx, store.EventQuery{After: r.at})
		if err != nil {
			return false, err
		}
		for i := range page.Events {
			e := &page.Events[i]
			if e.Key > r.logs[model.LogEvent].Before {
				if err := r.comeBack(ctx); r.isFull() {
					return false, err
				}
			}
			if err := r.advance(ctx, e.Key.Time()); r.isFull() {
				return false, err
			}
			subject := r.placed.subject(e)
			if subject.Path == "" && r.awaited.Holds(e) {
				return false, r.flush(ctx) // until the next tick
			}
			r.Engine.Observe(subject)
			r.at = e.Key
			r.take()
			if time.Since(began) > rulesTold {
				return true, r.flush(ctx)
			}
		}
		r.at = max(r.at, page.Reached)
		if len(page.Events) < ReadAtOnce {
			if err := r.comeBack(ctx); r.isFull() {
				return false, err
			}
			return false, errors.Join(r.advance(ctx, now), r.flush(ctx))
		}
	}
}

// ReadAtOnce is how many events the store reads where nothing else is said.
const ReadAtOnce = 1000

// advance tells the engine the time, and keeps what it finds by that where it is much.
func (r *RuleRunner) advance(ctx context.Context, now model.Time) (err error) {
	for done := false; !done && !r.isFull(); {
		done = r.Engine.Advance(now)
		r.take()
		if len(r.found[model.LogEvent])+len(r.found[model.LogAlert]) >= rulesFindings {
			err = r.flush(ctx)
		}
	}
	return err
}

// placed tells conditions where the contexts are whose events they decide on, as the node itself sees them.
type placed struct {
	tree *tree.Tree
	seen map[model.ContextID]string
}

func newPlaced(t *tree.Tree) placed { return placed{t, map[model.ContextID]string{}} }

func (p placed) subject(e *model.KeptEvent) *condition.Subject {
	path, known := p.seen[e.Context]
	if !known {
		if all := p.tree.ByID(e.Context); len(all) > 0 {
			path = all[0].String()
		}
		p.seen[e.Context] = path
	}
	return &condition.Subject{KeptEvent: e, Path: path}
}

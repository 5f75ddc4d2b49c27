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
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventlog"
	"banyan/store"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// RuleRunner applies the node's rules to its event log.
//
// Every finding is stored exactly once, even across crashes. Findings are numbered, and the rules'
// state is saved periodically. After a start, the log is replayed from the last save, and findings
// that are already stored are skipped. This works because findings depend only on the log.
type RuleRunner struct {
	logs [model.Logs]*eventlog.Log
	tree *tree.Tree
	node model.NodeID
	File string // where the rules' state is saved
	Now  func() time.Time
	log  hclog.Logger
	// absent names the nodes whose events may be missing.
	absent func() []string

	wake    chan struct{} // capacity 1
	changed atomic.Bool   // the rules may have changed

	// The fields below are used only by Run.
	Engine  rules.Engine
	Rules   map[model.ContextID]*ruleState
	active  int // number of active rules
	placed  placed
	awaited *eventlog.Awaited
	at      model.EventKey            // the last event processed
	told    storedFindings            // findings stored before the start
	Away    rules.Away                // the node's last downtime
	back    bool                      // all events from before the downtime have been processed
	found   [model.Logs][]model.Event // findings not yet stored
	saved   time.Time
	savedAt model.EventKey // the value of at when the state was saved
	stuck   bool           // progress is blocked, and that has been logged
	unsure  bool           // a write failed, but some findings may have been stored

	checkedPaths uint64 // the change number at which the paths in conditions were last looked up

	passing bool       // a review of late events is running
	rests   model.Time // no review starts before this time
	passes  sync.WaitGroup
	passed  chan latePass
}

const (
	// rulesBatchDelay is how long events are batched before rules process them.
	rulesBatchDelay = 50 * time.Millisecond
	rulesTick       = time.Second // how often the engine's time advances and statistics are published
	rulesSave       = 5 * time.Minute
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

// Run applies the rules until ctx ends.
func (r *RuleRunner) Run(ctx context.Context) error {
	if !r.begin(ctx) {
		return nil
	}
	defer r.passes.Wait()
	ticker := time.NewTicker(rulesTick)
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
				r.log.Warn("findings of rules cannot be stored; retrying", "error", err)
			}
			came, r.stuck = nil, true // retry after a pause
		case r.stuck:
			r.stuck = false
		case r.Now().Sub(r.saved) > rulesSave:
			r.Save()
		}
		if more { // reading took a whole tick
			r.Tick(ctx)
			came = already
		} else {
			rest.Reset(rulesBatchDelay)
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

// already is a closed channel, for continuing without a wait.
var already = func() <-chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()

// ReadOn applies the rules to new events and advances the engine's time. It returns true if it
// stopped after one tick with events still to read.
func (r *RuleRunner) ReadOn(ctx context.Context) (more bool, err error) {
	if err := r.flush(ctx); r.isFull() { // findings left over from a failed write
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
		clock := r.followClock()
		for i := range page.Events {
			key, e := page.Events[i].Key, r.byClock(&page.Events[i], clock)
			if key > r.logs[model.LogEvent].Before {
				if err := r.applyDowntime(ctx); r.isFull() {
					return false, err
				}
			}
			if err := r.advance(ctx, e.Key.Time()); r.isFull() {
				return false, err
			}
			subject := r.placed.subject(e)
			if subject.Path == "" && r.awaited.Holds(e) {
				return false, r.flush(ctx) // retry at the next tick
			}
			r.Engine.Observe(subject)
			r.at = key
			r.take()
			if time.Since(began) > rulesTick {
				return true, r.flush(ctx)
			}
		}
		r.at = max(r.at, page.Reached)
		if len(page.Events) < ReadAtOnce {
			if err := r.applyDowntime(ctx); r.isFull() {
				return false, err
			}
			return false, errors.Join(r.advance(ctx, min(now, clock)), r.flush(ctx))
		}
	}
}

// followClock returns the present time. If the clock was set back, it takes the rules back too.
func (r *RuleRunner) followClock() model.Time {
	now := model.TimeOf(r.Now())
	if r.Engine.Over() > now+model.Time(store.ClockStep) {
		r.Engine.Rewind(now)
		r.take()
		r.rests, r.saved = 0, time.Time{}
		for _, rule := range r.Rules {
			rule.waits, rule.again = 0, 0
		}
	}
	return now
}

// byClock gives an event a key with the time of its arrival, from which rules take their time. The
// log's own keys stand still after the clock was set back.
func (r *RuleRunner) byClock(e *model.KeptEvent, now model.Time) *model.KeptEvent {
	switch {
	case e.Origin == r.node && e.Committed < e.Key.Time() && e.Committed <= now:
		e.Key = model.EventKeyAt(e.Committed)
	case e.Key.Time() > now+model.Time(store.ClockStep):
		e.Key = model.EventKeyAt(now)
	}
	return e
}

// ReadAtOnce is the store's default page size for events.
const ReadAtOnce = 1000

// advance moves the engine's time forward, storing findings whenever many have accumulated.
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

// placed resolves and caches the paths of events' contexts for conditions, without access checks.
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

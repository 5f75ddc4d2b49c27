package correlation

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"banyan/internal/condition"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/rules"
	"banyan/store"
	"banyan/store/eventlog"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// RuleRunner applies the node's rules to its event log.
//
// Every finding is stored exactly once, even across crashes. Findings are numbered, and the rules'
// state is saved periodically. After a start, the log is replayed from the last save, and findings
// that are already stored are skipped. This works because findings depend only on the log.
type RuleRunner struct {
	logs [model.Logs]*eventrecorder.Log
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
	Engine          rules.Engine
	Rules           map[model.ContextID]*ruleState
	active          int // number of active rules
	paths           pathCache
	awaited         *eventrecorder.Awaited
	cursor          model.EventKey            // the last event processed
	stored          storedFindings            // findings stored before the start
	Away            rules.Away                // the node's last downtime
	downtimeApplied bool                      // all events from before the downtime have been processed
	pending         [model.Logs][]model.Event // findings not yet stored
	saved           time.Time
	savedCursor     model.EventKey // the value of cursor when the state was saved
	stuck           bool           // progress is blocked, and that has been logged
	outcomeUnknown  bool           // a write failed, but some findings may have been stored

	checkedPaths uint64 // the change number at which the paths in conditions were last looked up

	reviewing    bool       // a review of late events is running
	nextReviewAt model.Time // no review starts before this time
	reviews      sync.WaitGroup
	reviewDone   chan lateReview
}

const (
	// rulesBatchDelay is how long events are batched before rules process them.
	rulesBatchDelay = 50 * time.Millisecond
	rulesTick       = time.Second // how often the engine's time advances and statistics are published
	saveInterval    = 5 * time.Minute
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
	if !r.restoreWithRetry(ctx) {
		return nil
	}
	defer r.reviews.Wait()
	ticker := time.NewTicker(rulesTick)
	defer ticker.Stop()
	batchDelay := time.NewTimer(0)
	defer batchDelay.Stop()
	for ctx.Err() == nil {
		if r.changed.Swap(false) {
			r.reload()
			r.Save()
		}
		newEvents := r.logs[model.LogEvent].Came.Next()
		more, err := r.ReadOn(ctx)
		switch {
		case err != nil:
			if ctx.Err() == nil && !r.stuck {
				r.log.Warn("findings of rules cannot be stored; retrying", "error", err)
			}
			newEvents, r.stuck = nil, true // retry after a pause
		case r.stuck:
			r.stuck = false
		case r.Now().Sub(r.saved) > saveInterval:
			r.Save()
		}
		if more { // reading took a whole tick
			r.Tick(ctx)
			newEvents = closedChannel
		} else {
			batchDelay.Reset(rulesBatchDelay)
			select {
			case <-batchDelay.C:
			case <-ctx.Done():
			}
		}
		select {
		case <-newEvents:
		case <-r.wake:
		case review := <-r.reviewDone:
			r.endReview(review)
		case <-ticker.C:
			r.Tick(ctx)
		case <-ctx.Done():
		}
	}
	r.Save()
	return nil
}

// Tick does the periodic work: it stops rules that exceed their limits, starts a review of late
// events if one is due, and publishes statistics.
func (r *RuleRunner) Tick(ctx context.Context) {
	r.stopOverLimit()
	r.startReview(ctx)
	r.Publish()
}

// closedChannel is always ready, for continuing without a wait.
var closedChannel = func() <-chan struct{} {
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
		r.cursor = r.logs[model.LogEvent].Kept.Last()
		return false, nil
	}
	r.paths = newPathCache(r.tree)
	for began := time.Now(); ; {
		now := r.logs[model.LogEvent].Arriving.Settled(r.Now)
		page, err := r.logs[model.LogEvent].Kept.Read(ctx, eventlog.Query{After: r.cursor})
		if err != nil {
			return false, err
		}
		clock := r.checkClock()
		for i := range page.Events {
			key := page.Events[i].Key // the stored one, which withArrivalKey may replace
			e := r.withArrivalKey(&page.Events[i], clock)
			if key > r.logs[model.LogEvent].Before {
				if err := r.applyDowntime(ctx); r.isFull() {
					return false, err
				}
			}
			if err := r.advance(ctx, e.Key.Time()); r.isFull() {
				return false, err
			}
			subject := r.paths.subject(e)
			if subject.Path == "" && r.awaited.Holds(e) {
				return false, r.flush(ctx) // retry at the next tick
			}
			r.Engine.Observe(subject)
			r.cursor = key
			r.collectFindings()
			if time.Since(began) > rulesTick {
				return true, r.flush(ctx)
			}
		}
		r.cursor = max(r.cursor, page.Reached)
		if len(page.Events) < ReadAtOnce {
			if err := r.applyDowntime(ctx); r.isFull() {
				return false, err
			}
			return false, errors.Join(r.advance(ctx, min(now, clock)), r.flush(ctx))
		}
	}
}

// checkClock returns the current time. If the clock was set back, it rewinds the rules too.
func (r *RuleRunner) checkClock() model.Time {
	now := model.TimeOf(r.Now())
	if r.Engine.Over() > now+model.Time(store.ClockStep) {
		r.Engine.Rewind(now)
		r.collectFindings()
		r.nextReviewAt, r.saved = 0, time.Time{}
		for _, rule := range r.Rules {
			rule.waitingSince, rule.reviewAgainAt = 0, 0
		}
	}
	return now
}

// withArrivalKey gives an event a key with the time of its arrival, from which rules take their time.
// The log's own keys stop advancing after the clock was set back.
func (r *RuleRunner) withArrivalKey(e *model.KeptEvent, now model.Time) *model.KeptEvent {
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
		r.collectFindings()
		if len(r.pending[model.LogEvent])+len(r.pending[model.LogAlert]) >= maxFindingsPerWrite {
			err = r.flush(ctx)
		}
	}
	return err
}

// pathCache resolves and caches the paths of events' contexts for conditions, without access checks.
type pathCache struct {
	tree *tree.Tree
	seen map[model.ContextID]string
}

func newPathCache(t *tree.Tree) pathCache { return pathCache{t, map[model.ContextID]string{}} }

func (p pathCache) subject(e *model.KeptEvent) *condition.Subject {
	path, known := p.seen[e.Context]
	if !known {
		if all := p.tree.ByID(e.Context); len(all) > 0 {
			path = all[0].String()
		}
		p.seen[e.Context] = path
	}
	return &condition.Subject{KeptEvent: e, Path: path}
}

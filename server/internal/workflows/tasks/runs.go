package tasks

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/workflows/tasks/script"
	"banyan/store"
)

// Triggers.
const (
	triggerCall     = "call"
	triggerWebhook  = "webhook"
	triggerSchedule = "schedule"
	triggerEvent    = "event"
	triggerAlert    = "alert"
	triggerQueue    = "queue"
	triggerTest     = "test"
)

const (
	// Limits on the runs of one task that have not ended.
	maxOpen      = 1000
	maxOpenBytes = 16 << 20
	// storedInputBytes is how much of its input a finished run stores.
	storedInputBytes = 4 << 10
)

var (
	errFull = &model.Error{
		Kind: model.KindExhausted, Detail: fmt.Sprintf("the task already has %d runs or %d MiB of input waiting", maxOpen, maxOpenBytes>>20),
		Remedy: "try again later, or raise its concurrency or rate_limit",
	}
	errDisabled = &model.Error{Kind: model.KindConflict, Detail: "the task is disabled", Remedy: "set enabled to true"}
	errStopped  = &model.Error{Kind: model.KindUnavailable, Detail: "the task was removed or the node is stopping"}
)

// errNewAuthor ends a waiting run: its input may hold what only the former author may see.
const errNewAuthor = "the task has a new author"

// cause is the reason for a new run.
type cause struct {
	trigger, by, input string
	depth              int
	skip               string              // if set, the run is only recorded, with this error
	outcome            chan script.Outcome // optional; receives how the run ended
	advance            func(*progress)     // optional; moves the trigger's position in the same commit
	with               []store.Change      // further changes for that commit
	delivery           *delivery           // of a queue's message
}

// enqueue stores a new run of the given version of the task, and returns its number.
func (t *task) enqueue(ctx context.Context, d *definition, c cause) (int64, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	open, size := 0, len(c.input)
	for _, r := range t.runs {
		if r.open() {
			open, size = open+1, size+r.Size
		}
	}

	switch {
	case t.stopped:
		return 0, errStopped
	case !t.def.Load().enabled():
		return 0, errDisabled
	case c.depth > maxDepth:
		c.skip = fmt.Sprintf("tasks triggered each other more than %d times in a row", maxDepth)
	case len(c.input) > script.MaxInput:
		c.skip = fmt.Sprintf("its input has %d bytes; the limit is %d", len(c.input), script.MaxInput)
		c.input = controller.Clip(c.input, storedInputBytes)
	case c.skip == "" && (open >= maxOpen || size > maxOpenBytes):
		return 0, errFull
	}

	p := t.progress
	p.Runs++
	if c.advance != nil {
		c.advance(&p)
	}
	r := &run{outcome: c.outcome, summary: summary{
		Number: p.Runs, Status: statusWaiting, Trigger: c.trigger, By: c.by, Author: d.text(runas.SettingPrincipal),
		Depth: c.depth, Size: len(c.input), Created: t.s.cfg.Now(),
	}}
	if c.delivery != nil {
		c.delivery.FirstRun = cmp.Or(c.delivery.FirstRun, r.Number)
		c.with = append(c.with, t.put(prefixDelivery, c.delivery.name, c.delivery))
		r.Delivery = c.delivery
	}
	if c.skip != "" { // it must not be found waiting after a crash
		r.Status, r.Error = statusSkipped, c.skip
	}

	name := runName(r.Number)
	err := t.s.commit(ctx, append(c.with, t.put(prefixProgress, "", p), t.put(prefixRun, name, r.summary), t.put(prefixDetail, name, detail{Input: []byte(c.input)}))...)
	if err != nil {
		return 0, err
	}
	t.progress = p
	t.runs = append(t.runs, r)
	if c.skip != "" {
		t.finish(ctx, r, script.Outcome{Status: statusSkipped, Error: c.skip}, 0)
	}
	t.publish()
	t.runsChanged.Ring()
	return r.Number, nil
}

// enqueueWhenPossible is enqueue for triggers, which retry while the task or the store is full. It
// returns false if ctx ended first.
func (t *task) enqueueWhenPossible(ctx context.Context, d *definition, c cause) bool {
	for ctx.Err() == nil {
		_, err := t.enqueue(ctx, d, c)
		t.report(c.trigger, err)
		if err == nil {
			return true
		}
		backoff.Sleep(ctx, retryPause)
	}
	return false
}

// cancel ends a run early. The caller holds the lock.
func (t *task) cancel(ctx context.Context, r *run, why string) {
	switch r.Status {
	case statusWaiting:
		t.finish(ctx, r, script.Outcome{Status: script.Canceled, Error: why}, 0)
	case statusRunning:
		r.Error = why
		r.stop()
	}
}

// deliverOutcome sends the outcome to the caller that waits for the run, if there is one.
func (r *run) deliverOutcome(o script.Outcome) {
	if r.outcome != nil {
		r.outcome <- o
		r.outcome = nil
	}
}

// finish records the end of an attempt, and schedules a retry if one is left. The caller holds the
// lock. If the commit fails, the run is found interrupted at the next start.
func (t *task) finish(ctx context.Context, r *run, o script.Outcome, took time.Duration) {
	d := t.def.Load()
	p := &t.progress
	now := t.s.cfg.Now()
	stored, err := t.detailOf(context.WithoutCancel(ctx), r.Number)
	stored.Output, stored.Result = o.Output, o.Result
	r.Status = o.Status
	r.Error = o.Error
	r.Duration = took
	r.stop = nil

	failed := o.Status != script.OK && o.Status != script.Canceled
	retryable := failed && o.Status != statusSkipped && r.Trigger != triggerQueue
	if retryable && err == nil && r.Attempts <= d.number(settingRetries) {
		r.Status = statusWaiting
		r.NotBefore = now.Add(d.backoff(r.Attempts))
	} else {
		stored.Input = []byte(controller.Clip(string(stored.Input), storedInputBytes))
		p.LastEnded = now
		if failed {
			p.Failed, p.Problem = p.Failed+1, r.describe()
		} else if o.Status == script.OK {
			p.Succeeded, p.Problem = p.Succeeded+1, ""
		}
	}

	name := runName(r.Number)
	changes := []store.Change{t.put(prefixProgress, "", p), t.put(prefixRun, name, r.summary), t.put(prefixDetail, name, stored)}
	t.warnUnsaved(t.s.commit(ctx, append(changes, t.prune(d.number(settingKeepRuns), r)...)...))
	t.publish()
	if !r.open() {
		if failed {
			t.announce(ctx, d, r)
		}
		r.deliverOutcome(o)
	}
	t.runsChanged.Ring()
}

// prune drops the oldest finished runs beyond a number, but not the one that has just ended.
func (t *task) prune(keep int, latest *run) (deletions []store.Change) {
	excess := len(t.runs) - t.count(statusWaiting) - t.count(statusRunning) - keep
	t.runs = slices.DeleteFunc(t.runs, func(r *run) bool {
		if excess <= 0 || r.open() || r == latest {
			return false
		}
		excess--
		deletions = append(deletions, t.delete(prefixRun, runName(r.Number)), t.delete(prefixDetail, runName(r.Number)))
		return true
	})
	return deletions
}

// announce reports a failed run in the node's log and in an event.
func (t *task) announce(ctx context.Context, d *definition, r *run) {
	t.s.cfg.Log.Warn("a task failed", "task", d.Path, "run", r.Number, "status", r.Status, "attempts", r.Attempts)
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	_, err := t.s.cfg.Logs.All[model.LogEvent].Add(ctx, t.id, []model.Event{{
		Name: eventFailed, Severity: model.SeverityError, Source: t.s.cfg.Name, Message: "task " + d.Path.String() + ": " + r.describe(),
		Fields: []model.Argument{
			{Name: "status", Value: model.String(r.Status)}, {Name: fieldRun, Value: model.Int64(r.Number)}, {Name: fieldDepth, Value: model.Int64(int64(r.Depth + 1))},
		},
	}}, nil)
	if ctx.Err() == nil {
		t.warnUnsaved(err)
	}
}

func (t *task) find(number int64) *run {
	if i := slices.IndexFunc(t.runs, func(r *run) bool { return r.Number == number }); i >= 0 {
		return t.runs[i]
	}
	return nil
}

package tasks

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/workflows/tasks/script"
	"banyan/tree"
)

// retryPause is the pause after a trigger or the store has failed.
const retryPause = 2 * time.Second

// task is the state of one task on this node.
type task struct {
	s           *Service
	id          model.ContextID
	key         string // of its records
	def         atomic.Pointer[definition]
	changed     controller.Bell // def was replaced
	runsChanged controller.Bell // a run was added, started or ended

	mu        sync.Mutex // guards the fields below, and is held while they are committed
	progress  progress
	runs      []*run          // in order of their numbers
	alerts    map[string]bool // the IDs of the matching alerts that were active when last seen
	problems  map[string]string
	nextDue   time.Time
	published []model.Value
	stopped   bool
}

// run is one triggered execution with its retries. It is guarded by its task's lock.
type run struct {
	summary
	stop    context.CancelFunc  // while it is running
	outcome chan script.Outcome // if somebody waits for its end; capacity 1
}

func newTask(s *Service, id model.ContextID) *task {
	return &task{s: s, id: id, key: id.String(), alerts: map[string]bool{}, problems: map[string]string{}}
}

// serve runs the task until taskCtx ends. Each change of its settings restarts its triggers, while
// its runs continue.
func (t *task) serve(taskCtx context.Context) {
	var all sync.WaitGroup
	all.Go(func() { t.dispatch(taskCtx, &all) })
	for taskCtx.Err() == nil {
		changed := t.changed.Next()
		d := t.def.Load()
		ctx, cancel := context.WithCancel(taskCtx)
		var triggers sync.WaitGroup
		t.applyDefinition(taskCtx, d)
		if d.trigger(settingSchedule) != "" {
			triggers.Go(func() { t.runSchedule(ctx, d) })
		}
		if d.trigger(settingOnEvent) != "" {
			for log := range model.Logs {
				triggers.Go(func() { t.watchEvents(ctx, d, log) })
			}
		}
		if d.trigger(settingOnAlert)+d.trigger(settingOnClear) != "" {
			triggers.Go(func() { t.watchAlerts(ctx, d) })
		}
		if d.trigger(settingQueue) != "" {
			for range d.number(settingConcurrency) {
				all.Go(func() { t.consume(taskCtx, ctx, d) }) // a message in progress outlasts the change
			}
		}
		select {
		case <-changed:
		case <-taskCtx.Done():
		}
		cancel()
		triggers.Wait()
	}

	all.Wait()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stopped = true
	for _, r := range t.runs {
		r.deliverOutcome(script.Outcome{Status: statusInterrupted, Error: "the task was removed or the node is stopping"})
	}
}

// applyDefinition resets the positions of changed triggers to now, and cancels the runs of a disabled
// task. If the commit fails, the next run stores the positions.
func (t *task) applyDefinition(ctx context.Context, d *definition) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p, was := &t.progress, t.progress
	schedule := d.trigger(settingSchedule)
	if schedule != "" {
		schedule += " " + d.text(settingTimezone)
	}
	if schedule != p.Schedule {
		p.Schedule, p.Scheduled = schedule, t.s.cfg.Now()
	}
	if condition := d.trigger(settingOnEvent); condition != p.OnEvent {
		p.OnEvent, p.Events = condition, d.logEnds
	}
	if p.Schedule != was.Schedule || p.OnEvent != was.OnEvent {
		t.warnUnsaved(t.s.commit(ctx, t.put(prefixProgress, "", p)))
	}

	clear(t.problems)
	t.nextDue = time.Time{}
	for _, r := range slices.Clone(t.runs) {
		if !d.enabled() {
			t.cancel(ctx, r, "the task was disabled")
		} else if r.Author != d.text(runas.SettingPrincipal) && r.Status == statusWaiting {
			t.cancel(ctx, r, errNewAuthor)
		}
	}
	t.publish()
}

func (t *task) warnUnsaved(err error) {
	if err != nil {
		t.s.cfg.Log.Warn("the state of a task was not stored", "task", t.def.Load().Path, "error", err)
	}
}

// report publishes why a part of the task does not work. A nil error clears the problem.
func (t *task) report(part string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.problems, part)
	if err != nil {
		t.problems[part] = part + ": " + err.Error()
	}
	t.publish()
}

func (t *task) count(status string) (n int) {
	for _, r := range t.runs {
		if r.Status == status {
			n++
		}
	}
	return n
}

// publish updates the task's variables. The caller holds the lock.
func (t *task) publish() {
	d, p := t.def.Load(), &t.progress
	problems := slices.Sorted(maps.Values(t.problems))
	if p.Problem != "" {
		problems = append(problems, p.Problem)
	}
	state := "ok"
	switch {
	case !d.enabled():
		state, problems = "disabled", nil
	case len(problems) > 0:
		state = "failing"
	case p.Succeeded == 0:
		state = "idle"
	}

	values := []model.Value{
		model.String(state), model.String(strings.Join(problems, "; ")), model.Int64(int64(t.count(statusRunning))), model.Int64(int64(t.count(statusWaiting))),
		instant(p.LastEnded), instant(t.nextDue), model.Int64(p.Succeeded), model.Int64(p.Failed),
	}
	c, exists := t.s.cfg.Tree.Lookup(d.Path)
	if !exists || c.ID != t.id || int(c.Slots.Count) != len(schema.Variables) {
		return
	}
	var batch tree.Batch
	for i, v := range values {
		if t.published == nil || !v.Equal(t.published[i]) {
			batch.Add(c.Slots.First+tree.Slot(i), model.Sample{Value: v, Source: model.TimeOf(t.s.cfg.Now())})
		}
	}
	t.s.cfg.Tree.Publish(&batch)
	t.published = values
}

func instant(t time.Time) model.Value {
	if t.IsZero() {
		return model.Value{}
	}
	return model.Instant(model.TimeOf(t.Truncate(time.Millisecond)))
}

// describe says how a run ended. It omits the script's own error, which may quote something that only
// its author may see.
func (r *summary) describe() string {
	switch r.Status {
	case script.Timeout:
		return fmt.Sprintf("run %d exceeded its time limit and was stopped", r.Number)
	case script.OutOfMemory:
		return fmt.Sprintf("run %d exceeded its memory limit and was stopped", r.Number)
	case script.Failed:
		return fmt.Sprintf("run %d failed", r.Number)
	}
	return fmt.Sprintf("run %d was %s: %s", r.Number, r.Status, r.Error)
}

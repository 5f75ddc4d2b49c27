package tasks

import (
	"context"
	"fmt"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/workflows/tasks/script"
	"banyan/tree"
)

// rate counts the attempts that started in the current minute.
type rate struct {
	since time.Time
	count int
}

// dispatch starts waiting runs in order, within the task's limits and the node's.
func (t *task) dispatch(taskCtx context.Context, running *sync.WaitGroup) {
	var started rate
	for taskCtx.Err() == nil {
		runsChanged := t.runsChanged.Next()
		changed := t.changed.Next()
		r, wait := t.next(&started)
		var free chan<- struct{}
		if r != nil {
			free = t.s.processes
		}
		select {
		case free <- struct{}{}:
			attempt, err := t.begin(taskCtx, r)
			t.report("start", err)
			if attempt == nil {
				<-t.s.processes
				if err != nil {
					backoff.Sleep(taskCtx, retryPause)
				}
				continue
			}
			started.count++
			running.Go(func() {
				defer func() { <-t.s.processes }()
				attempt()
			})
		case <-runsChanged:
		case <-changed:
		case <-time.After(wait):
		case <-taskCtx.Done():
		}
	}
}

// next returns the run that may start now, if any, and how long to wait before asking again.
func (t *task) next(started *rate) (*run, time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	d := t.def.Load()
	now := t.s.cfg.Now()
	wait := time.Hour
	if time.Since(started.since) >= time.Minute {
		*started = rate{since: time.Now()}
	}
	if limit := d.number(settingRateLimit); started.count >= limit && t.count(statusWaiting) > 0 {
		t.problems[settingRateLimit] = fmt.Sprintf("runs are waiting because rate_limit allows %d a minute", limit)
		t.publish()
		return nil, time.Minute - time.Since(started.since)
	}
	if t.problems[settingRateLimit] != "" {
		delete(t.problems, settingRateLimit)
		t.publish()
	}
	if t.count(statusRunning) >= d.number(settingConcurrency) {
		return nil, wait
	}

	for _, r := range t.runs {
		if r.Status != statusWaiting {
			continue
		}
		left := r.NotBefore.Sub(now)
		if left <= 0 || left > maxRetryDelay { // a longer wait means that the clock was set back
			return r, wait
		}
		wait = min(wait, left)
	}
	return nil, wait
}

// begin commits the start of an attempt, and returns the function that carries it out. That is nil
// if the run cannot start after all.
func (t *task) begin(taskCtx context.Context, r *run) (attempt func(), err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	d := t.def.Load()
	who, authorErr := t.s.author(d)
	skip := func(why string) { t.finish(taskCtx, r, script.Outcome{Status: statusSkipped, Error: why}, 0) }
	switch {
	case r.Status != statusWaiting || taskCtx.Err() != nil:
	case !d.enabled():
		t.cancel(taskCtx, r, "the task was disabled")
	case r.Author != d.text(runas.SettingPrincipal):
		t.cancel(taskCtx, r, errNewAuthor)
	case authorErr != nil:
		skip(authorErr.Error())
	case r.Trigger == triggerSchedule && r.Attempts == 0 && t.s.cfg.Now().Sub(r.Created) > d.SettingNamed(settingCatchUp).Duration():
		skip("it could not start within catch_up")
	default:
		stored, err := t.detailOf(taskCtx, r.Number)
		if err != nil {
			return nil, err
		}
		next := r.summary
		next.Status = statusRunning
		next.Attempts = r.Attempts + 1
		next.Error = ""
		if err := t.s.commit(taskCtx, t.put(prefixRun, runName(r.Number), next)); err != nil {
			return nil, err
		}
		ctx, stop := context.WithCancel(taskCtx)
		r.summary, r.stop = next, stop
		t.publish()
		h := &host{Service: t.s, who: who, task: &d.Context, run: next.Number, depth: next.Depth, live: true}
		job := jobOf(&d.Context, d.SettingNamed(settingScript).Text(), string(stored.Input), &next)
		return func() {
			defer stop()
			began := time.Now()
			o := script.Run(ctx, job, h.answer)
			t.mu.Lock()
			defer t.mu.Unlock()
			if o.Status == script.Canceled {
				if taskCtx.Err() != nil {
					return // the next start of the node marks it as interrupted
				}
				o.Error = r.Error
			}
			t.finish(taskCtx, r, o, time.Since(began))
		}, nil
	}
	return nil, nil
}

func jobOf(c *tree.Context, source, input string, r *summary) script.Job {
	number := r.Number
	attempt := int64(r.Attempts)
	if r.Delivery != nil {
		number = r.Delivery.FirstRun
		attempt = r.Delivery.Attempt
	}

	return script.Job{
		Name: c.Path.String(), Source: source, Input: input,
		Timeout: c.SettingNamed(settingTimeout).Duration(), Memory: c.SettingNamed(settingMemory).Int64() << 20,
		Trigger: script.RecordOf(map[string]model.Value{
			"kind": model.String(r.Trigger), "by": model.String(r.By), "time": instant(r.Created), "task": model.String(c.Path.String()),
			"run": model.Int64(number), "attempt": model.Int64(attempt),
		}),
	}
}

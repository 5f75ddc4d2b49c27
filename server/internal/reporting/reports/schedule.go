package reports

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/schedule"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

const (
	space = "reports" // the record space: a job for each scheduled report, by its ID
	// maxBacklog is how many missed runs are made after an outage. Older ones are skipped.
	maxBacklog = 7
	firstRetry = time.Minute
	lastRetry  = time.Hour
)

// job is the state of a report's schedule. A run is recorded after its mail was accepted, so a
// crash in between repeats the mail, with the same Message-ID, and never loses it.
type job struct {
	Schedule string     `json:"schedule"`        // with its zone; empty while nothing is to be sent
	Done     time.Time  `json:"done"`            // the runs up to this time are sent or skipped
	Stored   time.Time  `json:"stored,omitzero"` // the runs up to this time are stored or skipped
	Dropped  int64      `json:"dropped,omitempty"`
	Sent     time.Time  `json:"sent,omitzero"`
	Detail   string     `json:"detail,omitempty"`
	Failing  bool       `json:"failing,omitempty"`
	Deferred []deferral `json:"deferred,omitempty"`

	change       uint64 // the context's Change when next was calculated
	next         time.Time
	retry        time.Time // when to retry a failure, or to continue a backlog
	storedCount  int       // how many runs are stored
	failures     int
	onlyDeferred bool // the retry is only for some recipients, so a new run does not wait for it
	unsaved      bool
	published    []model.Value
}

// runSchedules stores and mails the reports that are due, one at a time.
func (s *Service) runSchedules(ctx context.Context) error {
	jobs := map[string]*job{}
	err := s.cfg.Store.Records(context.WithoutCancel(ctx), space, "", func(id string, value []byte) error {
		j := &job{}
		if json.Unmarshal(value, j) == nil {
			jobs[id] = j
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("reading schedules: %w", err)
	}
	for {
		wait := s.serveSchedules(ctx, jobs)
		select {
		case <-ctx.Done():
			return nil
		case <-s.wake:
		case <-time.After(wait):
		}
	}
}

// serveSchedules processes all reports, and returns how long to wait until the next call. That is at
// most a minute, since the wall clock may be changed.
func (s *Service) serveSchedules(ctx context.Context, jobs map[string]*job) time.Duration {
	s.mu.Lock()
	saved := maps.Clone(s.saved)
	s.mu.Unlock()
	gone := maps.Clone(jobs)
	next := s.cfg.Now().Add(time.Minute)
	if err := s.withRunIndex(ctx, func() error { return s.prune(ctx) }); err != nil && ctx.Err() == nil {
		s.cfg.Log.Warn("old stored reports were not deleted", "error", err)
	}
	for id, path := range saved {
		delete(gone, id.String())
		c, exists := s.cfg.Tree.Lookup(path)
		if !exists || c.ID != id || ctx.Err() != nil {
			continue
		}
		if jobs[id.String()] == nil {
			jobs[id.String()] = &job{}
		}
		j := jobs[id.String()]
		s.serveSchedule(ctx, &c, j)
		s.countStored(id.String(), j)
		if j.unsaved {
			value, _ := json.Marshal(j) // it has only texts and times
			j.unsaved = !s.commit(ctx, store.PutRecord{Space: space, Key: id.String(), Value: value})
		}
		s.publish(&c, j)
		if !j.next.IsZero() && j.next.Before(next) {
			next = j.next
		}
	}
	for id := range gone {
		if s.commit(ctx, store.DeleteRecord{Space: space, Key: id}) {
			delete(jobs, id)
		}
	}
	return next.Sub(s.cfg.Now())
}

func (s *Service) countStored(report string, j *job) {
	s.runIndex.mu.Lock()
	defer s.runIndex.mu.Unlock()
	if dropped := s.runIndex.dropped[report]; dropped > 0 {
		j.Dropped, j.unsaved = j.Dropped+dropped, true
		delete(s.runIndex.dropped, report)
	}
	if s.runIndex.runs != nil {
		j.storedCount = len(s.runIndex.runs[report])
	}
}

func (s *Service) commit(ctx context.Context, change store.Change) bool {
	_, err := s.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: []store.Change{change}})
	if err != nil && ctx.Err() == nil {
		s.cfg.Log.Warn("the state of a report's schedule was not stored", "error", err)
	}
	return err == nil
}

// serveSchedule handles the due runs of a report, and sets j.next.
func (s *Service) serveSchedule(ctx context.Context, c *tree.Context, j *job) {
	now := s.cfg.Now()
	schedule := c.SettingNamed(settingSchedule).Text()
	key := ""
	if corrected := s.cfg.Store.ClockCorrected(); !corrected.IsZero() && j.Stored.Sub(now) > store.ClockStep {
		j.Done, j.Stored, j.change, j.unsaved = corrected, corrected, 0, true // or no run would be due until the clock caught up
	}
	if j.change == c.Change && (j.next.IsZero() || j.next.After(now)) {
		return
	}

	zone, err := zoneOf(c.SettingNamed)
	if err == nil && schedule != "" && c.SettingNamed(settingEnabled).Bool() {
		key = schedule + " " + zone.String()
	}
	if key != j.Schedule {
		j.Schedule = key
		j.Done = now
		j.Stored = now
		j.Failing = false
		j.unsaved = true
		j.Deferred = nil
	}

	changed := j.change != c.Change
	j.change, j.next = c.Change, (time.Time{})
	if key == "" {
		return
	}
	if j.Stored.IsZero() { // as an older release wrote it
		j.Stored = j.Done
	}
	_, _, j.next = backlog(schedule, now.In(zone), now)
	if !j.retry.After(now) || changed || j.onlyDeferred {
		j.retry = time.Time{}
		s.deliver(ctx, c, j, now, func(done time.Time) ([]time.Time, int) {
			due, skipped, _ := backlog(schedule, done.In(zone), now)
			return due, skipped
		})
	} else if due, _, _ := backlog(schedule, j.Stored.In(zone), now); len(due) > 0 { // a mail retry must not delay storing new runs
		_, _ = s.storeDue(ctx, c, j, due) // the retry reports an error
	}
	if !j.retry.IsZero() && (j.next.IsZero() || j.retry.Before(j.next)) {
		j.next = j.retry
	}
}

// storeDue stores runs in order. It skips a run that is too large, since a retry would fail too.
func (s *Service) storeDue(ctx context.Context, c *tree.Context, j *job, due []time.Time) (tooLarge, err error) {
	for _, at := range due {
		if c.SettingNamed(settingRetention).Duration() > 0 {
			err = s.storeRun(ctx, c, at)
		}
		if errors.Is(err, errTooLarge) {
			tooLarge = err
			err = nil
			j.Dropped = j.Dropped + 1
		} else if err != nil {
			return tooLarge, err
		}
		j.Stored, j.unsaved = at, true
	}
	return tooLarge, nil
}

// deliver stores the runs that are due, and mails the oldest unsent one. A failure of one does not
// prevent the other.
func (s *Service) deliver(ctx context.Context, c *tree.Context, j *job, now time.Time, since func(time.Time) (due []time.Time, skipped int)) {
	unstored, lost := since(j.Stored)
	due, skipped := since(j.Done)
	mailed := c.SettingNamed(settingChannel).Text() != ""
	if len(due) == 0 && len(unstored) == 0 && len(j.Deferred) == 0 {
		return
	}

	tooLarge, err := s.storeDue(ctx, c, j, unstored)
	detail := "stored"
	if lost > 0 {
		detail = fmt.Sprintf("stored; %d earlier runs were skipped", lost)
	}

	var givenUp error
	if mailed && len(j.Deferred) > 0 {
		givenUp = s.retryDeferred(ctx, c, j)
		detail = "mailed to the deferred recipients"
	}
	if !mailed {
		j.Done, j.Deferred = j.Stored, nil
	} else if len(due) > 0 {
		remark := ""
		if skipped > 0 {
			remark = fmt.Sprintf("%d earlier runs could not be sent, and were skipped.", skipped)
		}
		sent, failed := s.mail(ctx, c, mailing{at: due[0], scheduled: true, remark: remark})
		if len(sent.Deferred) > 0 {
			j.Deferred = append(j.Deferred, deferral{Run: due[0], Since: now, Recipients: sent.Deferred})
		}
		err = cmp.Or(failed, err)
		if failed == nil {
			j.Done = due[0]
			j.Sent = s.cfg.Now()
			detail = sent.Answer
			if len(due) > 1 {
				j.retry = now
			}
		}
	}
	if ctx.Err() != nil {
		return
	}

	problem := cmp.Or(err, givenUp, j.deferredError(), tooLarge)
	j.Detail = detail
	j.Failing = problem != nil
	j.unsaved = true
	if j.Failing {
		s.cfg.Log.Warn("a report was not stored or not mailed", "path", c.Path, "error", problem)
		j.Detail = problem.Error()
	}

	j.failures++
	j.onlyDeferred = err == nil && len(j.Deferred) > 0
	switch {
	case err == nil && len(j.Deferred) == 0:
		j.failures = 0
	case err != nil || j.retry.IsZero(): // otherwise a further run is due at once
		j.retry = s.cfg.Now().Add(backoff.Policy{First: firstRetry, Max: lastRetry}.Delay(j.failures))
	}
}

// backlog returns the latest runs after done that are due, how many older ones it leaves out, and
// the first run after now.
func backlog(expression string, done, now time.Time) (due []time.Time, skipped int, next time.Time) {
	// A device without a clock starts in 1970, and counting the minutes since then would take hours.
	if oldest := now.AddDate(0, -3, 0).In(done.Location()); done.Before(oldest) {
		done = oldest
	}
	for {
		next, err := schedule.Next(expression, done)
		if err != nil || next.After(now) {
			return due, skipped, next
		}
		due = append(due, next)
		done = next
		if len(due) > maxBacklog {
			due, skipped = due[1:], skipped+1
		}
	}
}

func (s *Service) publish(c *tree.Context, j *job) {
	state := "ok"
	switch {
	case c.SettingNamed(settingSchedule).Text() == "":
		state = "idle"
	case j.Schedule == "":
		state = "disabled"
	case j.Failing:
		state = "failing"
	}

	values := []model.Value{model.String(state), model.String(j.Detail), {}, {}, model.Int64(int64(j.storedCount)), model.Int64(j.Dropped)}
	for i, t := range []time.Time{j.Sent, j.next} {
		if !t.IsZero() {
			values[2+i] = controller.InstantOrNone(model.TimeOf(t))
		}
	}

	// Mailing takes time. If the report was removed meanwhile, its slots may belong to another context.
	now, exists := s.cfg.Tree.Lookup(c.Path)
	stillExists := exists && now.ID == c.ID && int(now.Slots.Count) >= len(values)
	if !stillExists || slices.EqualFunc(j.published, values, model.Value.Equal) {
		return
	}
	var batch tree.Batch
	for i, v := range values {
		batch.Add(now.Slots.First+tree.Slot(i), model.Sample{Value: v, Source: model.TimeOf(s.cfg.Now())})
	}
	s.cfg.Tree.Publish(&batch)
	j.published = values
}

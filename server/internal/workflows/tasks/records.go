package tasks

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/workflows/tasks/script"
	"banyan/store"
)

// A record's key is its type prefix, the task's ID and a name, separated by spaces.
const (
	space          = "tasks"
	prefixAlert    = "a" // by alert ID: the task has seen that alert active
	prefixDetail   = "d" // by run number
	prefixDelivery = "m" // by message of the queue
	prefixRun      = "r" // by run number
	prefixProgress = "t"

	commitTimeout = 10 * time.Second
)

// Statuses of a run, besides those with which a script ends.
const (
	statusWaiting     = "waiting"
	statusRunning     = "running"
	statusInterrupted = "interrupted"
	statusSkipped     = "skipped"
)

// progress holds a task's counters, and the positions of its triggers.
type progress struct {
	Runs      int64     `json:"runs"` // the number of the latest
	Succeeded int64     `json:"succeeded"`
	Failed    int64     `json:"failed"`
	LastEnded time.Time `json:"last_ended,omitzero"`
	Problem   string    `json:"problem,omitempty"` // of the run that ended last

	// A position is valid only for the trigger stored with it. A changed trigger starts from now.
	Schedule  string                     `json:"schedule,omitempty"`
	Scheduled time.Time                  `json:"scheduled,omitzero"`
	OnEvent   string                     `json:"on_event,omitempty"`
	Events    [model.Logs]model.EventKey `json:"events"`
}

// summary is the part of a run that stays in memory.
type summary struct {
	Number    int64         `json:"number"`
	Status    string        `json:"status"`
	Trigger   string        `json:"trigger"`
	By        string        `json:"by,omitempty"`
	Author    string        `json:"author"`          // the task's setting principal when it was triggered
	Depth     int           `json:"depth,omitempty"` // how many runs led to this one
	Attempts  int           `json:"attempts"`
	Size      int           `json:"size"` // of the input
	Created   time.Time     `json:"created"`
	NotBefore time.Time     `json:"not_before,omitzero"`
	Duration  time.Duration `json:"duration,omitempty"`
	Error     string        `json:"error,omitempty"`
	Delivery  *delivery     `json:"-"` // of a queue's message; such a run does not outlive the process
}

func (r *summary) open() bool { return r.Status == statusWaiting || r.Status == statusRunning }

// detail is the large part of a run. Input is bytes because JSON escapes could outgrow a record.
type detail struct {
	Input  []byte `json:"input,omitempty"`
	Output string `json:"output,omitempty"`
	Result string `json:"result,omitempty"`
}

func runName(number int64) string { return fmt.Sprintf("%016x", number) }

func (t *task) put(prefix, name string, value any) store.Change {
	encoded, _ := json.Marshal(value) // the records have only texts, numbers and times
	return store.PutRecord{Space: space, Key: prefix + " " + t.key + " " + name, Value: encoded}
}

func (t *task) delete(prefix, name string) store.Change {
	return store.DeleteRecord{Space: space, Key: prefix + " " + t.key + " " + name}
}

func (t *task) detailOf(ctx context.Context, number int64) (d detail, err error) {
	raw, found, err := t.s.cfg.Store.Record(ctx, space, prefixDetail+" "+t.key+" "+runName(number))
	if err != nil {
		return d, err
	} else if !found {
		return d, noRun(number)
	}
	return d, json.Unmarshal(raw, &d)
}

func noRun(number int64) error {
	return &model.Error{Kind: model.KindNotFound, Detail: fmt.Sprintf("there is no run %d", number), Remedy: "the setting keep_runs says how many are stored"}
}

// commit stores changes. It ignores cancellation, because memory and disk could otherwise disagree.
func (s *Service) commit(ctx context.Context, changes ...store.Change) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commitTimeout)
	defer cancel()
	_, err := s.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes})
	return err
}

// load restores all tasks. A run that was executing when the node stopped counts as an attempt.
func (s *Service) load(ctx context.Context) error {
	byKey, orphans := map[string]*task{}, map[string]bool{}
	for _, t := range s.all() {
		byKey[t.key] = t
	}
	for _, prefix := range []string{prefixProgress, prefixRun, prefixAlert} {
		err := s.cfg.Store.Records(ctx, space, prefix+" ", func(key string, value []byte) error {
			id, name, _ := strings.Cut(key[len(prefix)+1:], " ")
			if t := byKey[id]; t == nil {
				orphans[id] = true
			} else if err := t.restore(prefix, name, value); err != nil {
				s.cfg.Log.Error("a damaged record of a task is ignored", "task", t.def.Load().Path, "key", key, "error", err)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}

	for id := range orphans {
		s.purge(ctx, id)
	}
	for _, t := range byKey {
		for _, r := range slices.Clone(t.runs) {
			// A queue delivers its message again by itself.
			if r.Status == statusRunning || r.open() && r.Trigger == triggerQueue {
				t.finish(ctx, r, script.Outcome{Status: statusInterrupted, Error: "the node stopped during the run"}, 0)
			}
		}
	}
	return nil
}

func (t *task) restore(prefix, name string, value []byte) error {
	switch prefix {
	case prefixProgress:
		return json.Unmarshal(value, &t.progress)
	case prefixAlert:
		t.alerts[name] = true
		return nil
	}
	r := &run{}
	if err := json.Unmarshal(value, &r.summary); err != nil {
		return err
	}
	t.runs = append(t.runs, r)
	t.progress.Runs = max(t.progress.Runs, r.Number)
	return nil
}

// purge deletes the records of a removed task. Its progress is deleted last, so that the next start
// can find any records that are left.
func (s *Service) purge(ctx context.Context, id string) {
	var changes []store.Change
	var err error
	for _, prefix := range []string{prefixAlert, prefixDelivery, prefixDetail, prefixRun, prefixProgress} {
		err = errors.Join(err, s.cfg.Store.Records(ctx, space, prefix+" "+id+" ", func(key string, _ []byte) error {
			changes = append(changes, store.DeleteRecord{Space: space, Key: key})
			return nil
		}))
	}
	for batch := range slices.Chunk(changes, 1000) {
		if err == nil {
			err = s.commit(ctx, batch...)
		}
	}
	if err != nil && ctx.Err() == nil {
		s.cfg.Log.Warn("the runs of a removed task will be deleted at the next start", "error", err)
	}
}

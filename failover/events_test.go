package failover_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"banyan/failover"
	"banyan/model"
	"banyan/store"
	"banyan/store/eventlog"
	"banyan/tree"
)

// recorder is a Solo that runs, with its event log.
func recorder(t *testing.T, dir string, fault func(string) error) (*failover.Solo, *eventlog.Log, func() error) {
	t.Helper()
	return recorderWith(t, dir, eventlog.Config{Fault: fault}, eventlog.Retention{})
}

func recorderWith(t *testing.T, dir string, cfg eventlog.Config, keep eventlog.Retention) (*failover.Solo, *eventlog.Log, func() error) {
	t.Helper()
	s, err := store.Open(t.Context(), store.Config{Dir: dir, Node: nodeID})
	if err != nil {
		t.Fatal(err)
	}
	events, err := eventlog.Open(t.Context(), s, cfg)
	if err != nil {
		t.Fatal(err)
	}
	solo, err := failover.NewSolo(failover.Config{
		Store: s, Logs: [model.Logs]*eventlog.Log{events}, Numbers: tree.New(tree.Config{FirstChange: s.FirstChange()}),
		Retention: func(model.Log) eventlog.Retention { return keep },
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- solo.Run(ctx) }()
	stop := sync.OnceValue(func() error {
		cancel()
		err := <-ended
		if problem := errors.Join(events.Close(), s.Close()); problem != nil {
			t.Errorf("closing: %v", problem)
		}
		return err
	})
	t.Cleanup(func() { _ = stop() })
	return solo, events, stop
}

func happened(messages ...string) eventlog.Recording {
	r := eventlog.Recording{Arrived: 1_760_000_000_000_000_000}
	for _, m := range messages {
		r.Events = append(r.Events, model.Event{Name: "message", Severity: model.SeverityInfo, Message: m})
	}
	return r
}

// messages are all that the log has, with their numbers.
func messages(t *testing.T, l *eventlog.Log) map[string]uint64 {
	t.Helper()
	found := map[string]uint64{}
	for after := model.EventKey(0); ; {
		page, err := l.Read(context.Background(), eventlog.Query{After: after})
		if err != nil {
			t.Fatal(err)
		}
		for _, k := range page.Events {
			if found[k.Message] != 0 {
				t.Errorf("%s is there twice", k.Message)
			}
			found[k.Message] = k.Position.Number
		}
		if len(page.Events) < 1000 {
			return found
		}
		after = page.Reached
	}
}

// TestEventsOfManyProducers checks that each producer gets the position of its first event, that the
// events of one call are consecutive, and that all are there once after a restart.
func TestEventsOfManyProducers(t *testing.T) {
	dir := t.TempDir()
	solo, _, stop := recorder(t, dir, nil)
	var confirmed sync.Map
	var producers sync.WaitGroup
	for p := range 20 {
		producers.Go(func() {
			last := uint64(0)
			for i := range 50 {
				texts := []string{fmt.Sprintf("%d/%d/a", p, i), fmt.Sprintf("%d/%d/b", p, i)}
				first, err := solo.Record(t.Context(), happened(texts...))
				if err != nil || first.Number <= last {
					t.Errorf("%v behind %d: %v", first, last, err)
					return
				}
				last = first.Number
				for at, text := range texts {
					confirmed.Store(text, first.Number+uint64(at))
				}
			}
		})
	}
	producers.Wait()
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	_, events, _ := recorder(t, dir, nil)
	found := messages(t, events)
	if len(found) != 2000 {
		t.Errorf("%d events are there", len(found))
	}
	confirmed.Range(func(text, number any) bool {
		if found[text.(string)] != number {
			t.Errorf("%s has the number %d, and %d was confirmed", text, found[text.(string)], number)
		}
		return true
	})
}

// TestEventsOnAFullDisk checks that events are refused and not stored while the disk is full, and are
// stored again once there is space.
func TestEventsOnAFullDisk(t *testing.T) {
	var full atomic.Bool
	solo, events, _ := recorder(t, t.TempDir(), func(string) error {
		if full.Load() {
			return syscall.ENOSPC
		}
		return nil
	})
	for i := range 6 {
		full.Store(i%2 == 1)
		_, err := solo.Record(t.Context(), happened(fmt.Sprint(i)))
		if full.Load() != (model.KindOf(err) == model.KindExhausted) || !full.Load() && err != nil {
			t.Errorf("full %v: %v", full.Load(), err)
		}
	}
	if found := messages(t, events); len(found) != 3 || found["4"] != 3 {
		t.Errorf("there are %v", found)
	}
}

// TestEventsAfterAFailedWrite: when the disk fails, nothing is confirmed any more, in neither lane.
func TestEventsAfterAFailedWrite(t *testing.T) {
	solo, _, stop := recorder(t, t.TempDir(), func(step string) error {
		if step == "events commit" {
			return syscall.EIO
		}
		return nil
	})
	if _, err := solo.Record(t.Context(), happened("one")); model.KindOf(err) != model.KindUnknownFate {
		t.Errorf("%v", err)
	}
	<-solo.Failed()
	if _, err := solo.Record(t.Context(), happened("two")); model.KindOf(err) != model.KindUnavailable {
		t.Errorf("%v", err)
	}
	if _, err := solo.Submit(t.Context(), store.Commit{Class: store.ClassPeople, Changes: []store.Change{store.Audit{Who: "x", Operation: "x"}}}); model.KindOf(err) != model.KindUnavailable {
		t.Errorf("a commit: %v", err)
	}
	if err := stop(); err == nil {
		t.Error("it ended without an error")
	}
}

// TestEventsRefused checks that events over a limit are refused without waiting, and that a caller
// who cancels while queued stores nothing.
func TestEventsRefused(t *testing.T) {
	entered, release := make(chan struct{}), make(chan struct{})
	var held atomic.Bool
	solo, events, _ := recorder(t, t.TempDir(), func(step string) error {
		if step == "events write" && held.CompareAndSwap(false, true) {
			close(entered)
			<-release
		}
		return nil
	})
	if _, err := solo.Record(t.Context(), happened("\xff")); model.KindOf(err) != model.KindInvalid {
		t.Errorf("%v", err)
	}
	var first sync.WaitGroup
	first.Go(func() {
		if _, err := solo.Record(t.Context(), happened("first")); err != nil {
			t.Error(err)
		}
	})
	<-entered
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := solo.Record(ctx, happened("given up")); model.KindOf(err) != model.KindCanceled {
		t.Errorf("%v", err)
	}
	close(release)
	first.Wait()
	if _, err := solo.Record(t.Context(), happened("last")); err != nil {
		t.Error(err)
	}
	if found := messages(t, events); len(found) != 2 || found["last"] != 2 {
		t.Errorf("there are %v", found)
	}
}

// TestAlertsWaitForNoEvents checks that alert log entries are confirmed while a write to the event
// log is blocked on the disk.
func TestAlertsWaitForNoEvents(t *testing.T) {
	s, err := store.Open(t.Context(), store.Config{Dir: t.TempDir(), Node: nodeID})
	if err != nil {
		t.Fatal(err)
	}
	var logs [model.Logs]*eventlog.Log
	entered, release := make(chan struct{}), make(chan struct{})
	for of := range logs {
		cfg := eventlog.Config{Log: model.Log(of)}
		if cfg.Log == model.LogEvent {
			cfg.Fault = func(step string) error {
				if step == "events commit" {
					close(entered)
					<-release
				}
				return nil
			}
		}
		if logs[of], err = eventlog.Open(t.Context(), s, cfg); err != nil {
			t.Fatal(err)
		}
	}
	solo, err := failover.NewSolo(failover.Config{Store: s, Logs: logs, Numbers: tree.New(tree.Config{FirstChange: s.FirstChange()})})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var work sync.WaitGroup
	work.Go(func() {
		if err := solo.Run(ctx); err != nil {
			t.Error(err)
		}
	})
	recorded := make(chan error, 1)
	go func() {
		_, err := solo.Record(t.Context(), happened("an event"))
		recorded <- err
	}()
	<-entered
	alert := happened("an alert")
	alert.Log = model.LogAlert
	if first, err := solo.Record(t.Context(), alert); err != nil || first.Number != 1 {
		t.Errorf("%v, %v", first, err)
	}
	close(release)
	if err := <-recorded; err != nil {
		t.Error(err)
	}
	alert.Log = model.Logs
	if _, err := solo.Record(t.Context(), alert); model.KindOf(err) != model.KindUnsupported {
		t.Errorf("a log that there is not: %v", err)
	}
	for of, want := range []string{"an event", "an alert"} {
		if found := messages(t, logs[of]); len(found) != 1 || found[want] != 1 {
			t.Errorf("the %s log has %v", model.Log(of), found)
		}
	}
	cancel()
	work.Wait()
	for _, log := range logs {
		if err := log.Close(); err != nil {
			t.Error(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

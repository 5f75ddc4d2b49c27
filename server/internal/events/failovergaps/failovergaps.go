// Package failovergaps marks the time during a failover in which no member of a cluster was listening for
// syslog messages, traps and flows. Their senders get no acknowledgement, so nobody can count what
// was lost; each listening device gets a gap event with the interval instead. The package does not
// own the devices or the event log.
package failovergaps

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/store/eventlog"
	"banyan/tree"
)

const (
	// heartbeatEvery is how often the leader records that it is listening. A gap begins at the last
	// heartbeat, so it may be this much longer than the outage.
	heartbeatEvery = 5 * time.Second
	// buffered is how long a message may have waited in a device before it would have been stored.
	buffered = time.Second
	// startTimeout is how long a gap waits for its device to start.
	startTimeout = 30 * time.Second
	pollEvery    = 50 * time.Millisecond
)

// heartbeatID names the heartbeat's mark in the event log. No context has such an ID. The mark is
// written through the same path as events, so it stops when they can no longer be stored.
var heartbeatID = model.ContextID{Epoch: model.Epoch{Ordinal: 1}, Number: 1}

type service struct {
	env     controller.Env
	log     *eventrecorder.Log
	changed atomic.Bool // contexts have changed since listening was set

	listening bool
}

// Module registers the task with a node. log is the event log.
func Module(env controller.Env, log *eventrecorder.Log) controller.Module {
	s := &service{env: env, log: log}
	return controller.Module{
		Name:    "outage",
		Observe: func([]tree.Context, []tree.Tombstone) { s.changed.Store(true) },
		Tasks:   []controller.Task{{Name: "outage", Run: s.run}},
	}
}

func (s *service) run(ctx context.Context) error {
	mark := s.log.Kept.Mark(heartbeatID)
	marked := len(mark) == 8
	switch {
	case marked: // also on a single node that was recovered from a cluster
		s.markGaps(ctx, model.Time(binary.BigEndian.Uint64(mark)))
	case s.env.Cluster != nil && s.log.Before > 0: // the last leader wrote no heartbeat yet, or ran an older release
		s.markGaps(ctx, s.log.Before.Time())
	}
	for ctx.Err() == nil {
		if s.env.Cluster != nil && s.changed.Swap(false) {
			s.listening = len(s.devices()) > 0
		}
		if s.listening || marked {
			mark = []byte{}
			if s.listening {
				mark = binary.BigEndian.AppendUint64(nil, uint64(model.TimeOf(s.env.Now())))
			}
			s.record(ctx, eventlog.Recording{MarkOf: heartbeatID, Mark: mark})
			marked = s.listening
		}
		if s.env.Cluster == nil {
			<-ctx.Done()
		}
		backoff.Sleep(ctx, heartbeatEvery)
	}
	return nil
}

func (s *service) devices() []tree.Context {
	return controller.OwnWhere(s.env.Tree, func(c *tree.Context) bool { return s.env.Kinds.Declared(c.Schema.Kind).Traits.Lossy })
}

// markGaps records a gap for each enabled device as soon as it has started. No heartbeat is written
// before that, so that after another failover the gaps still begin at since.
func (s *service) markGaps(ctx context.Context, since model.Time) {
	deadline := time.Now().Add(startTimeout)
	for waiting := s.devices(); len(waiting) > 0 && backoff.Sleep(ctx, pollEvery); {
		var gaps []model.Event
		waiting = slices.DeleteFunc(waiting, func(c tree.Context) bool {
			reading, exists := s.env.Tree.Read(model.Address{Path: c.Path, Name: controller.VariableStateName})
			state := reading.Sample.Value.Text()
			if reading.Received < model.TimeOf(s.env.Started) || state == "" {
				state = devices.StateStarting // the value is from a checkpoint
			}
			if exists && state == devices.StateStarting && time.Now().Before(deadline) {
				return false
			}
			if exists && state != devices.StateDisabled {
				gaps = append(gaps, s.gap(&c, since))
			}
			return true
		})
		if len(gaps) > 0 {
			s.record(ctx, eventlog.Recording{Events: gaps})
		}
	}
}

func (s *service) gap(c *tree.Context, since model.Time) model.Event {
	// A flows device sums records in memory for its window before it stores them.
	until := model.TimeOf(s.env.Now())
	from := min(since, until) - model.Time(buffered+c.SettingNamed("window").Duration())
	return model.Event{
		Time: until, Context: c.ID, Name: "gap", Severity: model.SeverityWarning, Source: c.Path.Base(),
		Message: fmt.Sprintf("messages sent to %s between %s and %s may be lost: the cluster's leader changed or restarted",
			c.Path.Base(), from.Std().Format(time.RFC3339), until.Std().Add(time.Second).Format(time.RFC3339)),
		Fields: []model.Argument{
			{Name: "reason", Value: model.String("failover")}, {Name: "from", Value: model.Instant(from)}, {Name: "until", Value: model.Instant(until)},
		},
	}
}

// record tries until it succeeds or ctx ends. Processors cannot drop a gap, and it may use the
// disk's reserve.
func (s *service) record(ctx context.Context, r eventlog.Recording) {
	for failures := 1; ; failures++ {
		_, err := s.log.Append(ctx, r)
		if err == nil || !(backoff.Policy{First: time.Second, Max: time.Minute}).Wait(ctx, failures) {
			return
		}
		s.env.Log.Warn("an outage of listening devices cannot be recorded", "error", err)
	}
}

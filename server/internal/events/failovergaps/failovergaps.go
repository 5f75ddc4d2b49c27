// Package failovergaps marks the times in which a node was not listening for syslog messages, traps and
// flows: during a failover or a restart, after a crash, or while a receiver cannot listen. Their senders get
// no acknowledgement, so nobody can count what was lost; each listening device gets a gap event with the
// interval instead, and searches name it. So they do the time before a jump of the clock. The package does
// not own the devices or the event log.
package failovergaps

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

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
	// singleHeartbeatEvery spares the disk of a single node, whose last event also shows that it ran.
	singleHeartbeatEvery = 10 * time.Minute
	// stopTimeout bounds the wait for the mark of a planned stop.
	stopTimeout = 2 * time.Second
	// buffered is how long a message may have waited in a device before it would have been stored.
	buffered = time.Second
)

// heartbeatID names the heartbeat's mark in the event log. No context has such an ID. The mark is
// written through the same path as events, so it stops when they can no longer be stored. It is a time,
// followed by one more byte if the node was stopped then.
var heartbeatID = model.ContextID{Epoch: model.Epoch{Ordinal: 1}, Number: 1}

type service struct {
	env     controller.Env
	log     *eventrecorder.Log
	listens func(model.ContextID) bool
	changed atomic.Bool // the list of listening devices may have changed

	began    time.Time // by the monotonic clock
	jumpedTo time.Time // of the last jump of the clock that was marked

	receivers map[model.ContextID]*receiver
}

// Module registers the task with a node. log is the event log, and listens reports whether a device
// has its sockets open.
func Module(env controller.Env, log *eventrecorder.Log, listens func(model.ContextID) bool) controller.Module {
	s := &service{env: env, log: log, listens: listens, began: time.Now()}
	return controller.Module{
		Name: "outage",
		Observe: func(changed []tree.Context, _ []tree.Tombstone) {
			if slices.ContainsFunc(changed, func(c tree.Context) bool { return s.isLossy(&c) }) {
				s.changed.Store(true)
			}
		},
		Tasks: []controller.Task{{Name: "outage", Run: s.run}},
	}
}

func (s *service) run(ctx context.Context) error {
	s.loadReceivers()
	mark := s.log.Kept.Mark(heartbeatID)
	if since, reason := s.lastListened(mark); since != 0 {
		s.markGaps(ctx, since, reason)
	}
	if ctx.Err() != nil {
		return nil // the next start marks these gaps
	}

	var listeners []tree.Context
	var written time.Time
	marked := len(mark) > 0
	every := singleHeartbeatEvery
	if s.env.Cluster != nil {
		every = heartbeatEvery
	}
	for more := true; more; more = backoff.Sleep(ctx, watchEvery) {
		from, to := s.env.LastClockJump()
		s.markJump(ctx, from, to)
		listeners = s.stillListening(listeners)
		s.watch(ctx, listeners)
		listening := len(listeners) > 0
		due := written.IsZero() || time.Since(written) >= every
		if listening == marked && !(listening && due) {
			continue
		}
		mark = []byte{}
		if listening {
			mark = s.heartbeat()
		}
		s.retry(ctx, func() error { return s.putMark(ctx, mark) })
		marked, written = listening, time.Now()
	}

	if s.env.Cluster == nil && len(s.stillListening(listeners)) > 0 {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
		defer cancel()
		_ = s.putMark(ctx, append(s.heartbeat(), 0)) // without it, the stop counts as a crash
	}
	return nil
}

// lastListened returns when the node was last known to listen, and why it ceased to. The time is 0 if
// nothing is known.
func (s *service) lastListened(mark []byte) (since model.Time, reason string) {
	var lastEvent model.Time
	if s.log.Before > 0 {
		lastEvent = s.log.Before.Time()
	}
	if len(mark) >= 8 {
		since = model.Time(binary.BigEndian.Uint64(mark))
	}

	_, restored := s.env.Store.JustRestored()
	switch {
	case s.env.Cluster != nil && len(mark) == 8:
		return since, eventrecorder.ReasonFailover
	case s.env.Cluster != nil: // the last leader wrote no heartbeat yet, or ran an older release
		return lastEvent, eventrecorder.ReasonFailover
	case restored:
		return max(since, lastEvent), eventrecorder.ReasonRestore
	case len(mark) == 8:
		return max(since, lastEvent), eventrecorder.ReasonCrash
	case lastEvent > since+model.Time(time.Minute): // an earlier release has run since, which writes no mark
		return lastEvent, eventrecorder.ReasonRestart
	}
	return since, eventrecorder.ReasonRestart
}

func (s *service) heartbeat() []byte {
	return binary.BigEndian.AppendUint64(nil, uint64(model.TimeOf(s.env.Now())))
}

func (s *service) putMark(ctx context.Context, mark []byte) error {
	_, err := s.log.Append(ctx, eventlog.Recording{MarkOf: heartbeatID, Mark: mark})
	return err
}

// stillListening brings a list of the listening devices up to date.
func (s *service) stillListening(known []tree.Context) []tree.Context {
	if s.changed.Swap(false) {
		return s.devices()
	}
	return slices.DeleteFunc(known, func(c tree.Context) bool { return len(s.env.Tree.ByID(c.ID)) == 0 })
}

func (s *service) isLossy(c *tree.Context) bool {
	return s.env.Kinds.Declared(c.Schema.Kind).Traits.Lossy
}

func (s *service) devices() []tree.Context {
	return controller.OwnWhere(s.env.Tree, s.isLossy)
}

var causes = map[string]string{
	eventrecorder.ReasonFailover: "the cluster's leader changed or restarted", eventrecorder.ReasonRestart: "the node was stopped",
	eventrecorder.ReasonCrash: "the node crashed or lost power", eventrecorder.ReasonRestore: "the node was restored from a backup",
	eventrecorder.ReasonNotListening: "it could not listen",
}

// gapEvent describes an outage of a device. That of a planned restart is no warning.
func gapEvent(device string, o *eventrecorder.Outage) model.Event {
	severity := model.SeverityWarning
	if o.Reason == eventrecorder.ReasonRestart {
		severity = model.SeverityInfo
	}
	return model.Event{
		Time: o.Until, Context: o.Device, Name: "gap", Severity: severity, Source: device,
		Message: fmt.Sprintf("messages sent to %s between %s and %s may be lost: %s",
			device, o.From.Std().Format(time.RFC3339), o.Until.Std().Add(time.Second).Format(time.RFC3339), causes[o.Reason]),
		Fields: []model.Argument{
			{Name: "reason", Value: model.String(o.Reason)}, {Name: "from", Value: model.Instant(o.From)}, {Name: "until", Value: model.Instant(o.Until)},
		},
	}
}

// retry tries a write until it succeeds or ctx ends. Processors cannot drop a gap, and it may use the
// disk's reserve.
func (s *service) retry(ctx context.Context, write func() error) {
	for failures := 1; ; failures++ {
		err := write()
		if err == nil || !(backoff.Policy{First: time.Second, Max: time.Minute}).Wait(ctx, failures) {
			return
		}
		s.env.Log.Warn("an outage of listening devices cannot be recorded", "error", err)
	}
}

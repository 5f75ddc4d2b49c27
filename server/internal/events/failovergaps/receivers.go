package failovergaps

import (
	"context"
	"slices"
	"time"

	"banyan/devices"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/tree"
)

const (
	// startTimeout is how long a gap waits for its device to start.
	startTimeout = 30 * time.Second
	pollEvery    = 50 * time.Millisecond
	// watchEvery is how often the receivers are checked. A shorter interruption may go unnoticed.
	watchEvery = time.Second
)

// reception says whether a receiver gets what is sent to it.
type reception uint8

const (
	starting reception = iota
	receiving
	switchedOff // it was disabled or removed, so nothing is expected of it
	failing     // it cannot listen, is misconfigured, or is suspended
)

// receiver is what is known of a device with the trait Lossy.
type receiver struct {
	covered model.Time // up to then it listened or was off, or a gap says that it did not
	ongoing *eventrecorder.Outage
}

// marks are outages and their events, which are stored together.
type marks struct {
	outages []eventrecorder.Outage
	events  []model.Event
}

func (s *service) record(ctx context.Context, m *marks) {
	if len(m.outages) > 0 {
		s.retry(ctx, func() error { return s.log.RecordOutages(ctx, m.outages, m.events) })
	}
}

// receptionOf does not go by the state alone: a receiver that cannot store events has failed, but listens.
func (s *service) receptionOf(c *tree.Context) reception {
	if s.listens(c.ID) {
		return receiving
	}
	reading, exists := s.env.Tree.Read(model.Address{Path: c.Path, Name: controller.VariableStateName})
	switch state := reading.Sample.Value.Text(); {
	case !exists:
		return switchedOff
	case reading.Received < model.TimeOf(s.env.Started): // the value is from a checkpoint
		return starting
	case state == devices.StateDisabled:
		return switchedOff
	case state == "", state == devices.StateStarting, state == devices.StateOK:
		return starting
	}
	return failing
}

// loadReceivers continues the outages that had not ended when the node stopped.
func (s *service) loadReceivers() {
	s.receivers = map[model.ContextID]*receiver{}
	for _, o := range s.log.Outages() {
		if o.Ongoing {
			s.receivers[o.Device] = &receiver{ongoing: &o}
		}
	}
}

// markGaps records a gap for each enabled device as soon as it has started. No heartbeat is written
// before that, so that after another failover the gaps still begin at since. If a device does not listen
// then, an ongoing outage follows at once.
func (s *service) markGaps(ctx context.Context, since model.Time, reason string) {
	deadline := time.Now().Add(startTimeout)
	waiting := slices.DeleteFunc(s.devices(), func(c tree.Context) bool { return c.ID.Epoch == s.env.Store.Epoch() || s.receivers[c.ID] != nil })
	for len(waiting) > 0 && backoff.Sleep(ctx, pollEvery) {
		var m marks
		waiting = slices.DeleteFunc(waiting, func(c tree.Context) bool {
			is := s.receptionOf(&c)
			if is == starting && time.Now().Before(deadline) {
				return false
			}
			if is == switchedOff {
				return true
			}

			now := model.TimeOf(s.env.Now())
			outage := eventrecorder.Outage{Device: c.ID, From: min(since, now) - unstored(&c), Until: now, Reason: reason}
			m.outages = append(m.outages, outage)
			m.events = append(m.events, gapEvent(c.Path.Base(), &outage))
			s.receivers[c.ID] = &receiver{covered: now}
			if is != receiving {
				s.receivers[c.ID].begin(&m, c.ID, now)
			}
			return true
		})
		s.record(ctx, &m)
	}
}

// unstored is how long a message may have waited in a device. A flows device sums records in memory for
// its window before it stores them.
func unstored(c *tree.Context) model.Time {
	return model.Time(buffered + c.SettingNamed("window").Duration())
}

// watch begins an outage for each receiver that cannot listen, and ends it when it listens or is switched off.
func (s *service) watch(ctx context.Context, all []tree.Context) {
	var m marks
	now := model.TimeOf(s.env.Now())
	exists := map[model.ContextID]bool{}
	for i := range all {
		c := &all[i]
		exists[c.ID] = true
		if s.receivers[c.ID] == nil {
			s.receivers[c.ID] = &receiver{covered: now - model.Time(watchEvery)}
		}

		switch r, is := s.receivers[c.ID], s.receptionOf(c); {
		case is == starting:
		case is == failing && r.ongoing == nil:
			r.begin(&m, c.ID, min(r.covered, now))
		case is == failing:
		case r.ongoing != nil:
			m.events = append(m.events, gapEvent(c.Path.Base(), r.end(&m, now)))
		default:
			r.covered = now
		}
	}

	for id, r := range s.receivers {
		if exists[id] {
			continue
		}
		if r.ongoing != nil {
			r.end(&m, now)
		}
		delete(s.receivers, id)
	}
	s.record(ctx, &m)
}

func (r *receiver) begin(m *marks, device model.ContextID, from model.Time) {
	r.ongoing = &eventrecorder.Outage{Device: device, From: from, Until: from, Reason: eventrecorder.ReasonNotListening, Ongoing: true}
	m.outages = append(m.outages, *r.ongoing)
}

func (r *receiver) end(m *marks, now model.Time) *eventrecorder.Outage {
	ended := r.ongoing
	ended.Until, ended.Ongoing = max(now, ended.From), false
	m.outages = append(m.outages, *ended)
	*r = receiver{covered: now}
	return ended
}

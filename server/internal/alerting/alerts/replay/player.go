// Package replay runs alert definitions and checks over recorded history, and lists or counts the
// alerts that they would have raised. It uses the real state machine, and changes nothing.
package replay

import (
	"cmp"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

const maxAlerts = 10_000

// occurrence is an alert that would have been raised.
type occurrence struct {
	subject         string
	raised, cleared model.Time // cleared is zero if it lasts to the end
	value           model.Value
}

// player drives one state machine for each subject. The times of one subject must not decrease.
type player struct {
	policy lifecycle.Policy // of the subjects that are observed next
	tracks map[string]*track
	found  []occurrence
	serial uint64
}

// track is the state machine of one subject, and its lifecycle.Host.
type track struct {
	lifecycle.Machine
	player  *player
	policy  lifecycle.Policy
	subject string
	value   model.Value
	open    int // index in found
}

func (t *track) Describe(r *lifecycle.Record) { r.ID = "replayed" }

func (t *track) Transition(_ *lifecycle.Record, e lifecycle.Entry) (serial, logged uint64) {
	p := t.player
	switch {
	case len(p.found) > maxAlerts:
	case e.Kind == lifecycle.Raised:
		t.open = len(p.found)
		p.found = append(p.found, occurrence{subject: t.subject, raised: e.Time, value: t.value})
	case e.Kind == lifecycle.Cleared, e.Kind == lifecycle.Withdrawn:
		p.found[t.open].cleared = e.Time
	}
	p.serial++
	return p.serial, p.serial
}

func (t *track) step(at model.Time) lifecycle.Step {
	return lifecycle.Step{Now: at, Policy: &t.policy, Host: t}
}

// advance runs the timers that end before a time, each at its own time.
func (t *track) advance(to model.Time) {
	for at := t.Deadline(&t.policy); at != 0 && at < to; at = t.Deadline(&t.policy) {
		t.Tick(t.step(at))
	}
}

func (p *player) observe(subject string, at model.Time, v lifecycle.Verdict, value model.Value) {
	t := p.tracks[subject]
	if t == nil {
		t = &track{player: p, policy: p.policy, subject: subject}
		p.tracks[subject] = t
	}
	t.advance(at)
	t.value = value
	if v == inapplicable {
		t.Retire(t.step(at), "its check no longer applies")
		return
	}
	t.Observe(t.step(at), v, "there is no good data")
}

// machine returns the state of a subject at a time.
func (p *player) machine(subject string, at model.Time) *lifecycle.Machine {
	t := p.tracks[subject]
	if t == nil {
		return &lifecycle.Machine{}
	}
	t.advance(at)
	return &t.Machine
}

// finish returns the alerts in the order in which they were raised. With an error, it returns only
// as many as the limit allows.
func (p *player) finish(until model.Time) ([]occurrence, error) {
	for _, t := range p.tracks {
		t.advance(until)
	}
	slices.SortFunc(p.found, func(a, b occurrence) int {
		return cmp.Or(cmp.Compare(a.raised, b.raised), strings.Compare(a.subject, b.subject))
	})
	if len(p.found) > maxAlerts {
		return p.found[:maxAlerts], model.Errorf(model.KindExhausted, "the definition would have raised more than %d alerts: test a shorter period", maxAlerts)
	}
	return p.found, nil
}

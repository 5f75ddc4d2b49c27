package devicealarms

import (
	"cmp"
	"strings"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/subjects"
)

// atDevice stands for the person who acknowledged at the device. No user has this name, since it
// lacks a node.
const atDevice = "a user at the device"

// needsAlert reports whether an alarm that has no alert yet gets one.
func needsAlert(a *devices.Alarm) bool { return a.Active || a.Awaiting == devices.AwaitingAlarm }

// isNew reports whether an alarm is another occurrence than the one that a record is about.
func isNew(r *lifecycle.Record, a *devices.Alarm) bool {
	switch {
	case r == nil:
		return true
	case r.Alarm.Occurrence != "" && a.Occurrence != "":
		return r.Alarm.Occurrence != a.Occurrence
	}
	return !r.Alarm.Listed
}

// apply brings an alert in line with an alarm that the device lists.
func apply(m *lifecycle.Machine, s lifecycle.Step, a *devices.Alarm) {
	another := isNew(m.Record, a)
	staysActive := a.Active && m.Active()
	switch {
	// It has become active.
	case a.Active && !m.Active():
		raise(m, s, a)
	case !another:
		update(m, s, a)
	// The device wants no acknowledgement for the new occurrence, so nobody is paged again.
	case staysActive && a.Awaiting == devices.AwaitingNone:
		m.Record.Alarm.Awaiting = 0
		update(m, s, a)
	// The new occurrence needs its own ID, or an acknowledgement still in transit would cover it.
	case needsAlert(a):
		if !a.Active {
			resolve(m, s)
		}
		m.Retire(s, "the device has raised it again")
		raise(m, s, a)
	// Another occurrence has come and gone, and was attended to.
	case m.Record != nil:
		m.Record.Alarm.Listed = false
	}

	if !a.Active {
		resolve(m, s)
	}
}

// drop ends the alert of an alarm that a complete list lacks.
func drop(m *lifecycle.Machine, s lifecycle.Step) {
	// An inactive alarm was listed only because it awaited acknowledgement, so it has been
	// acknowledged at the device. An active one may have been lost in a restart of the device, and
	// still needs a user's attention.
	if m.Record.Alarm.Listed && !m.Active() && !m.Record.Alarm.Announced {
		adoptAcknowledgement(m, s)
	}
	m.Record.Alarm.Listed = false
	resolve(m, s)
}

func resolve(m *lifecycle.Machine, s lifecycle.Step) {
	if m.Active() && m.Record.Recovered == "" {
		m.Resolve(s, "")
	}
}

func raise(m *lifecycle.Machine, s lifecycle.Step, a *devices.Alarm) {
	s.Host = describer{s.Host, a}
	m.Occur(s)
}

// describer adds an alarm to the description of a new occurrence.
type describer struct {
	lifecycle.Host
	alarm *devices.Alarm
}

func (d describer) Describe(r *lifecycle.Record) {
	d.Host.Describe(r)
	r.Severity = cmp.Or(d.alarm.Severity, r.Severity)
	r.Message = messageOf(d.alarm)
	r.Clearable = true // for a device that no longer reports alarms
	copyAlarm(r, d.alarm)
}

func messageOf(a *devices.Alarm) string {
	return lifecycle.Shorten(strings.ToValidUTF8(cmp.Or(a.Message, a.Key), "?"), lifecycle.MaxMessageBytes)
}

// copyAlarm stores an alarm's state in its alert's record.
func copyAlarm(r *lifecycle.Record, a *devices.Alarm) {
	r.Alarm.Child = a.Child
	r.Alarm.Occurrence = cmp.Or(a.Occurrence, r.Alarm.Occurrence)
	r.Alarm.Awaiting = uint8(a.Awaiting)
	r.Alarm.Announced = a.Announced
	r.Alarm.Listed = true

	// A driver that has just started may not know the child, which the record still does.
	if a.Watched != "" && (a.Watched != devices.AnyChild || len(r.Named) == 0) {
		r.Named = []model.Path{subjects.NameChild(r.Path, a.Watched)}
	}
}

// update applies a further report of an alarm that has its alert.
func update(m *lifecycle.Machine, s lifecycle.Step, a *devices.Alarm) {
	r := m.Record
	if a.Active {
		if r.Recovered != "" { // flapping has held it active
			m.Occur(s)
		}
		// After a restart, the driver knows less about the same occurrence.
		same := a.Occurrence != "" && a.Occurrence == cmp.Or(r.Alarm.Occurrence, a.Occurrence)
		if message := messageOf(a); !same || len(message) >= len(r.Message) {
			r.Message = message
		}
		if was := r.Severity; a.Severity != 0 && a.Severity != was {
			r.Severity = a.Severity
			m.Regrade(s, was)
		}
	}

	unidentified := a.Occurrence == "" && r.Alarm.Occurrence != ""
	credible := a.Announced || !r.Alarm.Announced
	if a.Awaiting != devices.AwaitingAlarm && !unidentified && credible {
		adoptAcknowledgement(m, s)
	}
	copyAlarm(r, a)
}

// adoptAcknowledgement acknowledges an alert whose alarm was acknowledged at the device. It does
// nothing if this node sent that acknowledgement.
func adoptAcknowledgement(m *lifecycle.Machine, s lifecycle.Step) {
	r := m.Record
	byThisNode := r.Alarm.Answer.To != 0 && !r.Alarm.Answer.Refused
	if devices.Awaiting(r.Alarm.Awaiting) == devices.AwaitingAlarm && !byThisNode {
		_ = m.Act(s, lifecycle.Action{Name: lifecycle.Acknowledge, Alert: r.ID, By: atDevice}) // it fails only if the alert is closed
	}
}

// owesAcknowledgement reports whether the device awaits an acknowledgement that a user has given.
func owesAcknowledgement(r *lifecycle.Record) bool {
	awaited := r.Alarm.Listed && devices.Awaiting(r.Alarm.Awaiting) != devices.AwaitingNone
	given := r.AcknowledgedBy != "" && r.AcknowledgedBy != atDevice
	answered := r.Alarm.Answer.To == r.Alarm.Awaiting && r.Alarm.Answer.Given == r.AcknowledgedAt
	return awaited && given && !answered
}

// wasRefused reports whether the device has refused the acknowledgement that it still awaits.
func wasRefused(r *lifecycle.Record) bool {
	answer := r.Alarm.Answer
	current := answer.To == r.Alarm.Awaiting && answer.Given == r.AcknowledgedAt
	return r.Alarm.Listed && answer.Refused && current
}

// observe marks an active alert as unknown, unless its device runs and its latest report had the alarm.
func observe(m *lifecycle.Machine, s lifecycle.Step, state string, reported bool) {
	switch {
	case !m.Active():
	case state == devices.StateStarting && reported: // its first poll is about to end
	case state != devices.StateOK:
		m.Observe(s, lifecycle.Unknown, "the state of its device is "+cmp.Or(state, devices.StateStarting))
	case m.Record.Alarm.Listed && !reported:
		m.Observe(s, lifecycle.Unknown, "its device has not confirmed it")
	default:
		m.Listen(s)
	}
}

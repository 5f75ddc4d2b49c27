package bacnet

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/internal/text/clip"
	"banyan/model"
)

// Event states.
const (
	stateNormal = iota
	stateFault
	stateOffNormal
	stateHighLimit
	stateLowLimit
	stateLifeSafety
)

// The kinds of transitions, in the order of the standard's arrays.
const (
	toOffNormal = iota
	toFault
	toNormal
)

// alarmNames are the second parts of the keys of an object's two alarms.
var alarmNames = []string{toOffNormal: "offnormal", toFault: "fault"}

func transitionTo(state uint64) int {
	switch state {
	case stateNormal:
		return toNormal
	case stateFault:
		return toFault
	}
	return toOffNormal
}

// alarmTable holds the objects that are not in the normal state, or await an acknowledgement.
type alarmTable struct {
	byObject map[wire.Object]*alarm
	complete bool            // the device has been asked for all its alarms
	ended    []devices.Alarm // alarms about commands that are yet to be reported as over

	enrollments map[wire.Object]enrollment

	registered  time.Time // when the node was last added to the recipient lists
	unsupported time.Time // when GetEventInformation last failed for good
}

// alarm is an object's event state, and its last transition of each kind.
type alarm struct {
	name        string // of an object without a context
	state       uint64
	transitions [3]transition
	changed     time.Time // when a notification or an acknowledgement changed it; a reply in flight may be older
}

type transition struct {
	stamp    string // encoded; an acknowledgement must repeat it
	unacked  bool
	notified bool // unacked is from a notification, and not from the object's acked-transitions
	priority uint64
	state    uint64 // the one that it led to, if that is known
	text     string
}

// defaultAlarmPriority is for alarms that are known only by their event state.
const defaultAlarmPriority = 128

// severityOf follows the groups of Annex M: life safety, property safety, supervisory and other.
func severityOf(priority, state uint64) model.Severity {
	switch {
	case priority < 64 || state == stateLifeSafety:
		return model.SeverityCritical
	case priority < 128:
		return model.SeverityError
	}
	return model.SeverityWarning
}

func (a *alarm) awaiting(kind int) devices.Awaiting {
	switch {
	case a.transitions[kind].unacked:
		return devices.AwaitingAlarm
	case a.state == stateNormal && a.transitions[toNormal].unacked:
		return devices.AwaitingReturn
	}
	return devices.AwaitingNone
}

func (t *transition) occurrence() string { return hex.EncodeToString([]byte(t.stamp)) }

func (t *transition) message(title string, kind int) string {
	what := wire.EventStates.Of(t.state, "state")
	if t.state == stateNormal && kind != toNormal {
		what = alarmNames[kind]
	}
	if t.text != "" {
		return title + ": " + t.text + " (" + what + ")"
	}
	return title + ": " + what
}

// reportAlarms passes the whole list of alarms to the node, which works out what has changed.
func (d *device) reportAlarms(ctx context.Context, out publisher) error {
	if err := d.reporting.Take(ctx); err != nil {
		return err
	}
	defer d.reporting.Free()

	var list []devices.Alarm
	var complete bool
	var ended int
	d.locked(func() {
		list = append(d.listAlarms(), d.commandAlarms()...)
		complete = d.alarms.complete
		ended = len(d.alarms.ended)
	})

	err := devices.ReportAlarms(ctx, out.Publisher, list, complete)
	d.warn("raising alerts", err)
	if err == nil {
		d.locked(func() { d.alarms.ended = d.alarms.ended[ended:] })
	}
	return err
}

func (d *device) listAlarms() []devices.Alarm {
	var list []devices.Alarm
	for _, id := range slices.Sorted(maps.Keys(d.alarms.byObject)) {
		a := d.alarms.byObject[id]
		for kind, name := range alarmNames {
			t := &a.transitions[kind]
			active := transitionTo(a.state) == kind

			// Until the list is complete, leaving an alarm out does not end it.
			if active || a.awaiting(kind) != devices.AwaitingNone || !d.alarms.complete {
				list = append(list, devices.Alarm{
					Key: id.String() + " " + name, Child: childOf(id), Occurrence: t.occurrence(), Active: active, Awaiting: a.awaiting(kind),
					Severity: severityOf(t.priority, t.state), Message: t.message(d.title(id, a.name), kind), Watched: d.watchedBy(id),
					Announced: t.notified,
				})
			}
		}
	}
	return list
}

// childOf returns the path segment of an object, or "" if its type is not supported. It does so even
// if the object has no context now, so that a rule which hides its path also hides its alarms.
func childOf(id wire.Object) string {
	if objectTypes[id.Type()] == nil {
		return ""
	}
	return id.String()
}

// Acknowledge acknowledges an alarm, and its return to normal if that has happened.
func (d *device) Acknowledge(ctx context.Context, key, occurrence, by string) error {
	segment, name, _ := strings.Cut(key, " ")
	id, _ := wire.ObjectNamed(segment)
	kind := slices.Index(alarmNames, name)
	if kind < 0 || d.alarmMode == alarmsOff {
		d.acknowledgeSet(key, occurrence)
		return nil // it is not the device's own
	}

	ctx = client.As(ctx, client.Commanding)
	s, a, err := d.alarmOf(id)
	if err != nil || a.transitions[kind].occurrence() != occurrence {
		return err
	}

	defer d.wake(jobAlarms)
	for _, kind := range []int{kind, toNormal} {
		t := a.transitions[kind]
		if !t.unacked || kind == toNormal && a.state != stateNormal {
			continue
		}
		if err := s.acknowledge(ctx, id, kind, t, by); err != nil {
			return err
		}

		d.locked(func() {
			if now := d.alarms.byObject[id]; now != nil && now.transitions[kind].stamp == t.stamp {
				now.transitions[kind].unacked = false
				now.changed = time.Now()
			}
		})
	}
	return nil
}

// alarmOf returns the current session and a copy of an object's alarm, which is empty if it has none.
func (d *device) alarmOf(id wire.Object) (*session, alarm, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	a := d.alarms.byObject[id]
	if d.session == nil || a == nil && !d.alarms.complete {
		return nil, alarm{}, model.Errorf(model.KindUnavailable, "the device has not answered yet")
	}
	return d.session, *cmp.Or(a, &alarm{}), nil
}

// maxSource is how many bytes of a user's name are sent. Small devices cannot store more.
const maxSource = 60

// acknowledge sends AcknowledgeAlarm for a transition. If the state that the transition led to is
// not known, it tries each possible one.
func (s *session) acknowledge(ctx context.Context, id wire.Object, kind int, t transition, by string) (err error) {
	states := []uint64{t.state}
	switch {
	case kind == toFault:
		states = []uint64{stateFault}
	case kind == toOffNormal && t.state == stateNormal: // it was over before the node asked, and old devices want the exact state
		states = []uint64{stateOffNormal, stateHighLimit, stateLowLimit, stateLifeSafety}
	}

	stamp, _ := wire.Decode([]byte(t.stamp)) // it was decoded before
	source := wire.Text(clip.Prefix(by, maxSource))
	for _, state := range states {
		err = s.Request(ctx, wire.AcknowledgeAlarm,
			wire.Unsigned(processID).In(0), wire.ID(id).In(1), wire.Enum(state).In(2), wire.Group(3, stamp...),
			source.In(4), wire.Group(5, wire.Group(2, wire.DateTime(time.Now())...))).Err

		switch _, refused := errors.AsType[wire.Refusal](err); {
		case client.IsBusy(err):
			return model.Errorf(model.KindUnavailable, "the device is busy")
		case !refused:
			return s.classify(err)
		}
	}
	return model.Errorf(model.KindConflict, "%w", err)
}

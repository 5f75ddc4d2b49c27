package bacnet

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// Priorities with a special treatment (clause 19.2.2).
const (
	manualLifeSafety    = 1
	automaticLifeSafety = 2
	minimumOnOff        = 6
	manualOperator      = 8
	lowestPriority      = 16
)

// object is a BACnet object that has a context. Its device's mu guards all fields but id.
type object struct {
	id         wire.Object
	label      string
	layout     *layout
	publishers [scopeCall]devices.Publisher // cached for each scope before scopeCall

	desc               *description  // nil until it could be described
	stateNames         wire.Names    // as they were last read
	unconfirmedCommand *writeCommand // its last command, until rememberSet has seen the value
	describeDue        time.Time
	missingSince       time.Time // since when the device does not list it
	failures           int       // how often in a row describing it has failed, or it has not answered
	inconclusive       int       // descriptions in a row with an unanswered property
	unresponsive       bool      // its last request got no answer

	reading
	lastFullRead time.Time // when all its properties were last read
	verified     time.Time // the same, or zero if they may have changed since
	confirmed    time.Time // when its value was last read or notified
	stale        bool      // confirmed is too long ago
	firstRead    time.Time // in this session
	cov          subscription
	trust        covTrust
	published    published
}

// reading is the last known state of an object.
type reading struct {
	client.Arrival
	value model.Value
	health
	valueProblem, healthProblem problem
	redefined                   bool // its unit or scale is no longer that of its description

	slots        *slots // nil if the priority array could not be read
	slotsSeq     uint64
	defaultValue model.Value
	week         string // encoded
	door         [len(doorNames)]string
	access       access
}

// slots is a priority array, with each value as its slotText. A priority that is not in use has an
// empty text. It is not modified.
type slots [lowestPriority + 1]string

// inControl returns the highest priority in use, 0 if none is, and -1 for nil.
func (s *slots) inControl() int {
	if s == nil {
		return -1
	}
	return max(0, slices.IndexFunc(s[:], func(text string) bool { return text != "" }))
}

func (o *object) isPending() bool { return o.desc == nil && o.valueProblem == problem{} }

func (o *object) isReadable() bool { return o.desc != nil && o.missingSince.IsZero() }

func (o *object) problem() problem {
	if o.redefined {
		return problem{model.Quality{Level: model.Bad, Reason: model.ReasonNotSet}, "its unit or scale has changed"}
	}
	return cmp.Or(o.valueProblem, o.healthProblem)
}

func (o *object) quality() model.Quality {
	if o.desc == nil {
		return o.problem().quality.Worse(model.QualityNotRead)
	}
	return o.health.quality(o.desc.role).Worse(o.problem().quality)
}

func (o *object) status() string {
	words := o.words()
	if text := o.problem().text; text != "" {
		words = append(words, text)
	}
	return cmp.Or(strings.Join(words, ", "), "ok")
}

// update applies properties that were read or notified together. It skips those for which a newer
// notification has arrived.
func (o *object) update(list []wire.Property, results []client.Result) {
	newest, tags := o.Seq, 0
	isFullRead := len(list) >= len(o.desc.reads) // only that can show that a problem has ended
	var unhealthy error
	for i, property := range list {
		r := &results[i]
		if !slices.Contains(o.desc.reads, property) || r.Seq < newest && !isNeverNotified(property) {
			continue
		}

		switch e := r.Value.At(0); property {
		case wire.PresentValue, wire.AccessEvent:
			o.updateValue(r)
		case wire.StatusFlags, wire.Reliability, wire.OutOfService:
			unhealthy = cmp.Or(unhealthy, o.updateHealth(property, r))
			if unhealthy != nil || isFullRead {
				o.healthProblem = problemOf(unhealthy)
			}
		case wire.Units, wire.OutputUnits, wire.Scale:
			o.redefined = o.redefined || r.Err == nil && !o.desc.agrees(property, e)
		case wire.PriorityArray:
			o.updateSlots(r)
		case wire.RelinquishDefault:
			o.defaultValue, _ = o.desc.valueOf(e)
		case wire.WeeklySchedule:
			o.week = ""
			if r.Err == nil {
				o.week = string(wire.Encode(r.Value...))
			}
		case wire.DoorStatus, wire.LockStatus, wire.DoorAlarmState:
			index := slices.Index(o.desc.extra, property)
			o.door[index] = nameOf(e, doorNames[index], "state")
		case wire.AccessEventCredential:
			o.access.credential = credentialOf(r.Value)
		case wire.AccessEventTag:
			tag, _ := e.Unsigned()
			o.access.torn = tags > 0 && tag != o.access.tag
			o.access.tag = tag
			tags++
		}
	}
}

// isNeverNotified reports whether a property is one that notifications say nothing about.
func isNeverNotified(property wire.Property) bool {
	switch property {
	case wire.PriorityArray, wire.RelinquishDefault, wire.WeeklySchedule, wire.DoorStatus, wire.LockStatus:
		return true
	}
	return isEssential(property) // the unit and the scale
}

// nameOf names an enumerated value, and returns "" for anything else.
func nameOf(e wire.Element, names wire.Names, prefix string) string {
	if n, ok := e.Unsigned(); ok {
		return names.Of(n, prefix)
	}
	return ""
}

// updateValue applies a result. If that has no value, the last value and its time stay.
func (o *object) updateValue(r *client.Result) {
	var value model.Value
	o.valueProblem = problemOf(r.Err)
	if r.Err == nil {
		value, o.valueProblem = o.desc.valueOf(r.Value.At(0))
	}

	o.Seq = r.Seq
	o.confirmed, o.stale = r.Time, false
	if !value.IsNone() {
		o.value, o.Time = value, r.Time
	}
	if o.firstRead.IsZero() {
		o.firstRead = r.Time
	}
}

var errWrongType = errors.New("it has the wrong type")

func (o *object) updateHealth(property wire.Property, r *client.Result) error {
	e, ok := r.Value.At(0), false
	switch property {
	case wire.Reliability:
		o.reliability, ok = e.Unsigned()
	case wire.OutOfService:
		var n float64
		n, ok = numberOf(e)
		o.outOfService = n != 0
	default:
		before := o.flags
		o.flags, ok = e.Bits()

		// When a flag is cleared, so is the property that it summarizes.
		cleared := before &^ o.flags
		if cleared&wire.FlagFault != 0 {
			o.reliability = 0
		}
		if cleared&wire.FlagOutOfService != 0 {
			o.outOfService = false
		}
	}

	if !ok {
		return fmt.Errorf("%s: %w", property, cmp.Or(r.Err, errWrongType))
	}
	return nil
}

func (o *object) updateSlots(r *client.Result) {
	if r.Seq < o.slotsSeq {
		return // a write has read it since
	}
	o.slotsSeq = r.Seq
	if r.Err != nil || len(r.Value) != lowestPriority {
		o.slots = nil
		return
	}

	var now slots
	for i, e := range r.Value {
		now[i+1] = o.desc.slotText(e)
	}
	if o.slots == nil || *o.slots != now {
		o.slots = new(now)
	}
}

// slotText returns a text that identifies the value in a slot, regardless of the names of the states.
// It is empty for a free slot.
func (d *description) slotText(e wire.Element) string {
	if e.Class == wire.Constructed { // older revisions wrap the types that they did not list
		e = e.List.At(0)
	}
	if e.Is(wire.TagNull) {
		return ""
	}
	if v, _ := d.valueOf(e); !v.IsNone() {
		return cmp.Or(v.String(), `""`)
	}
	return cmp.Or(e.String(), "?")
}

// formatSlot returns the text of a slot as users read it.
func (d *description) formatSlot(text string) string {
	if v, err := model.ParseText(d.value, text); err == nil {
		return d.format(v)
	}
	return text
}

package bacnet

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/internal/text/charset"
	"banyan/internal/text/clip"
	"banyan/model"
)

// description holds the properties of an object that rarely change. It is not modified.
type description struct {
	*objectType
	shape
	limits
	encoding    charset.Encoding
	undecodable bool // one of its texts is not valid in that encoding
	name, text  string
	names       wire.Names // of its states
	namesUnread error      // why the state names could not be read, or nil
	stateCount  uint64     // of a multi-state object, or 0
	scale       float64
	increment   float64 // a smaller change is not reported; negative if that is not known

	// reads are the changing properties that the object has. The first quickCount of them are read at
	// every poll, even if each property takes a request of its own.
	reads      []wire.Property
	quickCount int
}

// properties are the results for one object.
type properties map[wire.Property]client.Result

func byProperty(refs []client.Ref, results []client.Result) properties {
	p := make(properties, len(refs))
	for i, ref := range refs {
		p[ref.Property] = results[i]
	}
	return p
}

func (p properties) first(property wire.Property) wire.Element { return p[property].Value.At(0) }

func (p properties) text(property wire.Property, encoding charset.Encoding) string {
	return textOf(p.first(property), encoding)
}

// hasUndecodable reports whether one of the properties has a text that is not valid in its encoding.
func (p properties) hasUndecodable(encoding charset.Encoding) bool {
	for property, result := range p {
		if property == wire.PresentValue || property == wire.PriorityArray { // they change; see valueOf
			continue
		}
		for _, e := range result.Value {
			if _, _, valid := e.TextIn(encoding); !valid {
				return true
			}
		}
	}
	return false
}

// maxText is the length of the longest text that history records.
const maxText = 1024

// textOf returns a name or a message. If it is too long, it is cut and ends with an ellipsis.
func textOf(e wire.Element, encoding charset.Encoding) string {
	text, _, _ := e.TextIn(encoding)
	return clip.Marked(text, maxText, "…")
}

// isMissingProperty reports whether an error says that an object has no such property. Devices differ
// in how they say it.
func isMissingProperty(err error) bool {
	refusal, refused := errors.AsType[wire.Refusal](err)
	unspecific := refusal.Type == wire.Reject || refusal == wire.Refusal{Type: wire.Error}
	return refused && (unspecific || client.IsAny(err, wire.ErrUnknownProperty, wire.ErrUnknownObject, wire.ErrReadDenied, wire.ErrOptional))
}

// essentials are the properties that give a number its meaning. Polls read them too, since they can
// change without a new database revision.
var essentials = []wire.Property{wire.Units, wire.OutputUnits, wire.Scale}

func isEssential(p wire.Property) bool { return slices.Contains(essentials, p) }

// agrees reports whether an essential property is as it was described.
func (d *description) agrees(property wire.Property, e wire.Element) bool {
	if property == wire.Scale {
		scale, _ := scaleOf(e)
		return scale == d.scale
	}
	return unitOf(e) == d.unit
}

func unitOf(e wire.Element) string {
	if code, given := e.Unsigned(); given {
		return wire.UnitSymbols.Of(min(code, math.MaxUint16), "unit")
	}
	return ""
}

// pollProperties returns the properties of a type that polls read, and how many of them, from the
// start, are read at every poll.
func pollProperties(typ wire.Type) (all []wire.Property, quick int) {
	t := objectTypes[typ]
	if typ == wire.AccessPoint {
		all = append(all, wire.AccessEventTag) // also read last, to tell whether all is of one event
	}
	all = append(append(all, valueProperty(typ), wire.StatusFlags), t.extra...)
	quick = len(all)

	all = append(all, wire.Reliability, wire.OutOfService)
	all = append(all, slices.DeleteFunc(slices.Clone(t.static), func(p wire.Property) bool { return !isEssential(p) })...)
	if t.role >= settable {
		all = append(all, wire.PriorityArray, wire.RelinquishDefault)
	}
	if typ == wire.Schedule {
		all = append(all, wire.WeeklySchedule)
	}
	return all, quick
}

// describeProperties returns the properties that describe needs.
func describeProperties(typ wire.Type) []wire.Property {
	all, _ := pollProperties(typ)
	static := slices.DeleteFunc(slices.Clone(objectTypes[typ].static), isEssential)
	return slices.Concat(all, []wire.Property{wire.ObjectName, wire.Description}, static, limitProperties(typ))
}

// describe builds an object's description from its properties. It fails if they are not enough to
// show the value correctly.
func describe(id wire.Object, p properties, encoding charset.Encoding) (*description, error) {
	if err := p[wire.ObjectName].Err; client.IsBusy(err) || err != nil && p[valueProperty(id.Type())].Err != nil {
		return nil, err
	}
	for _, essential := range essentials {
		if err := p[essential].Err; err != nil && !isMissingProperty(err) {
			return nil, fmt.Errorf("%s: %w", essential, err)
		}
	}

	d := &description{objectType: objectTypes[id.Type()], shape: shape{typ: id.Type()}, encoding: encoding}
	d.name, d.text = p.text(wire.ObjectName, encoding), p.text(wire.Description, encoding)
	d.undecodable = p.hasUndecodable(encoding)
	d.chooseReads(p)
	d.nameStates(p)
	d.limits = limitsOf(p)
	d.unit = cmp.Or(d.fixedUnit, unitOf(p.first(wire.Units)), unitOf(p.first(wire.OutputUnits)))

	increment, given := numberOf(p.first(wire.COVIncrement))
	d.increment = increment
	if !given && slices.Contains(d.static, wire.COVIncrement) {
		d.increment = -1
	}

	var err error
	d.scale, err = scaleOf(p.first(wire.Scale))
	return d, err
}

// chooseReads sets the properties that polls read, leaving out those that the object does not have.
func (d *description) chooseReads(p properties) {
	all, quick := pollProperties(d.typ)
	for i, property := range all {
		err := p[property].Err
		absent := isMissingProperty(err) || property != wire.StatusFlags && errors.Is(err, client.ErrSilent)
		if absent && property != valueProperty(d.typ) {
			continue
		}

		d.reads = append(d.reads, property)
		if i < quick {
			d.quickCount++
		}
	}

	if !slices.Contains(d.reads, wire.StatusFlags) {
		d.quickCount = len(d.reads) // nothing would announce a fault
	}
	d.commandable = d.role == output || slices.Contains(d.reads, wire.PriorityArray)
}

func (d *description) nameStates(p properties) {
	for _, property := range []wire.Property{wire.InactiveText, wire.ActiveText, wire.StateText} {
		if err := p[property].Err; err != nil && !isMissingProperty(err) {
			d.namesUnread = err
		}
	}

	switch {
	case d.value == model.TypeBool:
		d.names = wire.Names{0: cmp.Or(d.stateName(p.first(wire.InactiveText)), "inactive"), 1: cmp.Or(d.stateName(p.first(wire.ActiveText)), "active")}
	case !d.isMultiState():
		d.names = d.states
	default:
		d.stateCount, _ = p.first(wire.NumberOfStates).Unsigned()
		d.names = wire.Names{}
		if p[wire.StateText].Err != nil {
			return // a part of the array would give states the wrong names
		}
		for i, e := range p[wire.StateText].Value {
			if text := d.stateName(e); text != "" {
				d.names[uint64(i+1)] = text
			}
		}
	}
}

// stateName returns the name of a state, or "" if it cannot be decoded: such names look alike.
func (d *description) stateName(e wire.Element) string {
	if _, _, valid := e.TextIn(d.encoding); !valid {
		return ""
	}
	return textOf(e, d.encoding)
}

// scaleOf reads an accumulator's scale: a factor, or a power of ten.
func scaleOf(e wire.Element) (float64, error) {
	scale, ok := e.Float()
	if exponent, isInteger := e.Signed(); isInteger && !e.IsField(0) {
		scale = math.Pow10(int(max(min(exponent, 400), -400)))
		ok = true
	}

	switch {
	case e.Class == wire.Absent:
		return 1, nil
	case !ok || scale == 0 || !isFinite(scale):
		return 0, fmt.Errorf("its scale %s is not usable", e)
	}
	return scale, nil
}

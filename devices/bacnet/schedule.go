package bacnet

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// schedule is a schedule object, as it was just read.
type schedule struct {
	id           wire.Object
	week         week
	defaultValue wire.Element // its Schedule_Default
	tag          byte         // the data type of its values; null if that is not known

	targets      []target
	targetsKnown bool
	priority     int // 0 if it cannot be read
}

// target is a property that a schedule writes.
type target struct {
	device   wire.Object // zero for the schedule's own
	object   wire.Object
	property wire.Property
	desc     *description // if it is the present value of an object that is shown
}

func (t target) String() string {
	text := t.object.String()
	if t.property != wire.PresentValue {
		text += ":" + t.property.String()
	}
	if t.device != 0 {
		text += " of " + t.device.String()
	}
	return text
}

// readWeek reads the weekly schedule, day by day if the week does not fit into an answer.
func (s *session) readWeek(ctx context.Context, id wire.Object) (week, error) {
	conn := s.Conn
	conn.Probing = true // it gets all attempts, even after a write that got no answer
	reader := client.Reader{Conn: &conn}
	results, err := reader.All(ctx, client.Refs(id, wire.WeeklySchedule))
	if err != nil {
		return week{}, s.classify(err)
	}

	w, ok := weekOf(results[0].Value)
	switch err := results[0].Err; {
	case isMissingProperty(err):
		return w, model.Errorf(model.KindUnsupported, "the object has no weekly schedule: %v", err)
	case err != nil:
		return w, model.Errorf(model.KindUnavailable, "the weekly schedule cannot be read: %v", err)
	case !ok:
		return w, model.Errorf(model.KindUnsupported, "the weekly schedule does not have seven days of times and values")
	}
	return w, nil
}

// readSchedule reads a schedule afresh, since another workstation may have given it other targets.
func (d *device) readSchedule(ctx context.Context, out publisher, s *session, id wire.Object) (*schedule, error) {
	refs := client.Refs(id, wire.PresentValue, wire.ScheduleDefault, wire.PriorityForWriting, wire.ObjectPropertyReferences)
	results, err := s.textReader.All(ctx, refs)
	if err != nil {
		return nil, s.classify(err)
	}

	p := byProperty(refs, results)
	sch := &schedule{id: id, defaultValue: p.first(wire.ScheduleDefault)}
	if priority, _ := p.first(wire.PriorityForWriting).Unsigned(); priority <= lowestPriority {
		sch.priority = int(priority)
	}
	if list := p[wire.ObjectPropertyReferences]; list.Err == nil {
		sch.targets, sch.targetsKnown = s.targetsOf(list.Value)
	}
	d.describeTargets(ctx, out, sch.targets)

	if sch.week, err = s.readWeek(ctx, id); err != nil { // last, so that a write follows it closely
		return nil, err
	}
	sch.tag = sch.dataType(p.first(wire.PresentValue))
	return sch, nil
}

func (s *session) targetsOf(references wire.List) (targets []target, known bool) {
	for _, reference := range references.Split(0) {
		object, isObject := reference.Field(0).Object()
		property, isProperty := reference.Field(1).Unsigned()
		device, isDevice := reference.Field(3).Object()
		inOwn := reference.Field(3).Class == wire.Absent
		switch namesDevice := isDevice && device.Type() == wire.Device; {
		case !isObject || !isProperty, !inOwn && !namesDevice:
			return nil, false
		case object.Instance() == wire.AnyInstance: // an unused entry
			continue
		case inOwn || s.isOwn(device):
			device = 0
		}
		targets = append(targets, target{device: device, object: object, property: wire.Property(property)})
	}
	return targets, true
}

// describeTargets attaches descriptions to the targets. It describes the first one anew, since the names
// of the schedule's states come from it.
func (d *device) describeTargets(ctx context.Context, out publisher, targets []target) {
	named := false
	for i, t := range targets {
		if t.device != 0 || t.property != wire.PresentValue || !d.shows(t.object) {
			continue
		}
		if !named && d.describeNow(ctx, out, t.object) != nil {
			continue
		}
		d.locked(func() {
			if o := d.objects[t.object]; o != nil && o.desc != nil {
				targets[i].desc, named = o.desc, true
			}
		})
	}
}

// dataType returns the type of the entries or, if all are null, that of the default, a target or the
// present value.
func (sch *schedule) dataType(present wire.Element) byte {
	isValue := func(e wire.Element) bool { return e.Class == wire.Application && e.Tag != wire.TagNull }
	var tags []byte
	for entry := range slices.Chunk(slices.Concat(sch.week[:]...), 2) {
		if isValue(entry[1]) {
			tags = append(tags, entry[1].Tag)
		}
	}

	switch tags = slices.Compact(tags); {
	case len(tags) == 1:
		return tags[0]
	case len(tags) > 1:
	case isValue(sch.defaultValue):
		return sch.defaultValue.Tag
	case sch.targetDescription().tag != wire.TagNull:
		return sch.targetDescription().tag
	case isValue(present):
		return present.Tag
	}
	return wire.TagNull
}

// targetDescription returns the description that gives the values their unit and state names. It may
// be empty.
func (sch *schedule) targetDescription() *description {
	for _, t := range sch.targets {
		if t.desc != nil {
			return t.desc
		}
	}
	return &description{objectType: &objectType{}}
}

// parseValue takes a value of the schedule's type, or the name of a state.
func (sch *schedule) parseValue(text string) (wire.Element, error) {
	isNumber := strings.Trim(text, "0123456789") == "" // a state may be called "1" without being state 1
	if state, err := sch.targetDescription().stateNamed(text); err == nil && !isNumber {
		text = fmt.Sprint(state.Bits())
	}
	e, ok := parseAs(sch.tag, text)
	if !ok {
		return e, fmt.Errorf("%.40q is neither a value of the schedule's type, %s, nor the name of a state", text, scheduleTypes[sch.tag])
	}

	for _, t := range sch.targets {
		if t.desc == nil {
			continue
		}
		if _, invalid := t.desc.valueOf(e); invalid != (problem{}) {
			return e, fmt.Errorf("%s cannot take %s: %s", t, e, invalid.text)
		}
	}
	return e, nil
}

// showSchedule is the function read_week.
func (d *device) showSchedule(ctx context.Context, out publisher, s *session, o *object) ([]model.Argument, error) {
	sch, err := d.readSchedule(ctx, out, s, o.id)
	if err != nil {
		return nil, err
	}

	var results []model.Argument
	add := func(name string, value model.Value) {
		results = append(results, model.Argument{Name: name, Value: value})
	}
	for i, day := range sch.week {
		add(dayNames[i], model.String(dayText(day)))
	}
	add("revision", model.String(sch.week.revision()))
	add("type", model.String(scheduleTypes[sch.tag]))
	add("default", model.String(sch.defaultValue.String()))
	add("targets", model.String(sch.targetsText()))
	add("priority", model.Int64(int64(sch.priority)))
	add("unit", model.String(sch.targetDescription().unit))
	add("states", sch.statesTable())

	refusal := ""
	if err := d.checkSchedule(sch); err != nil {
		refusal = err.Detail + "; " + err.Remedy
	}
	add("refusal", model.String(refusal))
	return results, nil
}

func (sch *schedule) targetsText() string {
	if !sch.targetsKnown {
		return "unknown"
	}
	var texts []string
	for _, t := range sch.targets {
		texts = append(texts, t.String())
	}
	return strings.Join(texts, ", ")
}

// statesTable has the states of the first target, with values as dayText shows them.
func (sch *schedule) statesTable() model.Value {
	table := &model.Table{Columns: columns(model.TypeString, "value", "text")}
	if states := sch.targetDescription().statesTable(); !states.IsNone() {
		for _, row := range states.Table().Rows {
			if e, ok := parseAs(sch.tag, fmt.Sprint(row[0].Bits())); ok {
				table.Rows = append(table.Rows, []model.Value{model.String(e.String()), row[1]})
			}
		}
	}
	return model.TableValue(table)
}

package bacnet

import (
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// KindObject is the kind of the contexts below a device.
const KindObject = "bacnet.object"

// The variables that an object can have.
const (
	objectValue = iota
	objectText
	objectStatus
	objectOverridden
	objectUpdates
	objectDescription
	objectStates
	objectPriority
	objectPriorities
	objectWeek
	objectDoor // this and the next two are in the order of doorNames
	objectLock
	objectDoorAlarm
)

var objectVariables = [...]model.Variable{
	objectValue:       variable("value", model.TypeNone, "The present value."),
	objectText:        variable("text", model.TypeString, "The name of the present state."),
	objectStatus:      variable("status", model.TypeString, "ok, or any of alarm, fault, overridden and out-of-service; or why the object cannot be read."),
	objectOverridden:  variable("overridden", model.TypeBool, "Whether the device flags it as overridden, or a manual priority or a timed override controls it."),
	objectUpdates:     variable("updates", model.TypeString, "cov if the device reports its changes, otherwise polled."),
	objectDescription: variable("description", model.TypeString, "The device's description of it."),
	objectStates:      variable("states", model.TypeTable, "The value and the name of each state."),
	objectPriority:    variable("priority", model.TypeInt64, "The priority in control, from 1 (highest) to 16, or 0 for the default."),
	objectPriorities:  variable("priorities", model.TypeTable, "The priorities in use, with their values and end times."),
	objectWeek:        variable("week", model.TypeTable, "The weekly schedule, in the device's time and without exceptions."),
	objectDoor:        variable("door", model.TypeString, "The door's position."),
	objectLock:        variable("lock", model.TypeString, "The state of its lock."),
	objectDoorAlarm:   variable("door_alarm", model.TypeString, "Its alarm state, such as forced-open."),
}

// shape is all that an object's schema depends on. Names and texts are values instead, so that
// thousands of objects share a few schemas.
type shape struct {
	typ         wire.Type
	unit        string
	commandable bool
}

// layout is a schema, with the index in it of each of objectVariables, or -1 for one that it lacks.
type layout struct {
	schema *model.Schema
	index  [len(objectVariables)]int
}

func newLayout(schema *model.Schema) *layout {
	l := &layout{schema: schema}
	for i := range objectVariables {
		l.index[i] = schema.VariableIndex(objectVariables[i].Name)
	}
	return l
}

func (dr *Driver) layoutOf(s shape) *layout {
	known, there := dr.layouts.Load(s)
	if !there {
		known, _ = dr.layouts.LoadOrStore(s, newLayout(s.schema()))
	}
	return known.(*layout)
}

func (s shape) schema() *model.Schema {
	t := objectTypes[s.typ]
	out := &model.Schema{Kind: KindObject, Description: "A BACnet object of the type " + s.typ.String() + ".", Events: []model.EventType{eventNotification}}

	for i, v := range objectVariables {
		if i == objectValue {
			v.Type, v.Unit = t.value, s.unit
		}
		if i <= objectText && t.role >= settable {
			v.Writable, v.Right = true, model.RightOperate
		}
		if s.has(i) {
			out.Variables = append(out.Variables, v)
		}
	}

	if s.commandable {
		out.Functions = s.functions()
		out.Events = append(out.Events, eventOverrideEnded)
	}
	if t.role >= settable {
		out.Functions = append(out.Functions, s.previewFunction())
		out.Events = append(out.Events, eventSetLost)
	}
	out.Functions = append(out.Functions, s.configureFunctions()...)
	switch s.typ {
	case wire.AccessDoor:
		out.Events = append(out.Events, eventDoor)
	case wire.AccessPoint:
		out.Events = append(out.Events, eventAccess)
	}
	out.Events = append(out.Events, eventRedefined)
	return out
}

func (s shape) has(variable int) bool {
	switch variable {
	case objectText, objectStates:
		return objectTypes[s.typ].hasStates()
	case objectPriority, objectPriorities:
		return s.commandable
	case objectWeek:
		return s.typ == wire.Schedule
	case objectDoor, objectLock, objectDoorAlarm:
		return s.typ == wire.AccessDoor
	}
	return true
}

func (s shape) functions() []model.Function {
	t := objectTypes[s.typ]
	priority := optional("priority", model.TypeInt64, "1 (highest) to 16. The default is the device's write_priority.")
	results := []model.Field{
		field("value", model.TypeString, "The present value afterwards, as text."),
		field("priority", model.TypeInt64, "The priority now in control; 0 for the default, and -1 if that could not be read."),
		field("note", model.TypeString, "What has happened."),
	}

	what := []model.Field{{Name: "value", Type: t.value, Unit: s.unit, Optional: t.hasStates(), Description: "The value to write."}}
	if t.hasStates() {
		what = append(what, optional("text", model.TypeString, "Instead of value: the name of a state."))
	}
	return []model.Function{
		{
			Name: "write", Right: model.RightOperate, Description: "Writes a value at a priority, until it is released or its end time comes.",
			Parameters: append(what, priority,
				optional("for", model.TypeDuration, "How long until the node puts back what it replaced, or releases it."),
				optional("until", model.TypeTime, "Instead of for: when it ends.")),
			Results: append(results,
				field("hidden", model.TypeBool, "Whether a higher priority keeps the value from taking effect."),
				field("doubtful", model.TypeBool, "Whether it may have no effect, for that or another reason in note.")),
		},
		{Name: "release", Right: model.RightOperate, Description: "Releases a priority.", Parameters: []model.Field{priority}, Results: results},
	}
}

// columns declares the columns of a table that all have one type.
func columns(t model.Type, names ...string) []model.Column {
	list := make([]model.Column, len(names))
	for i, name := range names {
		list[i] = model.Column{Name: name, Type: t}
	}
	return list
}

package bacnet

import (
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// role says whether and how objects are written.
type role uint8

const (
	readOnly role = iota
	input         // read-only, and follows a sensor unless it is overridden
	settable      // commandable if it has a priority array
	output        // always commandable
)

// objectType says how the objects of a BACnet type are mapped to contexts.
type objectType struct {
	value model.Type
	role  role
	tag   byte // of a value that is written

	static []wire.Property // read with the name and the description
	extra  []wire.Property // read at every poll, with or without a subscription
	states wire.Names      // if the standard defines them
	noCOV  bool

	fixedUnit string
}

var (
	analogProperties     = []wire.Property{wire.Units, wire.COVIncrement}
	binaryProperties     = []wire.Property{wire.InactiveText, wire.ActiveText}
	multiStateProperties = []wire.Property{wire.NumberOfStates, wire.StateText}
)

var objectTypes = map[wire.Type]*objectType{
	wire.AnalogInput:      {value: model.TypeFloat64, role: input, static: analogProperties},
	wire.AnalogOutput:     {value: model.TypeFloat64, role: output, tag: wire.TagReal, static: analogProperties},
	wire.AnalogValue:      {value: model.TypeFloat64, role: settable, tag: wire.TagReal, static: analogProperties},
	wire.LargeAnalogValue: {value: model.TypeFloat64, role: settable, tag: wire.TagDouble, static: analogProperties},
	wire.Loop:             {value: model.TypeFloat64, static: []wire.Property{wire.OutputUnits, wire.COVIncrement}},
	wire.PulseConverter:   {value: model.TypeFloat64, role: input, static: analogProperties},
	wire.Accumulator:      {value: model.TypeFloat64, role: input, static: []wire.Property{wire.Units, wire.Scale}, noCOV: true},
	wire.Schedule:         {value: model.TypeFloat64, noCOV: true},

	wire.BinaryInput:  {value: model.TypeBool, role: input, static: binaryProperties},
	wire.BinaryOutput: {value: model.TypeBool, role: output, tag: wire.TagEnum, static: binaryProperties},
	wire.BinaryValue:  {value: model.TypeBool, role: settable, tag: wire.TagEnum, static: binaryProperties},
	wire.Calendar:     {value: model.TypeBool, noCOV: true},

	wire.MultiStateInput:  {value: model.TypeInt64, role: input, static: multiStateProperties},
	wire.MultiStateOutput: {value: model.TypeInt64, role: output, tag: wire.TagUnsigned, static: multiStateProperties},
	wire.MultiStateValue:  {value: model.TypeInt64, role: settable, tag: wire.TagUnsigned, static: multiStateProperties},

	wire.IntegerValue:         {value: model.TypeInt64, role: settable, tag: wire.TagSigned, static: analogProperties},
	wire.PositiveIntegerValue: {value: model.TypeInt64, role: settable, tag: wire.TagUnsigned, static: analogProperties},
	wire.CharacterstringValue: {value: model.TypeString, role: settable, tag: wire.TagText},

	wire.LightingOutput:       {value: model.TypeFloat64, role: output, tag: wire.TagReal, static: []wire.Property{wire.COVIncrement}, fixedUnit: "%"},
	wire.BinaryLightingOutput: {value: model.TypeBool, role: output, tag: wire.TagEnum},

	wire.LifeSafetyPoint: {value: model.TypeInt64, role: input, states: wire.LifeSafetyStates},
	wire.LifeSafetyZone:  {value: model.TypeInt64, role: input, states: wire.LifeSafetyStates},
	wire.AccessDoor: {
		value: model.TypeInt64, role: output, tag: wire.TagEnum, states: wire.DoorValues,
		extra: []wire.Property{wire.DoorStatus, wire.LockStatus, wire.DoorAlarmState},
	},
	wire.AccessPoint: {
		value: model.TypeInt64, states: wire.AccessEvents,
		extra: []wire.Property{wire.AccessEventCredential, wire.AccessEventTag},
	},
}

// doorNames are the names for the extra properties of a door, in their order.
var doorNames = [...]wire.Names{wire.DoorStatuses, wire.LockStatuses, wire.DoorAlarmStates}

func valueProperty(t wire.Type) wire.Property {
	if t == wire.AccessPoint {
		return wire.AccessEvent
	}
	return wire.PresentValue
}

func (t *objectType) isMultiState() bool {
	return len(t.static) > 0 && t.static[0] == wire.NumberOfStates
}

func (t *objectType) hasStates() bool {
	return t.states != nil || t.value == model.TypeBool || t.isMultiState()
}

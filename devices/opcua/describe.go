package opcua

import (
	"cmp"
	"context"

	"banyan/devices/internal/mapping"
	"banyan/model"

	"github.com/gopcua/opcua/ua"
)

const (
	maxUnitBytes = 24
	rankScalar   = -1 // a lower ValueRank allows a scalar or an array
)

// describe reads the type, the access level and the unit of each variable. Structures get no type.
func (d *discovery) describe(ctx context.Context) error {
	columns, err := d.session.attributes(ctx, nodesOf(d.items), ua.AttributeIDDataType, ua.AttributeIDValueRank, ua.AttributeIDUserAccessLevel)
	if err != nil {
		return err
	}
	for i, it := range d.items {
		it.declare(columns[0][i], columns[1][i], columns[2][i])
	}

	// Values are read only where needed: a gateway may have to fetch each from a slow device.
	undecided := filter(d.items, func(it *item) bool { return it.typing == typedByDefault })
	values, err := d.session.attribute(ctx, ua.AttributeIDValue, nodesOf(undecided)...)
	if err != nil {
		return err
	}
	for i, it := range undecided {
		if contentOf(values[i]) != nil {
			it.typing = typedByValue
			it.setType(values[i].Value.Type(), values[i].Value.Has(ua.VariantArrayValues))
		}
	}

	return d.session.readUnits(ctx, d.items, func(it *item, unit string) { it.point.Unit = unit })
}

func (it *item) declare(dataType, valueRank, accessLevel *ua.DataValue) {
	if level, _ := contentOf(accessLevel).(uint8); ua.AccessLevelType(level)&ua.AccessLevelTypeCurrentWrite != 0 {
		it.point.Writable = true
		it.point.Right = model.RightConfigure // a strong right, since nobody has reviewed what the variable controls
	}

	builtin := builtinOf(dataType, nil)
	rank, ranked := contentOf(valueRank).(int32)
	it.typing = typedByDataType
	if builtin == ua.TypeIDNull || rank < rankScalar {
		it.typing = typedByDefault
	}
	it.setType(cmp.Or(builtin, ua.TypeIDString), ranked && rank > rankScalar)
}

func (it *item) setType(builtin ua.TypeID, array bool) {
	it.point.Type = typeOf(builtin, array)
	if array {
		it.point = pointOf(model.Variable{Type: it.point.Type, Description: it.point.Description})
	}
}

func isStructure(it *item) bool { return it.point.Type == model.TypeNone }

// readUnits reports the unit of each item that has the property.
func (s *session) readUnits(ctx context.Context, items []*item, report func(*item, string)) error {
	items = filter(items, func(it *item) bool { return it.unitNode != nil })
	nodes := make([]*ua.NodeID, len(items))
	for i, it := range items {
		nodes[i] = it.unitNode
	}

	values, err := s.attribute(ctx, ua.AttributeIDValue, nodes...)
	for i, value := range values {
		report(items[i], unitOf(value))
	}
	return err
}

func unitOf(value *ua.DataValue) string {
	if wrapped, ok := contentOf(value).(*ua.ExtensionObject); ok {
		if unit, ok := wrapped.Value.(*ua.EUInformation); ok && unit.DisplayName != nil && len(unit.DisplayName.Text) <= maxUnitBytes {
			return mapping.Clip(unit.DisplayName.Text)
		}
	}
	return ""
}

// typeOf returns the variable type for an OPC UA built-in type, or TypeNone if it cannot be shown.
func typeOf(builtin ua.TypeID, array bool) model.Type {
	switch {
	case builtin > ua.TypeIDLocalizedText && builtin != ua.TypeIDVariant:
		return model.TypeNone
	case array:
		return model.TypeString // as JSON
	case builtin == ua.TypeIDBoolean:
		return model.TypeBool
	case builtin >= ua.TypeIDSByte && builtin <= ua.TypeIDUint64:
		return model.TypeInt64
	case builtin == ua.TypeIDFloat, builtin == ua.TypeIDDouble:
		return model.TypeFloat64
	case builtin == ua.TypeIDDateTime:
		return model.TypeTime
	case builtin == ua.TypeIDByteString:
		return model.TypeBytes
	}
	return model.TypeString
}

// builtinOf finds how a variable is encoded. Types that are derived from a built-in one, such as
// enumerations and durations, show it in their value.
func builtinOf(dataType, value *ua.DataValue) ua.TypeID {
	node, ok := contentOf(dataType).(*ua.NodeID)
	standard := ok && node.Namespace() == 0
	switch {
	case standard && node.IntID() >= 1 && node.IntID() <= uint32(ua.TypeIDExtensionObject):
		return ua.TypeID(node.IntID())
	case contentOf(value) != nil:
		return value.Value.Type()
	}
	return ua.TypeIDNull
}

package client

import (
	"context"
	"errors"

	"banyan/internal/bacnet/wire"
)

// Ref names a property, or one element of an array. Element 0 is the array's length.
type Ref struct {
	Object   wire.Object
	Property wire.Property
	Index    uint32
	Indexed  bool
}

// Refs names several properties of an object.
func Refs(object wire.Object, properties ...wire.Property) []Ref {
	refs := make([]Ref, len(properties))
	for i, property := range properties {
		refs[i] = Ref{Object: object, Property: property}
	}
	return refs
}

// At names an element.
func (r Ref) At(index uint32) Ref { return Ref{r.Object, r.Property, index, true} }

// fields returns the property with a context tag, and any index with the next.
func (r Ref) fields(tag byte) wire.List {
	fields := wire.List{wire.Enum(uint64(r.Property)).In(tag), {}}
	if r.Indexed {
		fields[1] = wire.Unsigned(uint64(r.Index)).In(tag + 1)
	}
	return fields
}

// With returns the parameters of a service that begins with an object and a property.
func (r Ref) With(rest ...wire.Element) wire.List {
	return append(append(wire.List{wire.ID(r.Object).In(0)}, r.fields(1)...), rest...)
}

// isIn reports whether an answer names this property at a tag, and does not name another index.
func (r Ref) isIn(answer wire.List, tag byte) bool {
	property, _ := answer.Field(tag).Unsigned()
	index, indexed := answer.Field(tag + 1).Unsigned()
	otherIndex := indexed && r.Indexed && index != uint64(r.Index)
	return property == uint64(r.Property) && !otherIndex
}

// Get reads a property with ReadProperty.
func (c *Conn) Get(ctx context.Context, ref Ref) Result {
	result := c.Request(ctx, wire.ReadProperty, ref.With()...)
	if result.Err != nil {
		return result
	}

	answer := result.Value
	result.Value = nil
	switch object, _ := answer.Field(0).Object(); {
	case !ref.isIn(answer, 1), answer.Field(3).Class != wire.Constructed:
		result.Err = c.Mismatch()
	case object != ref.Object && ref.Object.Instance() != wire.AnyInstance:
		result.Err = wire.ErrUnknownObject // some devices answer for their own instance, whichever is asked
	default:
		result.Value = answer.Field(3).List
	}
	return result
}

// Ping checks that the device is at its address.
func (c *Conn) Ping(ctx context.Context) error {
	switch err := c.Get(ctx, Ref{Object: c.Device, Property: wire.ObjectName}).Err; {
	case errors.Is(err, wire.ErrUnknownObject):
		return ErrWrongDevice
	case IsAny(err, wire.ErrNoSegmentation, wire.ErrOverflow, wire.ErrUnknownProperty):
		return nil
	default:
		return err
	}
}

// GetMultiple reads properties with one ReadPropertyMultiple, into as many results.
func (c *Conn) GetMultiple(ctx context.Context, refs []Ref, results []Result) error {
	var request wire.List
	for i, ref := range refs {
		if i == 0 || refs[i-1].Object != ref.Object {
			request = append(request, wire.ID(ref.Object).In(0), wire.Group(1))
		}
		last := &request[len(request)-1]
		last.List = append(last.List, ref.fields(0)...)
	}

	whole := c.Request(ctx, wire.ReadPropertyMultiple, request...)
	if whole.Err != nil {
		return whole.Err
	}

	next := 0
	for _, answer := range whole.Value.Split(0) {
		object, _ := answer.Field(0).Object()
		for _, record := range answer.Field(1).List.Split(2) {
			if next == len(refs) || refs[next].Object != object || !refs[next].isIn(record, 2) {
				return c.Mismatch()
			}

			value := record.Field(4)
			results[next] = Result{Value: value.List, Arrival: whole.Arrival}
			if value.Class != wire.Constructed {
				results[next].Err = record.Field(5).List.Refusal()
			}
			next++
		}
	}
	if next < len(refs) {
		return c.Mismatch()
	}
	return nil
}

package router

import (
	"cmp"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/proto/modelv1"
	"banyan/server/internal/core/controller"
)

// RequestWire encodes a request with paths relative to base.
func RequestWire(q *Request, base model.Path, outward func(model.Value) model.Value) (*linkv1.ExecuteRequest, error) {
	below, _ := base.Below(q.Path)
	request := &linkv1.ExecuteRequest{Id: q.ID[:], Path: below.String(), Confirm: q.Confirm}
	switch q.Op {
	case controller.OpSet:
		request.Operation = &linkv1.ExecuteRequest_Set{Set: &linkv1.SetOperation{
			Name: q.Name, Value: proto.FromValue(outward(q.Value)), Expected: proto.FromPosition(q.Expected),
		}}
	case controller.OpCall:
		request.Operation = &linkv1.ExecuteRequest_Call{Call: &linkv1.CallOperation{
			Function: q.Name, Arguments: proto.FromArguments(RelocateAll(q.Arguments, outward)),
		}}
	case controller.OpCreate:
		request.Operation = &linkv1.ExecuteRequest_Create{Create: &linkv1.CreateOperation{
			Kind: q.Kind, Label: q.Label, Settings: proto.FromArguments(RelocateAll(q.Arguments, outward)),
		}}
	case controller.OpRemove:
		request.Operation = &linkv1.ExecuteRequest_Remove{Remove: &linkv1.RemoveOperation{Expected: proto.FromPosition(q.Expected), Below: q.Below}}
	case controller.OpApply:
		apply, err := fromEdits(q, base, outward)
		if err != nil {
			return nil, err
		}
		request.Operation = &linkv1.ExecuteRequest_Apply{Apply: apply}
		request.Document = q.Document
	}
	request.ProtoReflect().SetUnknown(q.extra)
	return request, nil
}

// FromCreated encodes the ID of a new context for a response; nil if there is none.
func FromCreated(id model.ContextID) *modelv1.ContextId {
	if id.IsZero() {
		return nil
	}
	return proto.FromContextID(id)
}

// ToCreated decodes that ID. It is zero if nothing was created.
func ToCreated(wire *modelv1.ContextId) (model.ContextID, error) {
	if wire == nil {
		return model.ContextID{}, nil
	}
	return proto.ToContextID(wire)
}

// maxExtraBytes limits the unknown fields that are forwarded with a request, in bytes.
const maxExtraBytes = 64 << 10

// ReadRequest decodes a request whose paths are relative to root. inward translates the references
// in its values.
func ReadRequest(wire *linkv1.ExecuteRequest, root model.Path, inward func(model.Value) model.Value) (Request, error) {
	q := Request{Confirm: wire.GetConfirm()}
	below, err := model.ParsePath(wire.GetPath())
	if err != nil {
		return q, err
	}
	if q.Path, err = root.Join(below); err != nil {
		return q, err
	}
	if len(wire.GetId()) != len(q.ID) {
		return q, model.Errorf(model.KindInvalid, "a request has an ID of %d bytes, received %d", len(q.ID), len(wire.GetId()))
	}
	copy(q.ID[:], wire.GetId())
	if q.extra = wire.ProtoReflect().GetUnknown(); len(q.extra) > maxExtraBytes {
		return q, model.Errorf(model.KindExhausted, "the request has %d bytes that this version does not know, at most %d are forwarded", len(q.extra), maxExtraBytes)
	}

	// The release before wraps some operations in restricted, which changes nothing here.
	switch operation := cmp.Or(wire.GetRestricted(), wire).GetOperation().(type) {
	case *linkv1.ExecuteRequest_Set:
		q.Op = controller.OpSet
		q.Name = operation.Set.GetName()
		q.Expected = proto.ToPosition(operation.Set.GetExpected())
		if q.Value, err = proto.ToValue(operation.Set.GetValue()); err != nil {
			return q, err
		}
		q.Value = inward(q.Value)
		return q, model.CheckName(q.Name)
	case *linkv1.ExecuteRequest_Call:
		q.Op = controller.OpCall
		q.Name = operation.Call.GetFunction()
		if q.Arguments, err = proto.ToArguments(operation.Call.GetArguments()); err != nil {
			return q, err
		}
		q.Arguments = RelocateAll(q.Arguments, inward)
		return q, model.CheckName(q.Name)
	case *linkv1.ExecuteRequest_Create:
		q.Op = controller.OpCreate
		q.Kind = operation.Create.GetKind()
		q.Label = operation.Create.GetLabel()
		if q.Arguments, err = proto.ToArguments(operation.Create.GetSettings()); err != nil {
			return q, err
		}
		q.Arguments = RelocateAll(q.Arguments, inward)
		return q, model.CheckName(q.Kind)
	case *linkv1.ExecuteRequest_Remove:
		q.Op = controller.OpRemove
		q.Below = operation.Remove.GetBelow()
		q.Expected = proto.ToPosition(operation.Remove.GetExpected())
		return q, nil
	case *linkv1.ExecuteRequest_Apply:
		q.Op = controller.OpApply
		q.DryRun = operation.Apply.GetDryRun()
		q.Document = wire.GetDocument()
		if len(q.Document) > MostDocument {
			return q, LongDocument()
		}
		q.Edits, err = toEdits(operation.Apply.GetEdits(), root, inward)
		q.ListSecrets = q.asksForSecrets()
		return q, err
	default:
		return q, model.Errorf(model.KindUnsupported, "received an operation that this version does not know")
	}
}

// RelocateAll returns a copy of the arguments with move applied to each value.
func RelocateAll(arguments []model.Argument, move func(model.Value) model.Value) []model.Argument {
	moved := make([]model.Argument, len(arguments))
	for i, a := range arguments {
		moved[i] = model.Argument{Name: a.Name, Value: move(a.Value)}
	}
	return moved
}

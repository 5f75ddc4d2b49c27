package router

import (
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
)

// fromEdits encodes a batch for the owner of a mount, with paths relative to the mount point.
func fromEdits(q *Request, point model.Path, outward func(model.Value) model.Value) (*linkv1.ApplyOperation, error) {
	apply := &linkv1.ApplyOperation{DryRun: q.DryRun}
	for i := range q.Edits {
		e := &q.Edits[i]
		below, inside := point.Below(e.Path)
		if !inside {
			return nil, model.Errorf(model.KindInternal, "%s is not below %s", e.Path, point)
		}

		wire := &linkv1.Edit{Path: below.String()}
		settings := proto.FromArguments(RelocateAll(e.Settings, outward))
		switch e.Op {
		case controller.OpCreate:
			create := &linkv1.CreateOperation{Kind: e.Kind, Settings: settings}
			if e.Label != nil {
				create.Label = *e.Label
			}
			wire.Operation = &linkv1.Edit_Create{Create: create}
		case controller.OpSet:
			change := &linkv1.ChangeOperation{Settings: settings, Label: e.Label, Expected: proto.FromPosition(e.Expected)}
			wire.Operation = &linkv1.Edit_Change{Change: change}
			if e.Location != nil {
				wire.Operation = &linkv1.Edit_Locate{Locate: &linkv1.LocateOperation{Change: change, Location: proto.FromLocation(*e.Location)}}
			}
		case controller.OpMove:
			to, inside := point.Below(e.To)
			if !inside {
				return nil, otherOwner()
			}
			wire.Operation = &linkv1.Edit_Move{Move: &linkv1.MoveOperation{To: to.String(), Expected: proto.FromPosition(e.Expected), Rights: e.Rights}}
		case controller.OpRemove:
			wire.Operation = &linkv1.Edit_Remove{Remove: &linkv1.RemoveOperation{Expected: proto.FromPosition(e.Expected), Below: e.Below}}
		}
		if len(e.Tags) > 0 {
			tag := &linkv1.TagOperation{Tags: e.Tags.Encode(), Create: wire.GetCreate(), Change: wire.GetChange(), Locate: wire.GetLocate()}
			wire.Operation = &linkv1.Edit_Tag{Tag: tag}
		}
		apply.Edits = append(apply.Edits, wire)
	}
	return apply, nil
}

// toEdits decodes a peer's batch, whose paths are relative to the root of its export.
func toEdits(wire []*linkv1.Edit, root model.Path, inward func(model.Value) model.Value) ([]Edit, error) {
	if len(wire) > MaxEdits {
		return nil, TooManyEdits(len(wire))
	}
	edits := make([]Edit, len(wire))
	for i, w := range wire {
		e, err := toEdit(w, root, inward)
		if err != nil {
			return nil, &model.Error{Kind: model.KindOf(err), Edit: i + 1, Err: err}
		}
		edits[i] = e
	}
	return edits, nil
}

// toEdit decodes one edit of a peer's batch.
func toEdit(wire *linkv1.Edit, root model.Path, inward func(model.Value) model.Value) (Edit, error) {
	var e Edit
	below, err := model.ParsePath(wire.GetPath())
	if err != nil {
		return e, err
	}
	if e.Path, err = root.Join(below); err != nil {
		return e, err
	}
	if tag := wire.GetTag(); tag != nil {
		if e.Tags, err = model.ParseTags(tag.GetTags()); err != nil {
			return e, err
		}
		wire = untagged(tag)
	}

	switch operation := wire.GetOperation().(type) {
	case *linkv1.Edit_Create:
		label := operation.Create.GetLabel()
		e.Op = controller.OpCreate
		e.Kind = operation.Create.GetKind()
		e.Label = &label
		if err := model.CheckName(e.Kind); err != nil {
			return e, err
		}
		e.Settings, err = proto.ToArguments(operation.Create.GetSettings())
	case *linkv1.Edit_Change:
		err = e.changes(operation.Change)
	case *linkv1.Edit_Locate:
		location := proto.ToLocation(operation.Locate.GetLocation())
		if err := location.Check(); err != nil {
			return e, err
		}
		e.Location = &location
		err = e.changes(operation.Locate.GetChange())
	case *linkv1.Edit_Move:
		e.Op = controller.OpMove
		e.Expected = proto.ToPosition(operation.Move.GetExpected())
		e.Rights = operation.Move.GetRights()
		if e.To, err = model.ParsePath(operation.Move.GetTo()); err == nil {
			e.To, err = root.Join(e.To)
		}
	case *linkv1.Edit_Remove:
		e.Op = controller.OpRemove
		e.Expected = proto.ToPosition(operation.Remove.GetExpected())
		e.Below = operation.Remove.GetBelow()
	default:
		return e, model.Errorf(model.KindUnsupported, "received an edit that this version does not know")
	}
	e.Settings = RelocateAll(e.Settings, inward)
	return e, err
}

// untagged returns the operation that a tag operation wraps.
func untagged(tag *linkv1.TagOperation) *linkv1.Edit {
	switch {
	case tag.GetCreate() != nil:
		return &linkv1.Edit{Operation: &linkv1.Edit_Create{Create: tag.GetCreate()}}
	case tag.GetLocate() != nil:
		return &linkv1.Edit{Operation: &linkv1.Edit_Locate{Locate: tag.GetLocate()}}
	}
	return &linkv1.Edit{Operation: &linkv1.Edit_Change{Change: tag.GetChange()}}
}

// changes fills in the edit from a peer's change operation.
func (e *Edit) changes(wire *linkv1.ChangeOperation) (err error) {
	e.Op = controller.OpSet
	e.Expected = proto.ToPosition(wire.GetExpected())
	if wire != nil {
		e.Label = wire.Label
	}
	e.Settings, err = proto.ToArguments(wire.GetSettings())
	return err
}

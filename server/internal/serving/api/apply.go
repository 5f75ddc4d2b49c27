package api

import (
	"context"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

// Apply commits several edits together, or none of them.
func (a *API) Apply(ctx context.Context, q *apiv1.ApplyRequest) (*apiv1.ApplyResponse, error) {
	request := router.Request{Op: controller.OpApply, DryRun: q.GetDryRun(), Document: q.GetDocument()}
	var err error
	if request.ID, err = ParseID(q.GetId()); err != nil {
		return nil, err
	}
	if len(request.Document) > router.MostDocument {
		return nil, router.LongDocument()
	}
	if len(q.GetEdits()) > router.MaxEdits {
		return nil, router.TooManyEdits(len(q.GetEdits()))
	}
	if q.GetListSecrets() {
		return a.listSecrets(ctx, q.GetEdits())
	}
	if request.Edits, err = a.readEdits(auth.CallerOf(ctx).Principal, q.GetEdits()); err != nil {
		return nil, a.hintEdits(ctx, err, q.GetEdits())
	}
	if request.Until, request.Async, err = a.parseDeadline(q.GetUntil(), q.GetAsync()); err != nil {
		return nil, err
	}
	done, err := a.execute(ctx, auth.CallerOf(ctx).Principal, request)
	if err != nil {
		return nil, a.hintEdits(ctx, err, q.GetEdits())
	}
	return &apiv1.ApplyResponse{
		Revision: done.Revision.String(), Mirrored: done.Mirrored, Via: done.Via, Request: a.queuedInfo(ctx, &done), Warnings: done.Warnings,
	}, nil
}

// listSecrets asks the owner of the edits' contexts which of their secrets are set.
func (a *API) listSecrets(ctx context.Context, edits []*apiv1.Edit) (*apiv1.ApplyResponse, error) {
	paths := make([]model.Path, len(edits))
	for i, e := range edits {
		var err error
		if paths[i], err = model.ParsePath(e.GetPath()); err != nil {
			return nil, err
		}
	}
	done, err := a.execute(ctx, auth.CallerOf(ctx).Principal, router.SecretsRequest(paths))
	if err != nil {
		return nil, err
	}

	out := &apiv1.ApplyResponse{Mirrored: true, Secrets: map[string]bool{}}
	for at, set := range router.SecretsIn(&done, paths) {
		out.Secrets[at.String()] = set
	}
	return out, nil
}

// readEdits parses all edits, and reports the invalid ones together.
func (a *API) readEdits(who access.Principal, wire []*apiv1.Edit) ([]router.Edit, error) {
	edits := make([]router.Edit, len(wire))
	var refused []*model.Error
	for i, w := range wire {
		var err error
		if edits[i], err = a.readEdit(who, w); err == nil {
			continue
		}
		if len(refused) < router.MostRefusals {
			refused = append(refused, &model.Error{
				Kind: model.KindOf(err), Op: edits[i].Op.String(), Path: edits[i].Path, Edit: i + 1, Err: withoutOpAndPath(err),
			})
		}
	}
	if len(refused) == 0 {
		return edits, nil
	}
	refused[0].Also = refused[1:]
	return nil, refused[0]
}

// withoutOpAndPath strips the operation and path from an error, since the edit has them.
func withoutOpAndPath(err error) error {
	known := &model.Error{Kind: model.KindOf(err), Err: err}
	if e, ok := err.(*model.Error); ok { //nolint:errorlint // only the outermost error is stripped
		known = &model.Error{Kind: e.Kind, Code: e.Code, Subject: e.Subject, Detail: e.Detail, Remedy: e.Remedy, Err: e.Err}
	}
	return known
}

func (a *API) readEdit(who access.Principal, wire *apiv1.Edit) (router.Edit, error) {
	var e router.Edit
	path, err := model.ParsePath(wire.GetPath())
	if err != nil {
		return e, err
	}
	e.Path = path
	if e.Expected, err = model.ParsePosition(wire.GetExpected()); err != nil {
		return e, err
	}
	switch operation := wire.GetOperation().(type) {
	case *apiv1.Edit_Create:
		e.Op = controller.OpCreate
		return e, a.readCreate(who, &e, operation.Create)
	case *apiv1.Edit_Change:
		e.Op = controller.OpSet
		return e, a.readChange(who, &e, operation.Change)
	case *apiv1.Edit_Remove:
		e.Op = controller.OpRemove
		e.Below = operation.Remove.GetBelow()
		return e, nil
	}
	return e, &model.Error{Kind: model.KindInvalid, Detail: "the edit does nothing", Remedy: "give one of create, change and remove"}
}

func (a *API) readCreate(who access.Principal, e *router.Edit, wire *apiv1.CreateEdit) error {
	if err := model.CheckName(wire.GetKind()); err != nil {
		return err
	}
	label := wire.GetLabel()
	e.Kind = wire.GetKind()
	e.Label = &label
	e.Tags = wire.GetTags()
	if err := e.Tags.Check(); err != nil {
		return err
	}
	entity := access.Entity{Path: e.Path, Kind: e.Kind}
	if err := a.Router.Decide(who, entity, model.RightConfigure, true).Err("create", model.Address{Path: e.Path}); err != nil {
		return err
	}
	schema, err := a.schemaOf(who, e.Path, e.Kind)
	if err != nil {
		return err
	}
	texts, err := a.plainThresholds(who, e.Path, e.Kind, wire.GetSettings(), wire.GetTexts())
	if err != nil {
		return err
	}
	e.Settings, err = arguments(settingTypes(schema), settingNames(schema), wire.GetSettings(), texts)
	return err
}

// readChange parses values by the context's types. Settings that the caller may not see count as
// unknown.
func (a *API) readChange(who access.Principal, e *router.Edit, wire *apiv1.ChangeEdit) error {
	e.Label, e.Tags = wire.Label, wire.GetTags()
	if err := e.Tags.Check(); err != nil {
		return err
	}
	c, err := a.Router.LookToEdit(who, "set", e.Path)
	if err != nil {
		return err
	}
	if e.Location, err = locationOf(wire.GetPosition()); err != nil {
		return err
	}
	texts, err := a.plainThresholds(who, e.Path, c.Schema.Kind, wire.GetSettings(), wire.GetTexts())
	if err != nil {
		return err
	}
	decider := a.Router.Decider()
	e.Settings, err = arguments(func(name string) (model.Type, bool) {
		found, there := router.Settable(c.Schema, name)
		return found.Typ, there && seesEntry(decider, who, &c, name, &found)
	}, nil, wire.GetSettings(), texts)
	return err
}

// seesEntry reports whether a principal may see an entry of a context.
func seesEntry(d *access.Decider, who access.Principal, c *tree.Context, name string, e *router.Entry) bool {
	return d.Decide(access.Question{Principal: who, Entity: e.Entity(c, name), Need: model.RightView}).Allowed
}

package router

import (
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/store"
	"banyan/tree"
)

// RequestMemory is how long an owner remembers a request's outcome.
const RequestMemory = 24 * time.Hour

// set commits a setting, or passes a variable's value to the controller.
func (r *Router) set(ctx context.Context, who access.Principal, q *Request) (Response, error) {
	c, err := r.Look(who, q.Op.String(), q.address())
	if err != nil {
		return Response{}, err
	}
	e, there := Settable(c.Schema, q.Name)
	if !there {
		return Response{}, access.NotFound(q.Op.String(), q.address())
	}
	if err := r.May(who, q.Op, &c, q.Name, &e); err != nil {
		return Response{}, err
	}
	if err := checkSet(q, &e); err != nil {
		return Response{}, err
	}
	if err := isolation.AdmitForwardSet(r.tree, c.Path, q.Name); err != nil {
		return Response{}, err
	}

	switch {
	case !controller.Own(&c):
		shown := func(s *Response) bool { return s.Revision.IsZero() || r.reached(q.Path, s.Revision) }
		return r.forwardAndWait(ctx, who, q, shown)
	case e.sort == model.EntrySetting:
		return r.SetSetting(ctx, who, q, &c)
	}
	return r.Once(ctx, who, q, false, false, func() ([]model.Argument, error) {
		kind, err := r.kindOf(&c)
		if err != nil {
			return nil, err
		}
		return r.runTracked(ctx, who, q, func(ctx context.Context) ([]model.Argument, error) {
			return nil, kind.Controller.Write(ctx, &c, q.Name, q.Value)
		})
	})
}

// checkSet checks a value's type, and that only a setting is reset or has an expected revision.
func checkSet(q *Request, e *Entry) error {
	switch {
	case q.Value.IsNone() && e.sort != model.EntrySetting:
		return model.Errorf(model.KindInvalid, "the variable needs a value of type %s", e.Typ)
	case !q.Value.IsNone() && q.Value.Type() != e.Typ:
		return model.Errorf(model.KindInvalid, "it is a %s, not a %s", e.Typ, q.Value.Type())
	case !q.Expected.IsZero() && e.sort != model.EntrySetting:
		return model.Errorf(model.KindInvalid, "a variable has no revision, so none can be expected")
	}
	return nil
}

// SetSetting validates and commits one setting of a local context. The caller has authorized it.
func (r *Router) SetSetting(ctx context.Context, who access.Principal, q *Request, c *tree.Context) (Response, error) {
	p, err := r.proposeSet(ctx, who, c, []model.Argument{{Name: q.Name, Value: q.Value}})
	if err != nil {
		return Response{}, err
	}
	set := store.Set{Target: controller.Target(c), Settings: toSettings(p.Settings), Expected: q.Expected, Schema: c.Schema}
	result, err := r.commitRequest(ctx, who, q, withAlso(p.Also, set), nil)
	if err != nil {
		return Response{}, err
	}
	if p.Done != nil && !result.Replayed {
		p.Done()
	}
	return Response{Revision: result.Revision, Mirrored: true, Change: result.Change}, nil
}

// proposeSet validates new settings of a local context. Rights and types have been checked.
func (r *Router) proposeSet(ctx context.Context, who access.Principal, c *tree.Context, settings []model.Argument) (*controller.Proposal, error) {
	settings, err := unmasked(c, settings)
	if err != nil {
		return nil, err
	}

	p := r.proposal(who, controller.OpSet, c.Path)
	p.At = r.Commits.Store.AsStored(c)
	p.Schema = c.Schema
	p.Settings = settings
	if err := isolation.Admit(p, r.Kinds); err != nil {
		return nil, err
	}
	if kind, unknown := r.kindOf(c); unknown == nil {
		if err := r.checkProposal(ctx, &kind, p); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// withAlso returns the changes of a request, followed by those that its controllers have added. It leaves
// out what they would create below a tenant that the request removes.
func withAlso(also []store.Change, changes ...store.Change) []store.Change {
	isOrphan := func(added store.Change) bool {
		create, _ := added.(store.Create)
		tenant, inside := isolation.PlaceOf(create.Path)
		return inside && slices.ContainsFunc(changes, func(c store.Change) bool {
			remove, is := c.(store.Remove)
			return is && remove.Target.Path.Contains(tenant)
		})
	}
	return slices.Concat(changes, slices.DeleteFunc(slices.Clone(also), isOrphan))
}

func toSettings(arguments []model.Argument) []store.Setting {
	settings := make([]store.Setting, len(arguments))
	for i, a := range arguments {
		settings[i] = store.Setting{Name: a.Name, Value: a.Value}
	}
	return settings
}

// commitRequest commits a request's changes together with its ID and outcome, so that a repeat gets the
// original result.
func (r *Router) commitRequest(ctx context.Context, who access.Principal, q *Request, changes []store.Change, recorded []byte) (store.Result, error) {
	commit := store.Commit{Time: model.TimeOf(r.Now()), Changes: changes}
	if !q.generatedID {
		commit.Start = &store.RequestStart{ID: q.ID, Digest: r.digest(who, q), Expiry: max(commit.Time, q.Until) + model.Time(RequestMemory)}
		commit.Done = &store.RequestDone{ID: q.ID, Result: recorded}
	}
	commit.Conditions = q.Relied
	queueChanges := r.Ledger.rowChanges(q, model.FateDone, nil)
	commit.Changes = slices.Concat(r.auditRows(ctx, who, q, audit.OutcomeDone), r.removeDependants(ctx, who, q, changes), changes, queueChanges)
	r.stopAt(q, "started")
	result, err := r.commitRecorded(ctx, who, q, commit)
	if err == nil && !result.Replayed {
		r.Ledger.Wrote(queueChanges)
	}
	if err == nil && result.Replayed && !result.Done {
		err = unknownFate()
	}
	return result, err
}

// unknownFate returns the error for a repeat of a request whose outcome is unknown.
func unknownFate() error {
	return &model.Error{
		Kind: model.KindUnknownFate, Detail: "this request was begun before, and how it ended is not known", Remedy: "check the outcome before retrying",
	}
}

// kindOf returns the kind, and so the controller, of a local context.
func (r *Router) kindOf(c *tree.Context) (controller.Kind, error) {
	if kind, part := r.part(c); part {
		return kind, nil
	}
	kind, known := r.Kinds[c.Schema.Kind]
	if !known {
		return controller.Kind{}, model.Errorf(model.KindUnsupported, "contexts of the kind %s are discovered, and cannot be removed", c.Schema.Kind)
	}
	return kind, nil
}

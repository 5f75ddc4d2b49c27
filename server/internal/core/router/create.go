package router

import (
	"context"
	"fmt"
	"slices"

	"banyan/access"
	"banyan/internal/batchid"
	"banyan/internal/text/yamlfile"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/runas"
	"banyan/store"
	"banyan/tree"
)

// create creates a context: at the owner of the mount if the path is at or below a mount point,
// otherwise here.
func (r *Router) create(ctx context.Context, who access.Principal, q *Request) (Response, error) {
	if err := r.mayCreate(who, q); err != nil {
		return Response{}, err
	}
	if r.Forward.Mounted(q.Path) {
		return r.forwardAndWait(ctx, who, q, func(s *Response) bool { return r.reached(q.Path, s.Revision) && r.Has(q.Path) })
	}
	p, err := r.proposeCreate(ctx, who, q)
	if err != nil {
		return Response{}, err
	}
	return r.createOwn(ctx, who, q, p)
}

func (r *Router) mayCreate(who access.Principal, q *Request) error {
	entity := access.Entity{Path: q.Path, Kind: q.Kind}
	if err := r.Decide(who, entity, model.RightConfigure, true).Err(q.Op.String(), q.address()); err != nil {
		return err
	}
	if q.Path.IsRoot() {
		return model.Errorf(model.KindExists, "the root cannot be created")
	}
	return isolation.AdmitForward(r.tree, q.Path)
}

// NoKind refuses an unknown kind, and suggests a similar one that the caller may see.
func (r *Router) NoKind(who access.Principal, at model.Path, kind string) error {
	var visibleKinds []string
	for name, k := range r.Kinds {
		if !k.Fixed && r.Decide(who, access.Entity{Path: at, Kind: name}, model.RightView, false).Allowed {
			visibleKinds = append(visibleKinds, name)
		}
	}
	slices.Sort(visibleKinds)
	return &model.Error{Kind: model.KindInvalid, Detail: fmt.Sprintf("this node has no kind %.64q", kind), Remedy: yamlfile.DidYouMean(kind, visibleKinds)}
}

// proposeCreate validates a new local context. It does not check whether the path is free.
func (r *Router) proposeCreate(ctx context.Context, who access.Principal, q *Request) (*controller.Proposal, error) {
	kind, known := r.Kinds[q.Kind]
	if !known {
		return nil, r.NoKind(who, q.Path, q.Kind)
	}
	if kind.Fixed {
		return nil, model.Errorf(model.KindUnsupported, "contexts of the kind %s are made by the node itself", q.Kind)
	}
	if err := r.mayCreateChannel(who, q); err != nil {
		return nil, err
	}
	if err := r.checkSettings(who, q, kind.Schema); err != nil {
		return nil, err
	}
	if err := r.checkPlace(q.Path, q.Manager); err != nil {
		return nil, err
	}
	if kind.Whole && r.hasBelow(q.Path) {
		return nil, &model.Error{
			Kind: model.KindConflict, Detail: "what is below it would become part of it, and go with it", Remedy: "choose another path, or remove what is below first",
		}
	}

	settings, err := unmasked(nil, q.Arguments)
	if err != nil {
		return nil, err
	}

	p := r.proposal(who, controller.OpCreate, q.Path)
	p.Schema = kind.Schema
	p.Settings = settings
	_, p.Source = batchid.Of(q.ID)
	if err := isolation.Admit(p, r.Kinds); err != nil {
		return nil, err
	}
	if q.edit != nil {
		p.Restores = q.edit.Restores
	}
	if q.edit == nil || len(q.edit.StandIns) == 0 {
		return p, r.checkProposal(ctx, &kind, p)
	}
	return p, r.checkWithStandIns(ctx, &kind, p, q.edit.StandIns)
}

// checkProposal validates a create or a set: with the gate, the form's ranges and then the
// controller.
func (r *Router) checkProposal(ctx context.Context, kind *controller.Kind, p *controller.Proposal) error {
	if r.gate != nil {
		if err := r.gate(p); err != nil {
			return err
		}
	}
	for _, s := range p.Settings {
		if err := kind.Schema.Form.Check(s.Name, s.Value); err != nil {
			return err
		}
	}
	if runas.Has(p.Schema) && p.By.Restriction != nil {
		if err := r.authors.Keep(ctx, p.By); err != nil {
			return err
		}
		p.Rights = r.policies.Decider()
	}
	kind.Supply(p)
	if err := kind.Controller.Check(ctx, p); err != nil {
		return err
	}
	return runas.SignKept(p, &r.Kinds.Declared(p.Schema.Kind).Traits)
}

// proposal returns a proposal against the router's view of the tree, which is staged in a batch.
func (r *Router) proposal(who access.Principal, op controller.Op, path model.Path) *controller.Proposal {
	return &controller.Proposal{By: isolation.Confine(r.tree, who, path), Op: op, Path: path, Tree: r.tree, Rights: r.policies.Decider(), Trial: r.trial}
}

// hasBelow reports whether any context lies below a path.
func (r *Router) hasBelow(path model.Path) bool {
	found := false
	r.tree.Walk(path, nil, func(c *tree.Context) bool {
		found = found || c.Path != path
		return !found
	})
	return found
}

// Has reports whether a context exists at path.
func (r *Router) Has(path model.Path) bool {
	_, there := r.tree.Lookup(path)
	return there
}

// checkSettings checks names and types, and that the caller may set each setting.
func (r *Router) checkSettings(who access.Principal, q *Request, schema *model.Schema) error {
	seen := map[string]bool{}
	for _, a := range q.Arguments {
		at := schema.SettingIndex(a.Name)
		switch {
		case at < 0:
			return noSetting(q.Kind, a.Name)
		case seen[a.Name]:
			return model.Errorf(model.KindInvalid, "setting %s is given twice", a.Name)
		case !a.Value.IsNone() && a.Value.Type() != schema.Settings[at].Type:
			return model.Errorf(model.KindInvalid, "setting %s is a %s, not a %s", a.Name, schema.Settings[at].Type, a.Value.Type())
		}
		seen[a.Name] = true
		d := &schema.Settings[at]
		entity := access.Entity{Path: q.Path, Kind: q.Kind, Name: a.Name, Sort: model.EntrySetting, Secret: d.Secret, Local: d.Local}
		decision := r.Decide(who, entity, isolation.Need(r.tree, who, q.Path, d.Right), true)
		if !decision.Visible {
			return noSetting(q.Kind, a.Name) // hidden and missing settings get the same error
		}
		if err := decision.Err(q.Op.String(), model.Address{Path: q.Path, Name: a.Name}); err != nil {
			return err
		}
	}
	return nil
}

func noSetting(kind, name string) error {
	return &model.Error{Kind: model.KindInvalid, Code: model.CodeUnknownSetting, Subject: kind + ":" + name, Detail: fmt.Sprintf("the kind %s has no setting %q", kind, name)}
}

// checkPlace refuses a path below a context that manages its own children, or one that is reserved
// for a mount whose node has not joined yet.
func (r *Router) checkPlace(path model.Path, manager model.ContextID) error {
	for _, c := range controller.DirectlyBelow(r.tree, controller.MountsPath) {
		point, err := model.ParsePath(c.SettingNamed(controller.SettingPath).Text())
		if err == nil && !point.IsRoot() && point.Contains(path) {
			return model.Errorf(model.KindUnavailable, "%s is the mount point of %s, where nothing is mounted yet", point, c.Path.Base())
		}
	}
	for above := path.Parent(); !above.IsRoot(); above = above.Parent() {
		c, there := r.tree.Lookup(above)
		if !there {
			continue
		}
		kind, known := r.Kinds[c.Schema.Kind]
		isManager := manager != model.ContextID{} && c.ID == manager
		if !known || kind.Whole && !isManager {
			return model.Errorf(model.KindUnsupported, "%s creates the contexts below it by itself", above)
		}
	}
	return nil
}

// createOwn commits a new local context. A repeat returns the ID that the original created.
func (r *Router) createOwn(ctx context.Context, who access.Principal, q *Request, p *controller.Proposal) (Response, error) {
	id := r.Commits.NewID()
	result, err := r.commitRequest(ctx, who, q, withAlso(p.Also,
		store.PutSchema{Schema: p.Schema},
		store.Create{ID: id, Path: q.Path, Label: q.Label, Schema: p.Schema.Hash, Settings: toSettings(p.Settings)},
	), []byte(id.String()))
	if err != nil {
		return Response{}, err
	}
	if result.Replayed {
		if id, err = model.ParseContextID(string(result.Recorded)); err != nil {
			return Response{}, err
		}
	} else if p.Done != nil {
		p.Done()
	}
	return Response{ID: id, Revision: result.Revision, Mirrored: true, Change: result.Change}, nil
}

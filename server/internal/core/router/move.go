package router

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/references"
	"banyan/store"
	"banyan/tree"
)

// move validates a move, which is the only edit of its batch. It needs the rights to remove each
// context at its old path and to create it at the new one, and to set the path of each mount.
func (b *batch) move(ctx context.Context, request *Request, e *Edit) error {
	r := b.router
	if len(b.q.Edits) > 1 {
		return model.Errorf(model.KindInvalid, "a move cannot be combined with other edits")
	}

	mounts := r.mountsWithin(e.Path)
	c, err := r.Look(b.who, request.Op.String(), request.address())
	if len(mounts) == 0 {
		if c, err = b.lookOrMakeFolder(ctx, request); err != nil {
			return b.noContext(e.Path, err)
		}
	}

	b.moved = &references.Move{From: e.Path, To: e.To, Contexts: []model.Path{e.Path}, LeavesPast: len(b.base.subjects.RemovedBelow(e.Path)) > 0}
	var own []tree.Context
	r.tree.Walk(e.Path, nil, func(c *tree.Context) bool {
		b.moved.Contexts = append(b.moved.Contexts, c.Path)
		if controller.Own(c) {
			own = append(own, *c)
		}
		return true
	})

	switch hasOwnRoot := len(own) > 0 && own[0].Path == e.Path; {
	case len(mounts) > 0 && !hasOwnRoot:
		err = b.checkMountsOnly(request, own)
	case err == nil:
		err = b.moveContext(ctx, request, &c, own)
	}
	if err != nil || b.remote {
		return err
	}

	if r.Has(e.To) || r.hasBelow(e.To) {
		return &model.Error{Kind: model.KindExists, Detail: "the new path is in use", Remedy: "give the full new path, including the name"}
	}
	kind := ""
	if len(mounts) == 0 {
		kind = c.Schema.Kind
	}
	b.changes = append(b.changes, r.MoveRecord(e.Path, e.To, kind))
	return b.moveMounts(ctx, mounts)
}

// moveContext validates the move of a context, with the node's own contexts at and below its path.
func (b *batch) moveContext(ctx context.Context, request *Request, c *tree.Context, own []tree.Context) error {
	r, to := b.router, b.moved.To
	if err := r.mayRemove(b.who, request, c); err != nil {
		return err
	}
	if err := r.checkDestination(b.who, c, to); err != nil || b.remote {
		return err
	}
	if err := isolation.AdmitMove(r.tree, c.Path, to); err != nil {
		return err
	}
	if err := checkRevision(c, request.Expected); err != nil {
		return err
	}
	if _, part := r.part(c); part {
		return model.Errorf(model.KindUnsupported, "it is part of a device, and moves only with it")
	}

	if slices.ContainsFunc(own, func(below tree.Context) bool { return r.mayRemove(b.who, request, &below) != nil }) {
		return model.Errorf(model.KindDenied, "denied by %s: something below it may not be removed", r.node)
	}
	for i := range own {
		if err := r.checkMoved(ctx, b.who, &own[i], c.Path, to); err != nil {
			return err
		}
	}
	b.changes = append(b.changes, store.Move{Target: controller.Target(c), Path: to, Expected: request.Expected})
	return b.arrive(ctx, own)
}

// arrive adds the settings that the node gives some moved contexts at their new paths.
func (b *batch) arrive(ctx context.Context, own []tree.Context) error {
	for i := range own {
		c := &own[i]
		arrives := b.router.Kinds[c.Schema.Kind].Arrives
		if arrives == nil {
			continue
		}
		path, _ := b.moved.NewPath(c.Path) // checkMoved has refused one that is too long
		settings, err := arrives(ctx, c, path)
		if err != nil {
			return err
		}
		if len(settings) > 0 {
			b.changes = append(b.changes, store.Set{Target: store.ByID(c.ID), Settings: toSettings(settings)})
		}
	}
	return nil
}

// otherOwner returns the error for a move to another node.
func otherOwner() error {
	return &model.Error{
		Kind: model.KindUnsupported, Detail: "a context cannot move to another node", Remedy: "use banyan handover for a device; create anything else on the other node, then remove it here",
	}
}

// checkDestination makes the checks that every node on the way can make. Errors do not quote the
// new path, which differs from node to node.
func (r *Router) checkDestination(who access.Principal, c *tree.Context, to model.Path) error {
	if !r.Decide(who, access.Entity{Path: to, Kind: c.Schema.Kind}, model.RightConfigure, true).Allowed {
		return model.Errorf(model.KindDenied, "denied by %s: configure is needed at the new path", r.node)
	}
	from, _ := r.Forward.MountPoint(c.Path)
	if point, _ := r.Forward.MountPoint(to); point != from {
		return otherOwner()
	}
	return checkPaths(c.Path, to)
}

func checkPaths(from, to model.Path) error {
	switch {
	case to.IsRoot():
		return model.Errorf(model.KindExists, "the root cannot be created")
	case to == from:
		return model.Errorf(model.KindInvalid, "the new path is the same as the old one")
	case from.Contains(to):
		return model.Errorf(model.KindInvalid, "a context cannot move below itself")
	}
	return nil
}

// checkMoved validates one context of a subtree that moves.
func (r *Router) checkMoved(ctx context.Context, who access.Principal, c *tree.Context, from, to model.Path) error {
	rest, _ := from.Below(c.Path)
	path, err := to.Join(rest)
	if err != nil {
		return err
	}
	if err := r.checkMoveRights(who, c, path); err != nil {
		return err
	}
	if err := r.checkPlace(path, model.ContextID{}); err != nil {
		return err
	}
	kind, known := r.Kinds[c.Schema.Kind]
	if _, part := r.part(c); part || !known {
		return nil // the context belongs to a device, and the device itself is checked
	}
	switch {
	case !kind.Movable:
		return model.Errorf(model.KindUnsupported, "contexts of the kind %s cannot be moved", c.Schema.Kind)
	case !kind.Folder.Contains(isolation.Relative(r.tree, path).Parent()):
		return model.Errorf(model.KindInvalid, "contexts of the kind %s stay below %s", c.Schema.Kind, kind.Folder)
	case c.Schema.Kind != controller.KindFolder:
		return nil
	}
	if err := kind.Controller.Check(ctx, r.proposal(who, controller.OpRemove, c.Path)); err != nil {
		return err
	}
	return kind.Controller.Check(ctx, r.proposal(who, controller.OpCreate, path))
}

// checkMoveRights refuses a new path where the caller may not create the context, or would have
// more access to it than now: moving must not be a way around rules or exports.
func (r *Router) checkMoveRights(who access.Principal, c *tree.Context, path model.Path) error {
	if !r.Decide(who, access.Entity{Path: path, Kind: c.Schema.Kind}, model.RightConfigure, true).Allowed {
		return model.Errorf(model.KindDenied, "denied by %s: configure is needed at the new path, and below it", r.node)
	}
	entities := []access.Entity{{}}
	for _, s := range c.Schema.Settings {
		entities = append(entities, access.Entity{Name: s.Name, Sort: model.EntrySetting, Secret: s.Secret})
	}
	for _, v := range c.Schema.Variables {
		entities = append(entities, access.Entity{Name: v.Name, Sort: model.EntryVariable})
	}
	for _, f := range c.Schema.Functions {
		entities = append(entities, access.Entity{Name: f.Name, Sort: model.EntryFunction})
	}
	for _, e := range c.Schema.Events {
		entities = append(entities, access.Entity{Name: e.Name, Sort: model.EntryEvent})
	}
	for _, before := range entities {
		before.Path, before.Kind = c.Path, c.Schema.Kind
		after := before
		after.Path = path
		if r.Decide(who, after, model.RightView, false).Has > r.Decide(who, before, model.RightView, false).Has {
			return model.Errorf(model.KindDenied, "denied by %s: the move would raise your own rights on it", r.node)
		}
	}
	return nil
}

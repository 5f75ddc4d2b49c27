package router

import (
	"context"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// LookToEdit is Look for the target of an edit. A path that only leads to other contexts is shown as a folder,
// so it gives one, without an ID.
func (r *Router) LookToEdit(who access.Principal, op string, path model.Path) (tree.Context, error) {
	c, err := r.Look(who, op, model.Address{Path: path})
	if err != nil && r.isImpliedFolder(who, path) {
		return tree.Context{Path: path, Schema: r.Kinds[controller.KindFolder].Schema}, nil
	}
	return c, err
}

// lookOrMakeFolder is LookToEdit, but the owner creates such a folder first, in the same commit.
func (b *batch) lookOrMakeFolder(ctx context.Context, request *Request) (tree.Context, error) {
	r, path := b.router, request.Path
	c, err := r.LookToEdit(b.who, request.Op.String(), path)
	if err != nil || b.remote || r.Has(path) {
		return c, err
	}

	create := Edit{Op: controller.OpCreate, Path: path, Kind: controller.KindFolder}
	if err := b.create(ctx, &Request{Op: create.Op, Path: path, Kind: create.Kind}, &create); err != nil {
		return c, err
	}
	return r.Look(b.who, request.Op.String(), request.address())
}

// isImpliedFolder reports whether a path has no context, is not the root of a node's tree, and has something
// below it that the caller sees.
func (r *Router) isImpliedFolder(who access.Principal, path model.Path) (found bool) {
	system, _ := path.Join(controller.SystemPath)
	node, there := r.tree.Lookup(system)
	point, _ := r.Forward.MountPoint(path)
	isRoot := path == point || there && node.Schema.Kind == controller.KindNode
	if isRoot || r.Has(path) || !r.Decide(who, access.Entity{Path: path, Kind: controller.KindFolder}, model.RightView, false).Allowed {
		return false
	}

	decider := r.Decider()
	r.tree.Walk(path, nil, func(c *tree.Context) bool {
		found = controller.Sees(decider, who, c)
		return !found
	})
	return found
}

package router

import (
	"context"

	"banyan/access"
	"banyan/internal/batchid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// remove removes a context, and with Below its subtree.
func (r *Router) remove(ctx context.Context, who access.Principal, q *Request) (Response, error) {
	b := newBatch(r, who, q, r.Forward.Mounted(q.Path))
	before, _ := r.tree.Lookup(q.Path)
	if err := b.remove(ctx, q); err != nil {
		return Response{}, err
	}
	if b.remote {
		return r.forwardAndWait(ctx, who, q, func(*Response) bool {
			return !r.hasID(q.Path, before.ID) && (before.Schema != nil || !r.hasBelow(q.Path))
		})
	}

	result, err := r.commitRequest(ctx, who, q, withAlso(b.also, b.changes...), nil)
	if err != nil {
		return Response{}, err
	}
	if !result.Replayed { // a retry must not affect a context that was created at the path since
		b.runDone()
	}
	return Response{Mirrored: true, Change: result.Change}, nil
}

// removal is a validated removal: the contexts that go, the target first, and the callbacks to run
// after the commit.
type removal struct {
	change store.Remove
	gone   []tree.Context
	also   []store.Change // see controller.Proposal
	done   []func()
}

// proposeRemove validates the removal of a local context.
func (r *Router) proposeRemove(ctx context.Context, who access.Principal, q *Request, c *tree.Context) (*removal, error) {
	kind, err := r.kindOf(c)
	if err != nil {
		return nil, err
	}
	if _, part := r.part(c); part {
		return nil, model.Errorf(model.KindUnsupported, "contexts of the kind %s are discovered, and cannot be removed", c.Schema.Kind)
	}
	if kind.Fixed {
		return nil, model.Errorf(model.KindUnsupported, "every node has %s", c.Path)
	}
	below, err := r.checkBelow(who, q, c, &kind)
	if err != nil {
		return nil, err
	}

	planned := &removal{change: store.Remove{Target: controller.Target(c), Below: q.Below || kind.Whole, Expected: q.Expected}, gone: below}
	for i := range below {
		p := r.proposal(who, controller.OpRemove, below[i].Path)
		p.At, p.Schema = &below[i], below[i].Schema
		p.Along = below[i].ID != c.ID
		_, p.Source = batchid.Of(q.ID)
		if k, known := r.Kinds[below[i].Schema.Kind]; known {
			if err := k.Controller.Check(ctx, p); err != nil {
				return nil, err
			}
		}
		planned.also = append(planned.also, p.Also...)
		if p.Done != nil {
			planned.done = append(planned.done, p.Done)
		}
	}
	return planned, nil
}

func (r *Router) hasID(path model.Path, id model.ContextID) bool {
	c, there := r.tree.Lookup(path)
	return there && c.ID == id
}

func (r *Router) mayRemove(who access.Principal, q *Request, c *tree.Context) error {
	entity := access.Entity{Path: c.Path, Kind: c.Schema.Kind}
	return r.Decide(who, entity, model.RightConfigure, true).Err(q.Op.String(), q.address())
}

// checkBelow collects a context and its subtree, and authorizes the removal of each. A hidden
// descendant gets the same error as one that may not be removed.
func (r *Router) checkBelow(who access.Principal, q *Request, c *tree.Context, kind *controller.Kind) ([]tree.Context, error) {
	var below []tree.Context
	r.tree.Walk(c.Path, nil, func(at *tree.Context) bool {
		below = append(below, *at)
		return true
	})
	if len(below) > 1 && !q.Below && !kind.Whole {
		return nil, model.HasChildrenError()
	}
	for i := range below {
		at := &below[i]
		if !controller.Own(at) {
			return nil, &model.Error{Kind: model.KindConflict, Detail: "something is mounted below it", Remedy: "remove the mount first"}
		}
		if r.mayRemove(who, q, at) != nil {
			return nil, model.Errorf(model.KindDenied, "denied by %s: something below it may not be removed", r.node)
		}
	}
	return below, nil
}

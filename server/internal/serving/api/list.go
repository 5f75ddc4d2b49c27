package api

import (
	"context"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// List returns the children of a path that the caller may see. The root can always be listed; any
// other path must be visible or have a visible descendant.
func (a *API) List(ctx context.Context, q *apiv1.ListRequest) (*apiv1.ListResponse, error) {
	out, err := a.list(ctx, q)
	if err != nil {
		return nil, err
	}
	a.node.Status.Fill(auth.CallerOf(ctx).Principal, out.GetEntries())
	return out, nil
}

func (a *API) list(ctx context.Context, q *apiv1.ListRequest) (*apiv1.ListResponse, error) {
	path, err := model.ParsePath(q.GetPath())
	if err != nil {
		return nil, err
	}
	limit := int(q.GetLimit())
	if limit == 0 {
		limit = defaultList
	}
	if limit < 1 || limit > maxList {
		return nil, model.Errorf(model.KindInvalid, "a limit of %d: 1 to %d are allowed", limit, maxList)
	}
	who := auth.CallerOf(ctx).Principal
	if !path.IsRoot() && !a.seesAny(who, path) {
		return nil, access.NotFound("list", model.Address{Path: path})
	}
	out := &apiv1.ListResponse{}
	for after := q.GetAfter(); ; {
		children, more := a.node.Tree.Children(path, after, limit+1)
		for i := range children {
			entry := a.entry(who, &children[i])
			if entry == nil {
				continue
			}
			if len(out.Entries) == limit {
				out.More = true
				return out, nil
			}
			out.Entries = append(out.Entries, entry)
		}
		if !more || ctx.Err() != nil {
			return out, ctx.Err()
		}
		after = children[len(children)-1].Path.Base()
	}
}

// seesAny reports whether something at or below path may be seen.
func (a *API) seesAny(who access.Principal, path model.Path) bool {
	return a.anyVisible(who, path, func(*tree.Context) bool { return true })
}

// seesBelow reports whether something below path, and not only at it, may be seen.
func (a *API) seesBelow(who access.Principal, path model.Path) bool {
	return a.anyVisible(who, path, func(c *tree.Context) bool { return c.Path != path })
}

// anyVisible reports whether a visible context at or below path satisfies matches.
func (a *API) anyVisible(who access.Principal, path model.Path, matches func(*tree.Context) bool) bool {
	decider, found := a.Router.Decider(), false
	descend := func(at model.Path) bool { return decider.MayMatchBelow(who, at) }
	a.node.Tree.Walk(path, descend, func(c *tree.Context) bool {
		found = matches(c) && controller.Sees(decider, who, c)
		return !found
	})
	return found
}

// entry describes a child for the caller; nil if they may see nothing at or below it.
func (a *API) entry(who access.Principal, child *tree.Child) *apiv1.Entry {
	below := child.Parent && a.seesBelow(who, child.Path)
	if child.Context.Schema == nil || !controller.Sees(a.Router.Decider(), who, &child.Context) {
		if !below {
			return nil
		}
		f, _ := a.node.Tree.Freshness(child.Path)
		e := &apiv1.Entry{Path: child.Path.String(), Parent: true, Position: a.positionOf(who, child.Path), Tags: a.tagReader(who).At(child.Path)}
		if child.Context.Schema == nil {
			e.Stale = f.Stale.String()
		}
		return e
	}
	c := &child.Context
	e := &apiv1.Entry{Path: c.Path.String(), Kind: c.Schema.Kind, Label: c.Label, Parent: below, Via: c.Route.Names()}
	e.Position = a.positionOf(who, c.Path)
	e.Tags = a.tagReader(who).At(c.Path)
	a.freshness(e, c)
	return e
}

// EntryAt returns a path's entry as List does, without its status; nil if the caller sees nothing.
func (a *API) EntryAt(who access.Principal, path model.Path) *apiv1.Entry {
	c, _ := a.node.Tree.Lookup(path)
	return a.entry(who, &tree.Child{Context: c, Path: path, Parent: true})
}

// freshness summarizes a context's variables: the newest source time, the worst quality, and the
// state if it has one.
func (a *API) freshness(e *apiv1.Entry, c *tree.Context) {
	f, variables := a.node.Tree.Freshness(c.Path)
	e.Stale = f.Stale.String()
	if variables == 0 {
		return
	}
	e.Newest = f.Newest.String()
	e.Quality = f.Quality.Level.String()
	e.Reason = f.Quality.Reason.String()
	if i := c.Schema.VariableIndex(controller.VariableStateName); i >= 0 && c.Schema.Variables[i].Type == model.TypeString {
		if r, there := a.node.Tree.Read(model.Address{Path: c.Path, Name: controller.VariableStateName}); there {
			e.State = r.Sample.Value.Text()
		}
	}
	// Until its first poll, the only values of a device are those that describe the polling.
	if e.State == devices.StateStarting && f.Unread > 0 && f.Quality == model.QualityGood {
		e.Quality = model.Uncertain.String()
		e.Reason = model.ReasonNotRead.String()
	}
}

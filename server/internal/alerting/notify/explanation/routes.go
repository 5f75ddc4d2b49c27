package explanation

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/notify/paging"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

const (
	kindRoute = "route"
	// askTimeout is how long all routes together have to answer.
	askTimeout = 5 * time.Second
	maxAsked   = 16 // at a time
)

// Why an answer is incomplete.
const (
	GapUnreachable = "unreachable"
	GapTooOld      = "too-old"
	GapNotVisible  = "not-visible"
	GapUnsearched  = "unsearched"
	GapTruncated   = "truncated"
)

var gapTexts = map[string]string{
	GapUnreachable: " is unreachable, so its routes are not shown, except for what they are known to have done.",
	GapTooOld:      ", or a node on the way, runs a release that cannot explain its routes. Upgrade it.",
	GapNotVisible:  " does not export its routes to this node, or you may not see them.",
	GapUnsearched:  " could not supply all of its events, so notifications may be missing.",
}

// originOf is an alert's definition, or its subject if that is no longer known.
func originOf(a *apiv1.Alert) model.Path {
	definition, _ := model.ParsePath(a.GetDefinition())
	subject, _ := model.ParsePath(a.GetPath())
	return cmp.Or(definition, subject)
}

// nodesOf returns the nodes below this one that have an alert, each with a local path that leads
// through its tree.
func nodesOf(t *tree.Tree, a *apiv1.Alert) map[tree.Hop]model.Path {
	paths := []model.Path{originOf(a)}
	if c, there := t.Lookup(paths[0]); there {
		paths = t.ByID(c.ID) // a site can report to two regions
	}

	nodes := map[tree.Hop]model.Path{}
	for _, path := range paths {
		for at := path; !at.IsRoot(); at = at.Parent() { // it may have been removed
			c, _ := t.Lookup(at)
			for _, hop := range c.Route {
				nodes[hop] = path
			}
		}
	}
	return nodes
}

// routesOf lists the visible routes of this node and of the given ones, each once. It leaves out
// those of tenants that the alert does not belong to.
func routesOf(v Viewer, a *apiv1.Alert, nodes map[tree.Hop]model.Path) (routes []tree.Context) {
	elsewhere := controller.MountPoints(v.Tree) // the walk locks the tree, and other sites are most of it
	for _, through := range nodes {
		maps.DeleteFunc(elsewhere, func(point model.Path, _ bool) bool { return point.Contains(through) })
	}
	descend := func(at model.Path) bool { return !elsewhere[at] && v.Decider.MayMatchBelow(v.Who, at) }

	seen := map[model.ContextID]bool{}
	v.Tree.Walk(model.Root, descend, func(c *tree.Context) bool {
		if c.Schema.Kind != kindRoute || seen[c.ID] || !controller.Sees(v.Decider, v.Who, c) {
			return true
		}
		if _, hasAlert := nodes[ownerOf(c)]; hasAlert || controller.Own(c) {
			seen[c.ID] = true
			routes = append(routes, *c)
		}
		return true
	})

	return slices.DeleteFunc(routes, func(route tree.Context) bool {
		tenant, inside := isolation.Above(v.Tree, route.Path)
		return inside && !tenant.Path.Contains(originOf(a))
	})
}

// ownerOf returns the node that owns a mounted context, or zero for a local one.
func ownerOf(c *tree.Context) tree.Hop {
	if len(c.Route) == 0 {
		return tree.Hop{}
	}
	return c.Route[len(c.Route)-1]
}

// folderOf returns a mounted node's folder of routes, or the root if the caller does not see that.
func (v Viewer) folderOf(node tree.Hop, through model.Path) model.Path {
	for ; !through.IsRoot(); through = through.Parent() {
		folder, _ := through.Child("routes")
		if c, there := v.Tree.Lookup(folder); there && ownerOf(&c) == node && v.sees(folder) {
			return folder
		}
	}
	return model.Root
}

func (v Viewer) isUnreachable(path model.Path) bool {
	overlay, stale := v.Tree.Staleness(path)
	return stale && overlay.Before == 0
}

// ask calls a route to learn what it is doing about the alert. If it cannot answer, gap says why.
func (x *explainer) ask(ctx context.Context, route *tree.Context, id string) (s Standing, gap string) {
	switch {
	case route.Schema.FunctionIndex(Function.Name) < 0:
		return s, GapTooOld
	case x.isUnreachable(route.Path):
		return s, GapUnreachable
	}

	results, err := x.call(ctx, route, Function.Name, model.Argument{Name: ParameterAlert, Value: model.String(id)})
	if err == nil {
		return decodeStanding(results), ""
	}
	switch kind := model.KindOf(err); {
	case kind == model.KindUnsupported:
		return s, GapTooOld
	case kind == model.KindDenied, kind == model.KindNotFound:
		return s, GapNotVisible
	}
	return s, GapUnreachable
}

// suppose asks a route that has recorded nothing whether its current settings would match a closed
// alert.
func (x *explainer) suppose(ctx context.Context, route *tree.Context, a *apiv1.Alert) (s Standing, assumed bool) {
	subject, _ := model.ParsePath(a.GetPath())
	definition, _ := model.ParsePath(a.GetDefinition())
	since, _ := model.ParseTime(a.GetSince())
	arguments := []model.Argument{
		{Name: "path", Value: model.Ref(model.Address{Path: subject})}, {Name: "at", Value: model.Instant(since)},
		{Name: "severity", Value: model.String(cmp.Or(a.GetSeverity(), model.SeverityCritical.String()))},
	}
	if !definition.IsRoot() {
		arguments = append(arguments, model.Argument{Name: "definition", Value: model.Ref(model.Address{Path: definition})})
	}

	results, err := x.call(ctx, route, "test", arguments...)
	given := controller.ArgumentsOf(results)
	if channels := given["channels"]; err == nil && channels.Type() == model.TypeTable && len(channels.Table().Rows) == 0 {
		text := "nothing was recorded; by its present settings, " + text(given["reason"])
		return Standing{State: StateUnmatched, Grounds: paging.Grounds{Reason: paging.ReasonUnmatched}, Text: text}, true
	}

	const noRecord = "you can see no record of it; the route may have been created or changed since, or the events have expired"
	return Standing{State: StateUnknown, Grounds: paging.Grounds{Reason: ReasonNoRecord}, Text: noRecord}, false
}

func (x *explainer) call(ctx context.Context, route *tree.Context, function string, arguments ...model.Argument) ([]model.Argument, error) {
	response, err := x.router.Execute(ctx, x.Who, router.Request{Op: controller.OpCall, Path: route.Path, Name: function, Arguments: arguments})
	return response.Results, err
}

package router

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

// Older releases ignore a request's restriction, and act with the export's rights. That is safe if
// the request affects only its own path, which this node has authorized, or if the caller has the
// needed right on the owner's whole tree. Any other request is encoded so that those releases
// refuse it.

// ownPathKinds are the kinds, besides devices, whose settings give no access to other contexts.
var ownPathKinds = strings.Fields(`
	folder devices checks events rules rule processor dashboard site-plan search logo display queue metrics-receiver
	device-profile history-storage tenant email webhook xmpp alertmanager node link links export mount`)

// ownPathFunctions are the functions, besides those of devices, that concern only their own context,
// or whose answers this node filters. "*" stands for any kind or name.
var ownPathFunctions = strings.Fields(`
	open-alert:* incident:add queue:* tenant:add_event task:cancel history-copy:resync prometheus-targets:refresh
	checks:list checks:set checks:unset checks:accept
	devices:profiles devices:test devices:cancel_discovery node:cluster_status link:* rule:behind
	*:send *:store *:stored *:download *:preview *:resend email:test webhook:test xmpp:test alertmanager:test`)

// needsRestriction reports whether a caller could gain from an owner that ignores the restriction.
func (r *Router) needsRestriction(who access.Principal, q *Request) bool {
	decider := r.Decider()
	if decider.Covers(who, model.Everything, model.RightAdminister) {
		return false
	}

	var owner []model.Path // one request has one owner
	lacks := func(at model.Path, need model.Right) bool {
		if need == model.RightNone {
			return false
		}
		if tenant, inside := r.tenantAbove(at); inside { // the owner confines it to the tenant
			return !covers(decider, who, tenant, "/*/**", need)
		}
		if owner == nil {
			owner = r.Forward.Reach(at)
		}
		return slices.ContainsFunc(owner, func(point model.Path) bool { return !covers(decider, who, point, "/**", need) })
	}

	if q.Op == controller.OpCall {
		return lacks(q.Path, r.reachOfCall(who, q))
	}
	return slices.ContainsFunc(q.asEdits(), func(e Edit) bool { return lacks(e.Path, r.reachOfEdit(who, &e)) })
}

func covers(d *access.Decider, who access.Principal, base model.Path, suffix string, need model.Right) bool {
	pattern, err := model.ParsePattern(strings.TrimSuffix(base.String(), "/") + suffix)
	return err == nil && d.Covers(who, pattern, need)
}

// tenantAbove returns the nearest mounted tenant above a path.
func (r *Router) tenantAbove(path model.Path) (model.Path, bool) {
	for at := path.Parent(); !at.IsRoot(); at = at.Parent() {
		if c, there := r.tree.Lookup(at); there && !controller.Own(&c) && c.Schema.Kind == isolation.Kind {
			return at, true
		}
	}
	return model.Root, false
}

// asEdits returns a set, a create, a remove or a batch as a list of edits.
func (q *Request) asEdits() []Edit {
	switch q.Op {
	case controller.OpApply:
		return q.Edits
	case controller.OpSet:
		return []Edit{{Op: q.Op, Path: q.Path, Settings: []model.Argument{{Name: q.Name, Value: q.Value}}}}
	}
	return []Edit{{Op: q.Op, Path: q.Path, Kind: q.Kind, Settings: q.Arguments}}
}

// reachOfCall returns the right that a call may use beyond its own path.
func (r *Router) reachOfCall(who access.Principal, q *Request) model.Right {
	c, there := r.tree.Lookup(q.Path)
	if !there || c.Schema.FunctionIndex(q.Name) < 0 {
		return model.RightConfigure
	}

	kind := c.Schema.Kind
	listed := slices.ContainsFunc(ownPathFunctions, func(f string) bool { return f == kind+":"+q.Name || f == kind+":*" || f == "*:"+q.Name })
	author := c.SettingNamed(runas.SettingAuthor).Text()
	// A task runs for others only if it is shared, and shows its output only to its author.
	byAnother := author != "" && !strings.HasPrefix(author, who.Chain.Person.Name+"@")
	anothersTask := kind == "task" && q.Name != "test" && byAnother
	if listed || anothersTask || r.ofDevice(c.Schema) {
		return model.RightNone
	}
	return min(c.Schema.Functions[c.Schema.FunctionIndex(q.Name)].Right, model.RightConfigure)
}

// ofDevice reports whether a schema is that of a device, or of something that a device has discovered.
func (r *Router) ofDevice(s *model.Schema) bool {
	_, registered := r.Kinds[s.Kind]
	discovered := !registered && len(s.Settings) == 0
	return !runas.Has(s) && (s.FunctionIndex("poll_now") >= 0 || discovered)
}

// reachOfEdit returns the right that an edit may use beyond its own path.
func (r *Router) reachOfEdit(who access.Principal, e *Edit) model.Right {
	if e.Op == controller.OpRemove || e.Op == controller.OpMove {
		return r.reachOfRemoval(who, e)
	}
	if slices.ContainsFunc(e.Settings, func(a model.Argument) bool { return !r.Shown(who, a.Value).Equal(a.Value) }) {
		return model.RightAdminister // it refers to something hidden
	}
	if e.Op == controller.OpCreate {
		return r.reachOfKind(r.Kinds[e.Kind].Schema)
	}

	c, there := r.tree.Lookup(e.Path)
	if !there {
		return model.RightAdminister
	}
	saves := slices.ContainsFunc(e.Settings, func(a model.Argument) bool {
		stops := runas.Has(c.Schema) && a.Name == "enabled" && a.Value.Equal(model.Bool(false))
		return c.Schema.SettingIndex(a.Name) >= 0 && !stops
	})
	if !saves {
		return model.RightNone
	}
	return r.reachOfKind(c.Schema)
}

// reachOfKind returns the right that saving a context of a kind may use beyond its own path.
func (r *Router) reachOfKind(s *model.Schema) model.Right {
	switch {
	case s == nil:
		return model.RightConfigure
	case s.Kind == controller.KindUser || s.Kind == controller.KindRole:
		return model.RightAdminister
	case r.ofDevice(s) || slices.Contains(ownPathKinds, s.Kind):
		return model.RightNone
	}
	return model.RightConfigure
}

// reachOfRemoval is reachOfEdit for a removal or a move. Like the owner, it checks the whole
// subtree.
func (r *Router) reachOfRemoval(who access.Principal, e *Edit) (reach model.Right) {
	var below []tree.Context
	r.tree.Walk(e.Path, nil, func(c *tree.Context) bool {
		below = append(below, *c)
		return true
	})

	for i := range below {
		c := &below[i]
		refusal := r.mayRemove(who, &Request{}, c)
		if rest, _ := e.Path.Below(c.Path); refusal == nil && e.Op == controller.OpMove {
			to, _ := e.To.Join(rest)
			refusal = r.checkMoveRights(who, c, to)
		}
		if refusal != nil {
			return model.RightAdminister
		}
		if !runas.Has(c.Schema) && c.Schema.Kind != access.KindOpenAlert { // removing a definition only stops it
			reach = max(reach, r.reachOfKind(c.Schema))
		}
	}
	return reach
}

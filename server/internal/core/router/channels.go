package router

import (
	"context"
	"errors"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/runas"
)

// channelsFolder is the name of the folder in which a node has its channels.
const channelsFolder = "channels"

// custodyOf returns who a channel belongs to, from the view of a caller who came over a link.
func (r *Router) custodyOf(who access.Principal, e *access.Entity) access.Custody {
	if who.Link == "" || !r.Kinds.Declared(e.Kind).Traits.OverLinks {
		return 0
	}

	c, there := r.tree.Lookup(e.Path)
	isNew, link := !there || c.Schema.Kind != e.Kind, ""
	if !isNew {
		link = runas.LinkOf(c.SettingNamed)
	}
	switch mounted := r.Forward.Mounted(e.Path); {
	case mounted && (isNew || link != ""):
		return access.ChannelMounted
	case isNew, link == who.Link:
		return access.ChannelOfCaller
	}
	return access.ChannelOfNode
}

// mayCreateChannel authorizes the creation of a channel over a link, before its settings are
// checked. An export without secrets hides some of those, which would otherwise be refused as
// unknown.
func (r *Router) mayCreateChannel(who access.Principal, q *Request) error {
	if who.Link == "" || !r.Kinds.Declared(q.Kind).Traits.OverLinks {
		return nil
	}
	need := isolation.Need(r.tree, who, q.Path, model.RightAdminister)
	return r.Decide(who, access.Entity{Path: q.Path, Kind: q.Kind}, need, true).Err(q.Op.String(), q.address())
}

// explainChannelRefusal makes an owner's refusal of a new channel more specific. The owner knows
// only that some export on the route does not allow it, while each relay can name its own export.
// The first one on the route is named, as in Explain.
func (r *Router) explainChannelRefusal(who access.Principal, q *Request, err error) error {
	refusal, is := errors.AsType[*model.Error](err)
	edits := q.asEdits()
	if !is || refusal.Kind != model.KindDenied || max(refusal.Edit, 1) > len(edits) {
		return err
	}
	edit := edits[max(refusal.Edit, 1)-1]
	if edit.Op != controller.OpCreate || !r.Kinds.Declared(edit.Kind).Traits.OverLinks {
		return err
	}

	if refusal.Code != access.CodeChannel {
		return err
	}
	own, refuses := errors.AsType[*model.Error](r.mayCreateChannel(who, &Request{Op: edit.Op, Path: edit.Path, Kind: edit.Kind}))
	if !refuses || own.Subject == "" {
		return err
	}
	own.Edit = refusal.Edit
	return own
}

// folderOfNewChannel returns the folder if a question over a link is about creating a channel: it asks
// for configure or more on a node's folder of channels, or on a path in it at which the user sees nothing.
func (r *Router) folderOfNewChannel(by, who access.Principal, at model.Address, need model.Right) (model.Path, bool) {
	kindAt := func(path model.Path) string {
		c, there := r.tree.Lookup(path)
		if decider := r.rules.Decider(); there && controller.Sees(decider, by, &c) && controller.Sees(decider, who, &c) {
			return c.Schema.Kind
		}
		return ""
	}

	folder := at.Path
	creates := need >= model.RightConfigure && at.Name == ""
	if kindAt(folder) == "" {
		folder = folder.Parent()
		creates = need >= model.RightConfigure || need == model.RightNone && at.Name != ""
	}
	if !creates || folder.Base() != channelsFolder || kindAt(folder) != controller.KindFolder {
		return folder, false
	}

	_, ofTenant := r.tenantAbove(folder)
	if r.Forward.Mounted(folder) {
		return folder, !ofTenant
	}
	return folder, who.Link != "" && folder.Depth() == 1
}

// explainNewChannel is Explain for a new channel in a folder.
func (r *Router) explainNewChannel(ctx context.Context, who access.Principal, folder model.Path) []ExplainedHop {
	decision := r.Decide(who, access.Entity{Path: folder, Kind: "webhook"}, model.RightAdminister, true)
	hops := []ExplainedHop{r.hopOf(who, &decision)}
	if c, there := r.tree.Lookup(folder); there && !controller.Own(&c) {
		hops = append(hops, r.explainer.Explain(ctx, who, model.Address{Path: folder}, model.RightAdminister, c.Route)...)
	}
	return hops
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

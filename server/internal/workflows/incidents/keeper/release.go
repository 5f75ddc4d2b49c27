package keeper

import (
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/timeline"
	"banyan/tree"
)

const kindDesk = "desk"

// Screen refuses to release a ticket for a caller who may not see its desk. It runs at each node on
// the route to the incident, because only the desk's own node can decide that.
func (r records) Screen(who access.Principal, at *tree.Context, function string, arguments []model.Argument) error {
	if function != FunctionAdd {
		return nil
	}
	e, _ := decodeEntry(controller.ArgumentsOf(arguments)["entry"].Text()) // the incident's node refuses a bad one
	if e.Kind != timeline.KindReleased {
		return nil
	}

	for _, routes := range r.keeper.Index.Snapshot().ByID {
		for _, in := range routes {
			if in.Context.Path == at.Path && in.Ticket != nil {
				return r.keeper.checkDesk(who, in)
			}
		}
	}
	return nil
}

// checkDesk checks that the caller may view the desk that holds a ticket, if that desk is at this
// node. A desk further along the route is left to its own node. For a desk that is not on the route,
// the node where the user signed in applies its rules for a local desk of the same name.
func (k *Keeper) checkDesk(who access.Principal, in *index.Stored) error {
	if desk, ofTenant := subjects.TenantDesk(in.Context.Path, in.Ticket.Holder); ofTenant {
		return k.checkSeesDesk(who, desk)
	}

	node, _, _ := strings.Cut(in.Ticket.Holder, "/")
	isElsewhere := node != k.ID.String()
	for _, hop := range in.Context.Route {
		if hop.Node.String() == node {
			return nil
		}
	}
	if isElsewhere && who.Link != "" {
		return nil
	}

	desk, err := desksPath.Child(in.Ticket.Desk)
	if err != nil {
		desk = desksPath
	}
	return k.checkSeesDesk(who, desk)
}

func (k *Keeper) checkSeesDesk(who access.Principal, desk model.Path) error {
	if k.Router.Decide(who, access.Entity{Path: desk, Kind: kindDesk}, model.RightView, false).Allowed {
		return nil
	}
	return &model.Error{
		Kind: model.KindDenied, Detail: "denied by " + k.Name + ": a desk that you may not see has this incident's ticket",
		Remedy: "ask somebody who may view the desk to release it",
	}
}

var desksPath = model.MustPath("/desks")

package router

import (
	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

func (r *Router) isSupport(q *Request) bool {
	if q.Op != controller.OpCall {
		return false
	}
	c, there := r.tree.Lookup(q.Path)
	return there && access.IsSupport(c.Schema.Kind, q.Name)
}

// admitSupport refuses a support call unless a user is waiting for it. A queued call would store
// its response, or restart a site at an arbitrary time. A caller without the right is let through,
// so that they get the ordinary denial.
func (r *Router) admitSupport(who access.Principal, q *Request) error {
	entity := access.Entity{Path: q.Path, Kind: controller.KindNode, Sort: model.EntryFunction, Name: q.Name}
	if !r.isSupport(q) || !r.Decide(who, entity, model.RightAdminister, true).Allowed {
		return nil
	}
	switch {
	case q.Until != 0:
		return &model.Error{Kind: model.KindInvalid, Detail: "support is never queued", Remedy: "call it while the site is online"}
	case !q.Direct:
		return model.Errorf(model.KindDenied, "support is for users, and not for tasks or corrective actions")
	case !r.policies.Decider().KnowsRules(who):
		return &model.Error{Kind: model.KindDenied, Detail: "a node on the way is too old to pass on the user's rights", Remedy: "upgrade it"}
	}
	return nil
}

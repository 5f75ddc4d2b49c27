package sites

import "banyan/model"

// checkUnassigned refuses a device that a fleet assignment would create again at the old node.
func (h *handover) checkUnassigned() error {
	assignment, assigned := h.cfg.Assignment(&h.old[0])
	switch {
	case !assigned:
		return nil
	case !h.sees(h.who, &assignment):
		return &model.Error{
			Kind: model.KindConflict, Detail: "a fleet assignment contains it, and would create it again at the old node",
			Remedy: "ask an administrator of " + h.cfg.Name + " to take it out of the assignment",
		}
	}
	return &model.Error{
		Kind: model.KindConflict, Detail: "the fleet assignment " + assignment.Path.String() + " contains it, and would create it again at the old node",
		Remedy: "take the device out of the assignment's file, or the site out of its sites, and hand it over before you prune",
	}
}

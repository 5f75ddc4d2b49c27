package history

import (
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/history/archive"
)

// earlier is the series that a variable had at a predecessor, without its name, kind and type.
type earlier struct {
	key    archive.Key
	until  int64
	orphan bool
}

// predecessorsOf returns those of a device, or of the device that a context is part of.
func (h *History) predecessorsOf(path model.Path) (found []earlier) {
	index := h.handed.index.Load()
	for device := path; len(index.of) > 0 && !device.IsRoot(); device = device.Parent() {
		c, _ := h.cfg.Tree.Lookup(device)
		below, _ := device.Below(path)
		l, has := index.of[c.ID]
		if gone, was := index.at[device]; !has && was && len(h.cfg.Tree.ByID(gone)) == 0 {
			l = index.of[gone]
		}
		for _, p := range l.Predecessors {
			p, there := h.locate(p)
			id, existed := p.Contexts[below]
			if old, err := p.Path.Join(below); existed && err == nil {
				key := archive.Key{Address: model.Address{Path: old}, Context: id, Via: p.Via}
				found = append(found, earlier{key, p.Until, !there})
			}
		}
	}
	return found
}

// vacatedUntil returns when a device was handed over from a path that another device has now, or 0. The
// owner has that one continue the series, whose past belongs to the first.
func (h *History) vacatedUntil(path model.Path) int64 {
	index := h.handed.index.Load()
	for device := path; len(index.left) > 0 && !device.IsRoot(); device = device.Parent() {
		if left, was := index.left[device]; was {
			c, there := h.cfg.Tree.Lookup(device)
			if _, isPredecessor := index.heir[c.ID]; there && !isPredecessor && c.ID != left.device {
				return left.until
			}
		}
	}
	return 0
}

// isHandedOver reports whether a principal finds the past of a variable at another path now. It must
// not be counted at both.
func (h *History) isHandedOver(who access.Principal, id model.ContextID, name string) bool {
	index := h.handed.index.Load()
	heir, is := index.heir[id]
	if !is {
		return false
	}
	addressAt := func(device model.Path) model.Address {
		path, _ := device.Join(heir.below) // the root has no variable
		return model.Address{Path: path, Name: name}
	}

	if paths := h.cfg.Tree.ByID(heir.device); len(paths) > 0 {
		return slices.ContainsFunc(paths, func(device model.Path) bool {
			_, _, err := h.variable(who, "history", addressAt(device))
			return err == nil
		})
	}

	// The heir is gone too. Its owner lists it as removed, or else it is an orphan.
	at := addressAt(index.of[heir.device].Path)
	_, mounted := h.cfg.Links().PointOf(at.Path)
	isListed := mounted || heir.device.Node == h.cfg.ID || h.copies.Load().of(at) != nil
	return isListed && h.cfg.Router.Decide(who, access.Entity{Path: at.Path, Name: name, Sort: model.EntryVariable}, model.RightView, false).Allowed
}

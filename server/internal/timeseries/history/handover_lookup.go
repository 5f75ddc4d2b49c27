package history

import (
	"cmp"
	"slices"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/timeseries/history/archive"
)

// earlierSeries is the series that a variable had at a predecessor. Its key lacks the name and the type,
// and the kind if that is the present one.
type earlierSeries struct {
	key    archive.Key
	until  int64
	orphan bool
}

// predecessorsOf returns the predecessors of a device, or of the device that a context is part of.
func (h *History) predecessorsOf(path model.Path) (found []earlierSeries) {
	index := h.handovers.index.Load()
	for device := path; len(index.lineages) > 0 && !device.IsRoot(); device = device.Parent() {
		c, _ := h.cfg.Tree.Lookup(device)
		below, _ := device.Below(path)
		l, has := index.lineages[c.ID]
		if gone, was := index.byPath[device]; !has && was && len(h.cfg.Tree.ByID(gone)) == 0 {
			l = index.lineages[gone]
		}
		for _, p := range l.Predecessors {
			p, exists := h.locate(p)
			id, existed := p.Contexts[below]
			if old, err := p.Path.Join(below); existed && err == nil {
				key := archive.Key{Address: model.Address{Path: old}, Kind: p.Kinds[below], Context: id, Via: p.Via}
				found = append(found, earlierSeries{key, p.Until, !exists})
			}
		}
	}
	return found
}

// HeirOf implements subjects.Handovers.
func (h *History) HeirOf(id model.ContextID) (place subjects.Place, has bool) {
	index := h.handovers.index.Load()
	heir, has := index.heirs[id]
	if !has {
		return place, false
	}
	device := cmp.Or(h.cfg.Tree.ByID(heir.device)...)
	if device.IsRoot() {
		place, has = h.cfg.Subjects.PlaceOfRemoval(heir.device)
		device = place.Path
	}
	place.Path, _ = device.Join(heir.below) // too long a path gives the root, which has no events
	if c, there := h.cfg.Tree.Lookup(place.Path); there && !place.Removed {
		place.Kind = c.Schema.Kind
	}
	return place, has
}

// FormerPaths implements subjects.Handovers.
func (h *History) FormerPaths(below model.Path, wanted func(model.Path) bool) (paths []model.Path) {
	index := h.handovers.index.Load()
	for device, l := range index.lineages {
		path := cmp.Or(append(slices.Clip(h.cfg.Tree.ByID(device)), l.Path)...)
		if overlaps := below.Contains(path) || path.Contains(below); !overlaps || !wanted(path) {
			continue
		}
		for _, p := range l.Predecessors {
			if p, exists := h.locate(p); exists {
				paths = append(paths, p.Path)
			}
		}
	}
	return paths
}

// vacatedUntil returns when a device was handed over away from a path that has a device again, or 0.
// That may be a new device, or the old one if its node has not removed it. The owner continues the
// same series for it, but the past before the handover belongs to the heir.
func (h *History) vacatedUntil(who access.Principal, at model.Address) int64 {
	index := h.handovers.index.Load()
	for device := at.Path; len(index.departures) > 0 && !device.IsRoot(); device = device.Parent() {
		left, was := index.departures[device]
		if !was {
			continue
		}
		c, v, err := h.variable(who, "history", at)
		if _, isPredecessor := index.heirs[c.ID]; err != nil || isPredecessor && !h.isHandedOver(who, c.ID, v) {
			return 0
		}
		if now, _ := h.cfg.Tree.Lookup(device); now.ID != left.device {
			return left.until
		}
	}
	return 0
}

// handoverChecks names the devices that an old owner still polls, as after its restore from a backup.
func (h *History) handoverChecks(who access.Principal) (found []doctor.Finding) {
	for id, heir := range h.handovers.index.Load().heirs {
		for _, path := range h.cfg.Tree.ByID(id) {
			c, exists := h.cfg.Tree.Lookup(path)
			_, isStale := h.cfg.Tree.Staleness(path)
			stillPolled := exists && !isStale
			handedOver := stillPolled && heir.below.IsRoot() && h.HasHeir(id)
			if handedOver && controller.Sees(h.cfg.Router.Decider(), who, &c) {
				found = append(found, warning("banyan remove "+path.String()+" --below", "%s was handed over, but its old node still has it, so it counts twice", path))
			}
		}
	}
	return found
}

// isHandedOver reports whether a principal now finds the past of a variable at another path. The past
// must not be counted at both paths.
func (h *History) isHandedOver(who access.Principal, id model.ContextID, v *model.Variable) bool {
	index := h.handovers.index.Load()
	heir, is := index.heirs[id]
	if !is {
		return false
	}
	addressAt := func(device model.Path) model.Address {
		path, _ := device.Join(heir.below) // the root has no variable
		return model.Address{Path: path, Name: v.Name}
	}

	if paths := h.cfg.Tree.ByID(heir.device); len(paths) > 0 {
		return slices.ContainsFunc(paths, func(device model.Path) bool {
			_, now, err := h.variable(who, "history", addressAt(device))
			return err == nil && now.Type == v.Type
		})
	}

	// The heir is gone too. Its owner lists it as removed, or else it is an orphan.
	at := addressAt(index.lineages[heir.device].Path)
	_, mounted := h.cfg.Links().PointOf(at.Path)
	isListed := mounted || heir.device.Node == h.cfg.ID || h.copies.Load().match(at) != nil
	return isListed && h.cfg.Router.Decide(who, access.Entity{Path: at.Path, Name: v.Name, Sort: model.EntryVariable}, model.RightView, false).Allowed
}

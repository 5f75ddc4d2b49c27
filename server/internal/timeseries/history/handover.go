package history

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/store"
	"banyan/tree"
)

const (
	// spaceHandovers has a record for each device that was handed over at this node, by the ID that it
	// has now. Its value is a lineage.
	spaceHandovers = "history-handovers"
	// MaxHandovers is how often one device can be handed over.
	MaxHandovers = 16
)

// lineage is where a device has been.
type lineage struct {
	// Path is where it was last seen. Once it is gone, what is read there continues its past.
	Path         model.Path    `json:"path"`
	Predecessors []predecessor `json:"predecessors"` // the latest first
}

// predecessor is a device as an earlier owner had it.
type predecessor struct {
	Path model.Path `json:"path"`
	// Anchor is that owner's outermost context above the device, and AnchorPath where it was at the time
	// of Path. It tells where the site is now, and whether it is still there.
	Anchor     model.ContextID `json:"anchor"`
	AnchorPath model.Path      `json:"anchor_path"`
	Via        string          `json:"via,omitempty"` // as in archive.Key
	Until      int64           `json:"until"`
	// Contexts has the IDs of the device and its parts, by their paths below it.
	Contexts map[model.Path]model.ContextID `json:"contexts"`
}

// handovers keeps the records in memory.
type handovers struct {
	mu    sync.Mutex // held while they are changed
	index atomic.Pointer[handoverIndex]
}

// handoverIndex is immutable.
type handoverIndex struct {
	of   map[model.ContextID]lineage
	at   map[model.Path]model.ContextID // of the latest lineage with that Path
	heir map[model.ContextID]heir       // by the ID of each context of a predecessor
	left map[model.Path]departure       // by the path of each predecessor
}

// departure says which device last left a path, by its present ID, and when.
type departure struct {
	device model.ContextID
	until  int64
}

// heir is the context that continues one of a predecessor.
type heir struct {
	device model.ContextID
	below  model.Path
}

func (all *handovers) set(of map[model.ContextID]lineage) {
	index := &handoverIndex{of: of, at: map[model.Path]model.ContextID{}, heir: map[model.ContextID]heir{}, left: map[model.Path]departure{}}
	for device, l := range of {
		if other, taken := index.at[l.Path]; !taken || of[other].Predecessors[0].Until < l.Predecessors[0].Until {
			index.at[l.Path] = device
		}
		for _, p := range l.Predecessors {
			if p.Until > index.left[p.Path].until {
				index.left[p.Path] = departure{device, p.Until}
			}
			for below, id := range p.Contexts {
				index.heir[id] = heir{device, below}
			}
		}
	}
	all.index.Store(index)
}

func (h *History) loadHandovers(ctx context.Context) error {
	of := map[model.ContextID]lineage{}
	err := h.cfg.Store.Records(ctx, spaceHandovers, "", func(key string, value []byte) error {
		var l lineage
		id, err := model.ParseContextID(key)
		if err == nil && json.Unmarshal(value, &l) == nil && len(l.Predecessors) > 0 {
			of[id] = l
		}
		return nil
	})
	h.handed.set(of)
	return err
}

// Handovers returns how often a device has been handed over at this node.
func (h *History) Handovers(device model.ContextID) int {
	return len(h.handed.index.Load().of[device].Predecessors)
}

// HasHeir reports whether a device has been handed over to one that still exists.
func (h *History) HasHeir(device model.ContextID) bool {
	heir, has := h.handed.index.Load().heir[device]
	return has && len(h.cfg.Tree.ByID(heir.device)) > 0
}

// HandOver makes a new device continue the history of another, which is given with its parts. It
// commits further changes with that.
func (h *History) HandOver(ctx context.Context, old []tree.Context, to *tree.Context, with []store.Change) error {
	device := &old[0]
	p := predecessor{Path: device.Path, Until: h.cfg.Now().UnixMilli(), Contexts: map[model.Path]model.ContextID{}}
	if !controller.Own(device) {
		p.Via = device.Route[0].Node.String()
	}
	for i := range old {
		below, _ := device.Path.Below(old[i].Path)
		p.Contexts[below] = old[i].ID
	}
	p.Anchor, p.AnchorPath = device.ID, device.Path
	for above := device.Path.Parent(); !above.IsRoot(); above = above.Parent() {
		if c, there := h.cfg.Tree.Lookup(above); there && c.ID.Node == device.ID.Node {
			p.Anchor, p.AnchorPath = c.ID, above
		}
	}

	return h.changeHandovers(ctx, func(of map[model.ContextID]lineage) []model.ContextID {
		of[to.ID] = lineage{to.Path, append([]predecessor{p}, of[device.ID].Predecessors...)}
		delete(of, device.ID)
		return []model.ContextID{to.ID, device.ID}
	}, with...)
}

// changeHandovers stores the records that change names.
func (h *History) changeHandovers(ctx context.Context, change func(map[model.ContextID]lineage) []model.ContextID, changes ...store.Change) error {
	h.handed.mu.Lock()
	defer h.handed.mu.Unlock()
	of := maps.Clone(h.handed.index.Load().of)

	for _, id := range change(of) {
		if l, has := of[id]; has {
			value, _ := json.Marshal(l) // paths and IDs always encode
			changes = append(changes, store.PutRecord{Space: spaceHandovers, Key: id.String(), Value: value})
		} else {
			changes = append(changes, store.DeleteRecord{Space: spaceHandovers, Key: id.String()})
		}
	}
	if len(changes) == 0 {
		return nil
	}

	_, err := h.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes})
	if err == nil {
		h.handed.set(of)
	}
	return err
}

// savePlaces stores where devices and their predecessors are now, for the time after their sites.
func (h *History) savePlaces(ctx context.Context) error {
	return h.changeHandovers(ctx, func(of map[model.ContextID]lineage) (changed []model.ContextID) {
		for id, was := range of {
			now := lineage{Path: was.Path}
			if paths := h.cfg.Tree.ByID(id); len(paths) > 0 && !slices.Contains(paths, was.Path) {
				now.Path = paths[0]
			}
			for _, p := range was.Predecessors {
				p, _ = h.locate(p)
				now.Predecessors = append(now.Predecessors, p)
			}

			samePlace := func(a, b predecessor) bool { return a.Path == b.Path }
			if now.Path != was.Path || !slices.EqualFunc(now.Predecessors, was.Predecessors, samePlace) {
				of[id], changed = now, append(changed, id)
			}
		}
		return changed
	})
}

// moveHandovers gives a mount's new path to what has left the tree below it, and so has no anchor to follow.
func (h *History) moveHandovers(ctx context.Context, move *references.Move) error {
	return h.changeHandovers(ctx, func(of map[model.ContextID]lineage) (changed []model.ContextID) {
		for id, l := range of {
			var moves bool
			l.Path, moves = move.NewPath(l.Path)
			l.Predecessors = slices.Clone(l.Predecessors)
			for i := range l.Predecessors {
				if p := &l.Predecessors[i]; move.From.Contains(p.Path) {
					p.Path, moves = move.NewPath(p.Path)
					p.AnchorPath, _ = move.NewPath(p.AnchorPath)
				}
			}
			if moves {
				of[id], changed = l, append(changed, id)
			}
		}
		return changed
	})
}

// forgetHandovers ends the lineages of the devices that were below a path, so that none passes to
// the next device there.
func (h *History) forgetHandovers(ctx context.Context, below model.Path) error {
	return h.changeHandovers(ctx, func(of map[model.ContextID]lineage) (changed []model.ContextID) {
		for id, l := range of {
			if below.Contains(l.Path) && len(h.cfg.Tree.ByID(id)) == 0 {
				delete(of, id)
				changed = append(changed, id)
			}
		}
		return changed
	})
}

// locate follows the moves of a predecessor's site, and reports whether that is still in the tree.
func (h *History) locate(p predecessor) (_ predecessor, there bool) {
	if p.Path == p.AnchorPath { // the export had nothing above the device
		point, _ := h.cfg.Links().PointOf(p.Path)
		_, peer, known := h.cfg.Links().Provider(point.Link)
		return p, known && peer.String() == p.Via
	}
	paths := h.cfg.Tree.ByID(p.Anchor)
	if len(paths) == 0 || slices.Contains(paths, p.AnchorPath) {
		return p, len(paths) > 0
	}

	below, _ := p.AnchorPath.Below(p.Path)
	path, err := paths[0].Join(below)
	if err != nil {
		return p, false
	}
	p.Path, p.AnchorPath = path, paths[0]
	return p, true
}

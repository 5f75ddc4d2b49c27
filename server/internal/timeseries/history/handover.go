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

// lineage lists the earlier owners of a device.
type lineage struct {
	// Path is where the device was last seen. Once it is gone, reads at that path include its past.
	Path         model.Path    `json:"path"`
	Predecessors []predecessor `json:"predecessors"` // the latest first
}

// predecessor is a device as an earlier owner had it.
type predecessor struct {
	Path model.Path `json:"path"`
	// Anchor is that owner's outermost context above the device, and AnchorPath is where it was when
	// Path was stored. The anchor shows where the site is now, and whether it is still there.
	Anchor     model.ContextID `json:"anchor"`
	AnchorPath model.Path      `json:"anchor_path"`
	Via        string          `json:"via,omitempty"` // as in archive.Key
	Until      int64           `json:"until"`
	// Contexts has the IDs of the device and its parts, by their paths below it.
	Contexts map[model.Path]model.ContextID `json:"contexts"`
	// Kinds has their kinds, if it is an earlier device that a user has joined with the present one.
	Kinds map[model.Path]string `json:"kinds,omitempty"`
	// Batch identifies the requests of its handover.
	Batch string `json:"batch,omitempty"`
}

// handovers keeps the records in memory.
type handovers struct {
	mu    sync.Mutex // held while they are changed
	index atomic.Pointer[handoverIndex]
}

// handoverIndex is immutable.
type handoverIndex struct {
	lineages   map[model.ContextID]lineage    // by the device's current ID
	byPath     map[model.Path]model.ContextID // the device of the latest lineage with that Path
	heirs      map[model.ContextID]heir       // by the ID of each context of a predecessor
	departures map[model.Path]departure       // by the path of each predecessor
}

// departure says which device last left a path, by its current ID, and when.
type departure struct {
	device model.ContextID
	until  int64
}

// heir identifies the context that continues a context of a predecessor.
type heir struct {
	device model.ContextID
	below  model.Path
}

func (all *handovers) set(lineages map[model.ContextID]lineage) {
	index := &handoverIndex{lineages: lineages, byPath: map[model.Path]model.ContextID{}, heirs: map[model.ContextID]heir{}, departures: map[model.Path]departure{}}
	for device, l := range lineages {
		if other, taken := index.byPath[l.Path]; !taken || lineages[other].Predecessors[0].Until < l.Predecessors[0].Until {
			index.byPath[l.Path] = device
		}
		for _, p := range l.Predecessors {
			if p.Kinds == nil && p.Until > index.departures[p.Path].until {
				index.departures[p.Path] = departure{device, p.Until}
			}
			for below, id := range p.Contexts {
				index.heirs[id] = heir{device, below}
			}
		}
	}
	all.index.Store(index)
}

func (h *History) loadHandovers(ctx context.Context) error {
	lineages := map[model.ContextID]lineage{}
	err := h.cfg.Store.Records(ctx, spaceHandovers, "", func(key string, value []byte) error {
		var l lineage
		id, err := model.ParseContextID(key)
		if err == nil && json.Unmarshal(value, &l) == nil && len(l.Predecessors) > 0 {
			lineages[id] = l
		}
		return nil
	})
	h.handovers.set(lineages)
	return err
}

// Handovers returns how often a device has been handed over at this node.
func (h *History) Handovers(device model.ContextID) int {
	return len(h.handovers.index.Load().lineages[device].Predecessors)
}

// HasHeir reports whether a device has been handed over to one that still exists.
func (h *History) HasHeir(device model.ContextID) bool {
	heir, has := h.handovers.index.Load().heirs[device]
	return has && len(h.cfg.Tree.ByID(heir.device)) > 0
}

// predecessorAt returns a predecessor without contexts, for a device at a path. id is that of any context of its owner.
func (h *History) predecessorAt(path model.Path, id model.ContextID) predecessor {
	p := predecessor{Path: path, Anchor: id, AnchorPath: path, Until: h.cfg.Now().UnixMilli(), Contexts: map[model.Path]model.ContextID{}}
	for above := path.Parent(); !above.IsRoot(); above = above.Parent() {
		if c, exists := h.cfg.Tree.Lookup(above); exists && c.ID.Node == id.Node {
			p.Anchor, p.AnchorPath = c.ID, above
		}
	}
	return p
}

// HandOver makes a new device continue the history of another. old holds that device, followed by its
// parts. The changes in with are committed atomically with the handover.
func (h *History) HandOver(ctx context.Context, old []tree.Context, to *tree.Context, batch string, with []store.Change) error {
	device := &old[0]
	p := h.predecessorAt(device.Path, device.ID)
	p.Batch = batch
	if !controller.Own(device) {
		p.Via = device.Route[0].Node.String()
	}
	for i := range old {
		below, _ := device.Path.Below(old[i].Path)
		p.Contexts[below] = old[i].ID
	}

	return h.changeHandovers(ctx, func(lineages map[model.ContextID]lineage) []model.ContextID {
		lineages[to.ID] = lineage{to.Path, append([]predecessor{p}, lineages[device.ID].Predecessors...)}
		delete(lineages, device.ID)
		return []model.ContextID{to.ID, device.ID}
	}, with...)
}

// AbandonHandover takes back the handover with a batch if the new device has been removed, and reports whether it has.
func (h *History) AbandonHandover(ctx context.Context, batch string) (abandoned bool, err error) {
	err = h.changeHandovers(ctx, func(lineages map[model.ContextID]lineage) []model.ContextID {
		for id, l := range lineages {
			i := slices.IndexFunc(l.Predecessors, func(p predecessor) bool { return p.Batch == batch })
			tombstone, removed := h.cfg.Tree.Removed(id)
			if abandoned = i >= 0 && removed && !tombstone.Withdrawn && len(h.cfg.Tree.ByID(id)) == 0; !abandoned {
				continue
			}
			old := l.Predecessors[i].Contexts[model.Root]
			delete(lineages, id)
			if before := l.Predecessors[i+1:]; len(before) > 0 {
				lineages[old] = lineage{l.Predecessors[i].Path, before}
			}
			return []model.ContextID{id, old}
		}
		return nil
	})
	return abandoned, err
}

// changeHandovers lets change edit the lineages, and stores those whose IDs it returns.
func (h *History) changeHandovers(ctx context.Context, change func(map[model.ContextID]lineage) []model.ContextID, changes ...store.Change) error {
	h.handovers.mu.Lock()
	defer h.handovers.mu.Unlock()
	lineages := maps.Clone(h.handovers.index.Load().lineages)

	for _, id := range change(lineages) {
		if l, has := lineages[id]; has {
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
		h.handovers.set(lineages)
	}
	return err
}

// saveHandoverPaths stores the current paths of devices and their predecessors, which are needed once
// their sites have left the tree.
func (h *History) saveHandoverPaths(ctx context.Context) error {
	return h.changeHandovers(ctx, func(lineages map[model.ContextID]lineage) (changed []model.ContextID) {
		for id, was := range lineages {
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
				lineages[id] = now
				changed = append(changed, id)
			}
		}
		return changed
	})
}

// moveHandovers applies the move of a mount to the lineages below it. Those that have left the tree
// have no anchor by which to find their new path.
func (h *History) moveHandovers(ctx context.Context, move *references.Move) error {
	return h.changeHandovers(ctx, func(lineages map[model.ContextID]lineage) (changed []model.ContextID) {
		for id, l := range lineages {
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
				lineages[id] = l
				changed = append(changed, id)
			}
		}
		return changed
	})
}

// forgetHandovers ends the lineages of the devices that were below a path, so that none passes to
// the next device there.
func (h *History) forgetHandovers(ctx context.Context, below model.Path) error {
	return h.changeHandovers(ctx, func(lineages map[model.ContextID]lineage) (changed []model.ContextID) {
		for id, l := range lineages {
			if below.Contains(l.Path) && len(h.cfg.Tree.ByID(id)) == 0 {
				delete(lineages, id)
				changed = append(changed, id)
			}
		}
		return changed
	})
}

// locate returns a predecessor at the current path of its site, and whether that site is still in the tree.
func (h *History) locate(p predecessor) (_ predecessor, exists bool) {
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

package history

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/controller"
	"banyan/server/internal/history/archive"
	"banyan/store"
	"banyan/tree"
)

const (
	// spaceHandovers has a record for each device that was handed over at this node, by the ID that it
	// has now. Its value is the list of its predecessors, the latest first.
	spaceHandovers = "history-handovers"
	// MaxHandovers is how often one device can be handed over.
	MaxHandovers = 16
)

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
	of   map[model.ContextID][]predecessor
	heir map[model.ContextID]heir // by the ID of each context of a predecessor
	left map[model.Path]departure // by the path of each predecessor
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

func (all *handovers) set(of map[model.ContextID][]predecessor) {
	index := &handoverIndex{of: of, heir: map[model.ContextID]heir{}, left: map[model.Path]departure{}}
	for device, list := range of {
		for _, p := range list {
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
	of := map[model.ContextID][]predecessor{}
	err := h.cfg.Store.Records(ctx, spaceHandovers, "", func(key string, value []byte) error {
		var list []predecessor
		id, err := model.ParseContextID(key)
		if err == nil && json.Unmarshal(value, &list) == nil {
			of[id] = list
		}
		return nil
	})
	h.handed.set(of)
	return err
}

// Handovers returns how often a device has been handed over at this node.
func (h *History) Handovers(device model.ContextID) int { return len(h.handed.index.Load().of[device]) }

// HandOver makes a new device continue the history of another, which is given with its parts.
func (h *History) HandOver(ctx context.Context, old []tree.Context, to model.ContextID) error {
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

	return h.changeHandovers(ctx, func(of map[model.ContextID][]predecessor) []model.ContextID {
		of[to] = append([]predecessor{p}, of[device.ID]...)
		delete(of, device.ID)
		return []model.ContextID{to, device.ID}
	})
}

// changeHandovers stores the records that change names.
func (h *History) changeHandovers(ctx context.Context, change func(map[model.ContextID][]predecessor) []model.ContextID) error {
	h.handed.mu.Lock()
	defer h.handed.mu.Unlock()
	of := maps.Clone(h.handed.index.Load().of)

	var changes []store.Change
	for _, id := range change(of) {
		if list, has := of[id]; has {
			value, _ := json.Marshal(list) // paths and IDs always encode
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

// savePlaces stores where predecessors are now, so that their copies are found once their site is retired.
func (h *History) savePlaces(ctx context.Context) error {
	return h.changeHandovers(ctx, func(of map[model.ContextID][]predecessor) (changed []model.ContextID) {
		for id, list := range of {
			for i := range list {
				if now, _ := h.locate(list[i]); now.Path != list[i].Path {
					list = slices.Clone(list)
					list[i], of[id] = now, list
					changed = append(changed, id)
				}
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
		for _, p := range index.of[c.ID] {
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
	heir, is := h.handed.index.Load().heir[id]
	if !is {
		return false
	}
	return slices.ContainsFunc(h.cfg.Tree.ByID(heir.device), func(device model.Path) bool {
		path, _ := device.Join(heir.below) // the root has no variable
		_, _, err := h.variable(who, "history", model.Address{Path: path, Name: name})
		return err == nil
	})
}

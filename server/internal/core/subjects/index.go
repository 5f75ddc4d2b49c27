// Package subjects knows what each alert, definition, maintenance window and override in a tree is
// about, own and mounted alike, and which alert an event is a transition of. It decides nothing:
// package access does.
package subjects

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"banyan/access"
	"banyan/model"
	"banyan/proto"
	"banyan/tree"
)

// Index holds the subjects of a tree's contexts. The tree updates it as part of each change, and
// reading a context's subject never calls the tree, so that is safe in a walk. A nil Index knows no
// subjects.
type Index struct {
	kinds Kinds
	tree  *tree.Tree // only for the past; nil until Attach

	Handovers Handovers // set before the node runs; may be nil

	marked sync.Map     // the paths of strays; see noteStray
	marks  atomic.Int64 // their number

	mu      sync.RWMutex // guards the rest
	entries map[model.Path]*entry
	mounts  map[model.Path]mount // by the path of the mount's context, at every tier
	points  map[model.Path]int   // how many of this node's mounts are at each path

	devices    map[model.Path]string                // their kinds
	partless   map[model.Path]bool                  // devices that have no summaries, although others of their kind do
	addressed  map[model.Path]bool                  // the strays in the tree
	joined     map[model.Path][]model.ContextID     // for mounted devices, the earlier ones that they continue
	deviceDown map[model.Path]*entry                // each definition of that name
	central    map[model.Path]map[model.Path]*entry // definitions that may watch mounted devices, by their owner's root
}

var (
	_ access.Subjects    = (*Index)(nil)
	_ access.DeviceIndex = (*Index)(nil)
	_ tree.Observer      = (*Index)(nil)
)

// entry is the subject of one context, with the node that owns it.
type entry struct {
	access.Subject
	owner   model.NodeID // zero for this node
	hops    int
	outline bool // only some of this definition's alerts are exported
	partial bool // an export has devices without their alerts
}

// mount is a mount of this node, or of one below, with its paths in this node's tree.
type mount struct {
	link, point model.Path
	own         bool
}

const kindMount = "mount"

// Kinds are those that the node declares. They are complete before the tree is loaded.
type Kinds interface {
	Declared(kind string) *model.Schema
	IsAddressFolder(name string) bool
}

// New makes an empty index.
func New(kinds Kinds) *Index {
	return &Index{
		kinds:   kinds,
		entries: map[model.Path]*entry{}, mounts: map[model.Path]mount{}, points: map[model.Path]int{}, deviceDown: map[model.Path]*entry{},
		central: map[model.Path]map[model.Path]*entry{}, partless: map[model.Path]bool{}, addressed: map[model.Path]bool{},
		joined: map[model.Path][]model.ContextID{}, devices: map[model.Path]string{},
	}
}

// Attach gives the index the tree that it observes, before either is used.
func (x *Index) Attach(t *tree.Tree) { x.tree = t }

// Declared is a model.Declarations.
func (x *Index) Declared(kind string) *model.Schema {
	if x == nil {
		return model.Undeclared(kind)
	}
	return x.kinds.Declared(kind)
}

// Of returns the subject of the context at path, or nil.
func (x *Index) Of(path model.Path) *access.Subject {
	if x == nil {
		return nil
	}
	x.mu.RLock()
	defer x.mu.RUnlock()
	if e := x.entries[path]; e != nil {
		return &e.Subject
	}
	return nil
}

// Read returns the subject that an own context would have in the tree.
func (x *Index) Read(c *tree.Context) *access.Subject {
	x.mu.RLock()
	defer x.mu.RUnlock()
	subject := x.read(c, model.Root)
	return &subject
}

// LacksParts reports whether there is a device at path that can have no contexts below it.
func (x *Index) LacksParts(path model.Path) bool {
	if x == nil {
		return false
	}
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.partless[path]
}

// DeviceAt returns the device that a path is or lies below. Its kind is empty if there is none.
func (x *Index) DeviceAt(path model.Path) (device model.Path, kind string) {
	if x == nil {
		return model.Root, ""
	}
	x.mu.RLock()
	defer x.mu.RUnlock()
	for !path.IsRoot() && x.devices[path] == "" {
		path = path.Parent()
	}
	return path, x.devices[path]
}

// Windows returns the paths of all maintenance windows, in no order.
func (x *Index) Windows() (paths []model.Path) {
	if x == nil {
		return nil
	}
	x.mu.RLock()
	defer x.mu.RUnlock()
	for path, e := range x.entries {
		if e.Kind == access.KindMaintenance {
			paths = append(paths, path)
		}
	}
	return paths
}

// Observes reports whether the index needs the contexts of a kind.
func (x *Index) Observes(kind string) bool {
	traits := &x.Declared(kind).Traits
	hasIndexedTrait := traits.OptionalParts || traits.HoldsAddresses() || traits.Status == model.ByDeviceState
	return hasIndexedTrait || access.HasSubject(kind) || kind == kindMount
}

// Put records a context that was created or changed.
func (x *Index) Put(c tree.Context) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.remove(c.Path)
	if c.Schema.Kind == kindMount {
		x.putMount(&c)
		return
	}
	declared := x.Declared(c.Schema.Kind)
	if declared.Traits.HoldsAddresses() && !x.isInAddressFolder(c.Path) {
		x.addressed[c.Path] = true
	}
	if declared.Traits.OptionalParts {
		x.partless[c.Path] = !declared.HasSummaries(c.Schema)
	}
	if declared.Traits.Status == model.ByDeviceState {
		x.devices[c.Path] = c.Schema.Kind
	}
	x.noteJoins(&c)
	if !access.HasSubject(c.Schema.Kind) {
		return
	}

	e := &entry{hops: len(c.Route), owner: OwnerOf(&c).Node, outline: len(c.Schema.Settings) == 0, partial: proto.IsPartial(c.Extra)}
	if strings.HasSuffix(c.Path.String(), deviceDown) {
		x.deviceDown[c.Path] = e
	}
	e.Subject = x.read(&c, x.rootOf(c.Path, e))
	x.entries[c.Path] = e

	if watchesMounts(&c) {
		if x.central[e.Root] == nil {
			x.central[e.Root] = map[model.Path]*entry{}
		}
		x.central[e.Root][c.Path] = e
	}
}

// Loaded derives all subjects again. A tree is loaded in the order of its changes, in which a mount
// can come after its contexts.
func (x *Index) Loaded(t *tree.Tree) {
	x.mu.RLock()
	paths := slices.AppendSeq(slices.Collect(maps.Keys(x.mounts)), maps.Keys(x.entries))
	x.mu.RUnlock()
	for _, path := range paths {
		if c, there := t.Lookup(path); there {
			x.Put(c)
		}
	}
}

// Remove forgets a context.
func (x *Index) Remove(path model.Path) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.remove(path)
}

func (x *Index) remove(path model.Path) {
	if m := x.mounts[path]; m.own {
		x.points[m.point]--
		if x.points[m.point] == 0 {
			delete(x.points, m.point)
		}
	}
	if e := x.entries[path]; e != nil {
		delete(x.central[e.Root], path)
		if len(x.central[e.Root]) == 0 {
			delete(x.central, e.Root)
		}
	}
	delete(x.mounts, path)
	delete(x.entries, path)
	delete(x.deviceDown, path)
	delete(x.devices, path)
	delete(x.partless, path)
	delete(x.addressed, path)
	delete(x.joined, path)
}

func (x *Index) putMount(c *tree.Context) {
	root := c.Path.Parent().Parent()
	m := mount{link: below(root, "/links/"+c.SettingNamed("link").Text()), point: below(root, c.SettingNamed("path").Text()), own: len(c.Route) == 0}
	if m.point == root || !m.own && !x.reachOf(c).Contains(root) {
		return
	}
	x.mounts[c.Path] = m
	if m.own {
		x.points[m.point]++
	}
}

// PointOf returns this node's mount point at or above a path, or the root. Its cost does not grow
// with the number of mounts.
func (x *Index) PointOf(path model.Path) model.Path {
	if x == nil {
		return model.Root
	}
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.pointOf(path)
}

// pointOf is PointOf. mu is held.
func (x *Index) pointOf(path model.Path) model.Path {
	for !path.IsRoot() && x.points[path] == 0 {
		path = path.Parent()
	}
	return path
}

// reachOf returns the subtree in which the owner of a context may name subjects.
func (x *Index) reachOf(c *tree.Context) model.Path {
	return Confined(x.pointOf(c.Path), c.Path, len(c.Route))
}

// MountedOver returns the mount points of a link of this node or of one below.
func (x *Index) MountedOver(link model.Path) []model.Path {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.mountedOver(link)
}

// mountedOver returns the mount points of a link.
func (x *Index) mountedOver(link model.Path) (points []model.Path) {
	for _, m := range x.mounts {
		if m.link == link {
			points = append(points, m.point)
		}
	}
	slices.SortFunc(points, model.Path.Compare)
	return points
}

// rootOf returns where the owner of the context at path has its tree. It is never above the mount
// point, so a provider cannot claim that something is about another site. Further tiers do not
// report their mount points: a built-in definition marks the root, or else the usual folders do.
func (x *Index) rootOf(path model.Path, e *entry) model.Path {
	point := x.pointOf(path)
	if point.IsRoot() || e.hops == 1 {
		return point
	}
	if probe := Confined(point, path, e.hops); probe != point {
		return probe
	}

	root := point
	for at := path; at != point; at = at.Parent() {
		if builtin := x.entries[below(at.Parent(), LinkDown)]; builtin != nil && builtin.owner == e.owner {
			return at.Parent()
		}
		if root == point && slices.Contains([]string{"alerts", "maintenance", "rules"}, at.Base()) {
			root = at.Parent()
		}
	}
	if tenants := root.Parent(); tenants.Base() == "tenants" && point.Contains(tenants.Parent()) {
		return tenants.Parent()
	}
	return root
}

// below translates a path of the node whose tree is at root. An unusable one gives root.
func below(root model.Path, text string) model.Path {
	path, err := model.ParsePath(text)
	if err == nil {
		path, err = root.Join(path)
	}
	if err != nil {
		return root
	}
	return path
}

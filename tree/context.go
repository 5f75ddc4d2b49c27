package tree

import (
	"slices"

	"banyan/model"
)

// Index identifies a context within one process. It may be reused after the context is removed.
type Index uint32

// none is the index of no context. The root has index 1.
const (
	none Index = 0
	root Index = 1
)

// Context is a snapshot of one context. Settings and Schema are shared and must not be changed.
type Context struct {
	Index    Index
	ID       model.ContextID
	Path     model.Path
	Label    string
	Schema   *model.Schema
	Settings []model.Value // values by schema index; missing or empty where the default applies
	Version  model.Version // position of the last change at its owner
	Change   uint64        // this node's number of the last change
	Slots    SlotRun       // slots of the context's variables, in schema order
	Route    Route         // nodes through which it is mounted; empty for a local context
	Extra    string        // location and unknown fields in wire form; forwarded with the context
}

// Setting returns the setting at schema index i, or its default if it is not set.
func (c *Context) Setting(i int) model.Value {
	if i < len(c.Settings) && !c.Settings[i].IsNone() {
		return c.Settings[i]
	}
	return c.Schema.Settings[i].Default
}

// SettingNamed returns the named setting, or no value if there is no such setting.
func (c *Context) SettingNamed(name string) model.Value {
	if i := c.Schema.SettingIndex(name); i >= 0 {
		return c.Setting(i)
	}
	return model.Value{}
}

// Hop is one node on the way from here to a context's owner.
type Hop struct {
	Node model.NodeID
	Name string
}

// Route lists the nodes from here to a context's owner, nearest first and the owner last.
type Route []Hop

// record is a context in memory. A record without a schema is a placeholder for a path that only
// has contexts below it.
type record struct {
	origin     uint32 // index in contextTable.origins
	nextSameID Index  // the next record with its ID: one context can be mounted at several paths
	number     uint64
	path       model.Path
	label      string
	extra      string
	schema     *model.Schema
	settings   []model.Value
	epoch      uint32 // the version's epoch, as an index in contextTable.epochs
	version    uint64
	change     uint64
	slots      SlotRun
	route      uint32 // index in contextTable.routes
	parent     Index
	child      Index // first child
	next       Index // next sibling
	previous   Index
}

type origin struct {
	node  model.NodeID
	epoch model.Epoch
}

type idKey struct {
	origin uint32
	number uint64
}

// contextTable holds the records and their indexes. It is guarded by Tree.mu.
type contextTable struct {
	records []record
	free    []Index
	count   int // records that are not placeholders
	byPath  hashIndex
	byID    hashIndex // the first record with an ID; see record.nextSameID

	origins   interned[origin]
	epochs    interned[model.Epoch]
	routes    []Route
	routeOf   map[string]uint32
	routeUse  []int
	freeRoute []uint32
	schemas   map[model.SchemaHash]*model.Schema
	schemaUse map[model.SchemaHash]int
}

func newContextTable() contextTable {
	var byPath hashIndex
	byPath.add(hashOf(model.Root), root)
	return contextTable{
		records:   make([]record, 2),
		byPath:    byPath,
		origins:   newInterned[origin](),
		epochs:    newInterned[model.Epoch](),
		routes:    []Route{nil},
		routeOf:   map[string]uint32{"": 0},
		routeUse:  []int{0},
		schemas:   make(map[model.SchemaHash]*model.Schema),
		schemaUse: make(map[model.SchemaHash]int),
	}
}

// internRoute returns a route's index and increments its reference count.
func (c *contextTable) internRoute(r Route) uint32 {
	text := r.text()
	i, known := c.routeOf[text]
	if !known {
		if n := len(c.freeRoute); n > 0 {
			i, c.freeRoute = c.freeRoute[n-1], c.freeRoute[:n-1]
		} else {
			i = uint32(len(c.routes))
			c.routes = append(c.routes, nil)
			c.routeUse = append(c.routeUse, 0)
		}
		c.routes[i] = slices.Clone(r)
		c.routeOf[text] = i
	}
	c.routeUse[i]++
	return i
}

func (c *contextTable) releaseRoute(i uint32) {
	if i == 0 {
		return // the empty route of local contexts
	}
	c.routeUse[i]--
	if c.routeUse[i] == 0 {
		delete(c.routeOf, c.routes[i].text())
		c.routes[i] = nil
		c.freeRoute = append(c.freeRoute, i)
	}
}

func (r Route) text() string {
	var text []byte
	for _, hop := range r {
		text = append(append(append(text, hop.Node[:]...), hop.Name...), 0)
	}
	return string(text)
}

func (c *contextTable) internSchema(s *model.Schema) *model.Schema {
	if known := c.schemas[s.Hash]; known != nil {
		s = known
	} else {
		c.schemas[s.Hash] = s
	}
	c.schemaUse[s.Hash]++
	return s
}

func (c *contextTable) releaseSchema(s *model.Schema) {
	c.schemaUse[s.Hash]--
	if c.schemaUse[s.Hash] == 0 {
		delete(c.schemas, s.Hash)
		delete(c.schemaUse, s.Hash)
	}
}

// ensure returns the record at path, creating it and its ancestors as placeholders if needed.
func (c *contextTable) ensure(path model.Path) Index {
	if i, exists := c.lookup(path); exists {
		return i
	}
	parent := c.ensure(path.Parent())
	var i Index
	if n := len(c.free); n > 0 {
		i, c.free = c.free[n-1], c.free[:n-1]
	} else {
		c.records = append(c.records, record{})
		i = Index(len(c.records) - 1)
	}
	first := c.records[parent].child
	c.records[i] = record{path: path, parent: parent, next: first}
	if first != none {
		c.records[first].previous = i
	}
	c.records[parent].child = i
	c.byPath.add(hashOf(path), i)
	return i
}

// prune removes a placeholder without children, and any ancestors that become such.
func (c *contextTable) prune(i Index) {
	for i != root {
		r := &c.records[i]
		if r.schema != nil || r.child != none {
			return
		}
		parent := r.parent
		if r.previous != none {
			c.records[r.previous].next = r.next
		} else {
			c.records[parent].child = r.next
		}
		if r.next != none {
			c.records[r.next].previous = r.previous
		}
		c.byPath.remove(hashOf(r.path), i)
		c.records[i] = record{}
		c.free = append(c.free, i)
		i = parent
	}
}

// countFrom returns the number of contexts at and below a record.
func (c *contextTable) countFrom(i Index) (count int) {
	if c.records[i].schema != nil {
		count++
	}
	for child := c.records[i].child; child != none; child = c.records[child].next {
		count += c.countFrom(child)
	}
	return count
}

// addID appends a record to the list of records that share an ID.
func (c *contextTable) addID(key idKey, i Index) {
	last := c.firstWith(key)
	if last == none {
		c.byID.add(hashOf(key), i)
		return
	}

	for c.records[last].nextSameID != none {
		last = c.records[last].nextSameID
	}
	c.records[last].nextSameID = i
}

// removeID undoes addID.
func (c *contextTable) removeID(i Index) {
	r := &c.records[i]
	key := idKey{r.origin, r.number}
	if before := c.firstWith(key); before != i {
		for c.records[before].nextSameID != i {
			before = c.records[before].nextSameID
		}
		c.records[before].nextSameID = r.nextSameID
		return
	}

	c.byID.remove(hashOf(key), i)
	if r.nextSameID != none {
		c.byID.add(hashOf(key), r.nextSameID)
	}
}

func (c *contextTable) id(r *record) model.ContextID {
	if r.schema == nil {
		return model.ContextID{}
	}
	o := c.origins.values[r.origin]
	return model.ContextID{Node: o.node, Epoch: o.epoch, Number: r.number}
}

// context returns the public form of a record, which must not be a placeholder.
func (c *contextTable) context(i Index) Context {
	r := &c.records[i]
	return Context{
		Index: i, ID: c.id(r), Path: r.path, Label: r.label, Extra: r.extra, Schema: r.schema, Settings: r.settings,
		Version: model.Version{Epoch: c.epochs.values[r.epoch], Number: r.version}, Change: r.change, Slots: r.slots, Route: c.routes[r.route],
	}
}

package opcua

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"

	"github.com/gopcua/opcua/ua"
)

const (
	objectKind  = Kind + ".object"
	ownerPrefix = "The OPC UA object " // in the description of its schema
	pagePrefix  = "more-"
	pageSize    = 200 // variables in one context, so that its schema stays below model.MaxSchemaBytes
	// removeAfter is how long a node must be missing before it leaves the tree. A PLC that starts, or
	// gets a new program, answers before its address space is complete.
	removeAfter = 10 * time.Minute
)

// layout is the state that one placement passes to the next, even across sessions.
type layout struct {
	schemas map[string]*model.Schema // by path; the node caches schemas by pointer
	missing map[string]time.Time     // when each missing node was first missed, by path or address
	former  *formerNames             // nil until it has been read
}

// placement merges one discovery into the tree. A variable keeps its address when others come or go.
type placement struct {
	resolver      *resolver
	before, after layout
	previous      map[string]*item // those of the session's last discovery, by address
	items         []*item
	bad, leftOut  []problem
}

// retains reports whether a child or variable that discovery did not find stays in the tree for now.
// name begins with its separator.
func (p *placement) retains(in *object, name, owner string) bool {
	if !in.incomplete.none() {
		return true
	}

	address := in.path + name
	since := cmp.Or(p.before.missing[address], time.Now())
	if time.Since(since) >= removeAfter {
		p.after.former.add(in.path, name, owner)
		return false
	}
	p.after.missing[address] = since
	return true
}

// assignNames names the children and items of an object, given those already in the tree. It also lists
// the object's problems.
func (p *placement) assignNames(o *object, children []devices.StoredChild, pages map[int][]model.Variable) {
	owners := map[string]string{}
	for _, child := range children {
		owners[ofObject+child.Segment] = ownerOf(child.Schema)
	}
	for _, variables := range pages {
		for _, v := range variables {
			owners[ofVariable+v.Name] = v.Description
		}
	}
	p.after.former.reserve(o.path, owners)
	p.resolver.assignNames(o.claims, owners)

	for _, failed := range o.unbrowsed {
		p.bad = append(p.bad, problem{o.path, failed.node, failed.fault})
	}
	for _, it := range filter(o.items, isStructure) {
		p.leftOut = append(p.leftOut, problem{o.path + ":" + it.point.Name, it.nodeText, faultStructure})
	}
}

// placeChildren creates the contexts below an object, and removes those that are gone.
func (p *placement) placeChildren(o *object, to devices.Publisher, keep []string) error {
	found := map[string]bool{}
	for _, child := range o.children {
		found[child.segment] = true
	}
	stored := map[string]*model.Schema{}
	for _, child := range storedChildren(to) {
		if pageOf(child.Segment) > 0 {
			continue
		}
		stored[child.Segment] = child.Schema
		if !found[child.Segment] && p.retains(o, ofObject+child.Segment, ownerOf(child.Schema)) {
			missing := o.add(child.Segment, child.Label)
			missing.owner = ownerOf(child.Schema)
			missing.incomplete = cmp.Or(o.incomplete, faultGone)
		}
	}

	for _, child := range o.children {
		child.path = o.path + "/" + child.segment
		keep = append(keep, child.segment)
		switch err := p.place(child, to, stored[child.segment]); {
		case err == nil:
		case model.KindOf(err) == model.KindInvalid: // such as a path that is too long
			p.bad = append(p.bad, problem{address: child.path, fault: fault{ua.StatusBadBrowseNameInvalid, "the tree cannot hold this object"}})
		default:
			return err
		}
	}
	to.Keep(keep)
	return nil
}

// storedChildren lists the objects and pages in the tree, with their schemas as originally declared.
// Decoding a stored schema gives read-only variables a right. That is undone here, because declaring the
// changed schema would rebind the context and clear its values.
func storedChildren(parent devices.Publisher) []devices.StoredChild {
	children := slices.DeleteFunc(devices.StoredChildren(parent), func(c devices.StoredChild) bool { return c.Schema.Kind != objectKind })
	for i, child := range children {
		variables := slices.Clone(child.Schema.Variables)
		for j := range variables {
			if !variables[j].Writable {
				variables[j].Right = 0
			}
		}
		if !slices.Equal(variables, child.Schema.Variables) {
			children[i].Schema = objectSchema(ownerOf(child.Schema), variables)
		}
	}
	return children
}

func objectSchema(owner string, variables []model.Variable) *model.Schema {
	description := "An object of an OPC UA server."
	if owner != "" {
		description = ownerPrefix + owner
	}
	return &model.Schema{Kind: objectKind, Description: description, Variables: variables}
}

// ownerOf returns the node ID of an object. Further pages have none, nor have objects of an older release.
func ownerOf(schema *model.Schema) string {
	if owner, found := strings.CutPrefix(schema.Description, ownerPrefix); found {
		return owner
	}
	return ""
}

// pageOf returns the index of the page that a segment names, or 0 if it does not name an extra page.
func pageOf(segment string) int {
	digits, prefixed := strings.CutPrefix(segment, pagePrefix)
	if number, err := strconv.ParseUint(digits, 10, 16); prefixed && err == nil {
		return int(number) - 1
	}
	return 0
}

// place creates the contexts of an object. stored is its schema in the tree, if it is there.
func (p *placement) place(o *object, above devices.Publisher, stored *model.Schema) error {
	label := cmp.Or(o.label, o.segment)
	before := map[int][]model.Variable{}
	var children []devices.StoredChild
	if stored != nil {
		p.adopt(o.path, stored)
		to, err := above.Child(o.segment, label, p.schema(o.path, ownerOf(stored), stored.Variables))
		if err != nil {
			return err
		}
		children = storedChildren(to)
		for _, child := range children {
			p.adopt(o.path+"/"+child.Segment, child.Schema)
			before[pageOf(child.Segment)] = child.Schema.Variables
		}
		before[0] = stored.Variables
	}

	p.assignNames(o, children, before)
	pages := p.paginate(o, before)
	if stored != nil && ownerOf(stored) != o.owner {
		delete(before, 0) // it is rebound even if its variables are the same
	}
	to, err := p.placePage(above, o.path, label, o.owner, pages[0], before[0])
	if err != nil {
		return err
	}
	delete(pages, 0)

	var more []string
	for _, i := range slices.Sorted(maps.Keys(pages)) {
		segment := pagePrefix + strconv.Itoa(i+1)
		more = append(more, segment)
		if _, err := p.placePage(to, o.path+"/"+segment, segment, "", pages[i], before[i]); err != nil {
			return err
		}
	}
	if stored == nil && len(o.children) == 0 {
		return nil // it has nothing to remove, and Keep would commit each new object on its own
	}
	return p.placeChildren(o, to, more)
}

// paginate leaves known variables on their pages, and puts new ones on the first with free space.
func (p *placement) paginate(o *object, before map[int][]model.Variable) map[int][]*item {
	unplaced := map[string]*item{}
	for _, it := range o.items {
		if !isStructure(it) {
			unplaced[it.point.Name] = it
		}
	}

	pages := map[int][]*item{}
	for i, variables := range before {
		for _, v := range variables {
			if it := unplaced[v.Name]; it != nil {
				it.inherit(v)
				pages[i] = append(pages[i], it)
				delete(unplaced, v.Name)
			} else if p.retains(o, ofVariable+v.Name, v.Description) {
				pages[i] = append(pages[i], &item{point: pointOf(v), nodeText: v.Description, absent: cmp.Or(o.incomplete, faultGone)})
			}
		}
	}

	free := 0
	for _, it := range o.items {
		for len(pages[free]) >= pageSize {
			free++
		}
		if unplaced[it.point.Name] == it {
			pages[free] = append(pages[free], it)
		}
	}
	return pages
}

// inherit keeps a variable's type while it has no value, and while a number happens to be whole.
func (it *item) inherit(v model.Variable) {
	narrowed := it.typing == typedByValue && it.point.Type == model.TypeInt64 && v.Type == model.TypeFloat64
	if narrowed || it.typing == typedByDefault {
		it.point.Type = v.Type
	}
}

func (p *placement) placePage(above devices.Publisher, path, label, owner string, items []*item, before []model.Variable) (devices.Publisher, error) {
	var variables []model.Variable
	for _, it := range items {
		variables = append(variables, it.declaration())
	}
	to, err := above.Child(path[strings.LastIndexByte(path, '/')+1:], label, p.schema(path, owner, variables))
	if err != nil {
		return nil, err
	}

	rebound := !slices.Equal(variables, before)
	for i, it := range items {
		it.address = path + ":" + it.point.Name
		it.to = to
		it.variable = i
		if old := p.previous[it.address]; rebound && old != nil {
			it.restore(old)
		}
	}
	p.items = append(p.items, items...)
	return to, nil
}

// adopt reuses a schema from an earlier run of the device.
func (p *placement) adopt(path string, stored *model.Schema) {
	if p.before.schemas[path] == nil {
		p.before.schemas[path] = stored
	}
}

func (p *placement) schema(path, owner string, variables []model.Variable) *model.Schema {
	shape := cmp.Or(p.after.schemas[path], p.before.schemas[path])
	if shape == nil || ownerOf(shape) != owner || !slices.Equal(shape.Variables, variables) {
		shape = objectSchema(owner, variables)
	}
	p.after.schemas[path] = shape
	return shape
}

package opcua

import (
	"context"
	"fmt"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/devices/profiles"
	"banyan/model"

	"github.com/gopcua/opcua/id"
	"github.com/gopcua/opcua/ua"
)

const maxDepth = 16

// object is an object of the server, which becomes a context.
type object struct {
	segment, label, path string
	children             []*object
	items                []*item
	owner                string    // see ownerID
	claims               []claim   // its children and items, which placement gives names
	incomplete           fault     // why some children or items may be missing
	unbrowsed            []problem // the nodes that could not be browsed; their address is not set
}

func (o *object) add(segment, label string) *object {
	child := &object{segment: segment, label: mapping.Clip(label)}
	o.children = append(o.children, child)
	return child
}

// visit is a node whose children are yet to be listed.
type visit struct {
	node  *ua.NodeID
	in    *object
	item  *item  // if the node is a variable, whose children are members or properties
	name  string // name of the variable in item
	depth int
}

// discovery finds a device's items. It walks the address space breadth first, so that a limit cuts
// off the deepest nodes. It only reads, and so can run beside the subscriptions.
type discovery struct {
	*resolver
	session   *session
	remaining int // how many more nodes max_nodes allows
	seen      map[string]bool
	queue     []visit

	top          object
	items        []*item
	truncated    bool
	bad, leftOut []problem
}

// resolvePoints makes the items of a profile.
func (d *discovery) resolvePoints(profile *profiles.Profile, to devices.Publisher) {
	for i := range profile.Points {
		p := &profile.Points[i]
		it := &item{address: ":" + p.Name, nodeText: fmt.Sprint(p.Driver), point: p, to: to, variable: variablesOwn + i}
		it.node, it.absent = d.resolve(p.Name, it.nodeText)
		d.items = append(d.items, it)
	}
}

// walk makes the objects and items below the roots. It fails if the server has none of the roots.
func (d *discovery) walk(ctx context.Context, roots []string) error {
	for _, root := range roots {
		if err := d.start(ctx, root); err != nil {
			return err
		}
	}
	if len(d.queue) == 0 {
		first := d.bad[0]
		if first.detail != "" {
			return fmt.Errorf("%s of the setting nodes: %s", first.node, first.detail)
		}
		return fmt.Errorf("%s of the setting nodes: %w", first.node, first.status)
	}

	for len(d.queue) > 0 {
		batch := d.queue[:min(len(d.queue), maxBatch)]
		d.queue = d.queue[len(batch):]
		nodes := make([]*ua.NodeID, len(batch))
		for i := range batch {
			nodes[i] = batch[i].node
		}
		results, err := d.session.children(ctx, nodes)
		if err != nil {
			return err
		}
		for i, result := range results {
			d.enter(batch[i], result)
		}
	}
	return d.describe(ctx)
}

func (d *discovery) start(ctx context.Context, root string) error {
	node, why := d.resolve("", root)
	if node != nil {
		values, err := d.session.attributes(ctx, []*ua.NodeID{node}, ua.AttributeIDBrowseName, ua.AttributeIDNodeClass)
		if err != nil {
			return err
		}
		if name, known := contentOf(values[0][0]).(*ua.QualifiedName); known {
			in := d.addObject(&d.top, name.Name, node)
			if class, _ := contentOf(values[1][0]).(int32); ua.NodeClass(class) == ua.NodeClassVariable {
				d.addItem(in, name.Name, node)
			}
			d.seen[node.String()] = true
			d.queue = append(d.queue, visit{node: node, in: in})
			return nil
		}
		why = fault{status: max(values[0][0].Status&codeMask, ua.StatusBad)}
	}

	d.top.incomplete = why
	d.bad = append(d.bad, problem{node: root, fault: why})
	return nil
}

// enter adds the children of a node.
func (d *discovery) enter(at visit, result *ua.BrowseResult) {
	if qualityOf(result.StatusCode).Level != model.Good {
		status := result.StatusCode & codeMask
		at.in.incomplete = fault{status, "a node above it cannot be browsed"}
		at.in.unbrowsed = append(at.in.unbrowsed, problem{node: at.node.String(), fault: fault{status, "it cannot be browsed, so nodes below it may be missing"}})
	}

	sortReferences(result.References, d.stableID)
	for _, reference := range result.References {
		d.addReference(at, reference)
	}
}

func (d *discovery) addReference(from visit, r *ua.ReferenceDescription) {
	node, name := r.NodeID.NodeID, r.BrowseName.Name
	property := r.ReferenceTypeID.Namespace() == 0 && r.ReferenceTypeID.IntID() == id.HasProperty
	switch {
	case from.item != nil && property:
		if name == "EngineeringUnits" {
			from.item.unitNode = node
		}
		return
	case d.seen[node.String()], node.Namespace() == 0 && from.node.String() == objectsFolder: // the server's own diagnostics
		return
	case d.remaining == 0 || from.depth == maxDepth:
		d.truncated = true
		return
	}

	d.remaining--
	d.seen[node.String()] = true
	next := visit{node: node, in: from.in, depth: from.depth + 1}
	if from.item != nil {
		name = from.name + "." + name
	}
	if r.NodeClass == ua.NodeClassObject {
		next.in = d.addObject(from.in, name, node)
	} else {
		next.item = d.addItem(from.in, name, node)
		next.name = name
	}
	d.queue = append(d.queue, next)
}

func (d *discovery) addObject(in *object, browseName string, node *ua.NodeID) *object {
	child := in.add("", browseName)
	child.owner = d.ownerID(node)
	in.claims = append(in.claims, claim{ofObject, browseName, node, child.owner, func(name string) { child.segment = name }})
	return child
}

func (d *discovery) addItem(in *object, browseName string, node *ua.NodeID) *item {
	owner := d.ownerID(node)
	it := &item{node: node, nodeText: node.String(), point: &profiles.Point{Scale: 1, Description: owner}}
	in.claims = append(in.claims, claim{ofVariable, browseName, node, owner, func(name string) { it.point.Name = name }})
	in.items = append(in.items, it)
	d.items = append(d.items, it)
	return it
}

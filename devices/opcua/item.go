package opcua

import (
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"

	"github.com/gopcua/opcua/ua"
)

// item is a variable of the server and its place in the tree. Only its state changes once it is placed.
type item struct {
	address  string     // PATH:NAME below the device
	nodeText string     // the node ID, for users
	node     *ua.NodeID // nil if it is absent
	absent   fault      // why there is no node
	unitNode *ua.NodeID // its property EngineeringUnits, if it has one
	point    *profiles.Point
	typing   typing
	to       devices.Publisher
	variable int

	itemState
}

// typing says where an item's type comes from.
type typing uint8

const (
	typedByProfile typing = iota
	typedByDataType
	typedByValue
	typedByDefault // the server has shown neither a built-in type nor a value
)

// itemState belongs to the stream's goroutine, and is carried over from one discovery to the next.
type itemState struct {
	subscription *subscription // nil unless it is monitored
	handle, id   uint32        // the client's and the server's numbers of the monitored item
	fault        fault
	otherUnit    bool // the server's unit is no longer the declared one
	last         devices.Update
	source       time.Time // the last source timestamp
	clockAgrees  bool      // the source's clock agrees with the server's
}

func (it *item) declaration() model.Variable {
	p := it.point
	return model.Variable{Name: p.Name, Type: p.Type, Unit: p.Unit, Description: p.Description, Writable: p.Writable, Right: p.Right}
}

func pointOf(v model.Variable) *profiles.Point {
	return &profiles.Point{Name: v.Name, Type: v.Type, Unit: v.Unit, Description: v.Description, Writable: v.Writable, Right: v.Right, Scale: 1}
}

// continues reports whether an item has the same node and declaration as one from the last discovery.
func (it *item) continues(old *item) bool {
	if (it.node == nil) != (old.node == nil) {
		return false
	}
	sameNode := it.node == nil || it.node.String() == old.node.String()
	return sameNode && it.declaration() == old.declaration()
}

// restore publishes the last value again after a new schema has cleared it.
func (it *item) restore(old *item) {
	if last := old.last; last.Source != 0 && it.declaration() == old.declaration() {
		last.Variable = it.variable
		it.to.Publish([]devices.Update{last})
	}
}

// fail marks an item that is not monitored.
func (it *item) fail(f fault) {
	if it.fault == f {
		return
	}
	it.fault = f
	it.last = devices.Update{Variable: it.variable, Value: it.last.Value, Quality: qualityOf(f.status), Source: model.TimeOf(time.Now())}
	it.to.Publish([]devices.Update{it.last})
}

func nodesOf(items []*item) []*ua.NodeID {
	nodes := make([]*ua.NodeID, len(items))
	for i, it := range items {
		nodes[i] = it.node
	}
	return nodes
}

// filter returns the items that match, in a new slice.
func filter(items []*item, match func(*item) bool) (matching []*item) {
	for _, it := range items {
		if match(it) {
			matching = append(matching, it)
		}
	}
	return matching
}

package eventrecorder

import "banyan/model"

// InheritedBy returns the origin under which a node stores the events that have come to it with a tenant. They
// are copies, so they keep their commit times. Their origin is no node, so no consumer fetches them as new, and
// yet it follows from the node that answers for them in searches.
func InheritedBy(node model.NodeID) model.NodeID {
	node[len(node)-1] ^= 1
	return node
}

// IsOf reports whether an origin is a node, or stands for what that has inherited.
func IsOf(origin, node model.NodeID) bool { return origin == node || origin == InheritedBy(node) }

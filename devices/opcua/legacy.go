package opcua

import "banyan/devices/internal/mapping"

// matches reports whether a stored owner is the node. Up to version 0.3.0, a variable's owner had
// the namespace index, and an object had none.
func (c claim) matches(owner string) bool {
	return owner == c.owner || owner == mapping.Clip(c.node.String())
}

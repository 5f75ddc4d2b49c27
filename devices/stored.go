package devices

import (
	"strings"

	"banyan/model"
)

// StoredChild is a context directly below a device, or below one of its children, that exists now.
type StoredChild struct {
	Segment, Label string
	Schema         *model.Schema
}

// ChildLister is a Publisher that can list its children, including those from before a restart.
// Drivers use it to give each thing the name that it had, whatever the order in which things appear.
type ChildLister interface {
	StoredChildren() []StoredChild
}

// StoredChildren lists the children of a publisher; none where it cannot list them.
func StoredChildren(p Publisher) []StoredChild {
	if lister, ok := p.(ChildLister); ok {
		return lister.StoredChildren()
	}
	return nil
}

// StoredChildren delegates to the wrapped publisher.
func (g *guardedPublisher) StoredChildren() []StoredChild { return StoredChildren(g.to) }

// Restore reserves the segments of a publisher's children for the names they were made from, where
// the label is that name. Without it two names that differ only in characters that a segment cannot
// hold would swap contexts when they appear in another order after a restart.
func (n *Namer) Restore(p Publisher) {
	for _, child := range StoredChildren(p) {
		n.reserve(child.Label, child.Segment)
	}
}

// reserve gives a segment to a name, if it can have been made from that name and both are free.
func (n *Namer) reserve(name, segment string) {
	suffix, derived := strings.CutPrefix(segment, sanitise(name))
	madeFromName := derived && (suffix == "" || len(suffix) == hashSuffixBytes)
	_, isNamed := n.segments[name]
	_, hasKey := n.keys.segmentOf(name)
	isFree := !isNamed && !hasKey && !n.taken[segment]
	if madeFromName && isFree {
		n.assign(name, segment)
	}
}

// hashSuffixBytes is the length of what Segment appends to tell two names apart.
const hashSuffixBytes = len("-01234567")

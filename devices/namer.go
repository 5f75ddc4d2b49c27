package devices

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"unicode/utf8"

	"banyan/model"
)

// Namer derives path segments from real-world names, such as the disk "/var" or the interface
// "Gi0/1". Characters not allowed in a segment become "-", and "/" becomes "root". If two names
// collide, the later one gets a hash suffix. A name keeps its segment for the lifetime of the
// Namer. The zero value is ready to use. It is not safe for concurrent use, and serves the children
// of one context.
type Namer struct {
	segments map[string]string // path segment for each name
	taken    map[string]bool
	keys     *rowKeys // nil unless Recall was called
}

// Segment is the segment for a name.
func (n *Namer) Segment(name string) string {
	if s, known := n.segments[name]; known {
		return s
	}
	if s, known := n.keys.segmentOf(name); known && !n.taken[s] {
		n.assign(name, s)
		return s
	}
	segment := sanitise(name)
	for round := 1; n.taken[segment] || n.keys.isReserved(segment); round++ {
		sum := sha256.Sum256(fmt.Appendf(nil, "%d %s", round, name))
		segment = sanitise(name) + "-" + hex.EncodeToString(sum[:4])
	}
	n.assign(name, segment)
	return segment
}

func (n *Namer) assign(name, segment string) {
	if n.segments == nil {
		n.segments, n.taken = map[string]string{}, map[string]bool{}
	}
	n.segments[name], n.taken[segment] = segment, true
	n.keys.add(name, segment)
}

// Forget releases the segments of all names for which keep returns false.
func (n *Namer) Forget(keep func(name string) bool) {
	for name, segment := range n.segments {
		if !keep(name) {
			delete(n.segments, name)
			delete(n.taken, segment)
		}
	}
}

// inSegment lists the characters that a segment may contain. It is a table because
// model.CheckSegment allocates an error for each invalid character.
var inSegment = func() (allowed [utf8.RuneSelf]bool) {
	for r := range rune(utf8.RuneSelf) {
		allowed[r] = model.CheckSegment("x"+string(r)) == nil
	}
	return allowed
}()

// sanitise makes a segment of at most 180 bytes, which leaves space for a hash suffix.
func sanitise(name string) string {
	if name == "/" {
		return "root"
	}
	safe := strings.Map(func(r rune) rune {
		if r < utf8.RuneSelf && inSegment[r] {
			return r
		}
		return '-'
	}, name)
	safe = safe[:min(len(safe), 180)]
	if safe != name {
		safe = strings.Trim(safe, "-")
	}
	if model.CheckSegment(safe) != nil {
		return "unnamed"
	}
	return safe
}

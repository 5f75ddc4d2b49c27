package subscription

import (
	"encoding/binary"
	"hash/fnv"

	"banyan/model"
	"banyan/tree"
)

// Content hashes a context as a follower sees it: label, visible schema, settings, route and
// forwarded unknown fields. A comparison uses it together with ID and version, because equal
// versions prove only that the owner has the same data, not that the same parts were visible along
// the route.
func Content(label string, schema model.SchemaHash, settings []Setting, route tree.Route, extra string) uint64 {
	h := fnv.New64a()
	var b []byte
	text := func(s string) {
		b = binary.AppendUvarint(b, uint64(len(s)))
		b = append(b, s...)
	}
	text(label)
	b = append(b, schema[:]...)
	for _, s := range settings {
		b = binary.AppendUvarint(b, uint64(s.Index)+1)
		b = append(b, byte(s.Value.Type()))
		text(string(s.Value.AppendJSON(nil)))
	}
	b = append(b, 0)
	for _, hop := range route {
		b = append(b, hop.Node[:]...)
		text(hop.Name)
	}
	if extra != "" { // both ends of a link compute this hash, so it must not change
		text(extra)
	}
	_, _ = h.Write(b)
	return h.Sum64()
}

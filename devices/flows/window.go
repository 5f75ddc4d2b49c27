package flows

import (
	"math/bits"
	"net/netip"
	"slices"

	"banyan/model"
)

// Limits of a window, which can last long while events cannot be stored.
const (
	maxGroups   = 100_000 // each group takes about 170 bytes
	maxOthers   = 10_000
	maxUnparsed = 1000
	maxRaw      = 2048 // bytes kept of unparsed data
)

// window holds the sums of one period. Each flow record is in exactly one sum, so they add up to
// what was received. When there are too many groups, the smaller half is merged into each
// exporter's other traffic.
type window struct {
	by       part
	top      int
	index    index
	groups   []group
	others   map[[16]byte]*sum // by exporter
	unparsed map[netip.Addr]*unparsedData
}

type group struct {
	key
	keyHash uint64
	sum
}

// unparsedData summarises one exporter's unparsed data.
type unparsedData struct {
	times uint64
	first string // the first reason
	size  int
	raw   []byte
}

func newWindow(by part, top int) *window {
	return &window{by: by, top: top, index: make(index, 2), others: map[[16]byte]*sum{}, unparsed: map[netip.Addr]*unparsedData{}}
}

func (w *window) add(f *flow) {
	k := f.key
	k.restrictTo(w.by | partExporter)
	hash := k.hash()
	if g := w.index.find(w.groups, &k, hash); g != nil {
		g.sum.add(f)
		return
	}

	if len(w.groups) >= maxGroups {
		w.shrink(maxGroups / 2)
	}
	n := len(w.groups)
	if 2*n >= len(w.index) { // double both; append alone would copy large tables five times over
		w.index = w.index.rebuilt(w.groups)
		w.groups = append(make([]group, 0, min(len(w.index)/2, maxGroups)), w.groups...)
	}
	w.index.put(n, hash)
	w.groups = append(w.groups, group{key: k, keyHash: hash})
	w.groups[n].sum.add(f)
}

// threshold returns the smallest size among the count largest groups, and how many of them have it.
// It sorts only the sizes of that order of magnitude, because it delays incoming datagrams.
func (w *window) threshold(count int) (smallest uint64, equal int) {
	var ofLength [65]int
	sizes := make([]uint64, len(w.groups))
	for i := range w.groups {
		sizes[i] = w.groups[i].bytes
		ofLength[bits.Len64(sizes[i])]++
	}
	length := len(ofLength) - 1
	for ; count > ofLength[length]; length-- {
		count -= ofLength[length]
	}

	sizes = slices.DeleteFunc(sizes, func(size uint64) bool { return bits.Len64(size) != length })
	slices.Sort(sizes)

	sizes = sizes[len(sizes)-count:]
	for equal < count && sizes[equal] == sizes[0] {
		equal++
	}
	return sizes[0], equal
}

// shrink keeps the groups with the most bytes, and merges the rest into others.
func (w *window) shrink(to int) {
	if len(w.groups) <= to {
		return
	}

	smallest, equal := w.threshold(to)
	kept := w.groups[:0]
	for i := range w.groups {
		g := &w.groups[i]
		if g.bytes < smallest || g.bytes == smallest && equal == 0 {
			w.mergeIntoOther(g)
			continue
		}
		if g.bytes == smallest {
			equal--
		}
		kept = append(kept, *g)
	}
	w.groups, w.index = kept, w.index.rebuilt(kept)
}

// mergeIntoOther adds a group to its exporter's other traffic.
func (w *window) mergeIntoOther(g *group) {
	from := g.exporter
	rest := w.others[from]
	if rest == nil && len(w.others) >= maxOthers {
		from = [16]byte{} // too many exporters: use one shared overflow entry
		rest = w.others[from]
	}
	if rest == nil {
		rest = &sum{}
		w.others[from] = rest
	}
	rest.merge(&g.sum)
}

// addUnparsed counts a datagram that could not be decoded, and keeps each sender's first one as an
// example.
func (w *window) addUnparsed(from netip.Addr, data []byte, why string) {
	c := w.unparsed[from]
	if c == nil && len(w.unparsed) >= maxUnparsed {
		from = netip.Addr{}
		c = w.unparsed[from]
	}
	if c == nil {
		c = &unparsedData{first: why, size: len(data), raw: slices.Clone(data[:min(len(data), maxRaw)])}
		w.unparsed[from] = c
	}
	c.times++
}

// records returns the number of flow records that the events represent.
func records(events []model.Event) int64 {
	n := int64(0)
	for i := range events {
		if events[i].Name != eventUnparsed {
			n += int64(events[i].Count)
		}
	}
	return n
}

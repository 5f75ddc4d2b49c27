package flows

import (
	"math/bits"
	"net/netip"
	"slices"

	"banyan/model"
)

// Limits of a window, which can last long while events cannot be stored.
const (
	maxGroups     = 100_000 // each group takes about 170 bytes
	maxOthers     = 10_000
	maxComplaints = 1000
	maxRaw        = 2048 // bytes kept of unparsed data
)

// window holds the sums of one period. Each flow record is in exactly one sum, so they add up to
// what was received. When there are too many groups, the smaller half is merged into each
// exporter's other traffic.
type window struct {
	by         part
	top        int
	at         index
	groups     []group
	others     map[[16]byte]*sum // by exporter
	complaints map[netip.Addr]*complaint
}

type group struct {
	key
	keyHash uint64
	sum
}

// complaint summarises one exporter's unparsed data.
type complaint struct {
	times uint64
	first string // the first reason
	size  int
	raw   []byte
}

func newWindow(by part, top int) *window {
	return &window{by: by, top: top, at: make(index, 2), others: map[[16]byte]*sum{}, complaints: map[netip.Addr]*complaint{}}
}

func (w *window) add(f *flow) {
	k := f.key
	k.only(w.by | partExporter)
	hash := k.hash()
	if g := w.at.find(w.groups, &k, hash); g != nil {
		g.sum.add(f)
		return
	}

	if len(w.groups) >= maxGroups {
		w.shrink(maxGroups / 2)
	}
	n := len(w.groups)
	if 2*n >= len(w.at) { // double both; append alone would copy large tables five times over
		w.at = w.at.rebuilt(w.groups)
		w.groups = append(make([]group, 0, min(len(w.at)/2, maxGroups)), w.groups...)
	}
	w.at.put(n, hash)
	w.groups = append(w.groups, group{key: k, keyHash: hash})
	w.groups[n].sum.add(f)
}

// threshold returns the smallest size among the count largest groups, and how many of them have it.
// It sorts only the sizes of that order of magnitude, because it delays incoming datagrams.
func (w *window) threshold(count int) (least uint64, equal int) {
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

	least, equal := w.threshold(to)
	kept := w.groups[:0]
	for i := range w.groups {
		g := &w.groups[i]
		if g.bytes < least || g.bytes == least && equal == 0 {
			w.other(g)
			continue
		}
		if g.bytes == least {
			equal--
		}
		kept = append(kept, *g)
	}
	w.groups, w.at = kept, w.at.rebuilt(kept)
}

func (w *window) other(g *group) {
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

// complain counts a datagram that could not be decoded, and keeps each sender's first one as an
// example.
func (w *window) complain(from netip.Addr, data []byte, why string) {
	c := w.complaints[from]
	if c == nil && len(w.complaints) >= maxComplaints {
		from = netip.Addr{}
		c = w.complaints[from]
	}
	if c == nil {
		c = &complaint{first: why, size: len(data), raw: slices.Clone(data[:min(len(data), maxRaw)])}
		w.complaints[from] = c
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

package flows

import (
	"net/netip"
	"slices"

	"banyan/model"
)

// Limits of a window, which can last long while events cannot be stored.
const (
	maxGroups     = 100_000 // each group takes about 250 bytes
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
	at         map[key]int32 // index in groups
	groups     []group
	others     map[[16]byte]*sum // by exporter
	complaints map[netip.Addr]*complaint
}

type group struct {
	key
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
	return &window{by: by, top: top, at: map[key]int32{}, others: map[[16]byte]*sum{}, complaints: map[netip.Addr]*complaint{}}
}

func (w *window) add(f *flow) {
	k := f.key
	k.only(w.by | partExporter)
	at, there := w.at[k]
	if !there {
		if len(w.groups) >= maxGroups {
			w.shrink(maxGroups / 2)
		}
		at = int32(len(w.groups))
		w.at[k] = at
		w.groups = append(w.groups, group{key: k})
	}
	w.groups[at].sum.add(f)
}

// shrink keeps the groups with the most bytes, and merges the rest into others. It sorts only the
// sizes, not the groups, because it delays incoming datagrams.
func (w *window) shrink(to int) {
	if len(w.groups) <= to {
		return
	}
	sizes := make([]uint64, len(w.groups))
	for i := range w.groups {
		sizes[i] = w.groups[i].bytes
	}
	slices.Sort(sizes)
	sizes = sizes[len(sizes)-to:]
	least, equal := sizes[0], 0 // the smallest size kept, and how many groups of that size fit
	for equal < to && sizes[equal] == least {
		equal++
	}
	kept := w.groups[:0]
	clear(w.at)
	for i := range w.groups {
		g := &w.groups[i]
		if g.bytes < least || g.bytes == least && equal == 0 {
			w.other(g)
			continue
		}
		if g.bytes == least {
			equal--
		}
		w.at[g.key] = int32(len(kept))
		kept = append(kept, *g)
	}
	w.groups = kept
}

func (w *window) other(g *group) {
	from := g.exporter
	if w.others[from] == nil {
		if len(w.others) >= maxOthers {
			from = [16]byte{} // too many exporters: use one shared overflow entry
		}
		if w.others[from] == nil {
			w.others[from] = &sum{}
		}
	}
	w.others[from].merge(&g.sum)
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

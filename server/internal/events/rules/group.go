package rules

import (
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"banyan/model"
)

// group is the state for the events that share a key.
type group struct {
	id        string         // the encoded key
	key       []string       // the key's values, as substrings of id
	seen      []occurrence   // events in the window, oldest first, until the threshold is reached
	values    map[string]int // occurrences of each distinct value; after the threshold, just the set of values
	sources   []string       // the contexts of its events; see noteSources
	count     uint64         // events since first
	reported  uint64         // count when last reported
	first     model.Time
	last      model.Time
	due       model.Time // when it expires, unless more events arrive
	phase     phase
	depth     int // greatest depth among its events
	baseline  baseline
	heapIndex int // index in the heap
	bytes     int // total size
}

// dueHeap orders groups by expiry, and then by key so that the order is deterministic.
type dueHeap []*group

func (h dueHeap) Len() int { return len(h) }

func (h dueHeap) Less(i, j int) bool {
	return h[i].due < h[j].due || h[i].due == h[j].due && h[i].id < h[j].id
}

func (h dueHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].heapIndex, h[j].heapIndex = i, j
}

// Push implements heap.Interface.
func (h *dueHeap) Push(g any) {
	added := g.(*group)
	added.heapIndex = len(*h)
	*h = append(*h, added)
}

// Pop implements heap.Interface.
func (h *dueHeap) Pop() any {
	last := len(*h) - 1
	g := (*h)[last]
	(*h)[last] = nil
	*h = (*h)[:last]
	return g
}

// phase is a group's stage in its life cycle.
type phase byte

const (
	gathering phase = iota // below the threshold
	waiting                // threshold reached; waiting for a Then or Unless event
	found                  // a finding was emitted; further events belong to it
)

// occurrence is one matching event. Its fields are part of the saved state.
type occurrence struct {
	At    model.Time
	Count uint64
	Value string // the value of Distinct, if the rule has one
}

// maxOccurrences is the maximum number of individual events in a group of a Distinct rule. It must
// exceed MaxDistinct.
const maxOccurrences = 1000

// add adds an event to a gathering group, and reports whether the threshold is reached.
func (m *matcher) add(g *group, s occurrence) bool {
	g.last = max(g.last, s.At)
	begin := g.last - model.Time(m.Window)
	for len(g.seen) > 0 && g.seen[0].At <= begin {
		g.forget(0)
	}
	if s.At <= begin {
		return false
	}
	at := len(g.seen) // events arrive almost in time order
	for at > 0 && g.seen[at-1].At > s.At {
		at--
	}
	g.seen = slices.Insert(g.seen, at, s)
	g.bytes += s.size()
	g.count = sum(g.count, s.Count)
	if m.Distinct != "" {
		if g.values == nil {
			g.values = map[string]int{}
		}
		g.values[s.Value]++
		if len(g.seen) > maxOccurrences {
			g.merge()
		}
	}
	g.first = g.seen[0].At
	if m.Distinct != "" {
		return len(g.values) >= m.Count
	}
	return g.count >= uint64(m.Count)
}

// extend adds an event to a group that has reached its threshold.
func (g *group) extend(at model.Time, count uint64) {
	g.count = sum(g.count, count)
	g.first = min(g.first, at)
	g.last = max(g.last, at)
}

// maxDistinctBytes is the maximum size in bytes of a finding's list of distinct values.
const maxDistinctBytes = 32 << 10

// startWaiting moves a group that has reached its threshold to the waiting phase. It drops the
// individual events and keeps the distinct values.
func (g *group) startWaiting() {
	g.seen = nil
	g.phase = waiting
	g.bytes = g.size()
	for value := range g.values {
		g.bytes += valueBytes + len(value)
	}
}

// addDistinct adds a distinct value to a group that has reached its threshold, and returns the
// bytes added.
func (g *group) addDistinct(value string) (bytes int) {
	if _, known := g.values[value]; known || len(g.values) > MaxDistinct {
		return 0
	}
	if g.values == nil {
		g.values = map[string]int{}
	}
	g.values[strings.Clone(value)] = 1
	bytes = valueBytes + len(value)
	g.bytes += bytes
	return bytes
}

// distinctValues returns the distinct values of a group that has reached its threshold.
func (g *group) distinctValues() []string {
	if g.phase == gathering {
		return nil
	}
	return slices.Collect(maps.Keys(g.values))
}

// distinctText returns the distinct values as text, truncated to the limits.
func (g *group) distinctText() string {
	all := slices.Sorted(maps.Keys(g.values))
	text := strings.Join(all[:min(len(all), MaxDistinct)], ", ")
	if len(all) > MaxDistinct || len(text) > maxDistinctBytes {
		return text[:min(len(text), maxDistinctBytes)] + "..."
	}
	return text
}

// sum adds two untrusted counts, saturating at the maximum that an event can hold.
func sum(a, b uint64) uint64 { return min(min(a, math.MaxInt64)+min(b, math.MaxInt64), math.MaxInt64) }

// forget removes the event at index i.
func (g *group) forget(i int) {
	s := &g.seen[i]
	g.count -= min(s.Count, g.count)
	g.bytes -= s.size()
	if g.values != nil {
		g.values[s.Value]--
		if g.values[s.Value] == 0 {
			delete(g.values, s.Value)
		}
	}
	if i == 0 {
		*s = occurrence{} // release its value; the backing array stays alive
		g.seen = g.seen[1:]
		return
	}
	g.seen = slices.Delete(g.seen, i, i+1)
}

// merge folds the oldest event with a repeated value into the next event, so that one noisy source
// does not evict the others.
func (g *group) merge() {
	for i := range g.seen {
		if count := g.seen[i].Count; g.values[g.seen[i].Value] > 1 {
			g.forget(i)
			g.seen[i].Count = sum(g.seen[i].Count, count)
			g.count = sum(g.count, count)
			return
		}
	}
}

// baseline tracks the usual number of events per window. Its fields are part of the saved state.
type baseline struct {
	Window  int64   // index of the current window since 1970
	Count   uint64  // events in the current window
	Usual   float64 // moving average of events per window
	Windows int     // number of windows observed
	Told    bool    // the current window has been reported
}

const (
	minWindows  = 5  // needed before anything counts as unusual
	weightAfter = 24 // the moving average gives a new window at least 1/weightAfter of the weight
	idleWindows = 32 // windows without an event before a group expires
)

// add counts an event, and reports whether this window has just exceeded the baseline.
func (h *baseline) add(m *matcher, at model.Time, count uint64) bool {
	window := int64(at) / int64(m.Window)
	if h.Window == 0 {
		h.Window = window
	}
	for ; h.Window < window; h.Window++ {
		h.Windows++
		h.Usual += (float64(h.Count) - h.Usual) / float64(min(h.Windows, weightAfter))
		h.Count, h.Told = 0, false
	}
	h.Count = sum(h.Count, count)
	learning := h.Windows < minWindows
	tooFew := h.Count < uint64(m.Count) || float64(h.Count) < m.Usual*h.Usual
	if h.Told || learning || tooFew {
		return false
	}
	h.Told = true
	return true
}

// lifetime returns how long a group lives after its last event.
func (m *matcher) lifetime() time.Duration {
	if m.Usual > 0 {
		return idleWindows * m.Window
	}
	return m.Window
}

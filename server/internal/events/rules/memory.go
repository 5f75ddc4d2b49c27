package rules

import (
	"cmp"
	"container/heap"
	"fmt"
	"slices"
	"strings"

	"banyan/model"
)

// maxGroups is the maximum number of groups of one rule. The group closest to expiry is evicted
// first.
const maxGroups = 100_000

// defaultMemory is the default limit in bytes on one rule's state, enough for maxGroups ordinary
// groups. All rules together may use totalMemoryFactor times as much.
const (
	defaultMemory     = 128 << 20
	totalMemoryFactor = 4
)

// Estimated overhead of groups and events apart from their text, including spare capacity in maps
// and slices.
const (
	groupBytes      = 360
	partBytes       = 16 // per value of a key
	occurrenceBytes = 64
	valueBytes      = 96
	sourceBytes     = 32 // the text is shared with the tree
)

// size returns a group's size without its events.
func (g *group) size() int {
	return groupBytes + partBytes*len(g.key) + len(g.id) + sourceBytes*len(g.sources)
}

// size returns an event's size. Its text counts twice, because the map of values may still hold the
// copy of an evicted event.
func (s *occurrence) size() int {
	if s.Value == "" {
		return occurrenceBytes
	}
	return occurrenceBytes + valueBytes + 2*len(s.Value)
}

// newGroup returns an empty group. id must be keyOf(parts).
func newGroup(id string, parts []string) *group {
	g := &group{id: id, key: make([]string, len(parts))}
	from := 0
	for i, part := range parts {
		g.key[i] = id[from : from+len(part)]
		from += len(part) + 1
	}
	g.bytes = g.size()
	return g
}

// startGroup creates a group for the current key.
func (e *Engine) startGroup(r *activeRule) *group {
	g := newGroup(string(e.key), e.parts[:len(r.By)])
	r.remember(g)
	return g
}

func (r *activeRule) remember(g *group) {
	r.groups[g.id] = g
	r.addBytes(g.bytes)
	heap.Push(&r.due, g)
}

// addBytes adjusts the state size by bytes, which may be negative.
func (r *activeRule) addBytes(bytes int) {
	r.bytes += bytes
	*r.totalBytes += bytes
}

// enforceLimits evicts groups other than g beyond maxGroups, and stops a rule that still exceeds
// its memory limit. Evicting for memory instead would make the rule miss findings silently.
func (e *Engine) enforceLimits(r *activeRule, g *group) {
	for len(r.groups) > maxGroups && r.due[0] != g {
		r.drop(r.due[0])
		r.Forgotten++
	}
	e.checkMemory(r)
}

// checkMemory stops a rule that exceeds a memory limit.
func (e *Engine) checkMemory(r *activeRule) {
	limit := cmp.Or(e.Memory, defaultMemory)
	if r.bytes > limit {
		r.stop(fmt.Sprintf("it uses more than %d MiB of memory", limit>>20))
	}
	if e.bytes > totalMemoryFactor*limit {
		biggest := slices.MaxFunc(e.rules, func(a, b *activeRule) int { return cmp.Compare(a.bytes, b.bytes) })
		biggest.stop(fmt.Sprintf("all rules together use more than %d MiB of memory, and this one uses the most", totalMemoryFactor*limit>>20))
	}
}

// stop discards a rule's state and stops applying it.
func (r *activeRule) stop(why string) {
	r.stopReason = why + ": make `window` or `count` smaller, or let `by` or `distinct` name something shorter"
	r.addBytes(-r.bytes)
	r.groups = map[string]*group{}
	r.due = nil
	r.recent = recent{}
}

// Stopped returns why a rule was stopped, or "" if it was not.
func (e *Engine) Stopped(id model.ContextID) (why string) {
	if r := e.byID[id]; r != nil {
		return r.stopReason
	}
	return ""
}

// touch extends a group's deadline for an event at this time.
func (r *activeRule) touch(g *group, at model.Time) {
	g.due = max(g.due, at+model.Time(r.lifetime()))
	heap.Fix(&r.due, g.heapIndex)
}

func (r *activeRule) drop(g *group) {
	r.addBytes(-g.bytes)
	heap.Remove(&r.due, g.heapIndex)
	delete(r.groups, g.id)
}

// Counts returns a rule's statistics and its number of groups.
func (e *Engine) Counts(id model.ContextID) (Counts, int) {
	if r := e.byID[id]; r != nil {
		return r.Counts, len(r.groups)
	}
	return Counts{}, 0
}

func (e *Engine) distinct(r *activeRule) string {
	if r.Distinct == "" {
		return ""
	}
	return strings.Clone(e.parts[len(r.By)]) // a substring would keep the whole message alive
}

package search

import (
	"context"
	"maps"
	"math"
	"slices"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/linkv1"
	"banyan/server/internal/events/eventrecorder"
	"banyan/tree"
)

// SearchAnswered is the outcome of a node that answered in full.
const SearchAnswered = linkv1.SearchOutcome_SEARCH_OUTCOME_ANSWERED

// searchDamaged is the outcome of a node that answered, but has lost event files or was restored.
const searchDamaged = linkv1.SearchOutcome_SEARCH_OUTCOME_DAMAGED

// withLosses corrects the outcome of a search of this node's log, if lost events may have matched.
func (s *Query) withLosses(here linkv1.SearchOutcome) linkv1.SearchOutcome {
	ofWholeLog := func(o eventrecorder.Outage) bool { return o.Device.IsZero() }
	if here == SearchAnswered && slices.ContainsFunc(s.ownOutages(), ofWholeLog) {
		return searchDamaged
	}
	return here
}

// MissingNode is a node that is visible to the caller and did not answer, or not completely.
type MissingNode struct {
	tree.Hop
	path    model.Path // where its contexts are, on one route
	over    *Mount     // the mount of that route; nil for this node
	Outcome linkv1.SearchOutcome
	Known   model.Time // time of its newest event that the caller can see
}

// outcomeOfSearch converts an error to the reason why a node did not answer.
func outcomeOfSearch(err error) linkv1.SearchOutcome {
	switch model.KindOf(err) {
	case model.KindUnavailable:
		return linkv1.SearchOutcome_SEARCH_OUTCOME_DOWN
	case model.KindTimeout, model.KindCanceled:
		return linkv1.SearchOutcome_SEARCH_OUTCOME_TIMEOUT
	case model.KindUnsupported:
		return linkv1.SearchOutcome_SEARCH_OUTCOME_VERSION
	}
	return linkv1.SearchOutcome_SEARCH_OUTCOME_REFUSED
}

// Responses records which nodes answered.
type Responses struct {
	Here   linkv1.SearchOutcome // search outcome on this node
	Mounts []*Mount
}

// Answered returns the other nodes that answered at least in part, according to a mount that may
// speak for them.
func (r *Responses) Answered(speaks func(m *Mount, of model.NodeID) bool) map[model.NodeID]bool {
	all := map[model.NodeID]bool{}
	for _, m := range r.Mounts {
		for id, outcome := range m.Nodes {
			if outcome == SearchAnswered && speaks(m, id) {
				all[id] = true
			}
		}
	}
	return all
}

// complete reports whether no node is known to be missing.
func (r *Responses) complete() bool {
	return r.Here == SearchAnswered && !slices.ContainsFunc(r.Mounts, func(m *Mount) bool {
		return m.Outcome != SearchAnswered || m.More > 0 || slices.ContainsFunc(slices.Collect(maps.Values(m.Nodes)), func(o linkv1.SearchOutcome) bool { return o != SearchAnswered })
	})
}

// Missing returns the nodes that did not answer for some visible context on any route, and the
// nodes in between that did not search their copies of it. Names are as this tree knows them. more
// counts the nodes beyond the limit.
func (s *Query) Missing(ctx context.Context, r *Responses, events []model.KeptEvent) (named []MissingNode, more uint32) {
	if r.complete() {
		return nil, 0
	}
	type missingContext struct {
		id    model.ContextID
		route tree.Route
		MissingNode
	}
	var unsure []missingContext // contexts of nodes that partly answered; checked after the walk, which must not call the tree
	answered := r.Answered(func(*Mount, model.NodeID) bool { return true })
	found := &MissingNodes{Named: map[model.NodeID]*MissingNode{}, Others: map[model.NodeID]bool{}}
	at := map[model.Path]*Mount{}
	for _, m := range r.Mounts {
		at[m.Point.Path] = m
	}
	damaged := r.Here == searchDamaged || slices.ContainsFunc(r.Mounts, func(m *Mount) bool {
		return slices.Contains(slices.Collect(maps.Values(m.Nodes)), searchDamaged)
	})
	s.Node.Tree.Walk(s.Below, s.Reaches, func(c *tree.Context) bool {
		m := MissingNode{Hop: s.self(), path: c.Path, Outcome: r.Here}
		if n := len(c.Route); n > 0 {
			m.Hop, m.over = c.Route[n-1], nearest(at, c.Path)
			m.Outcome = m.over.outcomeOf(m.Node)
		}
		if damaged && s.Shows(c) {
			s.addDamaged(found, r, c.Route, m)
		}
		switch {
		case m.Outcome == SearchAnswered || m.Outcome == 0 || !s.Shows(c):
		case answered[m.Node] && !s.NamesPath: // with a path in the condition, the route matters
			unsure = append(unsure, missingContext{c.ID, c.Route, m})
		default:
			s.addMissing(found, r, c.Route, m)
		}
		return true
	})
	s.addFormerOwners(found, r)
	for i := range unsure {
		u := &unsure[i]
		if !slices.ContainsFunc(r.Mounts, func(m *Mount) bool { return m.outcomeOf(u.Node) == SearchAnswered && m.ownerOf(u.id) == u.Node }) {
			s.addMissing(found, r, u.route, u.MissingNode)
		}
	}
	return s.Dated(ctx, found.Named, events, r.Here == SearchAnswered || r.Here == searchDamaged), found.More(r.Mounts)
}

// addFormerOwners records the nodes that did not answer for the devices that they have handed over.
func (s *Query) addFormerOwners(found *MissingNodes, r *Responses) {
	for _, m := range r.Mounts {
		for _, path := range m.former {
			c, there := s.Node.Tree.Lookup(path)
			for !there && path != m.Point.Path {
				path = path.Parent()
				c, there = s.Node.Tree.Lookup(path)
			}
			if len(c.Route) == 0 {
				continue
			}
			owner := c.Route[len(c.Route)-1]
			if outcome := m.outcomeOf(owner.Node); outcome != SearchAnswered && outcome != 0 {
				s.addMissing(found, r, c.Route, MissingNode{Hop: owner, path: s.Below, over: m, Outcome: outcome})
			}
		}
	}
}

// addMissing records the nodes missing for one context: its owner, and the nodes on its route that
// may hold copies and did not search them.
func (s *Query) addMissing(found *MissingNodes, r *Responses, route tree.Route, m MissingNode) {
	found.Add(m)
	if len(route) == 0 {
		return
	}
	for _, between := range route[:len(route)-1] {
		if outcome := m.over.outcomeOf(between.Node); outcome != SearchAnswered && outcome != 0 {
			found.Add(MissingNode{Hop: between, path: m.path, over: m.over, Outcome: outcome})
		}
	}
	if r.Here != SearchAnswered {
		found.Add(MissingNode{Hop: s.self(), path: m.path, Outcome: r.Here})
	}
}

// addDamaged records the nodes on a context's route that have lost event files. They count even if
// the owner answered, since copies often outlive the events at their origin.
func (s *Query) addDamaged(found *MissingNodes, r *Responses, route tree.Route, m MissingNode) {
	if len(route) == 0 {
		return
	}
	for _, between := range route[:len(route)-1] {
		if m.over.outcomeOf(between.Node) == searchDamaged {
			found.Add(MissingNode{Hop: between, path: m.path, over: m.over, Outcome: searchDamaged})
		}
	}
	if r.Here == searchDamaged {
		found.Add(MissingNode{Hop: s.self(), path: m.path, Outcome: searchDamaged})
	}
}

func (s *Query) self() tree.Hop { return tree.Hop{Node: s.Node.ID, Name: s.Node.Name} }

// nearest returns the mount that contains a path, or nil if that mount was not queried.
func nearest(mounts map[model.Path]*Mount, path model.Path) *Mount {
	for ; !path.IsRoot(); path = path.Parent() {
		if m := mounts[path]; m != nil {
			return m
		}
	}
	return nil
}

// outcomeOf returns how a node answered over this mount, or 0 if unknown.
func (m *Mount) outcomeOf(node model.NodeID) linkv1.SearchOutcome {
	switch {
	case m == nil:
		return 0
	case m.Outcome != SearchAnswered:
		return m.Outcome
	}
	return m.Nodes[node]
}

// MissingNodes collects the nodes that did not answer a search.
type MissingNodes struct {
	Named  map[model.NodeID]*MissingNode
	Others map[model.NodeID]bool // missing nodes beyond the first MostMissing
}

// Add records a missing node. If it is already known over the same mount, its path becomes the
// common ancestor of both.
func (all *MissingNodes) Add(m MissingNode) {
	if before := all.Named[m.Node]; before == nil {
		if len(all.Named) >= MostMissing {
			all.Others[m.Node] = true
			return
		}
		one := m // copy here, so that known nodes cause no allocation
		all.Named[m.Node] = &one
	} else if before.over == m.over {
		before.path = commonAncestor(before.path, m.path)
	}
}

// More counts the missing nodes that are not named, including those that peers left unnamed.
func (all *MissingNodes) More(mounts []*Mount) uint32 {
	more := uint64(len(all.Others))
	for _, m := range mounts {
		more += uint64(m.More)
	}
	return uint32(min(more, math.MaxUint32))
}

// Dated adds the time of each missing node's newest known event. It uses only events that the
// caller may see, here or in the result, since other times would reveal hidden events. If this node
// could not search all its copies in time, no times are given.
func (s *Query) Dated(ctx context.Context, found map[model.NodeID]*MissingNode, events []model.KeptEvent, copies bool) (list []MissingNode) {
	of := map[model.NodeID]bool{}
	for id := range found {
		of[id] = true
	}
	newest := map[model.NodeID]model.Time{}
	if copies {
		newest = s.Log.Kept.Newest(ctx, of, s.Sight(s.Below).Knows)
		for i := range events {
			newest[events[i].Origin] = max(newest[events[i].Origin], events[i].Committed)
		}
	}
	for id, m := range found {
		m.Known = newest[id]
		list = append(list, *m)
	}
	slices.SortFunc(list, func(a, b MissingNode) int {
		return strings.Compare(a.path.String()+" "+a.Name, b.path.String()+" "+b.Name)
	})
	return list
}

// commonAncestor returns the nearest common ancestor of two paths.
func commonAncestor(a, b model.Path) model.Path {
	for !a.Contains(b) {
		a = a.Parent()
	}
	return a
}

// reasons gives the API's word for each outcome of a missing node.
var reasons = map[linkv1.SearchOutcome]string{
	linkv1.SearchOutcome_SEARCH_OUTCOME_DOWN: "down", linkv1.SearchOutcome_SEARCH_OUTCOME_TIMEOUT: "timeout",
	linkv1.SearchOutcome_SEARCH_OUTCOME_VERSION: "version", searchDamaged: "damaged",
}

// Message converts the node to its form in the API.
func (m *MissingNode) Message() *apiv1.MissingNode {
	reason := reasons[m.Outcome]
	if reason == "" {
		reason = "refused"
	}
	return &apiv1.MissingNode{Id: m.Node.String(), Name: m.Name, Path: m.path.String(), Reason: reason, Known: m.Known.String()}
}

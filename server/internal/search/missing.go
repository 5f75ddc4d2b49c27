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
	"banyan/tree"
)

const SearchAnswered = linkv1.SearchOutcome_SEARCH_OUTCOME_ANSWERED

// MissingNode is a node that did not answer, or not for everything, and of which whoever asks is shown something.
type MissingNode struct {
	tree.Hop
	path    model.Path // at and below it lies what it shows, on one way to it
	over    *Mount     // that way; nil for this node
	Outcome linkv1.SearchOutcome
	Known   model.Time // until when whoever asks knows of its events
}

// outcomeOfSearch is why somebody did not answer.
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

// Responses are who has answered.
type Responses struct {
	Here   linkv1.SearchOutcome // of this node
	Mounts []*Mount
}

// Answered are the other nodes of which a mount that speaks for them says that they have answered for something at least.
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

// complete reports whether nobody is known to be missing.
func (r *Responses) complete() bool {
	return r.Here == SearchAnswered && !slices.ContainsFunc(r.Mounts, func(m *Mount) bool {
		return m.Outcome != SearchAnswered || m.More > 0 || slices.ContainsFunc(slices.Collect(maps.Values(m.Nodes)), func(o linkv1.SearchOutcome) bool { return o != SearchAnswered })
	})
}

// Missing are the nodes that did not answer for something that may be seen: neither on the way on which it is seen, nor on another one, and with them those on that way which did
// not look at their copies of it. They are named as this tree knows them; more is how many others there are.
func (s *Query) Missing(ctx context.Context, r *Responses, events []model.KeptEvent) (named []MissingNode, more uint32) {
	if r.complete() {
		return nil, 0
	}
	type missingContext struct {
		id    model.ContextID
		route tree.Route
		MissingNode
	}
	var unsure []missingContext // of nodes that have answered for something: the tree must not be asked yet where else it has them
	answered, found, at := r.Answered(func(*Mount, model.NodeID) bool { return true }), &MissingNodes{Named: map[model.NodeID]*MissingNode{}, Others: map[model.NodeID]bool{}}, map[model.Path]*Mount{}
	for _, m := range r.Mounts {
		at[m.Point.Path] = m
	}
	s.Node.Tree.Walk(s.Below, s.Reaches, func(c *tree.Context) bool {
		m := MissingNode{Hop: s.self(), path: c.Path, Outcome: r.Here}
		if n := len(c.Route); n > 0 {
			m.Hop, m.over = c.Route[n-1], nearest(at, c.Path)
			m.Outcome = m.over.outcomeOf(m.Node)
		}
		switch {
		case m.Outcome == SearchAnswered || m.Outcome == 0 || !s.Shows(c):
		case answered[m.Node] && !s.NamesPath: // else it matters on which way
			unsure = append(unsure, missingContext{c.ID, c.Route, m})
		default:
			s.lack(found, r, c.Route, m)
		}
		return true
	})
	for i := range unsure {
		u := &unsure[i]
		if !slices.ContainsFunc(r.Mounts, func(m *Mount) bool { return m.outcomeOf(u.Node) == SearchAnswered && m.ownerOf(u.id) == u.Node }) {
			s.lack(found, r, u.route, u.MissingNode)
		}
	}
	return s.Dated(ctx, found.Named, events, r.Here == SearchAnswered), found.More(r.Mounts)
}

// lack notes who is missing from the answer for a context that came by a route: its node, and those between it and whoever asks that may have copies and did not look at them.
func (s *Query) lack(found *MissingNodes, r *Responses, route tree.Route, m MissingNode) {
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

func (s *Query) self() tree.Hop { return tree.Hop{Node: s.Node.ID, Name: s.Node.Name} }

// nearest is the mount that a path lies below; nil where nobody was asked over it.
func nearest(mounts map[model.Path]*Mount, path model.Path) *Mount {
	for ; !path.IsRoot(); path = path.Parent() {
		if m := mounts[path]; m != nil {
			return m
		}
	}
	return nil
}

// outcomeOf is how a node has answered on this way; 0 where nothing is known of it.
func (m *Mount) outcomeOf(node model.NodeID) linkv1.SearchOutcome {
	switch {
	case m == nil:
		return 0
	case m.Outcome != SearchAnswered:
		return m.Outcome
	}
	return m.Nodes[node]
}

type MissingNodes struct {
	Named  map[model.NodeID]*MissingNode
	Others map[model.NodeID]bool // for which there is no room
}

func (all *MissingNodes) Add(m MissingNode) {
	if before := all.Named[m.Node]; before == nil {
		if len(all.Named) >= MostMissing {
			all.Others[m.Node] = true
			return
		}
		one := m // not a place for each that is there already
		all.Named[m.Node] = &one
	} else if before.over == m.over {
		before.path = above(before.path, m.path)
	}
}

// More is how many are missing besides those that are named, with those that other nodes had no room to name.
func (all *MissingNodes) More(mounts []*Mount) uint32 {
	more := uint64(len(all.Others))
	for _, m := range mounts {
		more += uint64(m.More)
	}
	return uint32(min(more, math.MaxUint32))
}

// Dated says until when the events of nodes are known: by what whoever asks may see here, and what they are told now. What others know would tell of events that are not for
// them. Where this node could not look at all that it has in time, copies are missing, too, and nothing is called known.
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

// above is the nearest path that two others are at or below.
func above(a, b model.Path) model.Path {
	for !a.Contains(b) {
		a = a.Parent()
	}
	return a
}

// reasons are what a node that is missing is told with.
var reasons = map[linkv1.SearchOutcome]string{
	linkv1.SearchOutcome_SEARCH_OUTCOME_DOWN: "down", linkv1.SearchOutcome_SEARCH_OUTCOME_TIMEOUT: "timeout",
	linkv1.SearchOutcome_SEARCH_OUTCOME_VERSION: "version",
}

func (m *MissingNode) Message() *apiv1.MissingNode {
	reason := reasons[m.Outcome]
	if reason == "" {
		reason = "refused"
	}
	return &apiv1.MissingNode{Id: m.Node.String(), Name: m.Name, Path: m.path.String(), Reason: reason, Known: m.Known.String()}
}

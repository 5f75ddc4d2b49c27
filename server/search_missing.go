package server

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

const searchAnswered = linkv1.SearchOutcome_SEARCH_OUTCOME_ANSWERED

// missingNode is a node that did not answer, or not for everything, and of which whoever asks is shown something.
type missingNode struct {
	tree.Hop
	path    model.Path     // at and below it lies what it shows, on one way to it
	over    *searchedMount // that way; nil for this node
	outcome linkv1.SearchOutcome
	known   model.Time // until when whoever asks knows of its events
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

// responses are who has answered.
type responses struct {
	here   linkv1.SearchOutcome // of this node
	mounts []*searchedMount
}

// answered are the other nodes of which a mount that speaks for them says that they have answered for something at least.
func (r *responses) answered(speaks func(m *searchedMount, of model.NodeID) bool) map[model.NodeID]bool {
	all := map[model.NodeID]bool{}
	for _, m := range r.mounts {
		for id, outcome := range m.nodes {
			if outcome == searchAnswered && speaks(m, id) {
				all[id] = true
			}
		}
	}
	return all
}

// complete reports whether nobody is known to be missing.
func (r *responses) complete() bool {
	return r.here == searchAnswered && !slices.ContainsFunc(r.mounts, func(m *searchedMount) bool {
		return m.outcome != searchAnswered || m.more > 0 || slices.ContainsFunc(slices.Collect(maps.Values(m.nodes)), func(o linkv1.SearchOutcome) bool { return o != searchAnswered })
	})
}

// missing are the nodes that did not answer for something that may be seen: neither on the way on which it is seen, nor on another one, and with them those on that way which did
// not look at their copies of it. They are named as this tree knows them; more is how many others there are.
func (s *search) missing(ctx context.Context, r *responses, events []model.KeptEvent) (named []missingNode, more uint32) {
	if r.complete() {
		return nil, 0
	}
	type missingContext struct {
		id    model.ContextID
		route tree.Route
		missingNode
	}
	var unsure []missingContext // of nodes that have answered for something: the tree must not be asked yet where else it has them
	answered, found, at := r.answered(func(*searchedMount, model.NodeID) bool { return true }), &missingNodes{named: map[model.NodeID]*missingNode{}, others: map[model.NodeID]bool{}}, map[model.Path]*searchedMount{}
	for _, m := range r.mounts {
		at[m.point.path] = m
	}
	s.node.Tree.Walk(s.below, s.reaches, func(c *tree.Context) bool {
		m := missingNode{Hop: s.self(), path: c.Path, outcome: r.here}
		if n := len(c.Route); n > 0 {
			m.Hop, m.over = c.Route[n-1], nearest(at, c.Path)
			m.outcome = m.over.outcomeOf(m.Node)
		}
		switch {
		case m.outcome == searchAnswered || m.outcome == 0 || !s.shows(c):
		case answered[m.Node] && !s.namesPath: // else it matters on which way
			unsure = append(unsure, missingContext{c.ID, c.Route, m})
		default:
			s.lack(found, r, c.Route, m)
		}
		return true
	})
	for i := range unsure {
		u := &unsure[i]
		if !slices.ContainsFunc(r.mounts, func(m *searchedMount) bool { return m.outcomeOf(u.Node) == searchAnswered && m.ownerOf(u.id) == u.Node }) {
			s.lack(found, r, u.route, u.missingNode)
		}
	}
	return s.dated(ctx, found.named, events, r.here == searchAnswered), found.more(r.mounts)
}

// lack notes who is missing from the answer for a context that came by a route: its node, and those between it and whoever asks that may have copies and did not look at them.
func (s *search) lack(found *missingNodes, r *responses, route tree.Route, m missingNode) {
	found.add(m)
	if len(route) == 0 {
		return
	}
	for _, between := range route[:len(route)-1] {
		if outcome := m.over.outcomeOf(between.Node); outcome != searchAnswered && outcome != 0 {
			found.add(missingNode{Hop: between, path: m.path, over: m.over, outcome: outcome})
		}
	}
	if r.here != searchAnswered {
		found.add(missingNode{Hop: s.self(), path: m.path, outcome: r.here})
	}
}

func (s *search) self() tree.Hop { return tree.Hop{Node: s.node.ID, Name: s.node.Name} }

// nearest is the mount that a path lies below; nil where nobody was asked over it.
func nearest(mounts map[model.Path]*searchedMount, path model.Path) *searchedMount {
	for ; !path.IsRoot(); path = path.Parent() {
		if m := mounts[path]; m != nil {
			return m
		}
	}
	return nil
}

// outcomeOf is how a node has answered on this way; 0 where nothing is known of it.
func (m *searchedMount) outcomeOf(node model.NodeID) linkv1.SearchOutcome {
	switch {
	case m == nil:
		return 0
	case m.outcome != searchAnswered:
		return m.outcome
	}
	return m.nodes[node]
}

type missingNodes struct {
	named  map[model.NodeID]*missingNode
	others map[model.NodeID]bool // for which there is no room
}

func (all *missingNodes) add(m missingNode) {
	if before := all.named[m.Node]; before == nil {
		if len(all.named) >= mostMissing {
			all.others[m.Node] = true
			return
		}
		one := m // not a place for each that is there already
		all.named[m.Node] = &one
	} else if before.over == m.over {
		before.path = above(before.path, m.path)
	}
}

// more is how many are missing besides those that are named, with those that other nodes had no room to name.
func (all *missingNodes) more(mounts []*searchedMount) uint32 {
	more := uint64(len(all.others))
	for _, m := range mounts {
		more += uint64(m.more)
	}
	return uint32(min(more, math.MaxUint32))
}

// dated says until when the events of nodes are known: by what whoever asks may see here, and what they are told now. What others know would tell of events that are not for
// them. Where this node could not look at all that it has in time, copies are missing, too, and nothing is called known.
func (s *search) dated(ctx context.Context, found map[model.NodeID]*missingNode, events []model.KeptEvent, copies bool) (list []missingNode) {
	of := map[model.NodeID]bool{}
	for id := range found {
		of[id] = true
	}
	newest := map[model.NodeID]model.Time{}
	if copies {
		newest = s.log.kept.Newest(ctx, of, s.sight(s.below).knows)
		for i := range events {
			newest[events[i].Origin] = max(newest[events[i].Origin], events[i].Committed)
		}
	}
	for id, m := range found {
		m.known = newest[id]
		list = append(list, *m)
	}
	slices.SortFunc(list, func(a, b missingNode) int {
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

func (m *missingNode) message() *apiv1.MissingNode {
	reason := reasons[m.outcome]
	if reason == "" {
		reason = "refused"
	}
	return &apiv1.MissingNode{Id: m.Node.String(), Name: m.Name, Path: m.path.String(), Reason: reason, Known: m.known.String()}
}

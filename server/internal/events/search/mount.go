package search

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/events/eventrecorder"
	"banyan/tree"
)

// SearchedHub sends searches over links.
type SearchedHub interface {
	AskSearch(ctx context.Context, link string, request *linkv1.SearchRequest) (*linkv1.SearchResponse, error)
	AskCount(ctx context.Context, link string, request *linkv1.CountRequest) (*linkv1.CountResponse, error)
}

// Mount is the part of a search that goes through one mount. It covers only what the caller may see
// below that mount; another mount may show more of the same nodes. It is not safe for concurrent
// use.
type Mount struct {
	Hub      SearchedHub
	search   *Query
	Point    router.MountPoint
	owners   *Owners                          // nodes with contexts below the mount
	sight    EventSight                       // visibility filter for events below the mount
	owned    map[model.ContextID]model.NodeID // owner of each context visible below the mount; zero for others
	accepted map[eventIdentity]bool           // events already accepted
	foreign  bool                             // the peer is a tenant's probe, and must not learn the terms
	widened  bool                             // terms were withheld, so its answers match more than was asked for
	onlyName string                           // if set, only events of this name are requested
	outages  []eventrecorder.Outage           // as the peer has reported them
	former   []model.Path                     // where devices were below the mount that were handed over to the searched subtree

	Outcome linkv1.SearchOutcome                  // how the peer answered
	Nodes   map[model.NodeID]linkv1.SearchOutcome // how the nodes behind it answered, according to the peer
	More    uint32                                // number of further missing nodes that are not listed by name
}

// Ask queries the node behind the mount, with a shorter timeout than ours. It keeps only the events
// that match and that the caller may see here.
func (m *Mount) Ask(ctx context.Context, after model.EventPlace, limit int) (a branchAnswer) {
	request := m.Request()
	deadline, _ := ctx.Deadline()
	request.After = proto.FromEventPlace(after)
	request.Limit = uint32(limit)
	request.TimeoutNanoseconds = int64(time.Until(deadline) * 4 / 5)
	answer, err := withBreaker(ctx, m, request, m.Hub.AskSearch)
	if err != nil {
		return branchAnswer{Err: err}
	}
	if request.GetAnywhere() && !answer.GetExactTerms() {
		return branchAnswer{Err: inexact()}
	}
	if a.through, a.Err = proto.ToEventPlace(answer.GetThrough()); a.Err != nil {
		return a
	}
	if !a.through.IsZero() && !after.IsZero() && !m.search.Before(after, a.through) {
		return branchAnswer{Err: model.Errorf(model.KindTimeout, "the node behind %s made no progress", m.Point.Path)}
	}
	found, err := proto.ToFound(answer.GetFound())
	if err != nil {
		return branchAnswer{Err: err}
	}
	for i := range found {
		e := &found[i]
		at := e.Place()
		beforeStart := !after.IsZero() && !m.search.Before(after, at)
		pastEnd := !a.through.IsZero() && m.search.Before(a.through, at)
		if beforeStart || pastEnd {
			return branchAnswer{Err: model.Errorf(model.KindInvalid, "the node behind %s returned an event outside the requested range", m.Point.Path)}
		}
		if m.accepts(e) && !m.isDuplicate(e) {
			a.Events = append(a.Events, *e)
		}
	}
	a.nodes = toSearchedNodes(answer.GetNodes())
	a.more = answer.GetMoreMissing()
	m.noteOutages(answer.GetGaps())
	return a
}

// inexact is the error for a peer that has not applied the terms as they were meant. It is reported as
// missing, since its answer would be wrong.
func inexact() error {
	return model.Errorf(model.KindUnsupported, "the node searches only for plain words")
}

// toSearchedNodes decodes how nodes answered. A node that answered only in part is listed again as
// missing, and that later entry wins.
func toSearchedNodes(wire []*linkv1.SearchedNode) map[model.NodeID]linkv1.SearchOutcome {
	nodes := map[model.NodeID]linkv1.SearchOutcome{}
	for _, n := range wire {
		if id, err := proto.ToNodeID(n.GetNode()); err == nil {
			nodes[id] = n.GetOutcome()
		}
	}
	return nodes
}

// Owns reports whether a node has contexts below the mount, or had a few seconds ago.
func (m *Mount) Owns(node model.NodeID) bool {
	owners, _ := m.owners.Now()
	return owners[node]
}

// accepts rewrites an event's references to local paths, and reports whether to accept it. A
// provider may speak only for the owners of contexts below its mount.
func (m *Mount) accepts(e *model.KeptEvent) bool {
	if owner := m.ownerOf(e.Context); owner.IsZero() || !eventrecorder.IsOf(e.Origin, owner) || !m.search.Meant(e) {
		return false
	}
	for i := range e.Fields {
		e.Fields[i].Value = m.Point.Inward(e.Fields[i].Value)
	}
	return m.sight.Wanted(e) && (m.search.Where == "" || m.sight.Holds(e))
}

// eventIdentity identifies an event on every node, whatever its content.
type eventIdentity struct {
	model.EventSource
	number uint64
}

func identityOf(e *model.KeptEvent) eventIdentity {
	return eventIdentity{e.Place().EventSource, e.Position.Number}
}

// isDuplicate reports whether an event was already accepted. A peer that kept repeating one would
// fill memory without ever filling a page.
func (m *Mount) isDuplicate(e *model.KeptEvent) bool {
	id := identityOf(e)
	if m.accepted[id] {
		return true
	}
	if m.accepted == nil {
		m.accepted = map[eventIdentity]bool{}
	}
	m.accepted[id] = true
	return false
}

// ownerOf returns the owner of a context that the caller may see below the mount, or the zero ID.
func (m *Mount) ownerOf(id model.ContextID) model.NodeID {
	owner, known := m.owned[id]
	if !known {
		for _, path := range m.search.Node.Tree.ByID(id) {
			c, exists := m.search.Node.Tree.Lookup(path)
			mountedHere := exists && m.Point.Path.Contains(path) && len(c.Route) > 0
			if mountedHere && m.search.mayShowEvents(&c) {
				owner = c.Route[len(c.Route)-1].Node
			}
		}
		if m.hadContext(id) {
			owner = id.Node
		}
		if len(m.owned) >= maxOwned {
			clear(m.owned)
		}
		m.owned[id] = owner
	}
	return owner
}

// hadContext reports whether a context that is gone was below the mount.
func (m *Mount) hadContext(id model.ContextID) bool {
	node := m.search.Node
	if tombstone, _ := node.Tree.Removed(id); !m.Point.Path.Contains(tombstone.Path) || len(node.Tree.ByID(id)) > 0 {
		return false
	}
	_, known := node.PlaceOf(id)
	return known
}

// mayShowEvents reports whether the caller may see any events of a context. That includes hidden
// alert definitions, since the visibility of each transition depends on its alert.
func (s *Query) mayShowEvents(c *tree.Context) bool {
	return c.Schema.Kind == access.KindAlert || s.Shows(c)
}

// maxOwned limits the owner cache, since a peer can name any number of nonexistent contexts.
const maxOwned = 100_000

// Request builds the search request for the node behind the mount.
func (m *Mount) Request() *linkv1.SearchRequest {
	s, p := m.search, &m.Point
	q := &linkv1.SearchRequest{
		Principal: s.Principal, Export: p.Export, Log: linkv1.EventLog(s.Log.Of), Severity: uint32(s.Least), Source: s.Source, Name: cmp.Or(m.onlyName, s.Name), Text: s.Text, Where: s.Where,
		Called: model.Root.String(), From: int64(s.From), Until: int64(s.Until), Newest: s.Newest, Bytes: uint32(s.share), Anywhere: s.Words.IsAnywhere(),
	}
	at := m.askedPath()
	below, _ := p.Path.Below(at)
	q.Path = below.String()
	if s.NamesPath { // otherwise the peer need not learn our paths
		q.Called = s.Calls(at).String()
	}
	for _, id := range append(slices.Clone(s.Asked), s.Node.ID) {
		q.Asked = append(q.Asked, id[:])
	}
	if m.foreign || s.NamesPath && len(m.former) > 0 { // the former owner does not know the present path
		m.widened = m.withholdTerms(q)
	}
	if s.Decider != nil && !s.Decider.CoversBelow(s.Who, p.Path, model.RightView) {
		q.Principal = m.restricted(q.GetPrincipal())
	}
	return q
}

// askedPath returns the deepest path below the mount that contains everything that the search is for.
func (m *Mount) askedPath() model.Path {
	s, paths := m.search, m.former
	if len(paths) == 0 || s.overlaps(m.Point.Path) {
		paths = append(slices.Clip(paths), s.narrowed(deeper(m.Point.Path, s.Below)))
	}
	at := paths[0]
	for slices.ContainsFunc(paths, func(path model.Path) bool { return !at.Contains(path) }) {
		at = at.Parent()
	}
	return at
}

// overlaps reports whether the caller may see something of the searched subtree below a mount point.
func (s *Query) overlaps(point model.Path) bool {
	return (s.Below.Contains(point) || point.Contains(s.Below)) && s.Reaches(point)
}

// restricted marks a caller from whom a part of the mount is hidden, so that no outdated node is asked.
// Their rights go along, for a relay to decide the same about its own mounts. Without them, it takes
// the caller for restricted everywhere.
func (m *Mount) restricted(caller *linkv1.Principal) *linkv1.Principal {
	marked := &linkv1.Principal{Person: caller.GetPerson(), Node: caller.GetNode(), Relays: caller.GetRelays(), Restricted: true}
	if m.foreign {
		return marked
	}

	rights, err := m.search.Decider.Restrict(m.search.Who, []access.Mount{{Path: m.Point.Path, Export: m.Point.Export}}).Encode()
	if err == nil {
		marked.Restriction = &linkv1.Restriction{Author: "search", Rights: rights}
	}
	return marked
}

// deeper returns whichever of two paths is at or below the other.
func deeper(a, b model.Path) model.Path {
	if a.Contains(b) {
		return b
	}
	return a
}

// narrowed returns the deepest path that contains everything the caller may see below at. A user
// who sees one site in a thousand should not cause all sites' events to be transferred.
func (s *Query) narrowed(at model.Path) model.Path {
	deepest := s.deepest(at)
	forAlerts := strings.HasPrefix(s.Name, subjects.EventPrefix) || strings.Contains(s.Where, subjects.EventPrefix)
	if forAlerts && !isolation.InHome(s.Node.Tree, deepest) {
		return at // the alert that a site is unreachable belongs to the node above it, or to its tenant
	}
	return deepest
}

func (s *Query) deepest(at model.Path) model.Path {
	for {
		if c, exists := s.Node.Tree.Lookup(at); exists && s.Shows(&c) {
			return at
		}
		children, more := s.Node.Tree.Children(at, "", maxNarrowed)
		seen := slices.DeleteFunc(children, func(c tree.Child) bool { return !s.Reaches(c.Path) })
		if more || len(seen) != 1 {
			return at
		}
		at = seen[0].Path
	}
}

// maxNarrowed is the number of children above which narrowed stops descending.
const maxNarrowed = 1000

// Calls translates a path below Query.Below to the path that the original caller uses.
func (s *Query) Calls(path model.Path) model.Path {
	below, _ := s.Below.Below(path)
	called, _ := s.Called.Join(below) // a path that is too long matches nothing
	return called
}

// Over returns the part of the search that goes through one mount, or nil if nothing there concerns it. former
// are the paths that the devices of the searched subtree had before they were handed over.
func (s *Query) Over(hub SearchedHub, point router.MountPoint, owners *Owners, former []model.Path) *Mount {
	m := &Mount{Hub: hub, search: s, Point: point, owners: owners, owned: map[model.ContextID]model.NodeID{}}
	m.former = slices.DeleteFunc(slices.Clone(former), func(path model.Path) bool { return !point.Path.Contains(path) })
	switch {
	case len(m.former) > 0:
		m.sight = s.Sight(s.Below)
	case s.overlaps(point.Path):
		m.sight = s.Sight(deeper(point.Path, s.Below))
	default:
		return nil
	}
	m.foreign = s.isForeignTo(point.Path)
	return m
}

// FormerPaths returns the argument for Over. Only the node's own users follow handovers.
func (s *Query) FormerPaths() []model.Path {
	if s.Gathered != nil {
		return nil
	}
	return s.Node.Subjects.FormerPaths(s.Below, s.Reaches)
}

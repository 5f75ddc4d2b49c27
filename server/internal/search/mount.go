package search

import (
	"context"
	"slices"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/router"
	"banyan/tree"
)

// SearchedHub asks the nodes behind links.
type SearchedHub interface {
	AskSearch(ctx context.Context, link string, request *linkv1.SearchRequest) (*linkv1.SearchResponse, error)
	AskCount(ctx context.Context, link string, request *linkv1.CountRequest) (*linkv1.CountResponse, error)
}

// Mount is a way to events over a mount. It speaks for what whoever asks may see below the mount, and for nothing else: over another mount more may be shown of the
// same nodes. It is for one goroutine at a time.
type Mount struct {
	Hub       SearchedHub
	search    *Query
	Point     router.MountPoint
	owners    *Owners                          // of what lies below the mount
	sight     EventSight                       // of what lies there
	owned     map[model.ContextID]model.NodeID // whose a context is that may be seen below the mount; zero for others
	told      map[eventIdentity]bool           // what has counted already
	wordsOnly bool                             // the peer's version looks for single words in messages, and nothing else

	Outcome linkv1.SearchOutcome                  // how the node behind the mount has answered
	Nodes   map[model.NodeID]linkv1.SearchOutcome // and those behind it, by its word; there are none where it did not answer
	More    uint32                                // that did not answer either, and are not named
}

// Ask asks the node behind the mount, which has less time than this one. Of what it tells counts what is meant, and what whoever asked may know here.
func (m *Mount) Ask(ctx context.Context, after model.EventPlace, limit int) (a branchAnswer) {
	request := m.Request()
	deadline, _ := ctx.Deadline()
	request.After, request.Limit, request.TimeoutNanoseconds = proto.FromEventPlace(after), uint32(limit), int64(time.Until(deadline)*4/5)
	answer, err := patiently(ctx, m, request, m.Hub.AskSearch)
	if err != nil {
		return branchAnswer{Err: err}
	}
	if request.GetAnywhere() && !answer.GetExactTerms() {
		m.wordsOnly = true
		return m.Ask(ctx, after, limit)
	}
	if a.through, a.Err = proto.ToEventPlace(answer.GetThrough()); a.Err != nil {
		return a
	}
	if !a.through.IsZero() && !after.IsZero() && !m.search.Before(after, a.through) {
		return branchAnswer{Err: model.Errorf(model.KindTimeout, "the node behind %s came no further", m.Point.Path)}
	}
	found, err := proto.ToFound(answer.GetFound())
	if err != nil {
		return branchAnswer{Err: err}
	}
	for i := range found {
		e := &found[i]
		if at := e.Place(); !after.IsZero() && !m.search.Before(after, at) || !a.through.IsZero() && m.search.Before(a.through, at) {
			return branchAnswer{Err: model.Errorf(model.KindInvalid, "the node behind %s tells an event that does not lie where it was asked, or says that it was", m.Point.Path)}
		}
		if m.counts(e) && !m.repeats(e) {
			a.Events = append(a.Events, *e)
		}
	}
	a.nodes, a.more = toSearchedNodes(answer.GetNodes()), answer.GetMoreMissing()
	return a
}

// toSearchedNodes reads how nodes have answered. One that has answered for some of what it has, and not for the rest, is told as missing behind that.
func toSearchedNodes(wire []*linkv1.SearchedNode) map[model.NodeID]linkv1.SearchOutcome {
	nodes := map[model.NodeID]linkv1.SearchOutcome{}
	for _, n := range wire {
		if id, err := proto.ToNodeID(n.GetNode()); err == nil {
			nodes[id] = n.GetOutcome()
		}
	}
	return nodes
}

// Owns reports whether a node has something below the mount, or had some seconds ago.
func (m *Mount) Owns(node model.NodeID) bool {
	owners, _ := m.owners.Now()
	return owners[node]
}

// counts puts an event as it is here. A provider speaks for those whose contexts hang below its mount, and for nobody else.
func (m *Mount) counts(e *model.KeptEvent) bool {
	if m.ownerOf(e.Context) != e.Origin || !m.search.Meant(e) {
		return false
	}
	for i := range e.Fields {
		e.Fields[i].Value = m.Point.Inward(e.Fields[i].Value)
	}
	return m.sight.Wanted(e) && (m.search.Where == "" || m.sight.Holds(e))
}

// eventIdentity is what an event has at all nodes, whatever one of them says about it.
type eventIdentity struct {
	model.EventSource
	number uint64
}

func identityOf(e *model.KeptEvent) eventIdentity {
	return eventIdentity{e.Place().EventSource, e.Position.Number}
}

// repeats reports whether an event has counted before. One told again and again would fill the memory, and never a page.
func (m *Mount) repeats(e *model.KeptEvent) bool {
	id := identityOf(e)
	if m.told[id] {
		return true
	}
	if m.told == nil {
		m.told = map[eventIdentity]bool{}
	}
	m.told[id] = true
	return false
}

// ownerOf is whose a context is that whoever asks may see below the mount; the zero ID for others.
func (m *Mount) ownerOf(of model.ContextID) model.NodeID {
	owner, known := m.owned[of]
	if !known {
		for _, path := range m.search.Node.Tree.ByID(of) {
			if c, there := m.search.Node.Tree.Lookup(path); there && m.Point.Path.Contains(path) && len(c.Route) > 0 && m.search.Shows(&c) {
				owner = c.Route[len(c.Route)-1].Node
			}
		}
		if len(m.owned) >= mostOwned {
			clear(m.owned)
		}
		m.owned[of] = owner
	}
	return owner
}

// mostOwned is of how many contexts it is kept whose they are: a node can name any number that are not there.
const mostOwned = 100_000

// Request is the question as the node behind the mount is asked it.
func (m *Mount) Request() *linkv1.SearchRequest {
	s, p := m.search, &m.Point
	q := &linkv1.SearchRequest{
		Principal: s.Principal, Export: p.Export, Log: linkv1.EventLog(s.Log.Of), Severity: uint32(s.Least), Source: s.Source, Name: s.Name, Text: s.Text, Where: s.Where,
		Called: model.Root.String(), From: int64(s.From), Until: int64(s.Until), Newest: s.Newest, Bytes: uint32(s.share),
	}
	if q.Anywhere = s.Words.IsAnywhere(); q.Anywhere && m.wordsOnly {
		q.Text, q.Anywhere = "", false // it sends all events, and counts chooses among them
	}
	at := s.narrowed(deeper(p.Path, s.Below))
	below, _ := p.Path.Below(at)
	q.Path = below.String()
	if s.NamesPath { // else nobody below needs to know what is called how here
		q.Called = s.Calls(at).String()
	}
	for _, id := range append(slices.Clone(s.Asked), s.Node.ID) {
		q.Asked = append(q.Asked, id[:])
	}
	return q
}

// deeper is which of two paths lies at or below the other one.
func deeper(a, b model.Path) model.Path {
	if a.Contains(b) {
		return b
	}
	return a
}

// narrowed is where below a path all lies that whoever asks may see: somebody who sees one site of a thousand should not be sent the events of all to choose from.
func (s *Query) narrowed(at model.Path) model.Path {
	for {
		if c, there := s.Node.Tree.Lookup(at); there && s.Shows(&c) {
			return at
		}
		children, more := s.Node.Tree.Children(at, "", mostNarrowed)
		seen := slices.DeleteFunc(children, func(c tree.Child) bool { return !s.Reaches(c.Path) })
		if more || len(seen) != 1 {
			return at
		}
		at = seen[0].Path
	}
}

// mostNarrowed is how much may lie beside each other for it to be looked where something can be seen.
const mostNarrowed = 1000

// Calls is what a path of this tree, below that at which is looked, is called by who asked first.
func (s *Query) Calls(path model.Path) model.Path {
	below, _ := s.Below.Below(path)
	called, _ := s.Called.Join(below) // a path that is too long is called like nothing
	return called
}

// Over returns the part of the search that goes through one mount.
func (s *Query) Over(hub SearchedHub, point router.MountPoint, owners *Owners) *Mount {
	return &Mount{
		Hub: hub, search: s, Point: point, owners: owners, sight: s.Sight(deeper(point.Path, s.Below)),
		owned: map[model.ContextID]model.NodeID{},
	}
}

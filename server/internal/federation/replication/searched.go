package replication

import (
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/internal/condition"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/search"
	"banyan/store/eventlog"
	"banyan/tree"
)

// Search searches events for a link's consumer, on this node and those behind it, within what the
// export shows.
func (x *eventExports) Search(ctx context.Context, link string, q *linkv1.SearchRequest) (*linkv1.SearchResponse, error) {
	e, err := x.Of(link, q.GetExport())
	if err != nil {
		return nil, err
	}
	turns, leave, err := e.enterSearch(ctx, &x.replication.searcher.Peers, link)
	if err != nil {
		return nil, err
	}
	defer leave()
	s, err := x.buildQuery(link, e, q, turns)
	if err != nil {
		return nil, err
	}
	found := s.Run(ctx, timeoutOf(q))
	return &linkv1.SearchResponse{
		Found: proto.FromFound(found.Events), Through: proto.FromEventPlace(found.Through), Nodes: e.searchedNodes(s.Node.ID, &found.Responses, found.Missing),
		MoreMissing: found.More, ExactTerms: true, Gaps: search.LinkGaps(found.Gaps),
	}, nil
}

// searchedNodes lists the nodes that answered or are missing, limited to those that the export
// shows.
func (e *EventExport) searchedNodes(self model.NodeID, r *search.Responses, missing []search.MissingNode) (wire []*linkv1.SearchedNode) {
	shown, _ := e.Owners.Now()
	answered := r.Answered((*search.Mount).Owns)
	answered[self] = r.Here == search.SearchAnswered
	for id, has := range answered {
		if has && shown[id] {
			wire = append(wire, &linkv1.SearchedNode{Node: id[:], Outcome: search.SearchAnswered})
		}
	}
	for i := range missing {
		m := &missing[i]
		wire = append(wire, &linkv1.SearchedNode{Node: m.Node[:], Outcome: m.Outcome})
	}
	return wire
}

// timeoutOf returns the caller's timeout, capped at search.LongestSearch.
func timeoutOf(q *linkv1.SearchRequest) time.Duration {
	return min(time.Duration(max(q.GetTimeoutNanoseconds(), 0)), search.LongestSearch)
}

// buildQuery builds a query from a consumer's request.
func (x *eventExports) buildQuery(link string, e *EventExport, q *linkv1.SearchRequest, turns search.Turns) (*search.Query, error) {
	who, root, err := x.replication.ConsumerOf(link, q.GetExport(), q.GetPrincipal())
	if err != nil {
		return nil, err
	}
	if q.GetLog() < 0 || int(q.GetLog()) >= int(model.Logs) {
		return nil, model.Errorf(model.KindUnsupported, "this node has no such log")
	}
	others := e.SearchesOf(link)
	s := &search.Query{
		Node: x.replication.searcher, Log: x.replication.logs.All[q.GetLog()], Source: q.GetSource(), Name: q.GetName(), Text: q.GetText(), Where: q.GetWhere(), Principal: x.replication.PrincipalOf(who),
		Reading: turns, Gathered: &others.Gathered,
		Shows:   func(c *tree.Context) bool { return root.Contains(c.Path) && e.sends(c) },
		Reaches: e.selected.MayMatchBelow,
	}
	if q.GetPrincipal().GetRestricted() {
		s.Decider, s.Who = x.replication.Links.Config.Policies.Decider(), who
		s.Who.Restriction = cmp.Or(who.Restriction, &access.Restriction{})
	}
	s.Search = eventlog.Search{
		From: model.Time(q.GetFrom()), Until: model.Time(q.GetUntil()), Newest: q.GetNewest(), Least: model.Severity(min(q.GetSeverity(), uint32(model.SeverityCritical))),
		Limit: int(min(max(q.GetLimit(), 1), eventrecorder.MostRead)),
	}
	s.Most = int(min(q.GetBytes(), eventrecorder.MostFetched))
	where, err := condition.Optional(q.GetWhere())
	if err != nil {
		return nil, err
	}
	s.Sight = func(below model.Path) search.EventSight {
		filter := x.Telling(e)
		filter.within = below
		return &consumerSight{s, filter, where, map[model.ContextID][]string{}}
	}
	s.Condition, s.NamesPath = where, where.NamesPath()
	return s, s.Take(q, root)
}

// consumerSight is the search.EventSight of an export's consumer.
type consumerSight struct {
	*search.Query
	filter      *eventFilter
	where       *condition.Condition
	callerPaths map[model.ContextID][]string // the original caller's paths for each context
}

// Knows reports whether the consumer may see an event.
func (c *consumerSight) Knows(e *model.KeptEvent) bool { return c.filter.allows(e) }

// Wanted reports whether an event is visible, and has the query's source and name.
func (c *consumerSight) Wanted(e *model.KeptEvent) bool {
	sourceMatches := c.Source == "" || c.Source == e.Source
	nameMatches := c.Name == "" || c.Name == e.Name
	return sourceMatches && nameMatches && c.filter.allows(e)
}

// Holds evaluates the query's condition. It passes all events that contain references, since only
// the caller's own node can decide which targets the caller may see.
func (c *consumerSight) Holds(e *model.KeptEvent) bool {
	for i := range e.Fields {
		if t := e.Fields[i].Value.Type(); !c.Blind && (t == model.TypeRef || t == model.TypeTable) {
			return true
		}
	}
	paths, known := c.callerPaths[e.Context]
	if !known {
		for _, at := range c.filter.shownContexts(e.Context) {
			paths = append(paths, c.Calls(at.Path).String())
		}
		if removed := c.filter.seen[e.Context]; len(paths) == 0 && removed != nil {
			paths = append(paths, c.Calls(removed.Path).String())
		}
		c.callerPaths[e.Context] = paths
	}
	subject := &condition.Subject{KeptEvent: e, Shown: router.Unreferred}
	return slices.ContainsFunc(paths, func(path string) bool {
		subject.Path = path
		return c.where.Holds(subject)
	})
}

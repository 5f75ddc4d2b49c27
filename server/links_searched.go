package server

import (
	"context"
	"slices"
	"time"

	"banyan/condition"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/store"
	"banyan/tree"
)

// search looks for events for the consumer of a link: here, and at the nodes behind this one. It finds what the export shows.
func (x *eventExports) search(ctx context.Context, link string, q *linkv1.SearchRequest) (*linkv1.SearchResponse, error) {
	e, err := x.of(link, q.GetExport())
	if err != nil {
		return nil, err
	}
	leave, err := e.searchesOf(link).asked.enter(ctx)
	if err != nil {
		return nil, err
	}
	defer leave()
	s, err := x.question(link, e, q)
	if err != nil {
		return nil, err
	}
	found := s.run(ctx, timeoutOf(q))
	return &linkv1.SearchResponse{
		Found: proto.FromFound(found.events), Through: proto.FromEventPlace(found.through), Nodes: e.searchedNodes(s.node.ID, &found.responses, found.missing),
		MoreMissing: found.more,
	}, nil
}

// searchedNodes are the nodes that have answered and those that are missing, as far as the export shows something of them.
func (e *eventExport) searchedNodes(self model.NodeID, r *responses, missing []missingNode) (wire []*linkv1.SearchedNode) {
	shown, _ := e.owners.now()
	answered := r.answered((*searchedMount).owns)
	answered[self] = r.here == searchAnswered
	for id, has := range answered {
		if has && shown[id] {
			wire = append(wire, &linkv1.SearchedNode{Node: id[:], Outcome: searchAnswered})
		}
	}
	for i := range missing {
		m := &missing[i]
		wire = append(wire, &linkv1.SearchedNode{Node: m.Node[:], Outcome: m.outcome})
	}
	return wire
}

// timeoutOf is how long whoever asks waits.
func timeoutOf(q *linkv1.SearchRequest) time.Duration {
	return min(time.Duration(max(q.GetTimeoutNanoseconds(), 0)), longestSearch)
}

// question reads what a consumer looks for.
func (x *eventExports) question(link string, e *eventExport, q *linkv1.SearchRequest) (*search, error) {
	who, root, err := x.links.consumerOf(link, q.GetExport(), q.GetPrincipal())
	if err != nil {
		return nil, err
	}
	if q.GetLog() < 0 || int(q.GetLog()) >= int(model.Logs) {
		return nil, model.Errorf(model.KindUnsupported, "this node has no such log")
	}
	others := e.searchesOf(link)
	s := &search{
		node: x.links.searcher, log: x.links.logs.all[q.GetLog()], source: q.GetSource(), name: q.GetName(), text: q.GetText(), where: q.GetWhere(), principal: x.links.principalOf(who),
		reading: others.reading, gathered: &others.gathered,
		shows:   func(c *tree.Context) bool { return root.Contains(c.Path) && e.selected.Selects(c.Path, c.Schema.Kind) },
		reaches: e.selected.MayMatchBelow,
	}
	s.EventSearch = store.EventSearch{
		From: model.Time(q.GetFrom()), Until: model.Time(q.GetUntil()), Newest: q.GetNewest(), Least: model.Severity(min(q.GetSeverity(), uint32(model.SeverityCritical))),
		Limit: int(min(max(q.GetLimit(), 1), mostRead)),
	}
	s.most = int(min(q.GetBytes(), mostFetched))
	where, err := condition.Optional(q.GetWhere())
	if err != nil {
		return nil, err
	}
	s.sight = func(below model.Path) eventSight {
		telling := x.telling(e)
		telling.within = below
		return &consumerSight{s, telling, where, map[model.ContextID][]string{}}
	}
	s.namesPath = where.NamesPath()
	return s, s.take(q, root)
}

// consumerSight is what the consumer of an export may know of events, and means.
type consumerSight struct {
	*search
	telling *eventTelling
	where   *condition.Condition
	called  map[model.ContextID][]string // what contexts are called by who asked first
}

func (c *consumerSight) knows(e *model.KeptEvent) bool { return c.telling.tells(e) }

func (c *consumerSight) wanted(e *model.KeptEvent) bool {
	return (c.source == "" || c.source == e.Source) && (c.name == "" || c.name == e.Name) && c.telling.tells(e)
}

// holds lets those through that refer to something: what whoever asked may know of that, only the node can say where they asked.
func (c *consumerSight) holds(e *model.KeptEvent) bool {
	for i := range e.Fields {
		if t := e.Fields[i].Value.Type(); !c.blind && (t == model.TypeRef || t == model.TypeTable) {
			return true
		}
	}
	called, known := c.called[e.Context]
	if !known {
		for _, at := range c.telling.shownContexts(e.Context) {
			called = append(called, c.calls(at.Path).String())
		}
		c.called[e.Context] = called
	}
	subject := &condition.Subject{KeptEvent: e, Shown: unreferred}
	return slices.ContainsFunc(called, func(path string) bool {
		subject.Path = path
		return c.where.Holds(subject)
	})
}

package search

import (
	"banyan/access"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/store/eventlog"
)

// Take parses the fields of a peer's request into the query. root is the export's root.
func (s *Query) Take(q *linkv1.SearchRequest, root model.Path) (err error) {
	if s.Asked, err = askedNodes(q.GetAsked()); err != nil {
		return err
	}
	if s.Words, err = eventlog.ParseWords(q.GetText()); err != nil {
		return err
	}
	if q.GetAnywhere() {
		s.Words = s.Words.Anywhere()
	}
	if s.After, err = proto.ToEventPlace(q.GetAfter()); err != nil {
		return err
	}
	if s.Called, err = model.ParsePath(q.GetCalled()); err != nil {
		return err
	}
	below, err := model.ParsePath(q.GetPath())
	if err == nil {
		s.Below, err = root.Join(below)
	}
	return err
}

// askedNodes decodes the nodes that a search has passed through.
func askedNodes(wire [][]byte) (asked []model.NodeID, err error) {
	if len(wire) > access.MaxHops {
		return nil, model.Errorf(model.KindExhausted, "the search has passed %d nodes, at most %d are allowed", len(wire), access.MaxHops)
	}
	for _, raw := range wire {
		id, err := proto.ToNodeID(raw)
		if err != nil {
			return nil, err
		}
		asked = append(asked, id)
	}
	return asked, nil
}

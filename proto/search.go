package proto

import (
	"cmp"
	"slices"

	"banyan/model"
	"banyan/proto/linkv1"
)

// FromEventPlace returns the wire form of a place, or nil for the zero place.
func FromEventPlace(p model.EventPlace) *linkv1.EventPlace {
	if p.IsZero() {
		return nil
	}
	return &linkv1.EventPlace{Source: &linkv1.Origin{Node: p.Origin[:], Epoch: FromEpoch(p.Epoch)}, Number: p.Number, Committed: int64(p.Committed)}
}

// ToEventPlace reads a place.
func ToEventPlace(m *linkv1.EventPlace) (model.EventPlace, error) {
	if m == nil {
		return model.EventPlace{}, nil
	}
	node, err := ToNodeID(m.GetSource().GetNode())
	if err == nil && m.GetCommitted() < 0 {
		err = model.Errorf(model.KindInvalid, "the place of an event lies before there was time")
	}
	return model.EventPlace{Committed: model.Time(m.GetCommitted()), EventSource: model.EventSource{Origin: node, Epoch: ToEpoch(m.GetSource().GetEpoch())}, Number: m.GetNumber()}, err
}

// FromFound converts events of several sources, in any order, to their wire form.
func FromFound(events []model.KeptEvent) *linkv1.FetchEventsResponse {
	bySource := map[model.EventSource][]model.KeptEvent{}
	for i := range events {
		source := events[i].Place().EventSource
		bySource[source] = append(bySource[source], events[i])
	}
	var packer EventPacker
	for source, list := range bySource {
		slices.SortFunc(list, func(a, b model.KeptEvent) int { return cmp.Compare(a.Position.Number, b.Position.Number) })
		eventRange := model.EventRange{EventSource: source, First: list[0].Position.Number, Last: list[len(list)-1].Position.Number}
		packer.Add(&model.CountedRange{EventRange: eventRange}, list)
	}
	return packer.Message()
}

// ToFound converts events of several sources, omitting invalid ones.
func ToFound(m *linkv1.FetchEventsResponse) (found []model.KeptEvent, err error) {
	for _, piece := range m.GetPieces() {
		_, events, _, err := ToEvents(m, piece)
		if err != nil {
			return nil, err
		}
		found = append(found, slices.DeleteFunc(events, func(e model.KeptEvent) bool { return isPlaceholder(&e.Event) })...)
	}
	return found, nil
}

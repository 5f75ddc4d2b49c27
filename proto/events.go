package proto

import (
	"banyan/model"
	"banyan/proto/linkv1"
)

// FromEventRange converts a range to its wire form.
func FromEventRange(r model.EventRange) *linkv1.EventRange {
	return &linkv1.EventRange{
		Source: &linkv1.Origin{Node: r.Origin[:], Epoch: FromEpoch(r.Epoch)},
		First:  r.First, Last: r.Last, Severity: uint32(r.Least), Choice: r.Choice, Lost: r.Lost,
	}
}

// ToEventRange converts and validates a range.
func ToEventRange(m *linkv1.EventRange) (model.EventRange, error) {
	node, err := ToNodeID(m.GetSource().GetNode())
	r := model.EventRange{
		EventSource: model.EventSource{Origin: node, Epoch: ToEpoch(m.GetSource().GetEpoch())}, First: m.GetFirst(), Last: m.GetLast(),
		Least: model.Severity(min(m.GetSeverity(), uint32(model.SeverityCritical))), Choice: m.GetChoice(), Lost: m.GetLost(),
	}
	badNumbers := r.First == 0 || r.First > r.Last || r.Last >= 1<<62
	if err == nil && (badNumbers || r.Epoch.IsZero()) {
		err = model.Errorf(model.KindInvalid, "a range of events from %d to %d", r.First, r.Last)
	}
	return r, err
}

func fromSeverityCounts(c model.SeverityCounts) []uint64 {
	if c.Sum() == 0 {
		return nil
	}
	return c[model.SeverityDebug:]
}

// toSeverityCounts converts the counts of events up to number. It returns zeros unless they add up
// to number, as when the peer does not know them or sends wrong ones.
func toSeverityCounts(m []uint64, number uint64) (c model.SeverityCounts) {
	if len(m) != int(model.SeverityCritical) {
		return model.SeverityCounts{}
	}
	left := number
	for i, n := range m {
		if n > left {
			return model.SeverityCounts{}
		}
		left -= n
		c[int(model.SeverityDebug)+i] = n
	}
	if left > 0 {
		return model.SeverityCounts{}
	}
	return c
}

// FromCountedRange converts a range and its severity counts to their wire form.
func FromCountedRange(r *model.CountedRange) *linkv1.EventRange {
	m := FromEventRange(r.EventRange)
	m.Before = fromSeverityCounts(r.Before)
	m.Through = fromSeverityCounts(r.Through)
	return m
}

// ToCountedRange converts and validates a range with its severity counts.
func ToCountedRange(m *linkv1.EventRange) (model.CountedRange, error) {
	r, err := ToEventRange(m)
	if err != nil {
		return model.CountedRange{}, err
	}
	return model.CountedRange{EventRange: r, Before: toSeverityCounts(m.GetBefore(), r.First-1), Through: toSeverityCounts(m.GetThrough(), r.Last)}, nil
}

// EventPacker packs ranges of events into one message, storing repeated contexts and strings only
// once.
type EventPacker struct {
	message  linkv1.FetchEventsResponse
	contexts map[model.ContextID]uint32
	words    map[string]uint32
}

// Add adds the events of a range, which must be in order of number.
func (p *EventPacker) Add(eventRange *model.CountedRange, events []model.KeptEvent) {
	piece := &linkv1.EventPiece{Range: FromCountedRange(eventRange), Events: make([]*linkv1.CopiedEvent, len(events))}
	for i := range events {
		e := &events[i]
		copied := &linkv1.CopiedEvent{
			Number: e.Position.Number, Time: int64(e.Time), Committed: int64(e.Committed), Severity: uint32(e.Severity), Context: p.internContext(e.Context),
			Source: p.internWord(e.Source), Name: p.internWord(e.Name), Message: e.Message, Raw: e.Raw, Count: e.Count, First: int64(e.First), Last: int64(e.Last),
		}
		for _, f := range e.Fields {
			copied.Fields = append(copied.Fields, &linkv1.CopiedField{Name: p.internWord(f.Name), Value: FromValue(f.Value)})
		}
		piece.Events[i] = copied
	}
	p.message.Pieces = append(p.message.Pieces, piece)
}

// Message returns the packed message.
func (p *EventPacker) Message() *linkv1.FetchEventsResponse { return &p.message }

// internContext returns the index of a context in the message's table, counted from 1.
func (p *EventPacker) internContext(id model.ContextID) uint32 {
	at, known := p.contexts[id]
	if !known {
		if p.contexts == nil {
			p.contexts = map[model.ContextID]uint32{}
		}
		p.message.Contexts = append(p.message.Contexts, FromContextID(id))
		at = uint32(len(p.message.Contexts))
		p.contexts[id] = at
	}
	return at
}

// internWord returns the index of a string in the message's table, counted from 1.
func (p *EventPacker) internWord(text string) uint32 {
	at, known := p.words[text]
	if !known {
		if p.words == nil {
			p.words = map[string]uint32{}
		}
		p.message.Words = append(p.message.Words, text)
		at = uint32(len(p.message.Words))
		p.words[text] = at
	}
	return at
}

// EventQuarantined is the name of a placeholder for an event that could not be decoded. It holds
// that event's bytes.
const EventQuarantined = "quarantined"

// ToEvents decodes one piece of an EventPacker's message. An invalid event does not block the
// others: it is replaced by a placeholder with its bytes. problems is the number of placeholders.
func ToEvents(m *linkv1.FetchEventsResponse, piece *linkv1.EventPiece) (eventRange model.CountedRange, events []model.KeptEvent, problems int, err error) {
	if eventRange, err = ToCountedRange(piece.GetRange()); err != nil {
		return eventRange, nil, 0, err
	}
	events = make([]model.KeptEvent, len(piece.GetEvents()))
	before := eventRange.First - 1
	for i, copied := range piece.GetEvents() {
		if n := copied.GetNumber(); n <= before || n > eventRange.Last {
			return eventRange, nil, 0, model.Errorf(model.KindInvalid, "event %d stands behind %d, in a piece from %d to %d", n, before, eventRange.First, eventRange.Last)
		}
		before = copied.GetNumber()
		e := &events[i]
		e.Event, err = toEvent(m, copied)
		if err == nil {
			err = e.Validate()
		}
		if err != nil {
			e.Event = quarantined(m, piece.GetRange(), copied, err)
			problems++
		}
		e.Origin = eventRange.Origin
		e.Position = model.Position{Epoch: eventRange.Epoch, Number: before}
		e.Committed = model.Time(copied.GetCommitted())
	}
	return eventRange, events, problems, nil
}

func toEvent(m *linkv1.FetchEventsResponse, copied *linkv1.CopiedEvent) (model.Event, error) {
	e := model.Event{
		Time: model.Time(copied.GetTime()), Severity: model.Severity(min(copied.GetSeverity(), 255)), Message: copied.GetMessage(), Raw: copied.GetRaw(),
		Count: copied.GetCount(), First: model.Time(copied.GetFirst()), Last: model.Time(copied.GetLast()),
	}
	word := func(at uint32) (string, error) {
		if at == 0 || uint(at) > uint(len(m.GetWords())) {
			return "", model.Errorf(model.KindInvalid, "it names word %d of %d", at, len(m.GetWords()))
		}
		return m.GetWords()[at-1], nil
	}
	if at := copied.GetContext(); at == 0 || uint(at) > uint(len(m.GetContexts())) {
		return e, model.Errorf(model.KindInvalid, "it names context %d of %d", at, len(m.GetContexts()))
	}
	var err error
	if e.Context, err = ToContextID(m.GetContexts()[copied.GetContext()-1]); err != nil {
		return e, err
	}
	if e.Source, err = word(copied.GetSource()); err != nil {
		return e, err
	}
	if e.Name, err = word(copied.GetName()); err != nil {
		return e, err
	}
	for _, f := range copied.GetFields() {
		name, err := word(f.GetName())
		if err != nil {
			return e, err
		}
		value, err := ToValue(f.GetValue())
		if err != nil {
			return e, err
		}
		e.Fields = append(e.Fields, model.Argument{Name: name, Value: value})
	}
	return e, nil
}

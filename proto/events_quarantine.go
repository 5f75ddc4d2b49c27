package proto

import (
	"math"

	"banyan/model"
	"banyan/proto/linkv1"

	"google.golang.org/protobuf/proto"
)

// maxQuarantined is the maximum number of bytes stored of an undecodable event.
const maxQuarantined = model.MaxEventBytes - 4096

// quarantined returns the placeholder for an invalid event. Its bytes are a self-contained message
// with only that event, so that a later version can decode it.
func quarantined(m *linkv1.FetchEventsResponse, eventRange *linkv1.EventRange, copied *linkv1.CopiedEvent, why error) model.Event {
	raw, err := proto.Marshal(singleEventMessage(m, eventRange, copied))
	if err != nil {
		raw = []byte(copied.String())
	}
	return model.Event{
		Name: EventQuarantined, Severity: model.SeverityWarning, Message: "an event that cannot be read here: " + model.String(why.Error()).Text(),
		Raw: raw[:min(len(raw), maxQuarantined)], Fields: []model.Argument{{Name: "bytes", Value: model.Int64(int64(len(raw)))}},
	}
}

// singleEventMessage returns a message with just one event of m. Indexes that were out of range stay
// out of range.
func singleEventMessage(m *linkv1.FetchEventsResponse, eventRange *linkv1.EventRange, copied *linkv1.CopiedEvent) *linkv1.FetchEventsResponse {
	one := &linkv1.FetchEventsResponse{}
	word := func(at uint32) uint32 {
		if at == 0 || int64(at) > int64(len(m.GetWords())) {
			return math.MaxUint32
		}
		one.Words = append(one.Words, m.GetWords()[at-1])
		return uint32(len(one.Words))
	}
	e := &linkv1.CopiedEvent{
		Number: copied.GetNumber(), Time: copied.GetTime(), Committed: copied.GetCommitted(), Severity: copied.GetSeverity(), Context: math.MaxUint32,
		Source: word(copied.GetSource()), Name: word(copied.GetName()), Message: copied.GetMessage(), Raw: copied.GetRaw(), Count: copied.GetCount(),
		First: copied.GetFirst(), Last: copied.GetLast(),
	}
	e.ProtoReflect().SetUnknown(copied.ProtoReflect().GetUnknown())
	if at := copied.GetContext(); at > 0 && int64(at) <= int64(len(m.GetContexts())) {
		one.Contexts, e.Context = m.GetContexts()[at-1:at], 1
	}
	for _, f := range copied.GetFields() {
		e.Fields = append(e.Fields, &linkv1.CopiedField{Name: word(f.GetName()), Value: f.GetValue()})
	}
	one.Pieces = []*linkv1.EventPiece{{Range: &linkv1.EventRange{Source: eventRange.GetSource(), First: e.GetNumber(), Last: e.GetNumber()}, Events: []*linkv1.CopiedEvent{e}}}
	return one
}

// isPlaceholder distinguishes a placeholder from a device's quarantined record, which has a context
// and fields about its origin. That record's bytes come from the producer, so they must never be
// decoded as an event.
func isPlaceholder(e *model.Event) bool {
	return e.Name == EventQuarantined && e.Context == model.ContextID{} && len(e.Fields) <= 1
}

// ReadQuarantined decodes the event that a placeholder holds, or says why that still fails.
func ReadQuarantined(e *model.Event) (model.KeptEvent, error) {
	if e.Name != EventQuarantined {
		return model.KeptEvent{}, model.Errorf(model.KindNotFound, "this event is not in quarantine")
	}
	if !isPlaceholder(e) {
		return model.KeptEvent{}, model.Errorf(model.KindInvalid, "it is a producer's record: have it sent again in a readable form, and drop this one")
	}
	for _, f := range e.Fields {
		if f.Name == "bytes" && f.Value.Int64() > int64(len(e.Raw)) {
			return model.KeptEvent{}, model.Errorf(model.KindInvalid, "it had %d bytes, more than an event may have: only the first %d are here", f.Value.Int64(), len(e.Raw))
		}
	}
	m := &linkv1.FetchEventsResponse{}
	if err := proto.Unmarshal(e.Raw, m); err != nil || len(m.GetPieces()) != 1 {
		return model.KeptEvent{}, model.Errorf(model.KindInvalid, "its bytes are not a valid message: %v", err)
	}
	_, events, problems, err := ToEvents(m, m.GetPieces()[0])
	switch {
	case err != nil:
		return model.KeptEvent{}, err
	case len(events) != 1:
		return model.KeptEvent{}, model.Errorf(model.KindInvalid, "there is no event in its bytes")
	case problems > 0:
		return model.KeptEvent{}, model.Errorf(model.KindInvalid, "%s", events[0].Message)
	}
	return events[0], nil
}

package api

import (
	"cmp"
	"context"
	"strconv"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/senders"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/search"
	"banyan/server/internal/serving/api/dedup"

	"connectrpc.com/connect"
)

// Append stores events of a local context.
func (a *API) Append(ctx context.Context, q *apiv1.AppendRequest) (*apiv1.AppendResponse, error) {
	log, err := a.node.Logs.LogNamed(q.GetLog())
	if err != nil {
		return nil, err
	}
	if to, err := model.ParsePath(q.GetPath()); err == nil {
		senders.SentTo(ctx, to)
	}
	c, err := a.eventTarget(auth.CallerOf(ctx).Principal, q.GetPath())
	if err != nil {
		return nil, err
	}
	if n := len(q.GetEvents()); n == 0 || n > eventrecorder.MostAppended {
		return nil, model.Errorf(model.KindInvalid, "%d events: 1 to %d can be appended at once", n, eventrecorder.MostAppended)
	}
	events := make([]model.Event, len(q.GetEvents()))
	for i, m := range q.GetEvents() {
		if events[i], err = fromEvent(m); err != nil {
			return nil, model.Errorf(model.KindInvalid, "event %d of %d: %w", i+1, len(events), err)
		}
	}
	var key dedup.Key
	if call, served := connect.CallInfoForHandlerContext(ctx); served {
		key = dedup.KeyOf(call.RequestHeader())
	}
	outcome, err := a.appender.Append(ctx, log, c.ID, events, "", key)
	if err != nil || outcome.Count == 0 {
		return &apiv1.AppendResponse{}, err
	}
	return &apiv1.AppendResponse{Position: outcome.First.String(), Kept: uint32(outcome.Count)}, nil
}

func timeOf(name, text string) (model.Time, error) {
	if text == "" {
		return 0, nil
	}
	t, err := model.ParseTime(text)
	if err != nil {
		return 0, model.Errorf(model.KindInvalid, "%s: %w", name, err)
	}
	return t, nil
}

func (a *API) eventFilter(who access.Principal, q *apiv1.EventFilter) (*search.Filter, error) {
	f, err := search.ParseFilter(q)
	if err != nil {
		return nil, err
	}
	f.Node, f.Who = a.node.Searcher, who
	if !f.Below.IsRoot() && !a.seesAny(who, f.Below) && !f.SeesRemoved() {
		return nil, access.NotFound("read events", model.Address{Path: f.Below})
	}
	return f, nil
}

// fromEvent converts a client's event, and fills in the default name and severity.
func fromEvent(m *apiv1.Event) (model.Event, error) {
	e := model.Event{
		Name: m.GetName(), Source: m.GetSource(), Message: m.GetMessage(), Raw: m.GetRaw(), Count: m.GetCount(), Severity: model.SeverityInfo,
	}
	if e.Name == "" {
		e.Name = "message"
	}
	var err error
	if m.GetSeverity() != "" {
		if e.Severity, err = model.ParseSeverity(m.GetSeverity()); err != nil {
			return e, err
		}
	}
	var problems [3]error
	e.Time, problems[0] = timeOf("time", m.GetTime())
	e.First, problems[1] = timeOf("first", m.GetFirst())
	e.Last, problems[2] = timeOf("last", m.GetLast())
	if err := cmp.Or(problems[:]...); err != nil {
		return e, err
	}
	for _, field := range m.GetFields() {
		t := model.TypeString
		if field.GetType() != "" {
			if t, err = model.ParseType(field.GetType()); err != nil {
				return e, model.Errorf(model.KindInvalid, "field %.100q: %w", field.GetName(), err)
			}
		}
		value, err := fromValue(t, field.GetValue(), "", false)
		if err != nil {
			return e, model.Errorf(model.KindInvalid, "field %.100q: %w", field.GetName(), err)
		}
		e.Fields = append(e.Fields, model.Argument{Name: field.GetName(), Value: value})
	}
	return e, e.Validate()
}

// eventMessages converts events for a response.
func eventMessages(f *search.Filter, events []model.KeptEvent) []*apiv1.Event {
	out := make([]*apiv1.Event, len(events))
	for i := range events {
		e := &events[i]
		m := &apiv1.Event{
			Key: strconv.FormatInt(int64(e.Key), 10), Node: e.Origin.String(), Position: e.Position.String(), Path: f.PathOf(e), Time: e.Time.String(),
			Committed: e.Committed.String(), Source: e.Source, Name: e.Name, Severity: e.Severity.String(), Message: e.Message, Raw: e.Raw, Count: e.Count,
			First: e.First.String(), Last: e.Last.String(), Removed: f.IsRemoved(e),
		}
		if m.GetPath() == search.GoneContext {
			m.Path = ""
		}
		for _, field := range e.Fields {
			v := f.Node.Router.Shown(f.Who, eventrecorder.FieldValue(e, &field))
			m.Fields = append(m.Fields, &apiv1.EventField{Name: field.Name, Type: v.Type().String(), Value: toValue(v)})
		}
		out[i] = m
	}
	return out
}

package rest

import (
	"context"
	"net/http"

	"banyan/proto/apiv1"
)

// Event is an event as this node stores it.
type Event struct {
	Key       string       `json:"key,omitempty" example:"3638784512000000000" doc:"Its key in this node's log, which increases with each event. Absent if a search found it only on another node."`
	Node      string       `json:"node" doc:"The ID of its origin node."`
	Position  string       `json:"position" example:"7-0123456789abcdef@42" doc:"Its position on the origin node, which is the same on all nodes."`
	Path      string       `json:"path,omitempty" example:"/devices/local" doc:"The event's context. For a removed device it is the last path, and for any other removed context it is absent."`
	Removed   bool         `json:"removed,omitempty" doc:"Its context no longer exists, and another one may be at path now."`
	Time      string       `json:"time,omitempty" format:"date-time" doc:"When it happened, by the sender's clock."`
	Committed string       `json:"committed" format:"date-time" doc:"When the origin node stored it."`
	Source    string       `json:"source,omitempty" example:"gate-2" doc:"Its source, such as a host name or address."`
	Name      string       `json:"name,omitempty" example:"message" doc:"The event name."`
	Severity  SeverityName `json:"severity" doc:"The severity."`
	Message   string       `json:"message,omitempty" doc:"The message text."`
	Fields    []EventField `json:"fields,omitempty" nullable:"false" doc:"Additional fields."`
	Raw       []byte       `json:"raw,omitempty" doc:"The original bytes, if they contain more than the message."`
	Count     int64        `json:"count,omitempty" doc:"The number of events that it represents, if more than one."`
	First     string       `json:"first,omitempty" format:"date-time" doc:"When the first of them happened."`
	Last      string       `json:"last,omitempty" format:"date-time" doc:"When the last of them happened."`
}

// EventField is a typed field of an event.
type EventField struct {
	Name  string   `json:"name" example:"facility" doc:"Its name."`
	Type  TypeName `json:"type" example:"string" doc:"The type of the value."`
	Value Value    `json:"value" doc:"In the JSON form of its type."`
}

// EventOf converts an event to its JSON form in the REST API.
func EventOf(e *apiv1.Event) Event { return eventOf(e) }

func eventOf(e *apiv1.Event) Event {
	out := Event{
		Key: e.GetKey(), Node: e.GetNode(), Position: e.GetPosition(), Path: e.GetPath(), Removed: e.GetRemoved(), Time: e.GetTime(), Committed: e.GetCommitted(), Source: e.GetSource(),
		Name: e.GetName(), Severity: SeverityName(e.GetSeverity()), Message: e.GetMessage(), Raw: e.GetRaw(), Count: int64(e.GetCount()), First: e.GetFirst(), Last: e.GetLast(),
	}
	for _, f := range e.GetFields() {
		out.Fields = append(out.Fields, EventField{f.GetName(), TypeName(f.GetType()), Value{f.GetValue()}})
	}
	return out
}

// EventQuery holds the filter parameters shared by all event operations.
type EventQuery struct {
	Log      string `query:"log" enum:"event,alert" doc:"The log to read; the default is event."`
	Path     string `query:"path" maxLength:"1024" example:"/sites/berlin" doc:"Only events of contexts at or below this path."`
	Severity string `query:"severity" enum:"debug,info,notice,warning,error,critical" doc:"The minimum severity."`
	Source   string `query:"source" maxLength:"1024" doc:"Only events from this source."`
	Name     string `query:"name" maxLength:"1024" doc:"Only events with this name."`
	Text     string `query:"text" maxLength:"1024" example:"bearing temp*" doc:"Terms that must all occur in the message, in any case and order. link* is a prefix; a term with punctuation and a phrase in double quotes match as written."`
	Anywhere bool   `query:"anywhere" doc:"The terms of text may also occur in the event's host or program. This reads every event of the time range."`
	Where    string `query:"where" maxLength:"4096" example:"fields.level < 0.2" doc:"Only events that match this CEL condition."`
}

func (q *EventQuery) filter() *apiv1.EventFilter {
	return &apiv1.EventFilter{Path: q.Path, Severity: q.Severity, Source: q.Source, Name: q.Name, Text: q.Text, Anywhere: q.Anywhere, Where: q.Where}
}

type eventsQuery struct {
	EventQuery
	From   string `query:"from" maxLength:"64" example:"2026-01-02T03:04:05Z" doc:"Only events that arrived at or after this time."`
	Until  string `query:"until" maxLength:"64" doc:"Only events that arrived before this time."`
	Newest bool   `query:"newest" doc:"Return the newest first, instead of the oldest."`
	After  string `query:"after" maxLength:"32" doc:"The cursor of the page before."`
	Limit  int32  `query:"limit" minimum:"0" maximum:"1000" doc:"The maximum number of events; 0 means 100."`
}

// EventPage is a page of a log.
type EventPage struct {
	Events  []Event    `json:"events" nullable:"false" doc:"In the order that was asked for."`
	Cursor  string     `json:"cursor,omitempty" doc:"There may be more events, even if this page is not full: pass this as the parameter after."`
	Damaged int64      `json:"damaged,omitempty" doc:"The number of events omitted because they are corrupt on disk or in lost files."`
	Gaps    []EventGap `json:"gaps,omitempty" nullable:"false" doc:"The times from which events of this node are missing, or may be: the newest 100."`
}

type eventsAnswer struct{ Body EventPage }

// slowLog applies only to reads of the local log. Searches return partial results instead of timing
// out.
var slowLog = problemCase{http.StatusGatewayTimeout, "Reading the log timed out. Try a narrower query."}

// addEvents registers the operation that reads the local event log.
func (h *Handler) addEvents() {
	register(h, operation{
		id: "listEvents", tag: "events", method: http.MethodGet, path: "/events", summary: "List events",
		description: "Lists the events of contexts that the caller may see, including those replicated here from other nodes.",
		problems:    []problemCase{badRequest, notFound, slowLog},
	}, func(ctx context.Context, in *eventsQuery) (*eventsAnswer, error) {
		page, err := h.cfg.Core.Read(ctx, &apiv1.ReadRequest{
			Filter: in.filter(),
			From:   in.From, Until: in.Until, Newest: in.Newest, Limit: uint32(max(in.Limit, 0)), After: in.After, Log: in.Log,
		})
		if err != nil {
			return nil, err
		}
		out := EventPage{Events: []Event{}, Cursor: page.GetCursor(), Damaged: int64(page.GetDamaged()), Gaps: eventGapsOf(page.GetGaps())}
		for _, e := range page.GetEvents() {
			out.Events = append(out.Events, eventOf(e))
		}
		return &eventsAnswer{out}, nil
	})
}

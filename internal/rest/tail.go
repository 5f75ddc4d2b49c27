package rest

import (
	"context"
	"net/http"

	"banyan/proto/apiv1"

	"github.com/danielgtaylor/huma/v2"
)

const tailDescription = `New events on this node, as server-sent events (text/event-stream), until the client disconnects.

| event | data | meaning |
| --- | --- | --- |
| event | Event | one event |
| problem | Problem | why the stream ends; nothing comes after it |

The field id is the event's key. To resume after a disconnect, send the last one in the header Last-Event-ID. No event is then skipped or
repeated, unless retention has deleted it. The stream begins with just an id, so that resuming works before the first event too. Events are read
from the log, so a slow client gets all of them, later. An idle stream gets a comment every 15 s; longer silence means that it is dead. The stream
ends within a second after its session or token does. A client that reads nothing for 20 s is disconnected.`

type tailQuery struct {
	EventQuery
	Last  int32  `query:"last" minimum:"0" maximum:"1000" doc:"Start with this many of the newest events, or fewer if they are large."`
	After string `header:"Last-Event-ID" maxLength:"32" example:"3638784512000000000" doc:"The last event ID received before a disconnect. The stream resumes after it, and the parameter last is ignored."`
}

// addTail adds the stream of events.
func (h *Handler) addTail() {
	register(h, operation{
		id: "tailEvents", tag: "events", method: http.MethodGet, path: "/tail", summary: "Stream new events",
		description: tailDescription, problems: []problemCase{badRequest, notFound, slowLog},
		success: eventStream(eventType{"event", "Event", "Its key."}, eventType{"problem", "Problem", ""}),
	}, func(ctx context.Context, in *tailQuery) (*huma.StreamResponse, error) {
		q := &apiv1.TailRequest{Filter: in.filter(), Last: uint32(max(in.Last, 0)), Log: in.Log, After: in.After}
		return h.stream(ctx, false, func(ctx context.Context, s *eventWriter) error {
			return h.cfg.Core.Tail(ctx, q, func(m *apiv1.TailResponse) error {
				if len(m.GetEvents()) == 0 {
					return s.send(sentEvent{id: m.GetCursor()})
				}
				events := make([]sentEvent, len(m.GetEvents()))
				for i, e := range m.GetEvents() {
					events[i] = sentEvent{name: "event", id: e.GetKey(), data: eventOf(e)}
				}
				return s.send(events...)
			})
		}), nil
	})
}

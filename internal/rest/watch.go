package rest

import (
	"context"
	"net/http"
	"reflect"

	"banyan/proto/apiv1"

	"github.com/danielgtaylor/huma/v2"
)

const watchDescription = `Readings as they change, as server-sent events (text/event-stream), until the client disconnects.

| event | data | meaning |
| --- | --- | --- |
| snapshot | Readings | the current values at the start, in one or more events; the last has complete |
| change | Readings | what has changed: each sample of a variable while the reader keeps up; conflated says that samples were left out, and these are the latest |
| problem | Problem | why the stream ends; nothing comes after it |

The field id numbers the events of one stream from 1, without gaps. Nothing is replayed, and Last-Event-ID is ignored: after a disconnect,
reconnect and use the new snapshot. An idle stream gets a comment every 15 s; longer silence means that it is dead. The stream ends within a
second after its session or token does, and when a watched item is removed or hidden. A client that reads nothing for 20 s is disconnected.`

// Readings is the data of a watch event.
type Readings struct {
	Readings  []Reading `json:"readings" nullable:"false" doc:"In the order in which they came."`
	Complete  bool      `json:"complete,omitempty" doc:"In a snapshot: this is its last part."`
	Conflated bool      `json:"conflated,omitempty" doc:"In a change: samples between the event before and this one were left out."`
}

type watchRequest struct {
	Addresses []string `query:"address,explode" minItems:"1" maxItems:"1000" required:"true" example:"[\"/devices/local:cpu_percent\"]" doc:"What to watch; repeat the parameter for each. PATH:NAME is a setting or variable, and PATH a whole context. The request line and headers are limited to 32 KiB, or about 500 addresses of 40 characters. For more, watch whole contexts or open several streams."`
}

// addWatch adds the stream of readings.
func (h *Handler) addWatch() {
	const number = "Its number in this stream."
	h.api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[Readings](), true, "")
	register(h, operation{
		id: "watch", tag: "values", method: http.MethodGet, path: "/watch", summary: "Watch settings and variables",
		description: watchDescription, problems: []problemCase{badRequest, notFound},
		success: eventStream(eventType{"snapshot", "Readings", number}, eventType{"change", "Readings", number}, eventType{"problem", "Problem", number}),
	}, func(ctx context.Context, in *watchRequest) (*huma.StreamResponse, error) {
		addresses := make([]string, len(in.Addresses))
		for i, a := range in.Addresses {
			addresses[i] = rooted(a)
		}
		return h.stream(ctx, true, func(ctx context.Context, s *eventWriter) error {
			return h.cfg.Core.Watch(ctx, &apiv1.WatchRequest{Addresses: addresses}, func(m *apiv1.WatchResponse, phase Phase) error {
				name := "change"
				if phase != Changes {
					name = "snapshot"
				}
				return s.send(sentEvent{name: name, data: Readings{Readings: readingsOf(m.GetReadings()), Complete: phase == Complete, Conflated: m.GetConflated()}})
			})
		}), nil
	})
}

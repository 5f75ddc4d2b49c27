package main

import (
	"context"

	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
)

// fakeEvents is an event service that drops noise. For /old it answers like a node that does not
// report counts.
type fakeEvents struct {
	apiv1connect.UnimplementedEventServiceHandler
}

func (fakeEvents) Append(_ context.Context, q *apiv1.AppendRequest) (*apiv1.AppendResponse, error) {
	answer := &apiv1.AppendResponse{}
	for _, e := range q.GetEvents() {
		if e.GetMessage() != "noise" {
			answer.Position = "1-0000000000000002@7"
			answer.Kept++
		}
	}
	if q.GetPath() == "/old" {
		answer.Kept = 0
	}
	return answer, nil
}

package main

import (
	"context"

	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
)

// fakeEvents is an event service that drops noise.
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
	return answer, nil
}

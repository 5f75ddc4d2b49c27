package links

import (
	"context"

	"banyan/model"
	"banyan/peering"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/router"
)

// AnswerLook tells a peer the outcome of an earlier request.
func (l *Links) AnswerLook(ctx context.Context, link string, request *linkv1.ExecuteRequest) (*linkv1.ExecuteResponse, error) {
	return l.serve(ctx, link, request, true)
}

// forwardDurable forwards a durable request, which is retried until a deadline, or asks for its
// outcome. It can return both a response and an error. The deadline is converted to the peer's
// clock using the skew from heartbeats.
func (l *Links) forwardDurable(ctx context.Context, p router.MountPoint, q *router.Request, request *linkv1.ExecuteRequest) (router.Response, error) {
	status, _ := l.Hub.Status(p.Link)
	request.Until = int64(q.Until) + int64(status.Skew)
	request.Owner = proto.FromPosition(q.Owner)
	request.Attempt = q.Attempt
	ask := l.Hub.Ask
	if q.Look {
		ask = l.Hub.AskFate
	}
	answer, err := ask(ctx, p.Link, request)
	if err != nil {
		sent := !peering.NotSent(err)
		return router.Response{Handed: sent, Broken: sent}, err
	}
	response, err := l.decodeResponse(&p, answer)
	response.Fate = model.Fate(answer.GetFate())
	response.Owner = proto.ToPosition(answer.GetOwner())
	response.Via = l.viaOf(&p, answer)
	response.Handed = true
	return response, err
}

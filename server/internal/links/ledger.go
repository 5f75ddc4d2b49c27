package links

import (
	"context"

	"banyan/model"
	"banyan/peering"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/router"
)

// AnswerLook answers a neighbour what became of a request.
func (l *Links) AnswerLook(ctx context.Context, link string, request *linkv1.ExecuteRequest) (*linkv1.ExecuteResponse, error) {
	return l.served(ctx, link, request, true)
}

// forwardKept hands on a request with a time until which it is sent, or asks what became of it. What is answered comes with what is wrong, if something
// is. The time is told in the clock of who receives it, by how far the heartbeats say that the two are apart.
func (l *Links) forwardKept(ctx context.Context, p router.MountPoint, q *router.Request, request *linkv1.ExecuteRequest) (router.Response, error) {
	status, _ := l.Hub.Status(p.Link)
	request.Until, request.Owner, request.Attempt = int64(q.Until)+int64(status.Skew), proto.FromPosition(q.Owner), q.Attempt
	ask := l.Hub.Ask
	if q.Look {
		ask = l.Hub.AskFate
	}
	answer, err := ask(ctx, p.Link, request)
	if err != nil {
		sent := !peering.NotSent(err)
		return router.Response{Handed: sent, Broken: sent}, err
	}
	response, err := answered(&p, answer)
	response.Fate, response.Owner, response.Via, response.Handed = model.Fate(answer.GetFate()), proto.ToPosition(answer.GetOwner()), answer.GetVia(), true
	return response, err
}

package peering

import (
	"context"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
)

// execute sends a request to the provider, if the feed of its export is connected.
func (l *link) execute(ctx context.Context, request *linkv1.ExecuteRequest) (*linkv1.ExecuteResponse, error) {
	client, err := l.clientFor(request.GetExport())
	if err != nil {
		return nil, err
	}
	if err := l.checkRestricted(request.GetPrincipal(), model.KindDenied); err != nil {
		return nil, err
	}
	response, err := client.Execute(ctx, request)
	if err != nil && !proto.Told(err) && ctx.Err() == nil {
		return nil, l.unanswered(proto.FromStatus(err))
	}
	return response, proto.FromStatus(err)
}

// unanswered returns the error for a request that got no response. The outcome is unknown: gRPC
// reports a request that ran and one that was never sent alike.
func (l *link) unanswered(err error) error {
	switch model.KindOf(err) {
	case model.KindUnavailable, model.KindCanceled, model.KindInternal, model.KindUnknownFate:
		return &model.Error{
			Kind: model.KindUnknownFate, Detail: "the connection of link " + l.cfg.Name + " ended before the answer came", Err: textless{err},
			Remedy: "check the outcome before retrying; a queued request is resent and executed only once",
		}
	}
	if isViolation(err) {
		return &model.Error{
			Kind: model.KindUnknownFate, Detail: "the other node of link " + l.cfg.Name + " sent an invalid response: " + err.Error(), Err: textless{err},
			Remedy: "check the outcome before retrying, and check that node; the connection was closed",
		}
	}
	return err
}

// clientFor returns the client for calls about a mounted export.
func (l *link) clientFor(export string) (linkv1.LinkServiceClient, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	state, since := l.status.State, l.status.Since
	if len(l.feeds) == 0 && l.shared != nil { // a link without mounts can still redirect its provider
		return l.shared.client, nil
	}
	for _, f := range l.feeds {
		if f.mount.Export != export {
			continue
		}
		state, since = f.status.State, f.status.Since
		switch state {
		case StateUp, StateStarting, StateStalled:
			if l.shared != nil && f.session != nil {
				return l.shared.client, nil
			}
		}
	}
	return nil, notSent{&model.Error{
		Kind: model.KindUnavailable, Detail: "link " + l.cfg.Name + " is " + string(state) + " since " + since.Std().UTC().Format(time.RFC3339),
		Remedy: "try again when the link is up",
	}}
}

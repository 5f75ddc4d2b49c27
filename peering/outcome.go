package peering

import (
	"context"
	"errors"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
)

// Look returns the outcome of an earlier request without running it.
func (h *Hub) Look(ctx context.Context, request *linkv1.ExecuteRequest) (*linkv1.ExecuteResponse, error) {
	l, _, err := h.caller(ctx)
	if err != nil {
		return nil, proto.Status(err)
	}
	if h.cfg.Look == nil {
		return nil, proto.Status(model.Errorf(model.KindUnsupported, "this node does not record the outcome of requests"))
	}
	response, err := h.cfg.Look(ctx, l.cfg.Name, request)
	return response, proto.Status(err)
}

// AskFate asks a link's provider for the outcome of a request.
func (h *Hub) AskFate(ctx context.Context, name string, request *linkv1.ExecuteRequest) (*linkv1.ExecuteResponse, error) {
	h.mu.Lock()
	r := h.links[name]
	h.mu.Unlock()
	if r == nil {
		return nil, notSent{model.Errorf(model.KindUnavailable, "link %s is not running", name)}
	}
	client, err := r.link.clientFor(request.GetExport())
	if err != nil {
		return nil, err
	}
	response, err := client.Look(ctx, request)
	return response, proto.FromStatus(err)
}

// notSent wraps the error of a request that never left this node.
type notSent struct{ why *model.Error }

func (n notSent) Error() string { return n.why.Error() }
func (n notSent) Unwrap() error { return n.why }

// NotSent reports whether an error of Ask says that the request did not leave this node.
func NotSent(err error) bool { return errors.As(err, &notSent{}) }

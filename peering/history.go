package peering

import (
	"context"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
)

// History returns past values to a consumer.
func (h *Hub) History(ctx context.Context, request *linkv1.HistoryRequest) (*linkv1.HistoryResponse, error) {
	return serveCall(ctx, h, request, h.cfg.History)
}

// AskHistory reads past values from the provider of a link, and from the nodes behind it.
func (h *Hub) AskHistory(ctx context.Context, link string, request *linkv1.HistoryRequest) (*linkv1.HistoryResponse, error) {
	return callProvider(ctx, h, link, request.GetExport(), request, linkv1.LinkServiceClient.History)
}

// AskWithdrawn is AskHistory without the need for a running feed, since the export may be gone.
func (h *Hub) AskWithdrawn(ctx context.Context, link string, request *linkv1.HistoryRequest) (*linkv1.HistoryResponse, error) {
	h.mu.Lock()
	r := h.links[link]
	h.mu.Unlock()
	if r == nil {
		return nil, model.Errorf(model.KindUnavailable, "link %s is not running", link)
	}

	r.link.mu.Lock()
	shared := r.link.shared
	r.link.mu.Unlock()
	if shared == nil {
		return nil, model.Errorf(model.KindUnavailable, "link %s is not connected", link)
	}

	answer, err := shared.client.History(ctx, request)
	return answer, proto.FromStatus(err)
}

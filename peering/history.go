package peering

import (
	"context"

	"banyan/proto/linkv1"
)

// History returns past values to a consumer.
func (h *Hub) History(ctx context.Context, request *linkv1.HistoryRequest) (*linkv1.HistoryResponse, error) {
	return serveEvents(ctx, h, request, h.cfg.History)
}

// AskHistory reads past values from the provider of a link, and from the nodes behind it.
func (h *Hub) AskHistory(ctx context.Context, link string, request *linkv1.HistoryRequest) (*linkv1.HistoryResponse, error) {
	return askEvents(ctx, h, link, request.GetExport(), request, linkv1.LinkServiceClient.History)
}

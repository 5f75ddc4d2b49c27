package peering

import (
	"context"

	"banyan/proto/linkv1"
)

// Authors lists or updates the restrictions that are stored for a consumer's users.
func (h *Hub) Authors(ctx context.Context, request *linkv1.AuthorsRequest) (*linkv1.AuthorsResponse, error) {
	return serveCall(ctx, h, request, h.cfg.Authors)
}

// AskAuthors calls Authors at the provider of a link, while the mount of an export is connected.
func (h *Hub) AskAuthors(ctx context.Context, link, export string, request *linkv1.AuthorsRequest) (*linkv1.AuthorsResponse, error) {
	return callProvider(ctx, h, link, export, request, linkv1.LinkServiceClient.Authors)
}

package peering

import (
	"context"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"

	"google.golang.org/grpc"
)

// OfferEvents tells a consumer which events are available.
func (h *Hub) OfferEvents(ctx context.Context, request *linkv1.OfferEventsRequest) (*linkv1.OfferEventsResponse, error) {
	return serveCall(ctx, h, request, h.cfg.OfferEvents)
}

// FetchEvents returns events to a consumer.
func (h *Hub) FetchEvents(ctx context.Context, request *linkv1.FetchEventsRequest) (*linkv1.FetchEventsResponse, error) {
	return serveCall(ctx, h, request, h.cfg.FetchEvents)
}

// Search runs an event search for a consumer.
func (h *Hub) Search(ctx context.Context, request *linkv1.SearchRequest) (*linkv1.SearchResponse, error) {
	return serveCall(ctx, h, request, h.cfg.Search)
}

// Count counts events for a consumer.
func (h *Hub) Count(ctx context.Context, request *linkv1.CountRequest) (*linkv1.CountResponse, error) {
	return serveCall(ctx, h, request, h.cfg.Count)
}

// serveCall identifies the calling link, and passes its request to a handler from HubConfig.
func serveCall[Q, A any](ctx context.Context, h *Hub, request Q, serve func(context.Context, string, Q) (A, error)) (none A, err error) {
	l, _, err := h.caller(ctx)
	if err != nil {
		return none, proto.Status(err)
	}
	if serve == nil {
		return none, proto.Status(model.Errorf(model.KindUnsupported, "this node does not serve events"))
	}
	answer, err := serve(ctx, l.cfg.Name, request)
	return answer, proto.Status(err)
}

// AskOffers asks a link's provider which events it has, waiting as long as the request allows.
func (h *Hub) AskOffers(ctx context.Context, link string, request *linkv1.OfferEventsRequest) (*linkv1.OfferEventsResponse, error) {
	return callProvider(ctx, h, link, request.GetExport(), request, linkv1.LinkServiceClient.OfferEvents)
}

// AskEvents fetches events from the provider of a link.
func (h *Hub) AskEvents(ctx context.Context, link string, request *linkv1.FetchEventsRequest) (*linkv1.FetchEventsResponse, error) {
	return callProvider(ctx, h, link, request.GetExport(), request, linkv1.LinkServiceClient.FetchEvents)
}

// AskSearch searches events at a link's provider and the nodes behind it.
func (h *Hub) AskSearch(ctx context.Context, link string, request *linkv1.SearchRequest) (*linkv1.SearchResponse, error) {
	return callProvider(ctx, h, link, request.GetExport(), request, linkv1.LinkServiceClient.Search)
}

// AskCount counts events at a link's provider and the nodes behind it.
func (h *Hub) AskCount(ctx context.Context, link string, request *linkv1.CountRequest) (*linkv1.CountResponse, error) {
	return callProvider(ctx, h, link, request.GetSearch().GetExport(), request, linkv1.LinkServiceClient.Count)
}

// callProvider makes a unary call to a link's provider, if the feed of the export is connected.
func callProvider[Q, A any](
	ctx context.Context, h *Hub, name, export string, request Q,
	ask func(linkv1.LinkServiceClient, context.Context, Q, ...grpc.CallOption) (A, error),
) (none A, err error) {
	h.mu.Lock()
	r := h.links[name]
	h.mu.Unlock()
	if r == nil {
		return none, model.Errorf(model.KindUnavailable, "link %s is not running", name)
	}
	client, err := r.link.clientFor(export)
	if err != nil {
		return none, err
	}
	if err := r.link.checkRestricted(searcherOf(request), model.KindUnsupported); err != nil {
		return none, err
	}
	answer, err := ask(client, ctx, request)
	return answer, proto.FromStatus(err)
}

// searcherOf returns the caller of a search or a count, and nil for any other request.
func searcherOf(request any) *linkv1.Principal {
	switch q := request.(type) {
	case *linkv1.SearchRequest:
		return q.GetPrincipal()
	case *linkv1.CountRequest:
		return q.GetSearch().GetPrincipal()
	}
	return nil
}

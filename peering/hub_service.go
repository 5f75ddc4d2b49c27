package peering

import (
	"banyan/model"
	"banyan/pki"
	"banyan/proto"
	"banyan/proto/linkv1"
	"context"

	"google.golang.org/grpc/peer"
)

// caller returns the link of the calling consumer, identified by the connection's certificate.
func (h *Hub) caller(ctx context.Context) (*link, *peerConn, error) {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return nil, nil, model.Errorf(model.KindUnauthenticated, "the connection is not authenticated")
	}
	authenticated, ok := p.AuthInfo.(peerAuthInfo)
	if !ok || authenticated.conn.peer.Protocol == pki.ProtocolJoin {
		return nil, nil, model.Errorf(model.KindUnauthenticated, "the connection does not belong to a link")
	}
	if authenticated.conn.refused.Load() {
		return nil, nil, refusedEpoch()
	}
	who := authenticated.conn.peer
	authenticated.conn.heard.Store(int64(h.now()))
	h.mu.Lock()
	defer h.mu.Unlock()
	var unusable []*link
	for _, r := range h.links {
		cfg := &r.link.cfg
		switch {
		case cfg.Peer != who.Node || cfg.Role != pki.RoleProvider:
		case !cfg.Refused:
			return r.link, authenticated.conn, nil
		default:
			unusable = append(unusable, r.link)
		}
	}

	if h.ctx != nil && h.ctx.Err() != nil { // Run removes the links before it stops serving
		return nil, nil, model.Errorf(model.KindUnavailable, "the node is stopping")
	}
	if err := h.checkStarting(who.Node, pki.RoleProvider); err != nil {
		return nil, nil, err
	}
	if len(unusable) == 0 {
		return nil, nil, pki.Refuse(pki.WrongRole, "nothing is provided over this link")
	}

	for _, l := range unusable {
		l.markRefusalSent()
	}
	return nil, nil, refuseFor(unusable)
}

// Follow serves a consumer's urgent stream.
func (h *Hub) Follow(stream linkv1.LinkService_FollowServer) error {
	l, conn, err := h.caller(stream.Context())
	if err != nil {
		return proto.Status(err)
	}
	return l.follow(stream, conn)
}

// Bulk serves a consumer's bulk stream.
func (h *Hub) Bulk(stream linkv1.LinkService_BulkServer) error {
	l, _, err := h.caller(stream.Context())
	if err != nil {
		return proto.Status(err)
	}
	return l.serveBulk(stream)
}

// Execute runs a consumer's request.
func (h *Hub) Execute(ctx context.Context, request *linkv1.ExecuteRequest) (*linkv1.ExecuteResponse, error) {
	l, _, err := h.caller(ctx)
	if err != nil {
		return nil, proto.Status(err)
	}
	response, err := h.cfg.Execute(ctx, l.cfg.Name, request)
	return response, proto.Status(err)
}

// Explain returns the access decision that this node would make on a consumer's request.
func (h *Hub) Explain(ctx context.Context, request *linkv1.ExplainRequest) (*linkv1.ExplainResponse, error) {
	l, _, err := h.caller(ctx)
	if err != nil {
		return nil, proto.Status(err)
	}
	if h.cfg.Explain == nil {
		return nil, proto.Status(model.Errorf(model.KindUnsupported, "this node does not explain access decisions"))
	}
	response, err := h.cfg.Explain(ctx, l.cfg.Name, request)
	return response, proto.Status(err)
}

// Redeem serves a node that joins with an invitation.
func (h *Hub) Redeem(ctx context.Context, request *linkv1.RedeemRequest) (*linkv1.RedeemResponse, error) {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return nil, proto.Status(model.Errorf(model.KindUnauthenticated, "the connection is not authenticated"))
	}
	authenticated, ok := p.AuthInfo.(peerAuthInfo)
	if !ok || authenticated.conn.peer.Protocol != pki.ProtocolJoin || h.cfg.Redeem == nil {
		return nil, proto.Status(model.Errorf(model.KindUnauthenticated, "the connection is not from a joining node"))
	}
	response, err := h.cfg.Redeem(ctx, authenticated.conn.peer, request)
	if err == nil {
		authenticated.conn.markAuthenticated()
	}
	return response, proto.Status(err)
}

package peering

import (
	"context"
	"time"

	"banyan/pki"
	"banyan/proto"
	"banyan/proto/linkv1"
)

// JoinTimeout is how long a caller should give Join. In that time it tries every way through a firewall
// that drops packets, and can then name the cause.
const JoinTimeout = 2 * time.Minute

// planFor says how to reach the node that made a token.
func planFor(token pki.Token, proxy Proxy) dialPlan {
	return dialPlan{to: Destination{Addresses: token.Addresses, Proxy: proxy}, serverName: true}
}

// Join redeems an invitation at the first of its addresses where the inviter authenticates,
// dialling through proxy. It returns the authenticated inviter and that address.
func (h *Hub) Join(ctx context.Context, token pki.Token, proxy Proxy, request *linkv1.RedeemRequest) (*linkv1.RedeemResponse, pki.Peer, string, error) {
	h.ways.expire(h.now())
	config := h.pkiConfig(pki.ProtocolJoin)
	config.Node = token.Node
	proven, err := h.connectTo(ctx, planFor(token, proxy), config)
	if err != nil {
		return nil, pki.Peer{}, "", err
	}
	defer func() { _ = proven.Close() }()
	client, err := newClient(proven)
	if err != nil {
		return nil, pki.Peer{}, "", err
	}
	defer func() { _ = client.Close() }()
	response, err := linkv1.NewJoinServiceClient(client).Redeem(ctx, request)
	return response, proven.peer, proven.peer.Address, proto.FromStatus(err)
}

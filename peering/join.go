package peering

import (
	"context"
	"errors"
	"strings"
	"time"

	"banyan/model"
	"banyan/pki"
	"banyan/proto"
	"banyan/proto/linkv1"
)

// JoinTimeout is how long a caller should give Join. That is enough to try every connection method
// against a firewall that drops packets, and then to report the cause.
const JoinTimeout = 2 * time.Minute

// planFor returns the dial plan for the node that issued a token.
func planFor(token pki.Token, proxy Proxy) dialPlan {
	return newPlan("", token.Addresses, proxy, true)
}

// rewordForJoin replaces the hint of the error for an unexpected node at a token's address, since
// the usual hint assumes that a link exists.
func rewordForJoin(err error, token pki.Token) error {
	var known *model.Error
	if reason, _ := pki.RefusalOf(err); reason != pki.WrongFingerprint || !errors.As(err, &known) {
		return err
	}
	reworded := *known
	reworded.Remedy = "the token leads to " + strings.Join(token.Addresses, ", ") +
		"; ask for a new one, made with --address and an address at which this machine reaches the other node"
	return &reworded
}

// Join redeems an invitation at the first of its addresses where the inviter authenticates,
// dialling through proxy. It returns the authenticated inviter and that address.
func (h *Hub) Join(ctx context.Context, token pki.Token, proxy Proxy, request *linkv1.RedeemRequest) (*linkv1.RedeemResponse, pki.Peer, string, error) {
	h.ways.expire(h.now())
	config := h.pkiConfig(pki.ProtocolJoin)
	config.Node = token.Node
	authenticated, err := h.connectTo(ctx, planFor(token, proxy), config)
	if err != nil {
		return nil, pki.Peer{}, "", rewordForJoin(err, token)
	}
	defer func() { _ = authenticated.Close() }()
	client, err := newClient(authenticated)
	if err != nil {
		return nil, pki.Peer{}, "", err
	}
	defer func() { _ = client.Close() }()
	response, err := linkv1.NewJoinServiceClient(client).Redeem(ctx, request)
	return response, authenticated.peer, authenticated.peer.Address, proto.FromStatus(err)
}

package peering

import (
	"context"
	"slices"
	"time"

	"banyan/model"
	"banyan/pki"
	"banyan/proto"
	"banyan/proto/linkv1"
)

// RestoreID names one restore of a node from a backup.
type RestoreID [16]byte

// Life identifies one run of a node: its chain, whose last epoch is the run itself, and the
// restores that led to it, newest last.
type Life struct {
	Chain    model.Chain
	Restores []RestoreID
}

// Meeting compares the peer's epoch on a new connection with the one accepted before.
type Meeting struct {
	Link    string
	Address string      // remote address of the new connection
	Told    Life        // the epoch that the peer presents now
	Known   model.Chain // last accepted chain; empty if none
	Heard   model.Time  // when the last accepted epoch was last confirmed alive
	Live    bool        // the last accepted epoch is still connected

	KnownAddress string // where that epoch connected from; empty if not since this node's start
	Answers      bool   // it has answered since Told was presented, so there are two machines; consumer only
}

const (
	meetTimeout = 5 * time.Second
	maxRestores = 1024
)

// exchangeEpochs fetches the provider's epoch and release, and has the epoch checked before
// anything else is exchanged. A refusal is sent to the peer. A local failure of the check is not,
// because it must not lead anyone to stop the peer as a clone.
func (l *link) exchangeEpochs(ctx context.Context, conn *peerConn, live bool) (release string, err error) {
	clientConn, err := conn.grpc()
	if err != nil {
		return "", err
	}
	client := linkv1.NewLinkServiceClient(clientConn)
	ctx, cancel := context.WithTimeout(ctx, meetTimeout)
	defer cancel()
	response, err := l.requestEpoch(ctx, client)
	if err != nil {
		return "", err
	}
	if l.hub.cfg.Meet == nil {
		return response.GetRelease(), nil
	}
	presented, err := readLife(response)
	if err != nil {
		l.recordViolation(err)
		return "", err
	}
	l.mu.Lock()
	m := Meeting{Link: l.cfg.Name, Address: conn.peer.Address, Told: presented, Known: l.knownChain, Heard: max(l.heard, l.status.Heard), Live: live}
	m.KnownAddress = l.knownAddress
	l.mu.Unlock()
	m.Answers = l.currentStillAnswers(ctx, presented.Chain.Last().Epoch)
	if err := l.hub.cfg.Meet(ctx, m); err != nil {
		if _, refused := pki.RefusalOf(err); refused {
			_, _ = client.Meet(ctx, &linkv1.MeetRequest{Refused: proto.FromError(err)}) // best effort: the refusal stands either way
		}
		return "", err
	}
	l.mu.Lock()
	l.knownChain = presented.Chain
	l.knownAddress = conn.peer.Address
	l.mu.Unlock()
	l.learnMembers(ctx, conn, response.GetMembers())
	return response.GetRelease(), nil
}

// requestEpoch requests the provider's epoch.
func (l *link) requestEpoch(ctx context.Context, client linkv1.LinkServiceClient) (*linkv1.MeetResponse, error) {
	if err := l.hub.confirm(ctx); err != nil {
		return nil, err
	}
	response, err := client.Meet(ctx, l.hub.ownEpoch())
	switch {
	case err != nil:
		return nil, proto.FromStatus(err)
	case response.GetRefusal() != "":
		return nil, pki.Told(response.GetRefusal(), proto.ToError(response.GetError()))
	}
	return response, nil
}

func readLife(from epochMessage) (Life, error) {
	chain, err := proto.ToChain(from.GetChain())
	if err != nil {
		return Life{}, err
	}
	life := Life{Chain: chain}
	if len(from.GetRestores()) > maxRestores {
		return life, model.Errorf(model.KindExhausted, "the peer reports more than %d restores", maxRestores)
	}
	for _, raw := range from.GetRestores() {
		var id RestoreID
		if copy(id[:], raw) != len(id) || len(raw) != len(id) {
			return life, model.Errorf(model.KindInvalid, "a restore ID must have %d bytes", len(id))
		}
		life.Restores = append(life.Restores, id)
	}
	return life, nil
}

func (h *Hub) confirm(ctx context.Context) error {
	if h.cfg.Confirm == nil {
		return nil
	}
	return h.cfg.Confirm(ctx)
}

// ownEpoch returns this node's chain and restores.
func (h *Hub) ownEpoch() *linkv1.MeetRequest {
	life := &linkv1.MeetRequest{Version: protocolVersion, Release: h.cfg.Release, Chain: proto.FromChain(h.cfg.Chain), Members: h.ownMembers()}
	for _, id := range h.cfg.Restores {
		life.Restores = append(life.Restores, id[:])
	}
	return life
}

// Meet exchanges epochs with a consumer, or receives its refusal of ours. It also tells the
// consumer if the link may not be used.
func (h *Hub) Meet(ctx context.Context, request *linkv1.MeetRequest) (*linkv1.MeetResponse, error) {
	l, conn, err := h.caller(ctx)
	if reason, refused := pki.RefusalOf(err); refused {
		return &linkv1.MeetResponse{Version: protocolVersion, Error: proto.FromError(err), Refusal: reason.String()}, nil
	}
	if err != nil {
		return nil, proto.Status(err)
	}
	if request.GetRefused() != nil {
		reason := model.Error{Kind: model.KindDenied, Detail: "refused"}
		if refusal := proto.ToError(request.GetRefused()); refusal != nil {
			reason.Detail = refusal.Error()
		}
		l.closeRefused(conn, reason.Detail)
		return &linkv1.MeetResponse{}, nil
	}
	if err = h.confirm(ctx); err == nil {
		err = l.checkEpoch(ctx, conn, request)
	}
	if reason, refused := pki.RefusalOf(err); refused {
		return &linkv1.MeetResponse{Version: protocolVersion, Error: proto.FromError(err), Refusal: reason.String()}, nil
	}
	if err != nil { // not a refusal: the consumer retries
		return nil, proto.Status(err)
	}
	l.noteConsumerRelease(request.GetRelease())
	l.learnMembers(ctx, conn, request.GetMembers())
	own := h.ownEpoch()
	return &linkv1.MeetResponse{Version: protocolVersion, Release: own.GetRelease(), Chain: own.GetChain(), Restores: own.GetRestores(), Members: own.GetMembers()}, nil
}

// maxReason limits the length of a peer's text that is displayed.
const maxReason = 600

// closeRefused closes a connection on which the consumer has rejected this node's epoch.
func (l *link) closeRefused(conn *peerConn, reason string) {
	err := pki.RefusedBy(pki.Cloned, pki.Printable(reason, maxReason))
	l.mu.Lock()
	l.endReason = err
	l.conns = slices.DeleteFunc(l.conns, func(other *peerConn) bool { return other == conn })
	if l.current == conn {
		l.current = nil
	}
	l.mu.Unlock()
	if !l.cfg.Dials {
		l.recordDisconnect(err)
	}
	conn.closeSoon() // close once the response is sent; the consumer usually closes first
}

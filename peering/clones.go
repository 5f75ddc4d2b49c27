package peering

import (
	"context"
	"time"

	"banyan/model"
	"banyan/proto/linkv1"
)

// answerTimeout is how long the connected provider has to answer when another epoch connects.
const answerTimeout = 2 * time.Second

// epochOn asks the provider on a connection for its epoch. It returns zero if there is no answer.
func (l *link) epochOn(ctx context.Context, conn *peerConn, timeout time.Duration) model.Epoch {
	clientConn, err := conn.grpc()
	if err != nil {
		return model.Epoch{}
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	response, err := l.requestEpoch(ctx, linkv1.NewLinkServiceClient(clientConn))
	if err != nil {
		return model.Epoch{}
	}
	life, err := readLife(response)
	if err != nil {
		return model.Epoch{}
	}
	return life.Chain.Last().Epoch
}

// currentStillAnswers reports whether the connected provider still answers, now that another epoch
// has connected. Heartbeats cannot show this: they stay valid for two intervals after a power cut.
func (l *link) currentStillAnswers(ctx context.Context, other model.Epoch) bool {
	current := l.pinged.Load()
	if current == nil || other == l.peerEpoch() {
		return false
	}
	return !l.epochOn(ctx, current, answerTimeout).IsZero()
}

// fromClone reports whether a connection must not become the bulk connection, because it may be a
// clone's. Otherwise its backups would replace those of the accepted machine.
func (sc *sharedConn) fromClone(conn *peerConn) bool {
	l := sc.link
	if cloned := l.hub.cfg.Cloned; cloned == nil || !cloned(sc.ctx, l.cfg.Name) {
		return false
	}
	return l.epochOn(sc.ctx, conn, meetTimeout) != l.peerEpoch()
}

// Disconnect closes the connection of a link, so that the peer's epoch is checked again.
func (h *Hub) Disconnect(name string) {
	h.mu.Lock()
	r := h.links[name]
	h.mu.Unlock()
	if r != nil {
		r.link.disconnect()
		signal(r.link.skipBackoff)
	}
}

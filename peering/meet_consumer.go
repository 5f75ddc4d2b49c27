package peering

import (
	"context"
	"net"
	"slices"
	"time"

	"banyan/model"
	"banyan/pki"
	"banyan/proto/linkv1"
	"banyan/proto/modelv1"
)

// checkEpoch checks a consumer's epoch before this node reveals anything.
func (l *link) checkEpoch(ctx context.Context, conn *peerConn, request *linkv1.MeetRequest) error {
	if l.hub.cfg.Meet == nil || request.GetChain() == nil {
		return nil
	}
	presented, err := readLife(request)
	if err != nil {
		l.recordViolation(err)
		conn.closeSoon()
		return err
	}
	l.epochMu.Lock() // if two consumers connect at once, the second is compared with the first
	defer l.epochMu.Unlock()
	live := l.hasOtherConsumer(conn)
	l.mu.Lock()
	m := Meeting{Link: l.cfg.Name, Address: conn.peer.Address, Told: presented, Known: l.knownChain, Heard: max(l.heard, l.status.Heard), Live: live}
	m.KnownAddress = l.knownAddress
	l.mu.Unlock()
	if err := l.hub.cfg.Meet(ctx, m); err != nil {
		conn.refused.Store(true)
		conn.closeSoon() // close once the response is sent
		return err
	}
	l.mu.Lock()
	l.knownChain, l.heard = presented.Chain, l.hub.clock()
	l.knownAddress = conn.peer.Address
	l.mu.Unlock()
	return nil
}

// hasOtherConsumer reports whether a consumer is confirmed alive on a connection other than conn.
func (l *link) hasOtherConsumer(conn *peerConn) bool {
	l.mu.Lock()
	sessions := slices.Clone(l.sessions)
	l.mu.Unlock()
	now := l.hub.now()
	return slices.ContainsFunc(sessions, func(s *providerSession) bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.conn != conn && s.everEchoed && now < s.downAt
	})
}

// epochMessage is a message that carries its sender's chain and restores.
type epochMessage interface {
	GetChain() *modelv1.Chain
	GetRestores() [][]byte
}

// arrival records the source of a connection.
type arrival struct {
	key, address string
	at           model.Time
}

// Sources that alternate over maxTurns connections within turnsTime count as two nodes.
const (
	maxTurns     = 4
	turnsTime    = time.Minute
	keySeparator = " from "
)

// recordArrival detects two nodes with the same ID that alternate on a link. A node presents one
// certificate at a time and never returns to an older one, so two alternating certificates mean two
// nodes. Copies of a running machine share the certificate but differ by address. They also share the
// epoch, so only this detects them.
func (l *link) recordArrival(conn *peerConn) {
	host, _, err := net.SplitHostPort(conn.peer.Address)
	if err != nil {
		host = conn.peer.Address
	}
	latest := arrival{key: conn.peer.Serial + keySeparator + host, address: conn.peer.Address, at: l.hub.now()}
	l.mu.Lock()
	n := len(l.arrivals)
	if n > 0 && l.arrivals[n-1].key == latest.key {
		l.arrivals[n-1] = latest
		l.mu.Unlock()
		return
	}
	l.arrivals = append(l.arrivals[max(0, n+1-maxTurns):n:n], latest)
	twins := sourcesAlternate(l.arrivals)
	other := l.arrivals[max(0, len(l.arrivals)-2)].address
	l.mu.Unlock()
	if twins && l.hub.cfg.Twins != nil {
		l.hub.cfg.Twins(l.cfg.Name, latest.address, other)
	}
}

func sourcesAlternate(list []arrival) bool {
	n := len(list)
	if n != maxTurns {
		return false
	}
	alternating := list[0].key == list[2].key && list[1].key == list[3].key
	return alternating && time.Duration(list[n-1].at-list[0].at) < turnsTime
}

// refusedEpoch returns the error for calls from a consumer whose epoch was rejected.
func refusedEpoch() error {
	return pki.Refuse(pki.Cloned, "this instance of the node was refused")
}

package peering

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"banyan/model"
	"banyan/pki"
)

// handshakeTimeout limits the first handshake at one address while others remain to be tried. If it
// was too short, that address gets the full time afterwards.
const handshakeTimeout = 3 * time.Second

// search looks for an endpoint at which the peer authenticates, and for a way to it. It first tries
// the preferred way everywhere, and then the other ways wherever something has answered. Only TCP
// connections are raced, so the peer never sees a redundant authenticated one.
type search struct {
	dialPlan
	hub    *Hub
	config pki.Config
	limit  time.Duration // of each handshake; 0 for the usual one
	// handshake closes conn if it fails. The peer is then whoever the other end claimed to be.
	handshake func(ctx context.Context, conn net.Conn, config pki.Config) (pki.Peer, error)

	endpoints []*endpoint
	unreached error // why the remaining addresses did not answer
}

// endpoint is an IP address that has accepted a connection, and the attempts that were made there.
type endpoint struct {
	Dialled       // its Conn is nil once it has been used
	left    []way // yet to be tried
	way     way   // the last one tried
	small   bool  // attempts use small segments from now on
	failed  []failure
}

// failure is one attempt that did not lead to the peer.
type failure struct {
	way  way
	node model.NodeID // the node that answered, if one did
	err  error
}

func (s *search) run(ctx context.Context) (*endpoint, error) {
	if found := s.tryEachEndpoint(ctx); found != nil {
		return found, nil
	}
	if found := s.tryOtherWays(ctx); found != nil {
		return found, nil
	}

	var problems []error
	for _, e := range s.endpoints {
		problems = append(problems, failedAt{e.cause(), e.Address})
	}
	if s.unreached != nil {
		problems = append(problems, s.unreached)
	}
	return nil, bestError(problems)
}

// tryEachEndpoint tries the preferred way at every IP address of every address.
func (s *search) tryEachEndpoint(ctx context.Context) *endpoint {
	to := s.to
	to.Addresses, to.SmallSegments = slices.Clone(to.Addresses), s.hub.ways.needSmall(to.Addresses)

	var patience time.Duration
	for len(to.Addresses) > 0 {
		began := time.Now()
		dialled, err := s.dial(ctx, to, patience)
		if err != nil {
			if !errors.Is(err, ErrAllTried) {
				s.unreached = err
			}
			return nil
		}
		// The network works, and this is how long it takes. An address that is silent for much longer
		// must not hold up the other ways to the one that has answered.
		patience = max(patience, time.Since(began)+dialTimeout)

		to.Skip = append(to.Skip, Endpoint{dialled.Address, dialled.IP})
		if !dialled.IP.IsValid() {
			to.Addresses = slices.DeleteFunc(to.Addresses, func(address string) bool { return address == dialled.Address })
		}
		e := s.reach(dialled, to.SmallSegments)
		if s.attempt(ctx, e, hasUntried(to)) {
			return e
		}
	}
	return nil
}

// hasUntried reports whether there is an address at which nothing has been tried.
func hasUntried(to Destination) bool {
	return slices.ContainsFunc(to.Addresses, func(address string) bool {
		return !slices.ContainsFunc(to.Skip, func(e Endpoint) bool { return e.Address == address })
	})
}

// tryOtherWays takes the endpoints in turn, one way at a time, until none has any left.
func (s *search) tryOtherWays(ctx context.Context) *endpoint {
	for more := true; more; {
		more = false
		for _, e := range s.endpoints {
			if len(e.left) == 0 || ctx.Err() != nil {
				continue
			}
			if s.attempt(ctx, e, false) {
				return e
			}
			more = true
		}
	}
	return nil
}

// dial opens a connection within a limit, or within the dialler's own if that is 0.
func (s *search) dial(ctx context.Context, to Destination, limit time.Duration) (Dialled, error) {
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	return s.hub.dialOver(ctx, s.link, to)
}

// reach adds an endpoint that has just accepted a connection.
func (s *search) reach(dialled Dialled, small bool) *endpoint {
	ways := s.hub.ways.order(dialled.Address, waysTo(dialled.Address, s.pathsAt(dialled.Address), s.serverName))
	e := &endpoint{Dialled: dialled, left: ways, small: small}
	s.endpoints = append(s.endpoints, e)
	return e
}

// attempt tries an endpoint's next way, and reports whether the peer has authenticated. With hurry,
// it gives the handshake little time.
func (s *search) attempt(ctx context.Context, e *endpoint, hurry bool) bool {
	w := e.left[0]
	w.small = e.small
	e.way, e.left = w, e.left[1:]

	conn, err := s.connect(ctx, e)
	if err != nil { // it has stopped accepting connections, as a node does when it shuts down
		e.failed, e.left = append(e.failed, failure{way: w, err: notConnected{err}}), nil
		return false
	}
	began := time.Now()
	who, err := s.authenticate(ctx, conn, e, hurry)
	if err == nil {
		return true
	}
	e.failed = append(e.failed, failure{way: w, node: who.Node, err: err})

	timedOut := model.KindOf(err) == model.KindTimeout
	stalled := timedOut || hungUpLate(err, time.Since(began))
	if timedOut && s.stalled != nil {
		s.stalled(err)
	}
	switch {
	case timedOut && hurry: // it may only be slow
		e.left = slices.Insert(e.left, 0, w)
	case stalled && !e.small: // the large packets of a handshake may be getting lost
		e.left, e.small = slices.Insert(e.left, 0, w), true
	case who.Node == s.config.Node && model.KindOf(err) != model.KindUnavailable: // the peer would refuse by any way
		e.left = nil
	}
	return false
}

// hungUpLate reports whether the other end closed the connection after a silence. It has probably waited
// for lost packets too, and its time limit came first.
func hungUpLate(err error, took time.Duration) bool {
	answered := errors.As(err, &webAnswer{})
	return model.KindOf(err) == model.KindUnavailable && !answered && took >= handshakeTimeout
}

// connect returns an endpoint's first connection, and after that a new one.
func (s *search) connect(ctx context.Context, e *endpoint) (net.Conn, error) {
	if conn := e.Conn; conn != nil {
		e.Conn = nil
		return conn, nil
	}
	again, err := s.dial(ctx, Destination{Addresses: []string{e.Address}, Proxy: s.to.Proxy, IP: e.IP, SmallSegments: e.small}, 0)
	return again.Conn, err
}

func (s *search) authenticate(ctx context.Context, conn net.Conn, e *endpoint, hurry bool) (pki.Peer, error) {
	config := s.config
	config.Timeout = s.limit
	if hurry {
		config.Timeout = handshakeTimeout
	}
	if e.way.named {
		config.ServerName = hostName(e.Address)
	}

	if e.way.tunnel {
		server := &webServer{address: e.Address, path: e.way.path + TunnelPath, announced: slices.Contains(s.announced, e.Address+e.way.path)}
		var err error
		if conn, err = openTunnel(ctx, conn, server, cmp.Or(config.Timeout, tunnelTimeout)); err != nil {
			return pki.Peer{}, err
		}
	}
	return s.handshake(ctx, conn, config)
}

// discard closes the first connection if no attempt has used it.
func (e *endpoint) discard() {
	if e.Conn != nil {
		_ = e.Conn.Close()
	}
}

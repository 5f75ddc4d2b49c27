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

// dialSearch looks for an endpoint at which the peer authenticates, and for a connection method
// (way) that works there. It first tries the preferred way everywhere, and then the other ways
// wherever something has answered. Only TCP connections are raced, so the peer never sees a
// redundant authenticated one.
type dialSearch struct {
	dialPlan
	hub     *Hub
	config  pki.Config
	timeout time.Duration // timeout of each handshake; 0 for the default
	// handshake closes conn if it fails, and then returns the identity that the other end claimed.
	handshake func(ctx context.Context, conn net.Conn, config pki.Config) (pki.Peer, error)

	endpoints []*endpoint
	unreached error // why the remaining addresses did not answer
}

// endpoint is an IP address that has accepted a connection, and the attempts that were made there.
type endpoint struct {
	Dialled       // its Conn is nil once it has been used
	untried []way // yet to be tried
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

func (s *dialSearch) run(ctx context.Context) (*endpoint, error) {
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
func (s *dialSearch) tryEachEndpoint(ctx context.Context) *endpoint {
	to := s.to
	to.SmallSegments = s.hub.ways.needSmall(to.Addresses)
	to.Addresses = slices.Clone(to.Addresses)

	var timeout time.Duration
	for len(to.Addresses) > 0 {
		began := time.Now()
		dialled, err := s.dial(ctx, to, timeout)
		if err != nil {
			if !errors.Is(err, ErrAllTried) {
				s.unreached = err
			}
			return nil
		}
		// The network works, and this dial shows its latency. An address that is silent for much
		// longer must not delay trying the other ways at the one that has answered.
		timeout = max(timeout, time.Since(began)+dialTimeout)

		to.Skip = append(to.Skip, Endpoint{dialled.Address, dialled.IP})
		if !dialled.IP.IsValid() {
			to.Addresses = slices.DeleteFunc(to.Addresses, func(address string) bool { return address == dialled.Address })
		}
		e := s.addEndpoint(dialled, to.SmallSegments)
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
func (s *dialSearch) tryOtherWays(ctx context.Context) *endpoint {
	for more := true; more; {
		more = false
		for _, e := range s.endpoints {
			if len(e.untried) == 0 || ctx.Err() != nil {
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
func (s *dialSearch) dial(ctx context.Context, to Destination, limit time.Duration) (Dialled, error) {
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	return s.hub.dialOver(ctx, s.link, to)
}

// addEndpoint adds an endpoint that has just accepted a connection.
func (s *dialSearch) addEndpoint(dialled Dialled, small bool) *endpoint {
	ways := s.hub.ways.order(dialled.Address, waysTo(dialled.Address, s.pathsAt(dialled.Address), s.serverName))
	e := &endpoint{Dialled: dialled, untried: ways, small: small}
	s.endpoints = append(s.endpoints, e)
	return e
}

// attempt tries an endpoint's next way, and reports whether the peer has authenticated. With hurry,
// the handshake gets the short handshakeTimeout.
func (s *dialSearch) attempt(ctx context.Context, e *endpoint, hurry bool) bool {
	w := e.untried[0]
	w.small = e.small
	e.way, e.untried = w, e.untried[1:]

	conn, err := s.connect(ctx, e)
	if err != nil { // it has stopped accepting connections, as a node does when it shuts down
		e.failed = append(e.failed, failure{way: w, err: notConnected{err}})
		e.untried = nil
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
		e.untried = slices.Insert(e.untried, 0, w)
	case stalled && !e.small: // the large packets of a handshake may be getting lost
		e.untried = slices.Insert(e.untried, 0, w)
		e.small = true
	case who.Node == s.config.Node && model.KindOf(err) != model.KindUnavailable: // the peer itself refused, so other ways cannot help
		e.untried = nil
	}
	return false
}

// hungUpLate reports whether the other end closed the connection after a silence. It was probably
// waiting for lost packets too, and its timeout expired first.
func hungUpLate(err error, took time.Duration) bool {
	answered := errors.As(err, &webAnswer{})
	return model.KindOf(err) == model.KindUnavailable && !answered && took >= handshakeTimeout
}

// connect returns an endpoint's first connection, and after that a new one.
func (s *dialSearch) connect(ctx context.Context, e *endpoint) (net.Conn, error) {
	if conn := e.Conn; conn != nil {
		e.Conn = nil
		return conn, nil
	}
	again, err := s.dial(ctx, Destination{Addresses: []string{e.Address}, Proxy: s.to.Proxy, IP: e.IP, SmallSegments: e.small}, 0)
	return again.Conn, err
}

func (s *dialSearch) authenticate(ctx context.Context, conn net.Conn, e *endpoint, hurry bool) (pki.Peer, error) {
	config := s.config
	config.Timeout = s.timeout
	if hurry {
		config.Timeout = handshakeTimeout
	}
	if e.way.sni {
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

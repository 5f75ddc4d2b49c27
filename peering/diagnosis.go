package peering

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"banyan/model"
	"banyan/pki"
	"banyan/proto"
	"banyan/proto/linkv1"
)

// Examiner is a Dialer that can report the result of each step of dialling.
type Examiner interface {
	Examine(ctx context.Context, to Destination) []Reach
}

// Reach is the step-by-step result of trying one address of a destination.
type Reach struct {
	Address    string
	Proxy      string   // proxy used, if any
	Name       string   // host name resolved (the proxy's, if any); empty for an IP address
	Answers    []string // addresses that Name resolved to
	Unresolved error    // why Name did not resolve
	Tries      []Try    // one per address
	Err        error    // proxy or configuration error
	Conn       net.Conn // nil if no connection was made
	// IP is what Conn is connected to.
	IP netip.AddrPort

	Looked bool // a connection was made, and Seen describes who answered
	Seen   pki.Seen
	Wrong  error // why the server that answered is not the expected peer
	// Transport is the way by which the peer answered, as in Status.
	Transport string
}

// answers reports whether the expected peer was found.
func (r Reach) answers() bool { return r.Looked && r.Wrong == nil }

// Try is one connection attempt.
type Try struct {
	To     string
	Err    error
	Silent bool // the attempt timed out
}

// Diagnosis is the result of inspecting a link.
type Diagnosis struct {
	Config LinkConfig
	Status Status
	Peer   *pki.Peer // the connected peer, if any
	Reach  []Reach   // per address, if this node dials and is not connected
	Tried  bool      // the link has just made a connection attempt
	Failed error     // the last connection error
	Theirs *Told     // the peer's view of the link
	Unsaid error     // why the peer's view of the link is unavailable
}

// Told is a peer's own report on a link.
type Told struct {
	*linkv1.InspectResponse
	At   model.Time // when the peer's view arrived, by this node's clock
	Skew time.Duration
}

// probeTimeout limits one handshake of a probe, diagnoseTimeout all that a diagnosis tries, and
// inspectTimeout a request to the peer.
const (
	probeTimeout    = 5 * time.Second
	diagnoseTimeout = 22 * time.Second
	inspectTimeout  = 5 * time.Second
)

// Diagnose reports a link's status, the result of each step of dialling, and the peer's view. It
// does not disturb the link: probes do not present this node's certificate, and the only real
// connection attempt is the link's own next one, brought forward.
func (h *Hub) Diagnose(ctx context.Context, name string) (Diagnosis, bool) {
	h.mu.Lock()
	r := h.links[name]
	h.mu.Unlock()
	if r == nil {
		return Diagnosis{}, false
	}
	l := r.link
	d := Diagnosis{Config: l.cfg, Status: l.statusAsOf(h.now())}
	var work sync.WaitGroup
	if conn := l.activeConn(); conn != nil {
		who := conn.peer
		d.Peer = &who
		d.Theirs, d.Unsaid = l.inspect(ctx)
	} else if l.cfg.Dials && !l.cfg.Refused {
		ctx, cancel := context.WithTimeout(ctx, diagnoseTimeout)
		defer cancel()
		work.Go(func() {
			d.Reach = h.probe(ctx, l.plan(l.addresses()), l.pkiConfig())
			if !slices.ContainsFunc(d.Reach, Reach.answers) {
				time.AfterFunc(time.Second, cancel) // the link's own attempt has a longer timeout, but will fail too
			}
		})
		work.Go(func() { d.Tried = l.retryNow(ctx) })
	}
	work.Wait()
	l.mu.Lock()
	d.Failed = l.problem
	l.mu.Unlock()
	d.Status = l.statusAsOf(h.now())
	return d, true
}

// activeConn returns the connection that carries the link's sessions, or nil.
func (l *link) activeConn() *peerConn {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.shared != nil:
		return l.shared.conn
	case l.current != nil && !closed(l.current):
		return l.current
	}
	return nil
}

// Identify returns the node that a token names, if it answers at one of the token's addresses.
func (h *Hub) Identify(ctx context.Context, token pki.Token, proxy Proxy) (pki.Peer, bool) {
	config := h.pkiConfig(pki.ProtocolJoin)
	config.Node = token.Node
	found := slices.DeleteFunc(h.probe(ctx, planFor(token, proxy), config), func(r Reach) bool { return !r.answers() })
	return append(found, Reach{})[0].Seen.Peer, len(found) > 0
}

// probe checks who answers at each address of a plan.
func (h *Hub) probe(ctx context.Context, plan dialPlan, config pki.Config) []Reach {
	plan.link = "" // no injected faults, and not the link's traffic

	var found []Reach
	if examiner, can := h.cfg.Dial.(Examiner); can {
		found = examiner.Examine(ctx, plan.to)
	} else {
		for _, address := range plan.to.Addresses {
			dialled, err := h.cfg.Dial.Dial(ctx, Destination{Addresses: []string{address}, Proxy: plan.to.Proxy})
			found = append(found, Reach{Address: address, Conn: dialled.Conn, Tries: []Try{{To: address, Err: err}}})
		}
	}

	var work sync.WaitGroup
	for i := range found {
		if r := &found[i]; r.Conn != nil {
			work.Go(func() { h.identifyPeer(ctx, r, plan, config) })
		}
	}
	work.Wait()
	return found
}

// identifyPeer tries each connection method at the address in r, without authenticating this node.
func (h *Hub) identifyPeer(ctx context.Context, r *Reach, plan dialPlan, config pki.Config) {
	s := dialSearch{hub: h, dialPlan: plan, config: config, timeout: probeTimeout}
	s.handshake = func(ctx context.Context, conn net.Conn, config pki.Config) (pki.Peer, error) {
		seen, err := pki.Glance(ctx, conn, config)
		if len(seen.Certificates) > 0 {
			r.Seen = seen
		}
		return seen.Peer, err
	}

	e := s.addEndpoint(Dialled{Conn: r.Conn, Address: r.Address, IP: r.IP}, false)
	r.Conn, r.Looked = nil, true
	if s.tryOtherWays(ctx) != nil {
		r.Address = plan.configured(r.Address, e.way)
		r.Transport = e.way.transport()
	} else {
		r.Wrong = e.cause()
	}
	e.discard()
}

// retryNow cuts the link's reconnect backoff short and waits for the result of the attempt.
func (l *link) retryNow(ctx context.Context) bool {
	l.mu.Lock()
	before := l.failures
	l.mu.Unlock()
	signal(l.skipBackoff)
	ticker := time.NewTicker(tickTime)
	defer ticker.Stop()
	for {
		l.mu.Lock()
		connected := l.status.State == StateUp || l.status.State == StateIdle || l.status.State == StatePartial
		done := l.failures != before || connected
		l.mu.Unlock()
		if done {
			return true
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return false
		}
	}
}

// inspect returns the peer's view of the link. A provider is asked now. A consumer cannot be asked,
// so its last report is returned.
func (l *link) inspect(ctx context.Context) (*Told, error) {
	l.mu.Lock()
	sc := l.shared
	report := l.consumerReport
	l.mu.Unlock()
	if l.cfg.Role == pki.RoleProvider {
		if report == nil {
			return nil, errors.New("it has not sent a report")
		}
		return report, nil
	}
	if sc == nil {
		return nil, errors.New("it is not connected")
	}
	ctx, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()
	began := l.hub.clock()
	response, err := sc.client.Inspect(ctx, &linkv1.InspectRequest{Consumer: l.ownReport()})
	if err != nil {
		return nil, proto.FromStatus(err)
	}
	return l.sanitizeReport(response, began), nil
}

// sanitizeReport makes the peer's report safe to display, and works out the clock skew.
func (l *link) sanitizeReport(m *linkv1.InspectResponse, asked model.Time) *Told {
	now := l.hub.clock()
	for _, text := range []*string{&m.Software, &m.Name, &m.State, &m.LastProblem, &m.Address, &m.Rehearsal} {
		*text = pki.Printable(*text, maxReason)
	}
	m.Exports = m.Exports[:min(len(m.Exports), maxFeeds)]
	for _, e := range m.Exports {
		e.Name = pki.Printable(e.Name, maxReason)
		e.Problem = pki.Printable(e.Problem, maxReason)
	}
	return &Told{InspectResponse: m, At: now, Skew: time.Duration(m.Clock - int64(asked) - int64(now-asked)/2)}
}

// ownReport returns this node's report on the link for the peer. It gives only the kind of the last
// error, to keep this node's dial addresses and proxies private.
func (l *link) ownReport() *linkv1.InspectResponse {
	l.mu.Lock()
	status, problem := l.status, l.problem
	l.mu.Unlock()
	m := &linkv1.InspectResponse{
		Version: protocolVersion, Software: l.hub.cfg.Software, Name: l.hub.cfg.Self.Name, Clock: int64(l.hub.clock()), State: string(status.State),
		Since: int64(status.Since), LastProblemAt: int64(status.Failed), LastProblem: publicProblem(problem), Learned: l.ownUptake(),
	}
	if conn := l.activeConn(); conn != nil && !l.cfg.Dials {
		m.Address = conn.peer.Address
	}
	if certificate := l.hub.cfg.Certificate(); certificate != nil && certificate.Leaf != nil {
		m.LeafFrom, m.LeafUntil = certificate.Leaf.NotBefore.UnixNano(), certificate.Leaf.NotAfter.UnixNano()
	}
	if l.hub.cfg.Inspect != nil {
		l.hub.cfg.Inspect(l.cfg.Name, m)
	}
	return m
}

// publicProblem reduces an error to what the peer may know: a refusal reason or an error kind.
func publicProblem(err error) string {
	if reason, refused := pki.RefusalOf(err); refused {
		return "refused: " + reason.String()
	}
	if err == nil {
		return ""
	}
	return model.KindOf(err).String()
}

// sendReport sends this node's report to the provider, on connecting and whenever it changes.
func (sc *sharedConn) sendReport() {
	ctx, cancel := context.WithTimeout(sc.ctx, inspectTimeout)
	defer cancel()
	_, _ = sc.exchangeReports(ctx, sc.link.announce.Swap(false), false) // best effort: AskUptake and the next connection repeat it
}

// Tell sends an updated report on the link to its provider.
func (h *Hub) Tell(name string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if r := h.links[name]; r != nil {
		signal(r.link.reportDue)
	}
}

// Inspect returns this node's report on the link to a consumer, and stores the consumer's.
func (h *Hub) Inspect(ctx context.Context, request *linkv1.InspectRequest) (*linkv1.InspectResponse, error) {
	l, _, err := h.caller(ctx)
	if err != nil {
		return nil, proto.Status(err)
	}
	if received := request.GetConsumer(); received != nil {
		sanitized := l.sanitizeReport(received, h.clock())
		l.mu.Lock()
		l.consumerReport = sanitized
		l.mu.Unlock()
		l.noteSoftware(received.GetSoftware())
		if received.GetState() == restartState {
			l.expectRestart()
		}
		l.receiveUptake(ctx, received)
	}
	report := l.ownReport()
	if request.GetCheckAddresses() {
		l.checkAddresses(ctx, report.GetLearned())
	}
	return report, nil
}

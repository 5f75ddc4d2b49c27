package ping

import (
	"context"
	cryptorand "crypto/rand"
	"errors"
	"math/rand/v2"
	"net/netip"
	"sync"
	"time"

	"banyan/internal/backoff"
)

// pool is the state that all pings of a node share: one socket per address family, open while any
// device needs it, the outstanding probes, and the rate limiter.
type pool struct {
	limiter rateLimiter

	mu      sync.Mutex       // guards the fields below, and the probes
	sockets [2]*sharedSocket // IPv4 and IPv6
	probes  map[key]*probe
	seq     uint16
	tokens  *rand.ChaCha8
	foreign uint64 // messages that matched no probe
}

// sharedSocket is a reference-counted socket.
type sharedSocket struct {
	socket *socket
	buf    []byte // holds one packet
	users  int
	ended  chan struct{} // closed when its reader has ended
}

// key identifies a probe by the fields that every reply has.
type key struct {
	target netip.Addr // the address, without its IPv6 zone
	seq    uint16
}

// probe is one echo request. It stays in the pool until its device's next round, so that late and
// duplicate replies are counted.
type probe struct {
	key       key
	echo      echo
	sent      time.Time
	round     *round
	done      bool // answered, or reported undeliverable
	answered  bool // a reply arrived
	waitEnded bool // the wait for a reply has ended
	late      bool // a reply arrived after the wait had ended
	rtt       time.Duration
	hops      int
	reason    string // the ICMP error, and who sent it

	undecided bool // neither lost nor received, because the poll timed out
}

// Send rate of all devices together. A small router answers it without drops, and a burst fits in
// the socket buffers.
const (
	sendRate  = 10_000 // probes per second
	sendBurst = 64
)

func newPool() *pool {
	var seed [32]byte
	_, _ = cryptorand.Read(seed[:]) // it never fails
	p := &pool{limiter: rateLimiter{every: time.Second / sendRate, burst: sendBurst}, probes: map[key]*probe{}, tokens: rand.NewChaCha8(seed)}
	p.seq = uint16(p.tokens.Uint64())
	return p
}

func slot(ipv6 bool) int {
	if ipv6 {
		return 1
	}
	return 0
}

// acquire opens the socket of a family or shares it; each call is followed by one release.
func (p *pool) acquire(ipv6 bool) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.sockets[slot(ipv6)]
	if s == nil {
		opened, err := openSocket(ipv6, uint16(p.tokens.Uint64()))
		if err != nil {
			return err
		}
		s = &sharedSocket{socket: opened, buf: make([]byte, 64<<10), ended: make(chan struct{})}
		p.sockets[slot(ipv6)] = s
		go p.read(s)
	}
	s.users++
	return nil
}

// release drops a reference. The last one closes the socket and waits for its reader.
func (p *pool) release(ipv6 bool) error {
	p.mu.Lock()
	s := p.sockets[slot(ipv6)]
	s.users--
	if s.users > 0 {
		p.mu.Unlock()
		return nil
	}
	p.sockets[slot(ipv6)] = nil
	p.mu.Unlock()
	err := s.socket.close()
	<-s.ended
	return err
}

// read dispatches incoming packets until the socket is closed.
func (p *pool) read(s *sharedSocket) {
	defer close(s.ended)
	var err error
	step := func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		err = p.drain(s)
		return !errors.Is(err, errEmpty)
	}
	for s.socket.watch(step) == nil {
		if err != nil {
			time.Sleep(10 * time.Millisecond) // avoid a busy loop on a persistent error
		}
	}
}

var errEmpty = errors.New("no packet waits")

// maxDrained is more than the socket's buffer holds, and keeps a flood from holding mu for ever.
const maxDrained = 1 << 15

// drain dispatches the packets that have arrived. The caller holds mu: a reader that took it for each
// packet would wait behind thousands of senders each time.
func (p *pool) drain(s *sharedSocket) error {
	for range maxDrained {
		in, err := s.socket.receive(s.buf)
		if err != nil {
			return err
		}
		p.dispatch(s.socket.ipv6, s.socket.id, in)
	}
	return nil
}

// launch sends one probe of a round. It waits for the rate limiter, and retries while the send
// buffer is full, until ctx ends.
func (p *pool) launch(ctx context.Context, r *round) error {
	if err := p.limiter.wait(ctx); err != nil {
		return err
	}
	for {
		err := p.send(r)
		if !errors.Is(err, errFull) {
			return err
		}
		if err := sleep(ctx, 5*time.Millisecond); err != nil {
			return err
		}
	}
}

// send sends a probe without blocking. It holds mu throughout: with thousands of devices, a
// timestamp taken before the lock would add the wait for it to the round trip.
func (p *pool) send(r *round) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.sockets[slot(r.ipv6)]
	pr := &probe{round: r, key: p.freeKey(r.target.WithZone(""))}
	pr.echo = echo{id: s.socket.id, seq: pr.key.seq, hasToken: true}
	_, _ = p.tokens.Read(pr.echo.token[:])
	message := request(r.ipv6, pr.echo, r.size)
	pr.sent = time.Now()
	if err := s.socket.send(r.target, message); err != nil {
		return err
	}
	p.probes[pr.key] = pr
	r.probes = append(r.probes, pr)
	return nil
}

// freeKey is a sequence number that no probe to this target uses. The caller holds mu.
func (p *pool) freeKey(target netip.Addr) key {
	for {
		p.seq++
		k := key{target, p.seq}
		if p.probes[k] == nil {
			return k
		}
	}
}

// forget takes the probes of a round out of the pool.
func (p *pool) forget(r *round) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, pr := range r.probes {
		delete(p.probes, pr.key)
	}
}

// dispatch matches a packet to its probe. Identifier, sequence number, address and token must all
// match, because other programs ping too and anyone can forge packets. An ICMP error that quotes
// too little to include the token must match the rest. The caller holds mu.
func (p *pool) dispatch(ipv6 bool, id uint16, in packet) {
	m, ok := message{}, false
	switch {
	case in.report != "" && len(in.data) >= echoHeader:
		m = message{echo: readEcho(in.data), target: in.from, reason: in.report}
		ok = true
		in.from = in.reporter
	case in.report == "":
		m, ok = decode(ipv6, in.data)
	}
	if !ok {
		return
	}
	target := m.target
	if m.reply {
		target = in.from
	}
	pr := p.probes[key{target.WithZone(""), m.echo.seq}]
	expected := pr != nil && m.echo.id == id
	if !expected || m.echo.hasToken && m.echo.token != pr.echo.token {
		p.foreign++
		return
	}
	pr.record(m, in)
}

// record records a reply or an ICMP error. The caller holds the pool's mu.
func (o *probe) record(m message, in packet) {
	r := o.round
	switch {
	case !m.reply && (o.done || o.waitEnded):
		return
	case !m.reply:
		o.done, o.reason = true, m.reason
		if in.from.IsValid() {
			o.reason += ", says " + in.from.String()
		}
	case o.answered:
		r.counters.duplicates++
		return
	case o.waitEnded:
		o.answered, o.late = true, true
		r.counters.late++
		return
	default: // a reply, which overrides an earlier ICMP error
		o.done = true
		o.answered = true
		o.hops = in.hops
		o.rtt = max(0, in.at.Sub(o.sent))
	}
	select {
	case r.changed <- struct{}{}:
	default:
	}
}

// rateLimiter allows one send per interval, with a burst allowance.
type rateLimiter struct {
	every time.Duration
	burst int

	mu   sync.Mutex // guards next
	next time.Time  // when the next probe may be sent
}

func (p *rateLimiter) wait(ctx context.Context) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	p.mu.Lock()
	now := time.Now()
	if earliest := now.Add(-time.Duration(p.burst) * p.every); p.next.Before(earliest) {
		p.next = earliest
	}
	at := p.next
	p.next = at.Add(p.every)
	p.mu.Unlock()
	return sleep(ctx, at.Sub(now))
}

// sleep waits for d, or until ctx ends.
func sleep(ctx context.Context, d time.Duration) error {
	if d > 0 {
		backoff.Sleep(ctx, d)
	}
	return ctx.Err()
}

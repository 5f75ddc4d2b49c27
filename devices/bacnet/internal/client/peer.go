package client

import (
	"context"
	"math/rand/v2"
	"time"

	"banyan/internal/bacnet/wire"
)

// answer is a packet for the request that is under way, or a router's refusal to deliver that.
type answer struct {
	wire.APDU
	Arrival
	err error
}

// peer is an address that the socket talks to, one request at a time.
type peer struct {
	turn    Lock
	answers chan answer
	users   int // guarded by the socket's mu

	// These belong to the request whose turn it is.
	invoke, service byte
	expected        time.Time // until when the answer to the last request may still come
	heard           bool      // it has ever answered, so its invoke IDs must not start over
	silent          bool      // the last request got no answer

	registered   time.Time // when the node last tried to register with this BBMD
	registration error
}

func (p *peer) offer(a answer) {
	select {
	case p.answers <- a:
	default:
	}
}

func (s *Socket) deliver(from Address, a answer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.peers[from]; p != nil {
		p.offer(a)
		return
	}

	// Some devices answer from another port. That is unambiguous while only one at their address is asked.
	var asked []*peer
	for at, p := range s.peers {
		if p.users > 0 && at.IP.Addr() == from.IP.Addr() && at.Station == from.Station {
			asked = append(asked, p)
		}
	}
	if len(asked) == 1 {
		asked[0].offer(a)
	}
}

func (s *Socket) knows(at Address) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.peers[at] != nil
}

// withPeer runs an exchange when it is its turn.
func (s *Socket) withPeer(ctx context.Context, at Address, exchange func(*peer) error) error {
	s.mu.Lock()
	p := s.peers[at]
	if p == nil {
		p = &peer{turn: NewLock(), answers: make(chan answer, 16), invoke: byte(rand.Uint32())}
		s.peers[at] = p
	}
	p.users++
	s.mu.Unlock()

	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		p.users--
		if p.users == 0 && !p.heard {
			delete(s.peers, at)
		}
	}()

	if err := p.turn.Take(ctx); err != nil {
		return err
	}
	defer p.turn.Free()
	return exchange(p)
}

// discard drops the answers that came too late for earlier requests.
func (p *peer) discard() {
	for range len(p.answers) {
		<-p.answers
	}
}

// Lock is a fair mutex that a caller can stop waiting for.
type Lock chan struct{}

// NewLock returns a free lock.
func NewLock() Lock { return make(Lock, 1) }

// Take takes the lock, unless ctx ends first.
func (l Lock) Take(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	select {
	case l <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Free releases it.
func (l Lock) Free() { <-l }

package client

import (
	"context"
	"math/rand/v2"
	"time"

	"banyan/internal/bacnet/wire"
)

// answer is a reply to the request in flight, or a router's refusal to deliver that request.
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

	// Only the request that holds turn uses these.
	invoke, service byte
	answerDeadline  time.Time // until when the answer to the last request may still come
	hasAnswered     bool      // it has ever answered, so its invoke IDs must not start over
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

// deliver passes an answer to the peer that it comes from.
func (s *Socket) deliver(from Address, a answer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.peers[from]; p != nil {
		p.offer(a)
		return
	}

	// Some devices answer from another port. That is unambiguous as long as only one peer at their IP
	// address has a request in flight.
	var asked []*peer
	for address, p := range s.peers {
		if p.users > 0 && address.IP.Addr() == from.IP.Addr() && address.Station == from.Station {
			asked = append(asked, p)
		}
	}
	if len(asked) == 1 {
		asked[0].offer(a)
	}
}

func (s *Socket) knows(address Address) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.peers[address] != nil
}

// withPeer runs an exchange with a peer, after the exchanges that are already waiting for it.
func (s *Socket) withPeer(ctx context.Context, address Address, exchange func(*peer) error) error {
	s.mu.Lock()
	p := s.peers[address]
	if p == nil {
		p = &peer{turn: NewLock(), answers: make(chan answer, 16), invoke: byte(rand.Uint32())}
		s.peers[address] = p
	}
	p.users++
	s.mu.Unlock()

	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		p.users--
		if p.users == 0 && !p.hasAnswered {
			delete(s.peers, address)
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

// Free releases the lock.
func (l Lock) Free() { <-l }

package client

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"banyan/internal/bacnet/wire"
)

// RegistrationLife is how long a BBMD forwards broadcasts to the node after Register.
const RegistrationLife = 5 * time.Minute

// portAt returns the key of a BBMD or router among the peers. It differs from the key of the device at
// the same address.
func portAt(ip netip.AddrPort) Address { return Address{ip, wire.Station{Network: wire.AllNetworks}} }

// Register registers the socket as a foreign device. If that was tried less than fresh ago, it returns
// the result of that attempt.
func (s *Socket) Register(ctx context.Context, bbmd netip.AddrPort, timeout, fresh time.Duration) error {
	return s.withPeer(ctx, portAt(bbmd), func(p *peer) error {
		if time.Since(p.registered) < fresh {
			return p.registration
		}

		life := binary.BigEndian.AppendUint16(nil, uint16(RegistrationLife/time.Second))
		result, err := s.ask(ctx, p, bbmd, wire.Frame{Function: wire.LinkRegister, Payload: life}, wire.LinkResult, timeout)
		if err == nil && string(result) != "\x00\x00" {
			err = errors.New("it does not accept foreign devices, or its table is full")
		}
		if err != nil {
			err = fmt.Errorf("the BBMD at %s: %w", bbmd, err)
		}

		if ctx.Err() == nil {
			p.hasAnswered = true // so that the peer, with the result, is not deleted
			p.registered = time.Now()
			p.registration = err
		}
		return err
	})
}

// NetworkNumber asks a router for the number of its IP network. It returns 0 if no answer arrives.
func (s *Socket) NetworkNumber(ctx context.Context, router netip.AddrPort, timeout time.Duration) (number uint16) {
	_ = s.withPeer(ctx, portAt(router), func(p *peer) error {
		question := wire.Frame{Function: wire.LinkUnicast, Network: true, Payload: []byte{wire.WhatIsNetworkNumber}}
		body, err := s.ask(ctx, p, router, question, wire.NetworkNumberIs, timeout)
		if err == nil {
			number = binary.BigEndian.Uint16(body)
		}
		return err
	})
	return number
}

// ask repeats a frame until a message of a type answers it.
func (s *Socket) ask(ctx context.Context, p *peer, to netip.AddrPort, f wire.Frame, answerType byte, timeout time.Duration) ([]byte, error) {
	p.discard()
	for range attempts {
		if err := s.send(to, f); err != nil {
			return nil, err
		}
		if got, err := p.await(ctx, wire.APDU{Service: answerType}, time.Now().Add(timeout/attempts)); !errors.Is(err, ErrSilent) {
			return got.Body, err
		}
	}
	return nil, ErrSilent
}

// networkMessage passes on a network number, and fails the requests to a network that its router does not know.
func (s *Socket) networkMessage(router netip.AddrPort, message []byte) {
	if len(message) == 4 && message[0] == wire.NetworkNumberIs {
		s.deliver(portAt(router), answer{APDU: wire.APDU{Service: wire.NetworkNumberIs, Body: message[1:]}})
	}

	const unknownNetwork = 1
	if len(message) != 4 || message[0] != wire.RejectToNetwork || message[1] != unknownNetwork {
		return
	}
	network := binary.BigEndian.Uint16(message[2:])
	err := fmt.Errorf("%w: the router does not know network %d", ErrUnreachable, network)

	s.mu.Lock()
	defer s.mu.Unlock()
	for address, p := range s.peers {
		if address.IP == router && address.Network == network {
			p.offer(answer{err: err})
		}
	}
}

package snmptrap

import (
	"crypto/subtle"
	"math"
	"time"
)

const (
	window   = 150     // maximum age of a message in seconds: RFC 3414, section 2.2.3
	maxPeers = 100_000 // engines whose keys and clocks are cached
)

// user is an SNMPv3 user. Its protocols fix the security level that its messages must have.
type user struct {
	name         string
	auth         *authProtocol
	priv         *privProtocol
	authPassword []byte
	privPassword []byte
	authMaster   []byte // derived from the passwords on first use
	privMaster   []byte
}

// level returns the flags that the user's messages must have.
func (u *user) level() byte {
	switch {
	case u.priv != nil:
		return flagAuth | flagPriv
	case u.auth != nil:
		return flagAuth
	}
	return 0
}

// peer is a user at one engine, with the localized keys and that engine's time.
type peer struct {
	user             *user
	authKey, privKey []byte
	boots, time      int64     // the latest engine boots and engine time received
	at               time.Time // when they were received
}

type peerKey struct {
	user   *user
	engine string
}

// peerOf returns the user's state for an engine. It is cached only after a message was
// authenticated, because anyone can invent unlimited engine IDs.
func (e *engine) peerOf(u *user, engine []byte) *peer {
	if p := e.peers[peerKey{u, string(engine)}]; p != nil {
		return p
	}
	p := &peer{user: u}
	if u.auth != nil {
		if u.authMaster == nil {
			u.authMaster = u.auth.masterKey(u.authPassword)
		}
		p.authKey = u.auth.localize(u.authMaster, engine)
	}
	return p
}

// cachePeer caches a peer. If the cache is full, it evicts an arbitrary one.
func (e *engine) cachePeer(p *peer, engine []byte) {
	key := peerKey{p.user, string(engine)}
	if _, there := e.peers[key]; !there && len(e.peers) >= maxPeers {
		for some := range e.peers {
			delete(e.peers, some)
			break
		}
	}
	e.peers[key] = p
}

// authentic verifies a message's MAC. mac points into datagram, and is zeroed while that is hashed.
func (p *peer) authentic(datagram, mac []byte) bool {
	if len(mac) != p.user.auth.mac {
		return false
	}
	var received [64]byte
	n := copy(received[:], mac)
	clear(mac)
	want := p.user.auth.sign(p.authKey, datagram)
	copy(mac, received[:n])
	return subtle.ConstantTimeCompare(want, received[:n]) == 1
}

// timely reports whether an authenticated message from an authoritative engine is within the time
// window, and updates our copy of its clock: RFC 3414, section 3.2, 7b. This rejects messages that
// are replayed later.
func (p *peer) timely(boots, seconds int64, now time.Time) bool {
	newer := boots > p.boots || boots == p.boots && seconds > p.time
	if newer || p.at.IsZero() {
		p.boots, p.time, p.at = boots, seconds, now
	}
	estimated := p.time + int64(now.Sub(p.at)/time.Second)
	return p.boots != math.MaxInt32 && boots == p.boots && seconds >= estimated-window
}

// decrypt returns a message's scoped PDU, in a new buffer if it was encrypted.
func (p *peer) decrypt(s *v3Header) (plain []byte, ok bool) {
	if p.user.priv == nil {
		return s.scoped, true
	}
	secret, _, ok := nextOf(tagOctets, s.scoped)
	if !ok {
		return nil, false
	}
	return p.user.priv.decrypt(p.key(s.engine), uint32(s.boots), uint32(s.time), s.salt, secret)
}

// key returns the user's encryption key for the peer's engine. Cisco's key extension takes a
// millisecond, so it is derived only for authenticated messages.
func (p *peer) key(engine []byte) []byte {
	u := p.user
	if p.privKey == nil {
		if u.privMaster == nil {
			u.privMaster = u.auth.masterKey(u.privPassword)
		}
		p.privKey = u.priv.localize(u.auth, u.privMaster, engine)
	}
	return p.privKey
}

package snmptrap

import (
	"crypto/subtle"
	"math"
	"time"
)

const (
	window   = 150     // seconds that a message may be old: RFC 3414, section 2.2.3
	maxPeers = 100_000 // engines whose keys and clocks are kept
)

// user is who may send messages of version 3, and at which level they have to be: authenticated and encrypted, neither, or the first only.
type user struct {
	name         string
	auth         *authProtocol
	priv         *privProtocol
	authPassword []byte
	privPassword []byte
	authMaster   []byte // made of the passwords when they are needed first
	privMaster   []byte
}

// level is the flags that the user's messages have to have.
func (u *user) level() byte {
	switch {
	case u.priv != nil:
		return flagAuth | flagPriv
	case u.auth != nil:
		return flagAuth
	}
	return 0
}

// peer is a user at one engine: his keys there, and how late it is there.
type peer struct {
	user             *user
	authKey, privKey []byte
	boots, time      int64     // latest that came
	at               time.Time // when it did
}

type peerKey struct {
	user   *user
	engine string
}

// peerOf is the user at an engine. It is kept only once a message was authentic: foreigners can make up engines without end.
func (e *engine) peerOf(u *user, engine []byte) *peer {
	if p := e.peers[peerKey{u, string(engine)}]; p != nil {
		return p
	}
	p := &peer{user: u}
	if u.auth != nil {
		if u.authMaster == nil {
			u.authMaster = u.auth.master(u.authPassword)
		}
		p.authKey = u.auth.local(u.authMaster, engine)
	}
	return p
}

func (e *engine) keep(p *peer, engine []byte) {
	key := peerKey{p.user, string(engine)}
	if _, there := e.peers[key]; !there && len(e.peers) >= maxPeers {
		for some := range e.peers {
			delete(e.peers, some)
			break
		}
	}
	e.peers[key] = p
}

// authentic checks a message's MAC, which lies in the datagram's bytes and is zero while the datagram is hashed.
func (p *peer) authentic(datagram, mac []byte) bool {
	if len(mac) != p.user.auth.mac {
		return false
	}
	var came [64]byte
	n := copy(came[:], mac)
	clear(mac)
	want := p.user.auth.sign(p.authKey, datagram)
	copy(mac, came[:n])
	return subtle.ConstantTimeCompare(want, came[:n]) == 1
}

// timely says whether an authentic message of an engine that has its own clock is a new one, and sets our notion of that clock by it: RFC 3414,
// section 3.2, 7b. What was recorded on the line and is sent again later is not.
func (p *peer) timely(boots, seconds int64, now time.Time) bool {
	if boots > p.boots || boots == p.boots && seconds > p.time || p.at.IsZero() {
		p.boots, p.time, p.at = boots, seconds, now
	}
	there := p.time + int64(now.Sub(p.at)/time.Second)
	return p.boots != math.MaxInt32 && boots == p.boots && seconds >= there-window
}

// decrypt is the scoped PDU of a message, in memory of its own where it was encrypted.
func (p *peer) decrypt(s *secured) (plain []byte, ok bool) {
	if p.user.priv == nil {
		return s.scoped, true
	}
	secret, _, ok := nextOf(tagOctets, s.scoped)
	if !ok {
		return nil, false
	}
	return p.user.priv.decrypt(p.key(s.engine), uint32(s.boots), uint32(s.time), s.salt, secret)
}

// key is the user's key for encrypting at the peer's engine. Making one of Cisco's takes a millisecond, so that it is made for authentic messages only.
func (p *peer) key(engine []byte) []byte {
	u := p.user
	if p.privKey == nil {
		if u.privMaster == nil {
			u.privMaster = u.auth.master(u.privPassword)
		}
		p.privKey = u.priv.local(u.auth, u.privMaster, engine)
	}
	return p.privKey
}

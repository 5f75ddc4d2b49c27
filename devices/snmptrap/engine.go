package snmptrap

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"os"
	"time"
)

// engine is the device's SNMP engine (RFC 3414). It is authoritative for SNMPv3 informs, whose
// senders first discover its ID and time. It is not safe for concurrent use.
type engine struct {
	id    []byte
	users map[string][]*user
	peers map[peerKey]*peer
	began time.Time
	now   func() time.Time
	salt  uint64
	stats [statsCount]uint32
}

// The usmStats counters of RFC 3414 that reports carry, by the second-to-last arc of their OID.
const (
	unsupportedLevel = iota + 1
	notInWindow
	unknownUser
	unknownEngine
	wrongDigest
	undecipherable
	statsCount // the size of an array that is indexed by them
)

var usmStats = encodeOID([]uint32{1, 3, 6, 1, 6, 3, 15, 1, 1})

// refusals explain each counter to users.
var refusals = [statsCount]string{
	unsupportedLevel: "its security level does not match its user's",
	notInWindow:      "it is outside the time window, or its engine restarted without increasing engine boots",
	unknownUser:      "its user is unknown",
	unknownEngine:    "it is for another engine",
	wrongDigest:      "it is not authentic: the password or the protocol is wrong",
	undecipherable:   "it cannot be decrypted: the password or the protocol is wrong",
}

func newEngine(id []byte, users map[string][]*user) *engine {
	e := &engine{id: id, users: users, peers: map[peerKey]*peer{}, began: time.Now(), now: time.Now}
	var seed [8]byte
	_, _ = rand.Read(seed[:]) // it never fails
	e.salt = binary.BigEndian.Uint64(seed[:])
	return e
}

// engineID derives a default engine ID, which is stable for this host name and listen address. RFC
// 3411, section 5, gives the format.
func engineID(listen string) []byte {
	host, _ := os.Hostname() // on failure, only the address is used
	sum := sha256.Sum256([]byte("snmptrap\x00" + host + "\x00" + listen))
	return append([]byte{0x80, 0, 0, 0, 5}, sum[:12]...)
}

// clock returns snmpEngineBoots and snmpEngineTime. Boots must increase with every start; using the
// start time in seconds since 2020 achieves that without storing anything.
func (e *engine) clock() (boots, seconds uint32) {
	zero := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	return uint32(max(e.began.Sub(zero)/time.Second, 1)), uint32(e.now().Sub(e.began) / time.Second)
}

// opened is an SNMPv3 message that was accepted.
type opened struct {
	peer *peer
	scopedPDU
}

// open authenticates and decrypts a message as in RFC 3414, section 3.2. If it is refused, problem
// is the usmStats counter for the reason.
func (e *engine) open(datagram []byte, s *v3Header) (o opened, problem int) {
	if len(s.engine) < 5 || len(s.engine) > 32 {
		return o, unknownEngine
	}
	users := e.users[string(s.user)]
	if users == nil {
		return o, unknownUser
	}
	if s.flags&(flagAuth|flagPriv) != users[0].level() {
		return o, unsupportedLevel
	}
	// Among users with the same name, try first those already seen with this engine.
	problem = wrongDigest
	for _, known := range [...]bool{true, false} {
		for _, u := range users {
			firstRound := len(users) == 1 || e.peers[peerKey{u, string(s.engine)}] != nil
			if firstRound != known {
				continue
			}
			switch tried, why := e.openAs(u, datagram, s); why {
			case wrongDigest:
			case undecipherable:
				problem = why
			default:
				return tried, why
			}
		}
	}
	return o, problem
}

// openAs is like open, with the passwords of one user.
func (e *engine) openAs(u *user, datagram []byte, s *v3Header) (o opened, problem int) {
	ours := string(s.engine) == string(e.id)
	o.peer = e.peerOf(u, s.engine)
	if u.auth != nil {
		if !o.peer.authentic(datagram, s.mac) {
			return o, wrongDigest
		}
		e.cachePeer(o.peer, s.engine)
		var timely bool
		if ours {
			timely = e.inWindow(s)
		} else {
			timely = o.peer.timely(s.boots, s.time, e.now())
		}
		if !timely {
			return o, notInWindow
		}
	}
	plain, ok := o.peer.decrypt(s)
	if ok {
		o.scopedPDU, ok = readScoped(plain)
	}
	if !ok {
		return o, undecipherable
	}
	return o, 0
}

// inWindow reports whether a message for our engine is within the time window.
func (e *engine) inWindow(s *v3Header) bool {
	boots, seconds := e.clock()
	off := s.time - int64(seconds)
	return s.boots == int64(boots) && off >= -window && off <= window
}

// report builds a Report PDU with the problem and our engine ID and time. Only a time window report
// is signed, because only then has the user been authenticated.
func (e *engine) report(s *v3Header, p *peer, problem int) []byte {
	e.stats[problem]++
	name := append(append([]byte(nil), usmStats...), byte(problem), 0)
	variable := element(tagSequence, element(tagOID, name), number(tagCounter32, e.stats[problem]))
	pdu := element(tagReport, number(tagInteger, 0), number(tagInteger, 0), number(tagInteger, 0), element(tagSequence, variable))
	scoped := element(tagSequence, element(tagOctets, e.id), element(tagOctets), pdu)
	if problem != notInWindow {
		p = &peer{user: &user{name: string(s.user)}}
	}
	return e.encodeMessage(s.id, p, p.user.level()&flagAuth, scoped)
}

// respond builds the response to an inform, which echoes its varbinds.
func (e *engine) respond(s *v3Header, o *opened, pdu []byte) []byte {
	scoped := element(tagSequence, element(tagOctets, o.engine), element(tagOctets, o.context), element(tagResponse, pdu))
	return e.encodeMessage(s.id, o.peer, o.peer.user.level(), scoped)
}

// encodeMessage encodes a message from this engine, with the keys of user p.
func (e *engine) encodeMessage(id uint32, p *peer, flags byte, scoped []byte) []byte {
	const maxMessageSize = 65507 // maximum UDP payload
	boots, seconds := e.clock()
	var salt, mac []byte
	if flags&flagPriv != 0 {
		e.salt++
		salt = binary.BigEndian.AppendUint64(nil, e.salt)
		scoped = element(tagOctets, p.user.priv.encrypt(p.key(e.id), boots, seconds, salt, scoped))
	}
	if flags&flagAuth != 0 {
		mac = make([]byte, p.user.auth.mac)
	}
	salt = element(tagOctets, salt)
	parameters := element(tagSequence, element(tagOctets, e.id), number(tagInteger, boots), number(tagInteger, seconds),
		element(tagOctets, []byte(p.user.name)), element(tagOctets, mac), salt)
	global := element(tagSequence, number(tagInteger, id), number(tagInteger, maxMessageSize), element(tagOctets, []byte{flags}), number(tagInteger, securityModelUser))
	message := element(tagSequence, number(tagInteger, version3), global, element(tagOctets, parameters), scoped)
	if len(mac) > 0 {
		at := len(message) - len(scoped) - len(salt) - len(mac)
		copy(message[at:], p.user.auth.sign(p.authKey, message))
	}
	return message
}

package sessions

import (
	"fmt"
	"hash/maphash"
	"iter"
	"maps"
	"strings"
	"time"

	"banyan/server/internal/serving/broker/packet"
)

// Key names a session. Client IDs of different owners never collide.
type Key struct{ Owner, ClientID string }

var keySeed = maphash.MakeSeed()

func (k Key) hash() uint64 { return maphash.Comparable(keySeed, k) }

// maxEnded bounds State.ended, which begins anew when it is full.
const maxEnded = 100_000

func (st *State) noteEnded(key Key) {
	if st.ended == nil || len(st.ended) >= maxEnded {
		st.ended = map[uint64]bool{}
	}
	st.ended[key.hash()] = true
}

// Will is a last will.
type Will struct {
	Message  Message
	Delay    time.Duration
	Lifetime time.Duration // of the message, from its publication; 0 is unlimited
	// Published is called when it is due, and must not call the State. It is nil after Load.
	Published func()
}

// Session is the state of one client. It is persistent if its expiry is not 0.
type Session struct {
	Key    Key
	User   string // only sessions of one user share a subscription
	Rights Rights

	state  *State
	conn   Conn     // nil while the client is away
	number uint64   // its ID in the log; 0 if it is not logged
	needs  Position // see Needs
	expiry time.Duration
	left   time.Time // zero while the client is connected
	grace  time.Time // it does not expire before this
	will   *Will
	// marksLost is set once a mark was not stored. Such a session cannot be resumed.
	marksLost bool
	// unheard is set in a session that replaces one which the broker has ended, until its client sends
	// a packet. Before that, the client may have missed the CONNACK which told it so.
	unheard bool

	subscriptions map[string]*subscription
	incoming      map[uint16]bool // QoS 2 messages that await PUBREL; true while their readings may not be stored
	matched       *delivery       // during State.match
	outbox
}

// Terms are the parameters with which a client connects.
type Terms struct {
	Key    Key
	User   string
	Rights Rights
	Conn   Conn
	Clean  bool
	Expiry time.Duration
	Will   *Will
}

// Find returns a session, or nil.
func (st *State) Find(key Key) *Session { return st.sessions[key] }

// All returns the sessions. They may be ended meanwhile.
func (st *State) All() iter.Seq[*Session] { return maps.Values(st.sessions) }

// Attach starts or resumes a session that has no connection. One that replaces a lost session
// counts as present only once its client was heard.
func (st *State) Attach(t Terms) (s *Session, present bool) {
	old := st.sessions[t.Key]
	if old != nil {
		old.checkAbsence(time.Now())
	}
	if s = st.sessions[t.Key]; s != nil && (t.Clean || s.User != t.User) {
		s.End("its client began a new one")
	}
	if s, present = st.sessions[t.Key]; !present {
		s = &Session{Key: t.Key, User: t.User, state: st, unheard: !t.Clean && st.ended[t.Key.hash()]}
		st.sessions[t.Key] = s
	}

	replaced := old != nil && !present
	changed := replaced || s.expiry != t.Expiry || s.will != nil
	s.Rights, s.conn = t.Rights, t.Conn
	s.expiry, s.will = t.Expiry, t.Will
	s.left, s.grace = time.Time{}, time.Time{}
	s.logSession()
	if changed {
		s.needs = st.Position()
	}
	s.prepareResend()
	s.requestRebalance()
	return s, present && !s.unheard
}

// Heard notes that the client has sent a packet, and so has got its CONNACK.
func (s *Session) Heard() {
	delete(s.state.ended, s.Key.hash())
	if s.unheard && s.Persistent() {
		s.unheard = false
		s.logSession()
		s.needs = s.state.Position()
	}
}

// HasWill reports whether the session has a will that is yet to be published.
func (s *Session) HasWill() bool { return s.will != nil }

// Detach ends a session's connection. Its will is published now or after its delay, if withWill is set.
func (s *Session) Detach(withWill bool) {
	if !withWill {
		s.will = nil
	}
	s.conn, s.left = nil, time.Now()
	s.dropVolatile()
	s.requestRebalance()
	s.logSession()
	s.checkAbsence(s.left)
}

// Needs is the position of the log that must be on disk before the client is sent anything more.
func (s *Session) Needs() Position { return s.needs }

// Persistent reports whether the session outlives its connection.
func (s *Session) Persistent() bool { return s.expiry > 0 }

// SetExpiry changes the expiry of a persistent session, just before Detach.
func (s *Session) SetExpiry(expiry time.Duration) { s.expiry = min(expiry, s.state.cfg.MaxExpiry) }

// checkAbsence ends a session without a connection, or publishes its will, if either is due.
func (s *Session) checkAbsence(now time.Time) {
	away := now.Sub(s.left)
	switch {
	case !s.Persistent():
		s.End("")
	case s.marksLost:
		s.End(fmt.Sprintf("the sessions of its user track more than %d open alerts", maxMarks))
	case away >= s.expiry && now.After(s.grace) && s.isPastCutoff():
		s.End(fmt.Sprintf("its client was away for more than %s", s.expiry))
	case s.will != nil && away >= s.will.Delay:
		s.publishWill()
	}
}

// isPastCutoff confirms that a session has not expired merely by a jump of the clock.
func (s *Session) isPastCutoff() bool {
	cutoff := s.state.cfg.Cutoff
	return cutoff == nil || !s.left.After(cutoff(s.expiry))
}

func (s *Session) publishWill() {
	will := s.will
	if will == nil {
		return
	}
	s.will = nil
	s.logSession()
	if will.Published != nil {
		will.Published()
	}

	m := will.Message
	if strings.HasPrefix(m.Topic, "$") || s.Rights.CheckWill(m.Topic, m.Payload) != nil {
		return
	}
	if will.Lifetime > 0 {
		m.Expires = time.Now().Add(will.Lifetime)
	}
	if m.Retain && s.state.checkRetain(&m) != nil {
		m.Retain = false
		s.state.retain(&Message{Topic: m.Topic}) // the message that the will should replace is outdated
	}
	s.state.route(&m, s.state.match(&m, s))
}

// End ends a session. Its client learns that from the reason, or from its next CONNACK.
func (s *Session) End(why string) { s.end(packet.Administrative, why) }

func (s *Session) end(code packet.Code, why string) {
	st, persistent := s.state, s.Persistent()
	s.expiry = 0
	for filter := range s.subscriptions {
		s.Unsubscribe(filter)
		if persistent {
			_, plain, _ := packet.SplitShared(filter)
			st.ending[0].set(plain, &struct{}{})
		}
	}
	if lost := s.clear(); why != "" { // a client that wants no session gives up what is on its way
		s.reportDropped(lost, "its session ended because "+why)
		st.noteEnded(s.Key)
	}

	if s.conn != nil {
		s.logSession()
		if persistent {
			s.needs = st.Position()
		}
		s.conn.End(packet.Failf(code, "the session has ended because %s", why))
		return
	}
	delete(st.sessions, s.Key)
	s.publishWill()
	if s.number != 0 {
		st.log.begin(opEnd, s.number)
	}
}

// Incoming reports whether the client has sent a QoS 2 message with this ID and not released it, and
// whether its readings may have been lost.
func (s *Session) Incoming(id uint16) (known, unsettled bool) {
	unsettled, known = s.incoming[id]
	return known, unsettled
}

// Unreleased counts the incoming QoS 2 messages that await a PUBREL.
func (s *Session) Unreleased() int { return len(s.incoming) }

// Remember records an incoming QoS 2 message. Call it together with Publish, so that both are stored
// or neither.
func (s *Session) Remember(id uint16, unsettled bool) {
	if s.incoming == nil {
		s.incoming = map[uint16]bool{}
	}
	s.incoming[id] = unsettled
	s.logBeforeSend(opIncoming, uint64(id), bit(unsettled))
}

// Settle records that the readings of an incoming QoS 2 message are stored.
func (s *Session) Settle(id uint16) {
	if s.incoming[id] {
		s.incoming[id] = false
		s.logLazily(opIncoming, uint64(id), 0)
	}
}

// Release forgets an incoming QoS 2 message, and reports whether it was known.
func (s *Session) Release(id uint16) bool {
	_, known := s.incoming[id]
	if known {
		delete(s.incoming, id)
		s.logBeforeSend(opReleased, uint64(id))
	}
	return known
}

// Info describes a session for the operator.
type Info struct {
	Key
	User                  string
	Connected, Persistent bool
	Left, Expires         time.Time // zero while it is connected
	Subscriptions, Queued int
}

// Info returns the session's figures.
func (s *Session) Info() Info {
	info := Info{
		Key: s.Key, User: s.User, Connected: s.conn != nil, Persistent: s.Persistent(),
		Left: s.left, Subscriptions: len(s.subscriptions), Queued: s.waiting(),
	}
	if !info.Connected {
		info.Expires = s.left.Add(max(s.expiry, s.grace.Sub(s.left)))
	}
	return info
}

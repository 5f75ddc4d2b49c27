package sessions

import (
	"bytes"
	"encoding/binary"
	"time"

	"banyan/model"
	"banyan/server/internal/serving/broker/packet"
)

// startGrace is how long after a start no session expires: its client could not connect meanwhile.
const startGrace = 10 * time.Minute

// Load rebuilds a State from all its changes since the last snapshot. rights returns those of an
// owner. No session has a connection, so the next Tick publishes the wills without a delay.
func Load(cfg Config, changes []byte, rights func(owner string) (Rights, error)) (*State, error) {
	st := &State{cfg: cfg, sessions: map[Key]*Session{}, marks: map[string]int{}}
	l := loader{State: st, rest: changes, messages: map[uint64]*Message{}, numbered: map[uint64]*Session{}}
	for len(l.rest) > 0 && !l.damaged {
		l.apply(op(l.number()))
		st.log.pending = st.log.pending[:0]
	}
	if l.damaged {
		return nil, &model.Error{
			Kind: model.KindCorrupt, Detail: "the broker's stored sessions are damaged, or of a newer release",
			Remedy: "upgrade this node, or remove the broker and create it again",
		}
	}

	for _, m := range l.messages { // most have been delivered, and need no copy
		if m.queued > 0 || st.retained.get(m.Topic) == m {
			m.detach()
		}
	}

	st.log.position = 0
	now := time.Now()
	for _, s := range st.sessions {
		var err error
		if s.Rights, err = rights(s.Key.Owner); err != nil {
			return nil, err
		}
		if !s.Persistent() { // its queue was no longer logged
			s.discard()
		}
		s.needs = 0
		s.expiry = min(s.expiry, cfg.MaxExpiry)
		s.grace = now.Add(min(s.expiry, startGrace))
		if s.left.IsZero() || s.left.After(now) {
			s.left = now
			s.logSession()
		}
	}
	return st, nil
}

// DueWills returns the payloads, by topic, of the wills that the first Tick after Load publishes.
func (st *State) DueWills() map[string][]byte {
	wills := map[string][]byte{}
	for _, s := range st.sessions {
		if s.will != nil && (s.will.Delay == 0 || !s.Persistent()) {
			wills[s.will.Message.Topic] = s.will.Message.Payload
		}
	}
	return wills
}

// discard drops subscriptions and messages without any effect on other sessions.
func (s *Session) discard() {
	for filter := range s.subscriptions {
		s.Unsubscribe(filter)
	}
	for _, d := range append(s.inOrder(), s.queue...) {
		s.account(d, -1)
	}
	s.outbox = outbox{}
}

// loader applies logged changes.
type loader struct {
	*State
	rest     []byte
	damaged  bool
	messages map[uint64]*Message
	numbered map[uint64]*Session
}

func (l *loader) require(holds bool) bool {
	l.damaged = l.damaged || !holds
	return !l.damaged
}

func (l *loader) number() uint64 {
	n, size := binary.Uvarint(l.rest)
	if l.require(size > 0) {
		l.rest = l.rest[size:]
	}
	return n
}

func (l *loader) bytes() (field []byte) {
	if size := l.number(); l.require(size <= uint64(len(l.rest))) {
		field, l.rest = l.rest[:size], l.rest[size:]
	}
	return field
}

func (l *loader) text() string { return string(l.bytes()) }

func (l *loader) flag() bool { return l.number() != 0 }

func (l *loader) time() time.Time {
	if n := l.number(); n != 0 {
		return time.UnixMilli(int64(n))
	}
	return time.Time{}
}

// content reads a message. Its payload and properties alias the log's bytes until detach copies them.
func (l *loader) content() Message {
	return Message{
		QoS: byte(l.number()), Retain: l.flag(), Transient: l.flag(), Expires: l.time(),
		Topic: l.text(), Bridge: l.text(), Payload: l.bytes(), Properties: l.bytes(),
	}
}

func (m *Message) detach() {
	m.Payload = bytes.Clone(m.Payload)
	m.Properties = bytes.Clone(m.Properties)
}

func (l *loader) apply(o op) {
	switch o {
	case opMessage:
		number, m := l.number(), l.content()
		m.number = number
		l.messages[number] = &m
		l.log.messages = max(l.log.messages, number)
	case opRetain:
		if m := l.messages[l.number()]; l.require(m != nil) {
			l.retain(m)
		}
	case opUnretain:
		l.retain(&Message{Topic: l.text()})
	case opSession:
		l.applySession()
	default:
		if s := l.numbered[l.number()]; l.require(s != nil) {
			l.applyTo(s, o)
		}
	}
}

func (l *loader) applySession() {
	number := l.number()
	expiry := time.Duration(l.number())
	left := l.time()
	hasWill := l.flag()
	key, user := Key{l.text(), l.text()}, l.text()
	s := l.numbered[number]
	if s == nil {
		l.require(l.sessions[key] == nil)
		s = &Session{Key: key, User: user, state: l.State, number: number}
		l.numbered[number], l.sessions[key] = s, s
		l.sequence = max(l.sequence, number)
	}

	s.expiry, s.left, s.will = expiry&^1, left, nil
	s.unheard = expiry&1 != 0
	if hasWill {
		s.will = &Will{Delay: time.Duration(l.number()), Lifetime: time.Duration(l.number()), Message: l.content()}
		s.will.Message.detach()
	}
}

func (l *loader) applyTo(s *Session, o op) {
	switch o {
	case opEnd:
		s.discard()
		delete(l.sessions, s.Key)
		delete(l.numbered, s.number)
	case opSubscribe:
		sub := packet.Subscription{Options: packet.Options(l.number()), ID: uint32(l.number()), Filter: l.text()}
		if l.require(packet.ValidFilter(sub.Filter)) {
			s.put(sub).cursor = l.text()
		}
	case opMark:
		s.SetMark(l.text(), l.text(), l.text())
	case opMarksLost:
		s.marksLost = true
	case opUnsubscribe:
		s.Unsubscribe(l.text())
	case opEnqueue:
		m := l.messages[l.number()]
		d := &delivery{to: s, message: m, qos: byte(l.number()), retain: l.flag(), origin: origin(l.number()), identifiers: l.text(), group: l.text()}
		if l.require(m != nil) {
			s.enqueue(d)
		}
	case opDequeue:
		if id := uint16(l.number()); l.require(len(s.queue) > 0 && s.inflight[id] == nil) {
			s.dequeue(id)
		}
	case opClearQueue:
		for len(s.queue) > 0 {
			s.dequeue(0)
		}
	case opReceived:
		if d := s.inflight[uint16(l.number())]; l.require(d != nil) {
			s.markReceived(d)
		}
	case opFinish:
		if d := s.inflight[uint16(l.number())]; l.require(d != nil) {
			s.finish(d)
		}
	case opIncoming:
		s.Remember(uint16(l.number()), l.flag())
	case opReleased:
		s.Release(uint16(l.number()))
	default:
		l.damaged = true
	}
}

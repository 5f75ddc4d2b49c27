package sessions

import (
	"encoding/binary"
	"time"
)

// Position counts the changes that were logged since Load.
type Position uint64

// op is the kind of a logged change. A change is its op, then numbers as varints, then texts with
// their lengths. This is a stored format: add ops, and change none.
type op byte

const (
	opMessage     op = iota + 1 // number; QoS, retain, transient, expires; topic, bridge, payload, properties
	opRetain                    // message
	opUnretain                  // topic
	opSession                   // session, expiry whose lowest bit is unheard, left, has will; owner, client ID, user; then delay, lifetime and a message
	opEnd                       // session
	opSubscribe                 // session, options, identifier; filter, cursor
	opUnsubscribe               // session; filter
	opEnqueue                   // session, message, QoS, retain, origin; identifiers, group
	opDequeue                   // session, packet ID or 0
	opReceived                  // session, packet ID
	opFinish                    // session, packet ID
	opClearQueue                // session
	opIncoming                  // session, packet ID, unsettled
	opReleased                  // session, packet ID
	opMark                      // session; filter, key, value
	opMarksLost                 // session
)

// maxUnwritten bounds the changes that pile up while the disk fails. A snapshot then replaces them.
const maxUnwritten = 64 << 20

// changeLog encodes the changes of a State for the disk.
type changeLog struct {
	pending      []byte
	position     Position
	messages     uint64 // the last message number that was assigned
	snapshotBase uint64 // the last message number before the latest snapshot
	incomplete   bool   // changes were discarded
}

func (l *changeLog) begin(o op, numbers ...uint64) {
	l.position++
	l.pending = append(l.pending, byte(o))
	l.numbers(numbers...)
}

func (l *changeLog) numbers(numbers ...uint64) {
	for _, n := range numbers {
		l.pending = binary.AppendUvarint(l.pending, n)
	}
}

func (l *changeLog) text(texts ...string) {
	for _, text := range texts {
		l.pending = append(binary.AppendUvarint(l.pending, uint64(len(text))), text...)
	}
}

func (l *changeLog) content(m *Message) {
	l.numbers(uint64(m.QoS), bit(m.Retain), bit(m.Transient), milliseconds(m.Expires))
	l.text(m.Topic, m.Bridge)
	for _, field := range [...][]byte{m.Payload, m.Properties} {
		l.pending = append(binary.AppendUvarint(l.pending, uint64(len(field))), field...)
	}
}

// message logs a message unless the log has it, and returns its number.
func (l *changeLog) message(m *Message) uint64 {
	if m.number <= l.snapshotBase {
		l.messages++
		m.number = l.messages
		l.begin(opMessage, m.number)
		l.content(m)
	}
	return m.number
}

func bit(set bool) uint64 {
	if set {
		return 1
	}
	return 0
}

func milliseconds(t time.Time) uint64 {
	if t.IsZero() {
		return 0
	}
	return uint64(t.UnixMilli())
}

func (st *State) logRetained(m *Message) {
	if len(m.Payload) == 0 || m.Transient {
		st.log.begin(opUnretain)
		st.log.text(m.Topic)
	} else {
		st.log.begin(opRetain, st.log.message(m))
	}
}

// logSession also logs a session that is not persistent if it has a will, which a crash makes due.
func (s *Session) logSession() {
	if s.number == 0 {
		if !s.Persistent() && s.will == nil {
			return
		}
		s.number = s.state.nextSequence()
	}
	l := &s.state.log
	l.begin(opSession, s.number, uint64(s.expiry)&^1|bit(s.unheard && s.Persistent()), milliseconds(s.left), bit(s.will != nil))
	l.text(s.Key.Owner, s.Key.ClientID, s.User)
	if s.will != nil {
		l.numbers(uint64(s.will.Delay), uint64(s.will.Lifetime))
		l.content(&s.will.Message)
	}
}

// logLazily logs the start of a change of a session. It logs nothing and reports false if the session
// is not persistent.
func (s *Session) logLazily(o op, numbers ...uint64) bool {
	if s.Persistent() {
		s.state.log.begin(o, s.number)
		s.state.log.numbers(numbers...)
	}
	return s.Persistent()
}

// logBeforeSend is logLazily for a change that the client must not learn of before it is on disk.
func (s *Session) logBeforeSend(o op, numbers ...uint64) bool {
	if s.logLazily(o, numbers...) {
		s.needs = s.state.Position()
	}
	return s.Persistent()
}

func (s *Session) logSubscription(sub *subscription) bool {
	if s.logLazily(opSubscribe, uint64(sub.Options), uint64(sub.ID)) {
		s.state.log.text(sub.Filter, sub.cursor)
	}
	return s.Persistent()
}

func (s *Session) logDelivery(d *delivery) {
	if d.stored() {
		s.logLazily(opEnqueue, s.state.log.message(d.message), uint64(d.qos), bit(d.retain), uint64(d.origin))
		s.state.log.text(d.identifiers, d.group)
	}
}

// Position returns the position of the latest change.
func (st *State) Position() Position { return st.log.position }

// Unwritten returns the size of the changes that Changes has yet to return. Beyond maxUnwritten it
// discards them, and the next call of Changes returns a snapshot.
func (st *State) Unwritten() int {
	if len(st.log.pending) > maxUnwritten {
		st.log.pending, st.log.incomplete = nil, true
	}
	return len(st.log.pending)
}

// Changes returns what has changed since the last call, up to Position. All of it must be stored, or
// none, before the next call. If whole is set, as it always is for a snapshot, it replaces all that
// came before.
func (st *State) Changes(snapshot bool) (changes []byte, whole bool) {
	st.ending = [2]trie[struct{}]{1: st.ending[0]}
	if whole = snapshot || st.log.incomplete; whole {
		st.log = changeLog{position: st.log.position, messages: st.log.messages, snapshotBase: st.log.messages}
		// Growing it by appends would take more than twice its size.
		st.log.pending = make([]byte, 0, st.counts.QueuedBytes+st.retainedBytes+st.counts.Retained*messageOverhead)
		for _, m := range st.retainedBy("#") {
			st.logRetained(m)
		}
		for _, s := range st.sessions {
			s.logSnapshot()
		}
	}
	changes, st.log.pending = st.log.pending, nil
	return changes, whole
}

// logSnapshot logs the complete state of a session.
func (s *Session) logSnapshot() {
	s.logSession()
	for _, sub := range s.subscriptions {
		s.logSubscription(sub)
		s.logMarks(sub)
	}
	if s.marksLost {
		s.logLazily(opMarksLost)
	}
	for id, unsettled := range s.incoming {
		s.logLazily(opIncoming, uint64(id), bit(unsettled))
	}
	for _, d := range s.inOrder() {
		s.logDelivery(d)
		if d.stored() {
			s.logLazily(opDequeue, uint64(d.id))
		}
		if d.received {
			s.logLazily(opReceived, uint64(d.id))
		}
	}
	for _, d := range s.queue {
		s.logDelivery(d)
	}
}

// Package sessions is the state of an MQTT broker: sessions, subscriptions, queues, wills and retained
// messages. It describes each change that must survive a restart in a log, from which Load rebuilds
// it. It has no goroutines, locks, sockets or files: package engine serializes all calls.
package sessions

import (
	"math"
	"time"

	"banyan/server/internal/serving/broker/packet"
)

// Limits that have no setting.
const (
	maxRetained      = 20_000
	maxRetainedBytes = 64 << 20
	maxReplayed      = 5 * maxRetained // retained messages that wait for one client

	// Bytes counted for each message and each queue entry, in addition to topic, payload and properties.
	messageOverhead  = 160
	deliveryOverhead = 96
)

// Config configures a State.
type Config struct {
	// Cutoff returns the time before which a client has been away for more than age. If it is nil,
	// the clock is trusted.
	Cutoff         func(age time.Duration) time.Time
	MaxQueued      int           // messages that wait for one client; then its session ends
	MaxQueuedBytes int64         // of all queues; then the session with the largest ends
	MaxExpiry      time.Duration // how long a session outlives its connection
	// Memory returns how many bytes queued and retained messages may take together, whatever the
	// other limits allow. If it is nil, only those apply.
	Memory func() int64
	// Lost reports that a session has ended with undelivered messages, or misses one.
	Lost func(key Key, messages int, why string)
}

// Rights are the current rights of a credential.
type Rights interface {
	// Valid reports whether the credential still holds.
	Valid() bool
	// CheckWill returns an error if the credential may not publish this last will.
	CheckWill(topic string, payload []byte) error
	MayReceive(topic string) bool
}

// Conn is a session's connection. Its methods must not call the State.
type Conn interface {
	// Wake says that Pull may have something.
	Wake()
	// End ends the connection. Detach must follow.
	End(why packet.Reason)
}

// Message is an application message. The State owns it once it is published.
type Message struct {
	Topic      string
	Payload    []byte
	Properties []byte // encoded; passed on unchanged
	QoS        byte
	Retain     bool
	Expires    time.Time // zero for never
	// Transient marks a message of the node that becomes outdated: it is not sent again after it
	// has expired, and not retained across a restart.
	Transient bool
	// Bridge is the client ID of the bridge that sent it, if one did.
	Bridge string

	number uint64 // its ID in the log; it is not logged if this is at most log.snapshotBase
	order  uint64 // among retained messages
	queued int    // in how many queues
}

func (m *Message) size() int64 {
	return int64(len(m.Topic) + len(m.Payload) + len(m.Properties) + len(m.Bridge))
}

func (m *Message) expired() bool { return !m.Expires.IsZero() && time.Now().After(m.Expires) }

// Counts are current figures, and totals since Load.
type Counts struct {
	Sessions, Queued, QueuedBytes, Retained int64
	Dropped, Expired                        int64
}

// State holds the sessions, subscriptions and retained messages of one broker.
type State struct {
	// Unwritable refuses the messages at QoS 1 and 2 that would have to be stored.
	Unwritable error

	cfg      Config
	log      changeLog
	counts   Counts
	sessions map[Key]*Session
	filters  trie[subscribers]
	retained trie[Message]
	marks    map[string]int // how many each user has
	// ended has the hashed keys of the sessions that were ended for a reason, until their clients know.
	ended map[uint64]bool
	// ending has the filters of ended sessions that a crash would bring back: those whose end is in
	// the next write, and in the current one.
	ending [2]trie[struct{}]

	retainedBytes int64
	retainedSwept time.Time
	sequence      uint64      // numbers sessions, and orders deliveries and retained messages
	matched       []*delivery // reused by match
	unbalanced    bool        // a member of a group has come or gone, or had no capacity
}

// Counts returns the current figures.
func (st *State) Counts() Counts {
	st.counts.Sessions = int64(len(st.sessions))
	return st.counts
}

func (st *State) memory() int64 {
	if st.cfg.Memory == nil {
		return math.MaxInt64
	}
	return st.cfg.Memory()
}

func (st *State) nextSequence() uint64 {
	st.sequence++
	return st.sequence
}

// Tick publishes wills and ends sessions that are due, and removes expired messages.
func (st *State) Tick() {
	now, unbalanced := time.Now(), st.unbalanced
	st.unbalanced = false
	for _, s := range st.sessions {
		s.dropExpired()
		if s.conn != nil {
			continue
		}
		if unbalanced {
			s.handOver()
		}
		s.checkAbsence(now)
	}
	st.limitBytes() // subscribing fills queues too
	st.sweepRetained(now)
}

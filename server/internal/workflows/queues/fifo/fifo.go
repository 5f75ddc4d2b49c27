// Package fifo is the state machine of one message queue. It does no I/O, reads no clock and keeps
// no bodies: each operation changes the index in memory and lists the records to write.
package fifo

import (
	"cmp"
	"slices"
	"time"

	"banyan/model"

	"github.com/google/btree"
)

// State is where a message is in its life cycle. The numbers are stored.
type State uint8

// The states.
const (
	Ready    State = 0 // can be taken
	Delayed  State = 1 // becomes ready at Until
	Reserved State = 2 // was taken, and becomes ready again at Until
	Dead     State = 3 // is kept until it is redriven or purged
)

// States lists all states.
var States = []State{Ready, Delayed, Reserved, Dead}

func (s State) String() string { return [...]string{"ready", "delayed", "reserved", "dead"}[s] }

// Message is what a queue keeps in memory of one message.
type Message struct {
	ID       uint64     // rises in the order of puts
	Time     model.Time // of the put
	Until    model.Time // when a delay or a reservation ends
	Reason   string     // why the last attempt failed
	Size     int        // of the body
	Attempts uint32     // how often it was taken
	State    State

	tracked bool       // it has a state record
	nonce   uint32     // of the latest receipt; 0 if none is valid
	due     model.Time // when it could first be taken
}

// Options are a queue's settings. They may change between operations.
type Options struct {
	MaxMessages int64
	MaxBytes    int64
	MaxAttempts int64 // 0 is unlimited
	DedupWindow time.Duration
	// Ordered means that no message is delivered while an earlier one is reserved or delayed.
	Ordered bool
}

// Queue is the index of one queue. It is not safe for concurrent use.
//
// No result may be reported before the records from Flush are durable. If they cannot be written,
// the Queue is ahead of the disk: discard it and load a new one.
type Queue struct {
	Options

	name     string
	last     uint64 // the highest ID ever assigned
	bytes    int64
	messages map[uint64]*Message
	byState  [Dead + 1]*btree.BTreeG[*Message] // by ID
	timers   *btree.BTreeG[*Message]           // delayed and reserved ones, by Until
	seen     map[string]dedupEntry             // by deduplication ID
	expiries *btree.BTreeG[dedupEntry]         // the same, oldest first

	writes     []Write
	writeBytes int
}

// dedupEntry records that a deduplication ID was used.
type dedupEntry struct {
	dedupID string
	id      uint64
	time    model.Time
}

// New returns an empty queue. The name ties receipts to it.
func New(name string) *Queue {
	const degree = 32
	q := &Queue{name: name, messages: map[uint64]*Message{}, seen: map[string]dedupEntry{}}
	for s := range q.byState {
		q.byState[s] = btree.NewG(degree, func(a, b *Message) bool { return a.ID < b.ID })
	}
	q.timers = btree.NewG(degree, func(a, b *Message) bool { return a.Until < b.Until || a.Until == b.Until && a.ID < b.ID })
	q.expiries = btree.NewG(degree, func(a, b dedupEntry) bool { return a.time < b.time || a.time == b.time && a.id < b.id })
	return q
}

func (q *Queue) index(m *Message) {
	q.byState[m.State].ReplaceOrInsert(m)
	if m.State == Delayed || m.State == Reserved {
		q.timers.ReplaceOrInsert(m)
	}
}

func (q *Queue) unindex(m *Message) {
	q.byState[m.State].Delete(m)
	if m.State == Delayed || m.State == Reserved {
		q.timers.Delete(m)
	}
}

func (q *Queue) add(m *Message) {
	q.messages[m.ID] = m
	q.bytes += int64(m.Size)
	q.index(m)
}

func (q *Queue) move(m *Message, to State, until model.Time) {
	q.unindex(m)
	m.State, m.Until = to, until
	q.index(m)
}

func (q *Queue) remove(m *Message) {
	q.unindex(m)
	delete(q.messages, m.ID)
	q.bytes -= int64(m.Size)
	q.write(BodyKey(m.ID), nil)
	if m.tracked {
		q.write(key(statePrefix, m.ID), nil)
	}
}

// Last is the highest ID that was ever assigned.
func (q *Queue) Last() uint64 { return q.last }

// Count is the number of messages in a state.
func (q *Queue) Count(s State) int { return q.byState[s].Len() }

// Bytes is the size of all bodies, including those of dead letters.
func (q *Queue) Bytes() int64 { return q.bytes }

// OldestAge is how long the first message that is not dead has waited. The delay that it was put
// with does not count.
func (q *Queue) OldestAge(now model.Time) time.Duration {
	oldest := now
	for _, s := range []State{Ready, Delayed, Reserved} {
		if m, found := q.byState[s].Min(); found {
			oldest = min(oldest, m.due)
		}
	}
	return time.Duration(now - oldest)
}

// Selection chooses messages by state and by a range of IDs.
type Selection struct {
	States         []State
	After, Through uint64
}

// List returns copies of the first selected messages, in the order of their IDs.
func (q *Queue) List(selection Selection, limit int) []Message {
	var found []Message
	for _, s := range selection.States {
		left := limit
		q.byState[s].AscendGreaterOrEqual(&Message{ID: selection.After + 1}, func(m *Message) bool {
			if m.ID > selection.Through {
				return false
			}
			found = append(found, *m)
			left--
			return left > 0
		})
	}
	slices.SortFunc(found, func(a, b Message) int { return cmp.Compare(a.ID, b.ID) })
	return found[:min(limit, len(found))]
}

// Purge deletes the first selected messages and returns them.
func (q *Queue) Purge(selection Selection, limit int) []Message {
	found := q.List(selection, limit)
	for i := range found {
		q.remove(q.messages[found[i].ID])
	}
	return found
}

// Redrive makes the first dead letters in the selection's range ready, and returns them. They
// regain their place in the order, and start again with no attempts.
func (q *Queue) Redrive(selection Selection, limit int) []Message {
	selection.States = []State{Dead}
	found := q.List(selection, limit)
	for i := range found {
		m := q.messages[found[i].ID]
		m.Attempts, m.nonce, m.Reason = 0, 0, ""
		q.move(m, Ready, 0)
		q.save(m)
	}
	return found
}

// tickWrites bounds the records of one Tick.
const tickWrites = 2000

// Tick ends the delays, reservations and deduplication windows that are over. If that takes many
// writes it stops early, and Deadline is in the past.
func (q *Queue) Tick(now model.Time) {
	limit := len(q.writes) + tickWrites
	for len(q.writes) < limit {
		m, found := q.timers.Min()
		if !found || m.Until > now {
			break
		}
		if m.State == Reserved {
			m.Reason = "the reservation expired"
			if q.exhausted(m) {
				q.move(m, Dead, 0)
				q.save(m)
				continue
			}
		}
		q.move(m, Ready, 0) // needs no record: after a restart, the stored time has passed too
	}

	for len(q.writes) < limit {
		s, found := q.expiries.Min()
		if !found || q.inWindow(s, now) {
			break
		}
		q.expiries.Delete(s)
		delete(q.seen, s.dedupID)
		q.write(dedupPrefix+s.dedupID, nil)
	}
}

// Deadline is when Tick next has work; 0 if never.
func (q *Queue) Deadline() model.Time {
	var next model.Time
	if s, found := q.expiries.Min(); found {
		// A second late, so that an idle queue forgets many IDs in one commit.
		next = s.time + model.Time(q.DedupWindow+time.Second)
	}
	if m, found := q.timers.Min(); found && (next == 0 || m.Until < next) {
		next = m.Until
	}
	return next
}

func (q *Queue) exhausted(m *Message) bool {
	return q.MaxAttempts > 0 && int64(m.Attempts) >= q.MaxAttempts
}

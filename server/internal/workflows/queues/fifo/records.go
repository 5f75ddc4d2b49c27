package fifo

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"banyan/model"
)

// The records of a queue. A body is written once, and a message's changing state has a small record
// of its own. Numbers are big-endian. The prefixes sort in the order in which Load needs them.
const (
	dedupPrefix = "d/" // + deduplication ID: message ID (8), time (8)
	bodyPrefix  = "m/" // + ID: time (8), due (8), body
	statePrefix = "s/" // + ID: state (1), attempts (4), nonce (4), until (8), reason

	dedupEntrySize = 16
	bodyHeader     = 16
	stateHeader    = 17
)

var order = binary.BigEndian

// Write is a record to store. A nil value deletes it.
type Write struct {
	Key   string
	Value []byte
}

// Flush returns the records that changed since the last call. They must be written atomically and
// in order, together with Last.
func (q *Queue) Flush() []Write {
	writes := q.writes
	q.writes, q.writeBytes = nil, 0
	return writes
}

// Pending is the number and the size of the records that Flush would return.
func (q *Queue) Pending() (count, bytes int) { return len(q.writes), q.writeBytes }

func (q *Queue) write(key string, value []byte) {
	q.writes = append(q.writes, Write{key, value})
	q.writeBytes += len(key) + len(value)
}

func key(prefix string, id uint64) string { return fmt.Sprintf("%s%012x", prefix, id) }

// BodyKey is the key of a message's body. It ends in the ID in hexadecimal, of fixed width.
func BodyKey(id uint64) string { return key(bodyPrefix, id) }

// Body returns the text in the record at a BodyKey.
func Body(record []byte) string { return string(record[min(bodyHeader, len(record)):]) }

func encodeBody(m *Message, body string) []byte {
	record := order.AppendUint64(make([]byte, 0, bodyHeader+len(body)), uint64(m.Time))
	return append(order.AppendUint64(record, uint64(m.due)), body...)
}

func encodeDedupEntry(s dedupEntry) []byte {
	return order.AppendUint64(order.AppendUint64(nil, s.id), uint64(s.time))
}

// save writes the state of a message.
func (q *Queue) save(m *Message) {
	record := append(make([]byte, 0, stateHeader+len(m.Reason)), byte(m.State))
	record = order.AppendUint32(order.AppendUint32(record, m.Attempts), m.nonce)
	m.tracked = true
	q.write(key(statePrefix, m.ID), append(order.AppendUint64(record, uint64(m.Until)), m.Reason...))
}

// Resume makes new messages follow an ID that Last returned.
func (q *Queue) Resume(last uint64) { q.last = max(q.last, last) }

// Load adds a stored record to a new queue. Records must come in the order of their keys.
func (q *Queue) Load(key string, record []byte) error {
	if !q.decode(key, record) {
		return model.Errorf(model.KindCorrupt, "the queue's record %.60q is damaged", key)
	}
	return nil
}

func (q *Queue) decode(key string, record []byte) bool {
	if dedupID, found := strings.CutPrefix(key, dedupPrefix); found {
		if dedupID == "" || len(record) != dedupEntrySize {
			return false
		}
		q.remember(dedupEntry{dedupID, order.Uint64(record), model.Time(order.Uint64(record[8:]))})
		return true
	}
	prefix, digits, _ := strings.Cut(key, "/")
	id, err := strconv.ParseUint(digits, 16, 48)
	validState := len(record) >= stateHeader && State(record[0]) <= Dead
	switch m := q.messages[id]; {
	case err != nil || id == 0:
		return false
	case prefix+"/" == bodyPrefix && m == nil && len(record) >= bodyHeader:
		q.add(newMessage(id, model.Time(order.Uint64(record)), model.Time(order.Uint64(record[8:])), len(record)-bodyHeader))
		q.Resume(id)
	case prefix+"/" == statePrefix && m != nil && validState:
		m.tracked = true
		m.Attempts = order.Uint32(record[1:])
		m.nonce = order.Uint32(record[5:])
		m.Reason = string(record[stateHeader:])
		q.move(m, State(record[0]), model.Time(order.Uint64(record[9:])))
	default:
		return false
	}
	return true
}

package fifo

import (
	"fmt"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"banyan/model"
)

// A batch is returned as one table, which is a single value. rowOverhead covers a row's other cells.
const (
	maxBatchBytes = model.MaxValueBytes - 4096
	rowOverhead   = 128
)

// Fit returns as many of the messages as one table can hold.
func Fit(messages []Message) []Message {
	size := 0
	for i := range messages {
		size += messages[i].Size + len(messages[i].Reason) + rowOverhead
		if size > maxBatchBytes {
			return messages[:i]
		}
	}
	return messages
}

// available selects the messages that can be taken now.
func (q *Queue) available() Selection {
	selection := Selection{States: []State{Ready}, Through: math.MaxUint64}
	if q.Ordered && q.Count(Reserved) > 0 {
		selection.Through = 0
	} else if m, found := q.byState[Delayed].Min(); q.Ordered && found {
		selection.Through = m.ID
	}
	return selection
}

// Available reports whether Take would return a message.
func (q *Queue) Available() bool {
	m, found := q.byState[Ready].Min()
	return found && m.ID <= q.available().Through
}

// Take reserves the first ready messages and returns copies of them.
func (q *Queue) Take(now model.Time, count int, timeout time.Duration) []Message {
	taken := Fit(q.List(q.available(), count))
	for i := range taken {
		m := q.messages[taken[i].ID]
		m.Attempts++
		m.nonce = rand.Uint32() | 1
		q.move(m, Reserved, now+model.Time(timeout))
		q.save(m)
		taken[i] = *m
	}
	return taken
}

// Receipt names one delivery of a message. It is valid until the message is taken again.
type Receipt struct {
	ID    uint64
	nonce uint32
}

// Receipt returns the receipt of a message that Take returned.
func (m *Message) Receipt() Receipt { return Receipt{m.ID, m.nonce} }

// Text encodes a receipt of the named queue. It ends in a checksum. Without one, a mistyped receipt
// or one of another queue would look like the receipt of a message that is already acknowledged.
func (r Receipt) Text(queue string) string {
	text := fmt.Sprintf("%d-%08x", r.ID, r.nonce)
	return fmt.Sprintf("%s%08x", text, crc32.ChecksumIEEE([]byte(queue+text)))
}

// ParseReceipt decodes a receipt of the named queue.
func ParseReceipt(queue, text string) (Receipt, error) {
	if first, rest, _ := strings.Cut(text, "-"); len(rest) == 16 {
		id, _ := strconv.ParseUint(first, 10, 64) // errors fail the comparison
		nonce, _ := strconv.ParseUint(rest[:8], 16, 32)
		if r := (Receipt{id, uint32(nonce)}); nonce != 0 && r.Text(queue) == text {
			return r, nil
		}
	}
	return Receipt{}, &model.Error{
		Kind: model.KindInvalid, Detail: fmt.Sprintf("%.40q is not a receipt of this queue", text), Remedy: "give the receipt that take returned, not the message's ID",
	}
}

// Ack deletes messages and returns how many. One that is already gone is not an error, so an
// acknowledgement can be repeated. A late one counts unless the message was taken again.
func (q *Queue) Ack(receipts []Receipt) (int, error) {
	return q.forEachValid(receipts, true, func(m *Message) bool {
		q.remove(m)
		return true
	})
}

// Failure says what becomes of a message that was not processed.
type Failure struct {
	Delay  time.Duration
	Reason string
	Dead   bool // do not try again
	Refund bool // the attempt does not count
}

// Release returns messages to their place in the queue, or makes them dead letters.
func (q *Queue) Release(now model.Time, receipts []Receipt, f Failure) (int, error) {
	return q.forEachValid(receipts, true, func(m *Message) bool {
		m.Reason = f.Reason
		if f.Refund && m.Attempts > 0 {
			m.Attempts--
		}
		switch {
		case f.Dead || m.State == Dead || q.exhausted(m):
			q.move(m, Dead, 0)
		case f.Delay > 0:
			q.move(m, Delayed, now+model.Time(f.Delay))
		default:
			q.move(m, Ready, 0)
		}
		q.save(m)
		return true
	})
}

// Extend makes reservations that have not ended last for a timeout from now.
func (q *Queue) Extend(now model.Time, receipts []Receipt, timeout time.Duration) (int, error) {
	return q.forEachValid(receipts, false, func(m *Message) bool {
		if m.State != Reserved {
			return false
		}
		q.move(m, Reserved, now+model.Time(timeout))
		q.save(m)
		return true
	})
}

// forEachValid applies a change to each message whose receipt is valid. The error names the others.
func (q *Queue) forEachValid(receipts []Receipt, mayBeGone bool, change func(*Message) bool) (count int, err error) {
	var lost []string
	for _, r := range receipts {
		switch m := q.messages[r.ID]; {
		case m == nil && mayBeGone:
		case m != nil && m.nonce == r.nonce && change(m):
			count++
		default:
			lost = append(lost, strconv.FormatUint(r.ID, 10))
		}
	}
	if len(lost) == 0 {
		return count, nil
	}
	const named = 20
	detail := "the reservation has ended for message " + strings.Join(lost[:min(named, len(lost))], ", ")
	if len(lost) > named {
		detail += fmt.Sprintf(" and %d more", len(lost)-named)
	}
	if len(lost) < len(receipts) {
		detail += "; the other receipts were accepted"
	}
	return count, &model.Error{Kind: model.KindConflict, Detail: detail, Remedy: "take with a longer timeout, or extend the reservation in time"}
}

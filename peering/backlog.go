package peering

import (
	"time"

	"banyan/model"
	"banyan/proto/linkv1"
)

// Work is an estimate of the consumer's processing cost, in the unit of subscription.Batch.Work. Frame
// sizes are not used: delta-encoded samples are small but no cheaper to apply, and the size of
// positions depends on hidden data.
const (
	minBacklog   = 8 << 10
	firstBacklog = 16 << 10
	// restingBacklog lets a quiet link send one poll's samples without an extra mark.
	restingBacklog = 64 << 10
	maxBacklog     = 4 * maxWindow

	deltaWork   = 2 << 10 // for the tree's lock, which even the smallest delta needs
	contextWork = 256
	bindingWork = 8

	// maxMarks limits the unanswered marks that are remembered.
	maxMarks = 8
)

// backlog is application-level flow control. It limits the work queued at a consumer ahead of a
// heartbeat, so that the heartbeat is answered in time. The provider puts numbered marks between
// its frames, and the consumer echoes each mark when it reaches it. The limit grows while marks
// return promptly, and shrinks when they are delayed.
//
// Data that is held back is not lost: changes stay in the tree's log, and samples in its ring.
type backlog struct {
	limit           uint64 // maximum unconfirmed work; 0 if the consumer does not return marks
	sent            uint64 // total work sent
	marked          uint64 // value of sent at the newest mark
	confirmed       uint64 // value of sent at the newest mark that has returned
	sentAtHeartbeat uint64 // value of sent at the previous heartbeat

	number  uint64        // number of the newest mark
	marks   []sentMark    // not yet returned, oldest first
	latency time.Duration // the round trip without a queue; 0 until known
}

type sentMark struct {
	number uint64
	at     model.Time
	sent   uint64
	ahead  uint64 // the unconfirmed work before it
}

// workOf estimates the work of a frame other than samples.
func workOf(frame *linkv1.ProviderFrame) int {
	switch body := frame.GetBody().(type) {
	case *linkv1.ProviderFrame_Delta:
		return deltaWork + contextWork*(len(body.Delta.GetDefinitions())+len(body.Delta.GetRemovals()))
	case *linkv1.ProviderFrame_Bindings:
		return bindingWork * len(body.Bindings.GetKey())
	case *linkv1.ProviderFrame_Schema:
		return len(body.Schema.GetBody())
	default:
		return 0
	}
}

func (b *backlog) add(work int) { b.sent += uint64(work) }

// full reports whether frames must wait until a mark returns.
func (b *backlog) full() bool { return b.limit > 0 && b.sent-b.confirmed >= b.limit }

// perFrame returns the maximum work per frame, or 0 for no limit. With hundreds of links, one full
// frame from each would already overload the consumer.
func (b *backlog) perFrame() int { return int(b.limit / 2) }

// needsMark reports whether a mark is due before the next heartbeat. With two in flight, the
// consumer has work while the first returns.
func (b *backlog) needsMark() bool { return b.limit > 0 && b.sent-b.marked >= b.limit/2 }

// mark returns the number of a new mark, or 0 if there is nothing to confirm.
func (b *backlog) mark(now model.Time) uint64 {
	if b.limit == 0 || b.sent == b.marked {
		return 0
	}

	if len(b.marks) == maxMarks {
		b.marks = b.marks[1:]
	}
	b.number, b.marked = b.number+1, b.sent
	b.marks = append(b.marks, sentMark{b.number, now, b.sent, b.sent - b.confirmed})
	return b.number
}

// heartbeat returns the mark for a heartbeat. A limit that was hardly used since the previous one
// says little about the consumer now, and is halved.
func (b *backlog) heartbeat(now model.Time) uint64 {
	if b.limit > restingBacklog && b.sent-b.sentAtHeartbeat < b.limit/8 {
		b.limit = max(restingBacklog, b.limit/2)
	}
	b.sentAtHeartbeat = b.sent
	return b.mark(now)
}

// observe updates the base latency from any round trip, such as that of a heartbeat.
func (b *backlog) observe(took time.Duration) {
	if took > 0 && (b.latency == 0 || took < b.latency) {
		b.latency = took
	}
}

// returned confirms the work before a mark, and adapts the limit. It ignores unknown numbers.
func (b *backlog) returned(number uint64, now model.Time, interval time.Duration) {
	for i, m := range b.marks {
		if m.number == number {
			b.confirmed, b.marks = m.sent, b.marks[i+1:]
			b.adapt(m.ahead, time.Duration(now-m.at), interval)
			return
		}
	}
}

// adapt adjusts the limit so that a mark's queueing delay stays between an eighth and a quarter of
// the heartbeat interval.
func (b *backlog) adapt(ahead uint64, took, interval time.Duration) {
	b.observe(took)
	queued, wanted := took-b.latency, interval/8
	switch {
	case queued <= wanted && ahead >= b.limit/2:
		b.limit = min(maxBacklog, b.limit+b.limit/2)

	case queued > wanted && b.limit == minBacklog: // sending less cannot help, so the route has become longer
		b.latency += queued / 8

	case queued > 2*wanted:
		fitting := float64(ahead) * float64(wanted) / float64(queued)
		b.limit = max(minBacklog, min(b.limit, uint64(fitting)))
	}
}

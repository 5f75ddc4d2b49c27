package nats

import (
	"context"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// sequences are a delivery's sequence numbers: in the stream, and among all deliveries to the group.
type sequences struct {
	Stream   uint64 `json:"stream"`
	Consumer uint64 `json:"consumer"`
}

// advance moves s to a later delivery, and returns a lower bound on the messages that the server has
// skipped in between. The server does not report skipped messages, but they make the stream sequence
// grow faster than the consumer sequence, whichever nodes received the deliveries.
func (s *sequences) advance(to sequences) (skipped int64) {
	from := *s
	*s = to
	if to.Consumer < from.Consumer || to.Stream < from.Stream { // the consumer was reset
		return 0
	}
	return max(int64(to.Stream-from.Stream)-int64(to.Consumer-from.Consumer), 0)
}

// floorInterval is the minimum time between updates of mark.Floor, the sequence from which a restored
// node would have to read again.
const floorInterval = 5 * time.Second

// matchesConsumer reports whether the mark refers to this consumer. The servers of a cluster record
// slightly different creation times for it.
func (m *mark) matchesConsumer(group *jetstream.ConsumerInfo) bool {
	return group.Created.Sub(m.Created).Abs() < time.Second && group.Delivered.Consumer >= m.Seen.Consumer
}

// checkRollback records a warning if this node was restored from a backup, and the group has read
// further since the mark.
func (m *member) checkRollback(restore string) {
	if !m.mark.matchesConsumer(m.group) {
		m.mark.Floor = 0
	}
	if restore != "" && restore != m.mark.Restore {
		if last := m.group.Delivered; last.Consumer > 0 && last.Stream > m.mark.Floor {
			m.batch.RolledBack(m.name, m.mark.Progress, fmt.Sprintf("sequence %d to %d", m.mark.Floor+1, last.Stream))
		}
		m.mark.Restore = restore
	}
	m.mark.Floor = m.group.AckFloor.Stream
	m.floorDue = time.Now().Add(floorInterval)
}

// updateFloor stores the group's ack floor periodically, until it has passed this node's last batch.
func (m *member) updateFloor(ctx context.Context) error {
	if time.Now().Before(m.floorDue) {
		return nil
	}
	m.floorDue = time.Now().Add(floorInterval)
	var last uint64
	for _, step := range m.mark.Steps {
		last += step
	}
	if last <= m.mark.Floor {
		return nil
	}

	group, err := m.groupInfo(ctx)
	if err != nil {
		return err
	}
	m.mark.Floor = group.AckFloor.Stream
	return m.batch.Store(ctx, m.mark)
}

// checkAbsence reports the messages that were lost while this node was not running.
func (m *member) checkAbsence() {
	now := sequences{Stream: m.group.Delivered.Stream, Consumer: m.group.Delivered.Consumer}

	switch {
	case m.mark.Created.IsZero():
		m.mark.Seen = now
	case !m.mark.matchesConsumer(m.group):
		m.batch.Gap(0, "%s: the stream or the consumer %s was replaced or reset, so messages may be missing or repeated", m.name, m.Group)
		m.mark.Seen = now
	case m.subject == "":
		m.reportSkipped(m.mark.Seen.advance(now))
	}
	m.mark.Created = m.group.Created
}

// checkDeliveries reports the gaps before and between messages, which are in the order of delivery.
func (m *member) checkDeliveries(messages []message) {
	if m.subject != "" { // with a subject filter, skipped sequences are normal
		return
	}
	var skipped int64
	for i := range messages {
		if messages[i].deliveries == 1 {
			skipped += m.mark.Seen.advance(messages[i].at)
		} else {
			m.mark.Seen.Consumer++
		}
	}
	m.reportSkipped(skipped)
}

func (m *member) reportSkipped(skipped int64) {
	if skipped > 0 {
		m.batch.Gap(skipped, "%s: %d messages up to sequence %d were deleted before the group had read them", m.name, skipped, m.mark.Seen.Stream)
	}
}

// checkRetention reports a gap if the stream's limits have deleted messages that a group with a subject
// filter had not reached. It is no longer possible to know which of them had that subject.
func (m *member) checkRetention(ctx context.Context) error {
	if m.subject == "" || m.stream.CachedInfo().Config.Retention != jetstream.LimitsPolicy {
		return nil
	}

	stream, err := m.streamInfo(ctx)
	if err != nil {
		return err
	}
	group, err := m.groupInfo(ctx)
	if err != nil {
		return err
	}
	next := max(group.Delivered.Stream, m.mark.Seen.Stream) + 1
	if stream.State.FirstSeq <= next {
		return nil
	}

	m.mark.Seen.Stream = stream.State.FirstSeq - 1
	m.batch.Gap(0, "%s: sequences %d to %d were deleted before the group had looked for %.255s in them", m.name, next, m.mark.Seen.Stream, m.subject)
	return m.batch.Store(ctx, m.mark)
}

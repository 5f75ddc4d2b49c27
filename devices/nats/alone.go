package nats

import (
	"time"

	"banyan/model"
)

// The server does not record who has acknowledged a message. But if a group has only one reader, any
// delivery that it has not stored and that is no longer pending is lost: the node was reverted to a
// snapshot, or the message was deleted before it could be delivered again.

// aloneAfter is how long a node must have seen no other reader to count as the only one.
const aloneAfter = 7 * 24 * time.Hour

// noteReceived takes deliveries that this node did not get as a sign of another reader.
func (m *member) noteReceived(messages []message) {
	for i := range messages {
		if messages[i].at.Consumer != m.mark.Received+1 {
			m.mark.Alone = model.TimeOf(time.Now())
		}
		m.mark.Received = messages[i].at.Consumer
	}
}

// checkAlone records a warning if the group has moved on without its only reader. After a restore,
// checkRollback does that instead.
func (m *member) checkAlone(restored bool) {
	group, known := m.group, m.mark.Alone != 0 && m.mark.matchesConsumer(m.group)
	movedOn := group.AckFloor.Consumer > m.mark.Received
	wasAlone := known && time.Since(m.mark.Alone.Std()) > aloneAfter && group.NumWaiting == 0
	if movedOn && wasAlone && !restored {
		m.batch.Gap(0, "%s: the group has moved on to sequence %d without this node, its only reader so far. Unless another node has joined it, "+
			"this node was reverted to a snapshot, or messages were deleted before they were stored. To get them back, have the group read again from sequence %d",
			m.name, group.AckFloor.Stream, m.mark.Floor+1)
	}

	switch {
	case group.Delivered.Consumer == 0 && group.NumWaiting == 0:
		m.mark.Alone = 1
	case !known || movedOn:
		m.mark.Alone = model.TimeOf(time.Now())
	}
	m.mark.Received = group.Delivered.Consumer
}

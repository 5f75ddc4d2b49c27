package bacnet

import (
	"time"

	"banyan/devices/bacnet/internal/client"
)

const (
	// reorderWithin is how far apart two packets may arrive that the network has swapped.
	reorderWithin = time.Second
	// countdownSlack is the tolerance for a subscription's time remaining, which is rounded to whole
	// seconds and delayed by the network.
	countdownSlack = 2 * time.Second
)

// stamp holds the clues to the age of a COV notification, which has no time or sequence number.
type stamp struct {
	arrived   time.Time
	confirmed bool
	invoke    byte
	remaining time.Duration // of the subscription
}

func stampOf(n *client.Notice) stamp {
	seconds, _ := n.Body.Field(3).Unsigned()
	return stamp{n.Time, n.Confirmed, n.Invoke, time.Duration(uint32(seconds)) * time.Second}
}

// sequence says whether a notification was sent before or after another.
type sequence int

const (
	newer sequence = iota
	unordered
	older
)

// after compares a notification with one for the same object that has arrived before it.
func (s stamp) after(last stamp) sequence {
	gap := s.arrived.Sub(last.arrived)
	switch {
	case gap >= repeatWithin:
		return newer
	case s.confirmed && last.confirmed:
		// Devices count their invoke IDs up, and a repetition keeps its own.
		if int8(s.invoke-last.invoke) < 0 {
			return older
		}
		return newer
	case s.confirmed, gap < reorderWithin:
		return unordered
	}
	return newer // an unconfirmed one is never repeated
}

// countsDownFrom reports whether the time remaining has decreased by the time between the two
// notifications. Some devices send a constant.
func (s stamp) countsDownFrom(last stamp) bool {
	return s.remaining < last.remaining && !s.isDelayed(last.arrived.Add(last.remaining))
}

// isDelayed reports whether the time remaining does not fit the end of the subscription.
func (s stamp) isDelayed(expires time.Time) bool {
	return s.arrived.Add(s.remaining).Sub(expires).Abs() > countdownSlack
}

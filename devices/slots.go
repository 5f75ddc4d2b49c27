package devices

import "context"

// Slots limits concurrent polls, of all devices or of one driver whose polls are expensive. Devices
// whose last poll failed are suspects and can use only half of the slots. A rack that loses power,
// where every poll runs into its timeout, therefore cannot delay healthy devices.
type Slots struct {
	all      chan struct{}
	suspects chan struct{}
}

// NewSlots returns a limiter with limit slots.
func NewSlots(limit int) *Slots {
	return &Slots{all: make(chan struct{}, limit), suspects: make(chan struct{}, max(1, limit/2))}
}

// Take waits for a slot in order of arrival, and returns a function that releases it. It returns
// nil if ctx ends first.
func (s *Slots) Take(ctx context.Context, suspect bool) (release func()) {
	if suspect {
		if !acquire(ctx, s.suspects) {
			return nil
		}
	}
	if !acquire(ctx, s.all) {
		if suspect {
			<-s.suspects
		}
		return nil
	}
	return func() {
		<-s.all
		if suspect {
			<-s.suspects
		}
	}
}

func acquire(ctx context.Context, semaphore chan struct{}) bool {
	select {
	case semaphore <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

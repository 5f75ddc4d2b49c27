package devices

import "testing"

type countingPublisher struct {
	Publisher
	updates int
}

func (c *countingPublisher) Publish(batch []Update) { c.updates += len(batch) }

func TestAnAbandonedCallCannotPublishAll(t *testing.T) {
	var counted countingPublisher
	running := &guardedPublisher{guard: &publishGuard{}, to: &counted}
	abandoned := &guardedPublisher{guard: &publishGuard{closed: true}, to: &counted}

	PublishAll(running, []ChildUpdates{{running, make([]Update, 1)}, {abandoned, make([]Update, 2)}})
	PublishAll(abandoned, []ChildUpdates{{abandoned, make([]Update, 4)}})
	if counted.updates != 1 {
		t.Errorf("%d updates were published, want 1", counted.updates)
	}
}

package devicehub

import (
	"banyan/devices"
	"banyan/tree"
)

var _ devices.BulkPublisher = (*contextSink)(nil)

// PublishAll publishes to many contexts with one lock of the tree and one wake-up of its readers.
func (p *contextSink) PublishAll(all []devices.ChildUpdates) {
	all = all[p.hub.publishReady(all):]
	p.hub.createTogether(pendingAmong(all))
	for len(all) > 0 {
		if all = all[p.hub.publishReady(all):]; len(all) > 0 {
			all[0].To.Publish(all[0].Updates)
			all = all[1:]
		}
	}
}

// publishReady publishes up to the first context that is pending, removed or being marked, and
// returns its index. Waiting for that one could deadlock, since Fail locks contexts in another order.
func (h *Hub) publishReady(all []devices.ChildUpdates) (ready int) {
	batch := batches.Get().(*tree.Batch)
	defer batches.Put(batch)
	batch.Reset()

	for _, one := range all {
		to, own := one.To.(*contextSink)
		if !own {
			break
		}
		s := to.slots.Load()
		if s == nil || !to.order.TryRLock() {
			break
		}
		s.add(batch, one.Updates)
		ready++
	}

	if len(batch.Slots) > 0 {
		h.tree.Publish(batch)
	}
	for _, one := range all[:ready] {
		one.To.(*contextSink).order.RUnlock()
	}
	return ready
}

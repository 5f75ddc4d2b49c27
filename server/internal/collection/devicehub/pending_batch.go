package devicehub

import (
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/store"
)

// pendingAmong returns the pending children of each parent that has one among the receivers.
func pendingAmong(all []devices.ChildUpdates) (found []*pendingChildren) {
	listed := map[*pendingChildren]bool{}
	for _, one := range all {
		to, own := one.To.(*contextSink)
		if !own || to.slots.Load() != nil {
			continue
		}
		if b := to.pendingChildren; b != nil && !listed[b] {
			listed[b] = true
			found = append(found, b)
		}
	}
	return found
}

// createTogether creates the pending children of several parents in few commits, because a commit
// writes tens of kilobytes however little it holds. If one is refused, as at a quota, its children
// stay pending, and each parent's are tried alone when something is published for them.
func (h *Hub) createTogether(parents []*pendingChildren) {
	if len(parents) < 2 {
		return
	}

	h.creating.Lock()
	defer h.creating.Unlock()
	for _, b := range parents {
		b.creating.Lock()
		defer b.creating.Unlock()
	}

	for rest := parents; len(rest) > 0; {
		var changes []store.Change
		var conditions []model.ContextID
		for len(rest) > 0 && len(changes) < maxPendingChildren && len(conditions) < store.MaxConditions {
			if b := rest[0]; !b.inBackoff() {
				changes = b.appendChanges(changes)
				conditions = append(conditions, b.parent)
			}
			rest = rest[1:]
		}

		err := h.commitChildren(changes, conditions...)
		if err == nil || model.KindOf(err) != model.KindTimeout {
			continue
		}

		// Trying each parent alone would wait for the stalled disk hundreds of times.
		h.log.Warn("cannot store a device's discovered contexts now", "error", err)
		for _, b := range parents {
			b.failure, b.Failed = err, time.Now()
		}
	}
}

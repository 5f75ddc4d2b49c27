package mqtt

import (
	"time"

	"banyan/devices"
)

// unitStatus is what a unit's status context shows.
type unitStatus struct {
	checked, exists bool
	shown           status
}

// showStatus publishes which units are down. The devices of a dead edge node keep their status, so that
// only the edge node raises an alert.
func (s *sparkplug) showStatus(now time.Time) {
	edge := status{label: s.group + "/" + s.edge}
	switch {
	case s.node.online && !s.synced: // its birth may be an old retained one
		return
	case s.node.online:
	case s.node.died.IsZero(), s.sharesOutage, now.Sub(s.node.died) < s.sleeps:
		return
	default:
		edge.why = "the Sparkplug edge node is offline"
	}
	s.node.status.update(s.to, edge)
	if !s.node.online {
		return
	}

	for _, u := range s.devices {
		device := status{label: u.name}
		switch {
		case len(u.pages) == 0, u.pages[0].to == nil, !u.awaited.IsZero():
			continue
		case u.online:
		case now.Sub(s.bornAt) <= birthGrace:
			continue
		default:
			device.why = "its Sparkplug edge node reports it offline"
		}
		u.status.update(u.pages[0].to, device)
	}
}

// update shows a status that has changed. A unit that was never down gets no context for it.
func (u *unitStatus) update(to devices.Publisher, next status) {
	if !u.checked {
		u.checked = true
		_, u.exists = storedStatus(to)
	}
	needed := u.exists || next.why != ""
	if needed && next != u.shown && next.show(to) == nil {
		u.exists = true
		u.shown = next
	}
}

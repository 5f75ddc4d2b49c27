package notify

import (
	"banyan/model"
	"banyan/server/internal/core/isolation"
)

// Queues and the delivery log are keyed by a channel's path, so that they outlive a channel that is
// replaced. They must not pass to a new tenant with the name of a removed one.

// tenantOf returns the ID of the tenant that a channel's path lies below, or "".
func (s *Service) tenantOf(channel string) string {
	path, _ := model.ParsePath(channel) // the root if it is none
	if tenant, inside := isolation.Above(s.cfg.Tree, path); inside {
		return tenant.ID.String()
	}
	return ""
}

// samePlace reports whether two channels are below the same /tenants/NAME, or both below none.
func samePlace(a, b string) bool {
	place := func(channel string) model.Path {
		path, _ := model.ParsePath(channel) // the root if it is none
		path, _ = isolation.PlaceOf(path)
		return path
	}
	return place(a) == place(b)
}

// claim returns the lane of a tenant's channel. One that another tenant has left at the path is set
// aside without a channel, so that its deliveries fail.
func (q *queue) claim(path, tenant string) *lane {
	if old := q.lanes[path]; old != nil && old.tenant != tenant {
		old.channel, old.unusable = nil, "the channel was removed"
		q.lanes[path+" "+newID()] = old
		delete(q.lanes, path)
	}
	l := q.lane(path)
	l.tenant = tenant
	return l
}

// laneOf returns the lane for a delivery: one without a channel if it is from another tenant.
func (q *queue) laneOf(d *delivery) *lane {
	l := q.lane(d.Channel)
	if l.tenant != d.Tenant {
		return q.lane(d.Channel + " " + d.Tenant)
	}
	if d.Recipient != "" {
		return q.recipientLane(l, d.Recipient)
	}
	return l
}

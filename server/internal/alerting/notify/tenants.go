package notify

import (
	"cmp"
	"strings"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
	"banyan/server/internal/alerting/oncall"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/releases"
	"banyan/tree"
)

// nameTenant says in a notification whose alert it is, if that is a tenant of this node or of one below.
func (s *Service) nameTenant(to *Alert, about model.Path) {
	var home model.Path
	name := ""
	for path := about; path.Depth() > 1; path = path.Parent() { // the topmost counts, since a probe could claim any
		if path.Parent().Base() != isolation.Root.Base() {
			continue
		}
		if c, there := s.cfg.Tree.Lookup(path); !there || c.Schema.Kind == isolation.Kind { // an export may leave it out
			home, name = path, clip(cmp.Or(c.Label, path.Base()), maxTenantBytes)
		}
	}
	if home.IsRoot() {
		return
	}

	to.Tenant = home.Base()
	sites, _ := home.Child(isolation.FolderSites) // it is no longer than a path below it
	if sites != about && sites.Contains(about) && to.Site != "" {
		name += " / " + strings.TrimPrefix(to.Site, to.Tenant+".")
	}
	to.Site = name
}

// maxTenantBytes leaves room for the name of a probe in a title.
const maxTenantBytes = 40

// ConsoleOf returns the address of the console in which the readers of a context's messages sign in. For
// a tenant on a worker, that is the front node's.
func (s *Service) ConsoleOf(path model.Path) string {
	address := ""
	if tenant, inside := isolation.At(s.cfg.Tree, path); inside {
		address = strings.TrimSuffix(tenant.SettingNamed(isolation.SettingConsoleURL).Text(), "/")
	}
	if address == message.NoConsole {
		return ""
	}
	return cmp.Or(address, s.ConsoleURL())
}

// isTenantUser reports whether a path is HOME/users/NAME for a user of that tenant.
func (s *Service) isTenantUser(path model.Path) bool {
	users := s.cfg.OnCall.DirectoryOf(path.String())
	return users.OfTenant() && oncall.IsUser(path.String()) && users.Has(path.Base())
}

// maxTenantHeartbeats bounds the commits that a tenant's heartbeats cause.
const maxTenantHeartbeats = 5

// admitHeartbeat applies a tenant's limits to a heartbeat.
func (s *Service) admitHeartbeat(p *controller.Proposal, h *heartbeat) error {
	tenant, inside := isolation.Above(p.Tree, p.Path)
	if !inside {
		return nil
	}
	if !s.cfg.Releases.AllRun(releases.Format7) {
		return invalid.Input("finish the upgrade first", "an older release would ignore the tenant's allow-list for a heartbeat")
	}

	_, given := p.Given(settingInterval)
	if least := tenant.SettingNamed(isolation.SettingMinPollInterval).Duration(); h.interval < least && (given || p.At == nil) {
		return invalid.Setting(settingInterval, "", "the tenant's minimum interval is %s", least)
	}
	others := 0
	p.Tree.Walk(tenant.Path, nil, func(c *tree.Context) bool {
		if c.Schema.Kind == KindHeartbeat && controller.Own(c) && c.Path != p.Path {
			others++
		}
		return true
	})
	if others >= maxTenantHeartbeats {
		return model.Errorf(model.KindExhausted, "a tenant can have at most %d heartbeats", maxTenantHeartbeats)
	}
	return nil
}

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

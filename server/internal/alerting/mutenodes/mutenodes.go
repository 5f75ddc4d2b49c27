// Package mutenodes tracks the nodes that cannot store alerts, this one and those below, and raises an
// alert for each one below. It does not carry their reports: package peering does, in heartbeats.
package mutenodes

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

const (
	scanEvery = time.Second
	// headStart is how long this node waits, per tier in between, for a lower tier to raise the
	// alert.
	headStart = 5 * time.Second
	// clearAfter outlasts a disk that is freed and filled again, and the restart of a node in
	// between.
	clearAfter = 30 * time.Second
)

const description = "Faults there raise no alert until this is fixed. Its disk is full or hangs. Run banyan doctor there."

// Config is what the module needs.
type Config struct {
	controller.Env
	Alerts *alerts.Service
	Mounts func() []*links.Mount
}

// Service is the module.
type Service struct {
	cfg   Config
	nodes atomic.Pointer[[]peering.MuteNode]

	// sites holds the sites that are reported as mute or have an alert of this node, by the path of
	// their /system. It belongs to the goroutine of run.
	sites map[model.Path]*site
}

// site is a node below that cannot store alerts.
type site struct {
	peering.MuteNode
	first time.Time // when it was first reported
	last  time.Time // when it was last reported, or was unreachable
}

// isDue reports whether the site needs an alert of its own, unless a tier in between has one.
func (s *site) isDue(now time.Time) bool {
	return s.last.Equal(now) && now.Sub(s.first) >= time.Duration(s.Links-1)*headStart
}

// New makes the module.
func New(cfg Config) *Service {
	s := &Service{cfg: cfg, sites: map[model.Path]*site{}}
	s.nodes.Store(new([]peering.MuteNode))
	return s
}

// Module describes the module to the node.
func (s *Service) Module() controller.Module {
	return controller.Module{Name: "mute nodes", Tasks: []controller.Task{{Name: "mute nodes", Run: s.run}}}
}

// Nodes returns the nodes that cannot store alerts, the nearest first. The result is read-only.
func (s *Service) Nodes() []peering.MuteNode { return *s.nodes.Load() }

// Owns reports whether a context belongs to such a node.
func (s *Service) Owns(c *tree.Context) bool {
	return slices.ContainsFunc(s.Nodes(), func(n peering.MuteNode) bool { return n.Links == len(c.Route) && n.Path.Contains(c.Path) })
}

func (s *Service) run(ctx context.Context) error {
	own, _ := s.raised()
	for path := range own {
		s.sites[path] = &site{last: time.Now()}
	}

	for backoff.Sleep(ctx, scanEvery) {
		s.collect()
		if now := time.Now(); s.track(now) {
			s.updateAlerts(ctx, now)
		}
	}
	return nil
}

// collect reads what this node and the providers report.
func (s *Service) collect() {
	var nodes []peering.MuteNode
	if s.cfg.Alerts.CannotStore() {
		nodes = append(nodes, peering.MuteNode{Hop: tree.Hop{Node: s.cfg.ID, Name: s.cfg.Name}})
	}
	for _, m := range s.cfg.Mounts() {
		for _, n := range m.Mute() {
			path, err := m.Path.Join(n.Path)
			if err == nil && n.Node != s.cfg.ID {
				n.Path = path
				nodes = append(nodes, n)
			}
		}
	}

	slices.SortFunc(nodes, func(a, b peering.MuteNode) int { return cmp.Or(cmp.Compare(a.Links, b.Links), a.Path.Compare(b.Path)) })
	s.nodes.Store(&nodes)
}

// track records the sites that are reported now, and reports whether alerts may need updating.
func (s *Service) track(now time.Time) bool {
	for _, n := range s.Nodes() {
		path, err := n.Path.Join(controller.SystemPath)
		if err != nil || n.Links == 0 {
			continue
		}
		if s.sites[path] == nil {
			s.sites[path] = &site{first: now}
		}
		s.sites[path].MuteNode = n
		s.sites[path].last = now
	}
	return len(s.sites) > 0
}

// raised returns the subjects of the active alerts of this node, and of the tiers below.
func (s *Service) raised() (own, below map[model.Path]bool) {
	own, below = map[model.Path]bool{}, map[model.Path]bool{}
	for _, a := range s.cfg.Alerts.Open() {
		switch {
		case !a.Active, a.Definition.Base() != builtin.NotStored:
		case len(a.Via) == 0:
			own[a.Path] = true
		default:
			below[a.Path] = true
		}
	}
	return own, below
}

// updateAlerts raises and clears the alerts of the sites. It ignores errors, since the next scan
// retries: a user may have disabled the definition, or this node may be unable to store alerts too.
// It must keep reporting in that case, hence the short timeout.
func (s *Service) updateAlerts(ctx context.Context, now time.Time) {
	ctx, cancel := context.WithTimeout(ctx, scanEvery)
	defer cancel()

	own, below := s.raised()
	for path, entry := range s.sites {
		overlay, stale := s.cfg.Tree.Staleness(path)
		recovered := now.Sub(entry.last) >= clearAfter

		switch {
		// An unreachable site has not recovered.
		case stale && overlay.Before == 0:
			entry.last = now
		case recovered && own[path]:
			_ = s.cfg.Alerts.ReceiveAs(ctx, builtin.NotStored, path, []alerts.External{{}})
		case recovered:
			delete(s.sites, path)
		case entry.isDue(now) && !own[path] && !below[path]:
			alert := alerts.External{Active: true, Label: entry.Name, Message: entry.Name + " cannot store alerts: check its disk", Description: description}
			_ = s.cfg.Alerts.ReceiveAs(ctx, builtin.NotStored, path, []alerts.External{alert})
		}
	}
}

package cluster

import (
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/failover"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"

	"github.com/prometheus/client_golang/prometheus"
)

// Config holds the module's dependencies.
type Config struct {
	controller.Env
	Options *config.Config
	Doors   config.OpenDoors
	Auth    *auth.Auth
	// Term is the leadership during which the node runs; nil on a single node.
	Term *failover.Term
	// Found stops a single node and restarts it as the first member of a cluster. It is nil if the
	// program around the node cannot do that.
	Found func(failover.Founding)
	// HostsChanged is called when the result of Hosts may have changed.
	HostsChanged func(context.Context) error
	// Announce makes peers learn the members' link addresses.
	Announce func()
	// HistoryBehind returns how much of the leader's history a member lacks, and the state of its copy.
	HistoryBehind func(member string) (time.Duration, string)
}

// Cluster is the module that manages and monitors the node's failover cluster.
type Cluster struct {
	cfg Config
	// announced are the link addresses that were sent to peers; only watch uses it after New.
	announced []string
}

// New makes the module.
func New(cfg Config) *Cluster {
	c := &Cluster{cfg: cfg}
	if cfg.Term != nil {
		c.announced = leadership{cfg.Term}.LinkAddresses()
	}
	return c
}

// Module registers it with a node. On a single node it does nothing until cluster_init is called.
func (c *Cluster) Module() controller.Module {
	if c.cfg.Term == nil {
		return controller.Module{Name: "cluster", Start: func(context.Context) error {
			c.publish("", "")
			return nil
		}}
	}
	return controller.Module{
		Name:    "cluster",
		Start:   c.loadVersion,
		Tasks:   []controller.Task{{Name: "cluster", Run: c.watch}, {Name: "cluster version", Run: c.raiseVersion}},
		Metrics: []prometheus.Collector{Metrics(c.cfg.Term)},
		Checks:  c.checks,
	}
}

// Of adapts a leadership term to controller.Cluster. It returns nil for a nil term.
func Of(t *failover.Term) controller.Cluster {
	if t == nil {
		return nil
	}
	return leadership{t}
}

// Listeners returns where the members of the cluster listen, as HOST:PORT.
func (c *Cluster) Listeners() (all []string) {
	if c.cfg.Term == nil {
		return nil
	}
	for _, m := range c.cfg.Term.Members() {
		all = append(all, m.Address, m.API, m.Links)
	}
	return all
}

// leadership implements controller.Cluster.
type leadership struct{ *failover.Term }

// LinkAddresses is as in controller.Cluster.
func (l leadership) LinkAddresses() (addresses []string) {
	for _, m := range l.Members() {
		if !m.Leaving && !slices.Contains(addresses, m.Links) {
			addresses = append(addresses, m.Links)
		}
	}
	return addresses
}

// Pinned returns an error unless this is the named member, by default the oldest. It keeps a device
// that reads the local machine on one member: on any other, the device would show another machine's
// data under the same name.
func (l leadership) Pinned(member string) error {
	members := l.Members()
	switch member = cmp.Or(member, members[0].Name); {
	case member == l.Self().Name:
		return nil
	case slices.ContainsFunc(members, func(m failover.Member) bool { return m.Name == member }):
		return model.Errorf(model.KindUnavailable, "the device reads the machine of member %s, and %s is the leader", member, l.Self().Name)
	}
	return model.Errorf(model.KindUnavailable, "the device is pinned to %q, which is not a member of the cluster", member)
}

// Successors is as in controller.Cluster.
func (l leadership) Successors(ctx context.Context) (self string, others []string) {
	for _, m := range l.Status(ctx) {
		if m.Role == failover.RoleVoter && m.State == failover.StateUp && !m.LacksOnlyPaths() {
			others = append(others, m.Name)
		}
	}
	return l.Self().Name, others
}

package cluster

import (
	"context"
	"slices"

	"banyan/failover"
	"banyan/model"
	"banyan/server/internal/auth"
	"banyan/server/internal/config"
	"banyan/server/internal/controller"

	"github.com/prometheus/client_golang/prometheus"
)

// Config is what the module is made of.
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
}

// Cluster is the module.
type Cluster struct{ cfg Config }

// New makes the module.
func New(cfg Config) *Cluster { return &Cluster{cfg} }

// Module registers it with a node. On a single node it does nothing until cluster_init is called.
func (c *Cluster) Module() controller.Module {
	if c.cfg.Term == nil {
		return controller.Module{Name: "cluster", Start: func(context.Context) error {
			c.publish("")
			return nil
		}}
	}
	return controller.Module{
		Name:    "cluster",
		Start:   func(ctx context.Context) error { return c.cfg.Auth.Sessions.Store(ctx, c.cfg.Commits, true) },
		Tasks:   []controller.Task{{Name: "cluster", Run: c.watch}},
		Metrics: []prometheus.Collector{metrics{c.cfg.Term}},
		Checks:  c.checks,
	}
}

// Of returns what other modules need of a leadership; nil for none.
func Of(t *failover.Term) controller.Cluster {
	if t == nil {
		return nil
	}
	return leadership{t}
}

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

// Pinned keeps devices that read the local machine on the oldest member. On any other they would
// show another machine's data under the same name.
func (l leadership) Pinned(kind string) error {
	home := l.Members()[0]
	if kind != "host" && kind != "logfile" || home.Key == l.Self().Key {
		return nil
	}
	return model.Errorf(model.KindUnavailable, "the device reads the machine of member %s, and %s is the leader", home.Name, l.Self().Name)
}

package cluster

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/doctor"
	"banyan/failover"
	"banyan/model"
	"banyan/server/internal/controller"
	"banyan/tree"

	"github.com/prometheus/client_golang/prometheus"
)

// Variables are those of /system. The built-in alert cluster-degraded watches them.
var Variables = []model.Variable{{
	Name: variableProblem, Type: model.TypeString,
	Description: "Which members of the cluster are down, and whether its fault tolerance is lost. Empty if all is well, and on a single node.",
}}

const (
	variableProblem = "cluster_problem"
	watchEvery      = time.Second
)

// problemOf says what is wrong with a cluster; empty if nothing is.
func problemOf(members []failover.MemberStatus) string {
	var problems []string
	voters := 0
	for _, m := range members {
		if m.Voter {
			voters++
		}
		if !m.Up && !m.Joining && !m.Leaving {
			problems = append(problems, "member "+m.Name+" is down")
		}
	}
	// One voter is a deliberate choice: a server with a standby.
	if voters > 1 && failover.Tolerance(members) < 1 {
		problems = append(problems, "the cluster stops if another voter fails")
	}
	return strings.Join(problems, "; ")
}

// watch publishes the cluster's health until ctx ends.
func (c *Cluster) watch(ctx context.Context) error {
	ticker := time.NewTicker(watchEvery)
	defer ticker.Stop()
	for published := ""; ; {
		changed := c.cfg.Term.Changed()
		if err := errors.Join(c.storeHosts(ctx), c.cfg.HostsChanged(ctx)); err != nil && ctx.Err() == nil {
			c.cfg.Log.Warn("the API's certificate does not name every member", "error", err)
		}
		c.announce()
		problem := problemOf(c.cfg.Term.Health())
		if c.publish(problem); problem != published {
			c.cfg.Log.Warn("the cluster's health changed", "problem", cmp.Or(problem, "none"))
			published = problem
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		case <-changed:
		}
	}
}

// announce tells peers of a new member. It costs each a reconnection, so a removal waits for the next.
func (c *Cluster) announce() {
	addresses := leadership{c.cfg.Term}.LinkAddresses()
	if slices.ContainsFunc(addresses, func(address string) bool { return !slices.Contains(c.announced, address) }) {
		c.cfg.Announce()
	}
	c.announced = addresses
}

func (c *Cluster) publish(problem string) {
	system, there := c.cfg.Tree.Lookup(controller.SystemPath)
	if !there {
		return
	}
	if at := system.Schema.VariableIndex(variableProblem); at >= 0 {
		var batch tree.Batch
		batch.Add(system.Slots.First+tree.Slot(at), model.Sample{Value: model.String(problem), Source: model.TimeOf(c.cfg.Now())})
		c.cfg.Tree.Publish(&batch)
	}
}

func (c *Cluster) checks(ctx context.Context, _ access.Principal) []doctor.Finding {
	members := c.cfg.Term.Status(ctx)
	if problem := problemOf(members); problem != "" {
		return []doctor.Finding{doctor.Found("cluster", doctor.Warning, "start the members that are down, or run `banyan cluster replace`", "%s", problem)}
	}
	if slices.ContainsFunc(members, func(m failover.MemberStatus) bool { return m.Up && m.Version != c.cfg.Version }) {
		return []doctor.Finding{doctor.Found("cluster", doctor.Warning, "finish the upgrade", "the members run different versions; the cluster version is %s", c.versionName())}
	}
	return []doctor.Finding{doctor.Found("cluster", doctor.OK, "", "%d members; %d may fail", len(members), failover.Tolerance(members))}
}

var (
	upMetric        = prometheus.NewDesc("banyan_cluster_member_up", "Whether a member of the cluster is running.", []string{"member"}, nil)
	leaderMetric    = prometheus.NewDesc("banyan_cluster_member_leader", "Whether a member is the leader.", []string{"member"}, nil)
	toleranceMetric = prometheus.NewDesc("banyan_cluster_fault_tolerance", "How many more voters may fail before the cluster stops.", nil, nil)
)

type metrics struct{ term *failover.Term }

// Describe is as in prometheus.Collector.
func (m metrics) Describe(to chan<- *prometheus.Desc) { prometheus.DescribeByCollect(m, to) }

// Collect is as in prometheus.Collector.
func (m metrics) Collect(to chan<- prometheus.Metric) {
	number := map[bool]float64{true: 1}
	members := m.term.Health()
	for _, member := range members {
		to <- prometheus.MustNewConstMetric(upMetric, prometheus.GaugeValue, number[member.Up], member.Name)
		to <- prometheus.MustNewConstMetric(leaderMetric, prometheus.GaugeValue, number[member.Key == m.term.Self().Key], member.Name)
	}
	to <- prometheus.MustNewConstMetric(toleranceMetric, prometheus.GaugeValue, float64(failover.Tolerance(members)))
}

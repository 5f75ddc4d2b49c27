package cluster

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"banyan/failover"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"

	"github.com/prometheus/client_golang/prometheus"
)

// Variables are those of /system. The built-in alerts cluster-degraded and cluster-diverged watch them.
var Variables = []model.Variable{{
	Name: variableProblem, Type: model.TypeString,
	Description: "Which members of the cluster are down, and whether its fault tolerance is lost. Empty if all is well, and on a single node.",
}, {
	Name: variableDiverged, Type: model.TypeString,
	Description: "Which members of the cluster hold other data than the rest, and what to do. Empty if none does, and on a single node.",
}}

const (
	variableProblem  = "cluster_problem"
	variableDiverged = "cluster_diverged"
	watchEvery       = time.Second
)

// problemsOf says what is wrong with a cluster, and which members differ. Each is empty if there is
// nothing to say.
func problemsOf(members []failover.MemberStatus) (all, diverged string) {
	var problems, differing []string
	for _, m := range members {
		problem, next := m.Problem()
		if problem == "" {
			continue
		}
		problems = append(problems, problem)
		if m.State == failover.StateDiverged || m.State == failover.StateDisputed {
			differing = append(differing, problem+" ("+next+")")
		}
	}
	if problem := toleranceProblem(members); problem != "" {
		problems = append(problems, problem)
	}
	return strings.Join(problems, "; "), strings.Join(differing, "; ")
}

func toleranceProblem(members []failover.MemberStatus) string {
	voters := 0
	for _, m := range members {
		if m.Voter {
			voters++
		}
	}
	switch tolerance := failover.Tolerance(members); {
	case tolerance < 0:
		return "no majority of the voters is working, so nothing can be written"
	case tolerance == 0 && voters > 1: // one voter is a deliberate choice: a server with a standby
		return "the cluster stops if another voter fails"
	}
	return ""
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
		problem, diverged := problemsOf(c.cfg.Term.Health())
		if c.publish(problem, diverged); problem != published {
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

func (c *Cluster) publish(problem, diverged string) {
	system, there := c.cfg.Tree.Lookup(controller.SystemPath)
	if !there {
		return
	}
	var batch tree.Batch
	for name, text := range map[string]string{variableProblem: problem, variableDiverged: diverged} {
		if at := system.Schema.VariableIndex(name); at >= 0 {
			batch.Add(system.Slots.First+tree.Slot(at), model.Sample{Value: model.String(text), Source: model.TimeOf(c.cfg.Now())})
		}
	}
	c.cfg.Tree.Publish(&batch)
}

var (
	upMetric        = prometheus.NewDesc("banyan_cluster_member_up", "Whether a member of the cluster is running.", []string{"member"}, nil)
	leaderMetric    = prometheus.NewDesc("banyan_cluster_member_leader", "Whether a member is the leader.", []string{"member"}, nil)
	stateMetric     = prometheus.NewDesc("banyan_cluster_member_state", "1 for the state that a member is in, and 0 for the others.", []string{"member", "state"}, nil)
	diskMetric      = prometheus.NewDesc("banyan_cluster_member_disk_seconds", "How long a member's last test write took, or has taken so far.", []string{"member"}, nil)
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
		to <- prometheus.MustNewConstMetric(diskMetric, prometheus.GaugeValue, member.Disk.Seconds(), member.Name)
		for _, state := range failover.States {
			to <- prometheus.MustNewConstMetric(stateMetric, prometheus.GaugeValue, number[member.State == state], member.Name, state)
		}
	}
	to <- prometheus.MustNewConstMetric(toleranceMetric, prometheus.GaugeValue, float64(failover.Tolerance(members)))
}

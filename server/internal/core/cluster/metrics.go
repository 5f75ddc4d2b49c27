package cluster

import (
	"banyan/failover"

	"github.com/prometheus/client_golang/prometheus"
)

var (
	upMetric        = prometheus.NewDesc("banyan_cluster_member_up", "Whether a member of the cluster is running.", []string{"member"}, nil)
	leaderMetric    = prometheus.NewDesc("banyan_cluster_member_leader", "Whether a member is the leader.", []string{"member"}, nil)
	stateMetric     = prometheus.NewDesc("banyan_cluster_member_state", "1 for the state that a member is in, and 0 for the others.", []string{"member", "state"}, nil)
	diskMetric      = prometheus.NewDesc("banyan_cluster_member_disk_seconds", "How long a member's last test write took, or has taken so far.", []string{"member"}, nil)
	pathMetric      = prometheus.NewDesc("banyan_cluster_path_missing", "Whether a member cannot connect to another that is running.", []string{"member", "to"}, nil)
	toleranceMetric = prometheus.NewDesc("banyan_cluster_fault_tolerance", "How many more voters may fail before the cluster stops.", nil, nil)
)

// Metrics returns the collector of a cluster's metrics. It can describe them without a term.
func Metrics(term *failover.Term) prometheus.Collector { return metrics{term} }

type metrics struct{ term *failover.Term }

// Describe is as in prometheus.Collector.
func (metrics) Describe(to chan<- *prometheus.Desc) {
	for _, desc := range []*prometheus.Desc{upMetric, leaderMetric, stateMetric, diskMetric, pathMetric, toleranceMetric} {
		to <- desc
	}
}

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
		for _, other := range members {
			if other.Key != member.Key {
				to <- prometheus.MustNewConstMetric(pathMetric, prometheus.GaugeValue, number[!member.Reaches(other.Name)], member.Name, other.Name)
			}
		}
	}
	to <- prometheus.MustNewConstMetric(toleranceMetric, prometheus.GaugeValue, float64(failover.Tolerance(members)))
}

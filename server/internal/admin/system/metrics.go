package system

import (
	"banyan/server/internal/core/controller"

	"github.com/prometheus/client_golang/prometheus"
)

// nodeMetrics collects the counters of the node's modules.
type nodeMetrics struct{ node *System }

var _ prometheus.Collector = (*nodeMetrics)(nil)

var (
	metricContexts   = controller.Describe("contexts", "Number of contexts in the tree, including mounted ones.")
	metricIdentities = controller.Describe("identities", "Number of distinct contexts in the tree. A context that is mounted twice counts once.")
	metricSamples    = controller.Describe("samples_published_total", "Samples published since the node started, including those of other nodes.")
	metricCommits    = controller.Describe("commits_confirmed_total", "Commits confirmed since the node started.")
	metricStreams    = controller.Describe("streams", "Number of open API streams.")
	metricSessions   = controller.Describe("sessions", "Number of active login sessions.")
	metricRefused    = controller.Describe("api_refused_total", "API requests and streams that were refused because the caller had too many in progress.")
	metricHealthy    = controller.Describe("healthy", "1 if the node can commit writes, otherwise 0.")
)

// Describe is as in prometheus.Collector.
func (m *nodeMetrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		metricContexts, metricIdentities, metricSamples, metricCommits, metricStreams, metricSessions, metricRefused,
		metricHealthy,
	} {
		to <- d
	}
}

// Collect is as in prometheus.Collector.
func (m *nodeMetrics) Collect(to chan<- prometheus.Metric) {
	n := m.node
	gauge := func(d *prometheus.Desc, v float64) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v)
	}
	counter := func(d *prometheus.Desc, v float64) {
		to <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, v)
	}
	contexts, identities := n.Tree.Count()
	gauge(metricContexts, float64(contexts))
	gauge(metricIdentities, float64(identities))
	counter(metricSamples, float64(n.Tree.Head()))
	counter(metricCommits, float64(n.Commits.Done.Load()))
	gauge(metricStreams, float64(n.API.Streams.Load()))
	gauge(metricSessions, float64(n.Auth.Sessions.Count()))
	counter(metricRefused, float64(n.Auth.Limits.Refused.Load()))
	healthy := 0.0
	if n.API.Healthy() {
		healthy = 1
	}
	gauge(metricHealthy, healthy)
}

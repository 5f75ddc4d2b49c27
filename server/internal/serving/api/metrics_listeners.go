package api

import (
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"

	"github.com/prometheus/client_golang/prometheus"
)

// listenerMetrics reports the open and refused connections of each listener.
type listenerMetrics struct{ api *API }

var _ prometheus.Collector = (*listenerMetrics)(nil)

var (
	metricConnections = controller.Describe("door_connections", "Open incoming connections, by listener, and by whether the client has authenticated.", "listener", "proved")
	metricRefused     = controller.Describe("door_refused_total",
		"Refused connections, by reason: crowded (too many were unauthenticated, in total or from one source), late (it did not authenticate in time) or full (the connection limit was reached).",
		"listener", "reason")
	metricPaced = controller.Describe("frames_paced_total", "How often a connection was throttled because its source sent too many HTTP/2 frames.")
)

// Describe implements prometheus.Collector.
func (m *listenerMetrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{metricConnections, metricRefused, metricPaced} {
		to <- d
	}
}

// Collect implements prometheus.Collector.
func (m *listenerMetrics) Collect(to chan<- prometheus.Metric) {
	for _, d := range config.Doors {
		now := m.api.node.Doors[d.Name].Stats()
		for proved, count := range map[string]int{"no": now.Standing, "yes": now.Inside} {
			to <- prometheus.MustNewConstMetric(metricConnections, prometheus.GaugeValue, float64(count), d.Name, proved)
		}
		for reason, count := range map[string]uint64{"crowded": now.Crowded, "late": now.Late, "full": now.Full} {
			to <- prometheus.MustNewConstMetric(metricRefused, prometheus.CounterValue, float64(count), d.Name, reason)
		}
	}
	to <- prometheus.MustNewConstMetric(metricPaced, prometheus.CounterValue, float64(m.api.node.Frames.Paced()))
}

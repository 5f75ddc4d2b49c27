package linkadmin

import (
	"banyan/server/internal/core/controller"

	"github.com/prometheus/client_golang/prometheus"
)

// linkMetrics collects link metrics. It has no per-link label, because users choose the names.
type linkMetrics struct{ peers Peers }

var _ prometheus.Collector = (*linkMetrics)(nil)

var (
	metricLinks       = controller.Describe("links", "Links by state.", "state")
	metricLinkFeeds   = controller.Describe("link_feeds", "Mounts and subscribed exports on links, by state.", "state")
	metricLinkLag     = controller.Describe("link_lag_seconds", "Round-trip time of the latest heartbeat on the slowest link.")
	metricLinkBytes   = controller.Describe("link_bytes_total", "Bytes that passed over links, before encryption.", "direction")
	metricLinkWire    = controller.Describe("link_wire_bytes_total", "Bytes that passed over the connections of links, with TLS and its handshakes.", "direction")
	metricLinkHeld    = controller.Describe("link_samples_withheld_total", "Samples skipped because consumers requested a lower update rate.")
	metricLinkUps     = controller.Describe("link_connects_total", "How often a link came up.")
	metricLinkDowns   = controller.Describe("link_failures_total", "How often a link lost its connection or could not get one.")
	metricRehearsals  = controller.Describe("link_rehearsals", "Links with a running rehearsal (network fault injection).")
	metricLinkMounted = controller.Describe("link_contexts", "Contexts that are mounted.")
)

// Describe implements prometheus.Collector.
func (m *linkMetrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{metricLinks, metricLinkFeeds, metricLinkLag, metricLinkBytes, metricLinkWire, metricLinkHeld, metricLinkUps, metricLinkDowns, metricLinkMounted, metricRehearsals} {
		to <- d
	}
}

// Collect implements prometheus.Collector.
func (m *linkMetrics) Collect(to chan<- prometheus.Metric) {
	emit := func(d *prometheus.Desc, valueType prometheus.ValueType, v float64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, valueType, v, labels...)
	}
	links, feeds := m.peers.LinkStates()
	for state, count := range links {
		emit(metricLinks, prometheus.GaugeValue, float64(count), state)
	}
	for state, count := range feeds {
		emit(metricLinkFeeds, prometheus.GaugeValue, float64(count), state)
	}
	t := m.peers.Traffic()
	emit(metricLinkLag, prometheus.GaugeValue, t.Lag.Seconds())
	emit(metricLinkBytes, prometheus.CounterValue, float64(t.Received), "received")
	emit(metricLinkBytes, prometheus.CounterValue, float64(t.Sent), "sent")
	emit(metricLinkWire, prometheus.CounterValue, float64(t.WireReceived), "received")
	emit(metricLinkWire, prometheus.CounterValue, float64(t.WireSent), "sent")
	emit(metricLinkHeld, prometheus.CounterValue, float64(t.Withheld))
	emit(metricLinkUps, prometheus.CounterValue, float64(t.Ups))
	emit(metricLinkDowns, prometheus.CounterValue, float64(t.Failures))
	emit(metricLinkMounted, prometheus.GaugeValue, float64(t.Contexts))
	emit(metricRehearsals, prometheus.GaugeValue, float64(m.peers.Rehearsals()))
}

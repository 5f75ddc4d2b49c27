package devicehub

import (
	"context"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"

	"github.com/prometheus/client_golang/prometheus"
)

// deviceMetrics collects device states and poll lateness.
type deviceMetrics struct{ hub *Hub }

var _ prometheus.Collector = (*deviceMetrics)(nil)

var (
	metricDevices   = controller.Describe("devices", "Devices by state.", "state")
	metricPolls     = controller.Describe("device_polls_total", "Polls by the devices that are running now.")
	metricHanging   = controller.Describe("device_calls_hanging", "Abandoned driver calls that have not returned.")
	metricPunctual  = controller.Describe("device_polls_begun_total", "Scheduled polls since the node started, by whether the device's previous poll succeeded (ok) or failed (silent).", "devices")
	metricLateP99   = controller.Describe("device_poll_late_p99_seconds", "99th percentile of the start delay of scheduled polls since the node started.", "devices")
	metricLateMax   = controller.Describe("device_poll_late_max_seconds", "Longest start delay of a scheduled poll since the node started.", "devices")
	metricLateShare = controller.Describe("device_poll_late_share_max", "Largest start delay of a scheduled poll since the node started, as a fraction of its interval.", "devices")
	metricDiscovery = controller.Describe("device_discovery_running", "1 while a discovery runs.")
)

// Describe implements prometheus.Collector.
func (m *deviceMetrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		metricDevices, metricPolls, metricHanging, metricPunctual, metricLateP99, metricLateMax, metricLateShare, metricDiscovery,
	} {
		to <- d
	}
}

// Collect implements prometheus.Collector.
func (m *deviceMetrics) Collect(to chan<- prometheus.Metric) {
	emit := func(d *prometheus.Desc, sort prometheus.ValueType, v float64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, sort, v, labels...)
	}
	stats := m.hub.Manager.Stats()
	for state, count := range stats.States {
		emit(metricDevices, prometheus.GaugeValue, float64(count), state)
	}
	emit(metricPolls, prometheus.CounterValue, float64(stats.Polls))
	emit(metricHanging, prometheus.GaugeValue, float64(stats.Hanging))
	for label, late := range map[string]devices.Lateness{"ok": stats.Late, "silent": stats.LateSuspects} {
		emit(metricPunctual, prometheus.CounterValue, float64(late.Polls), label)
		emit(metricLateP99, prometheus.GaugeValue, late.P99.Seconds(), label)
		emit(metricLateMax, prometheus.GaugeValue, late.Max.Seconds(), label)
		emit(metricLateShare, prometheus.GaugeValue, late.Share, label)
	}
	running := 0.0
	if m.hub.discovery.isRunning() {
		running = 1
	}
	emit(metricDiscovery, prometheus.GaugeValue, running)
}

// measureEvery is how often /devices publishes device statistics.
const measureEvery = 2 * time.Second

// measure publishes device statistics until ctx ends.
func (h *Hub) measure(ctx context.Context) {
	ticker := time.NewTicker(measureEvery)
	defer ticker.Stop()
	for {
		stats := h.Manager.Stats()
		healthy := stats.States[devices.StateOK]
		silent := stats.States[devices.StateNoResponse] + stats.States[devices.StateSuspended]
		h.publish(variableDevices, model.Int64(int64(stats.Devices)), model.Int64(int64(healthy)), model.Int64(int64(silent)),
			model.Int64(stats.Late.Polls), model.Duration(stats.Late.P99), model.Duration(stats.Late.Max), model.Float64(stats.Late.Share))
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

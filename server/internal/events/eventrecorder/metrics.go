package eventrecorder

import (
	"context"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"

	"github.com/prometheus/client_golang/prometheus"
)

// eventMetrics exports the logs' statistics as Prometheus metrics.
type eventMetrics struct{ logs *Logs }

var _ prometheus.Collector = (*eventMetrics)(nil)

var (
	metricEvents        = controller.Describe("events_total", "Events stored since the node was created, including replicated ones.", "log", "severity")
	metricEventsDropped = controller.Describe("events_dropped_total", "Events deleted because of the age or size limit.", "log")
	metricEventsLost    = controller.Describe("events_lost_total", "Events that other nodes deleted before they could be replicated.", "log")
	metricEventBytes    = controller.Describe("event_log_bytes", "Disk space used by a log.", "log")
	metricCompacted     = controller.Describe("event_log_compacted_bytes", "Size of the compacted segments of a log.", "log")
	metricBacklog       = controller.Describe("event_log_compaction_backlog_bytes", "Size of the sealed segments that wait to be compacted.", "log")
	metricUnindexed     = controller.Describe("events_unindexed_seconds", "Age of the oldest event that is not yet in the full-text index.", "log")
)

// Describe implements prometheus.Collector.
func (*eventMetrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{metricEvents, metricEventsDropped, metricEventsLost, metricEventBytes, metricCompacted, metricBacklog, metricUnindexed} {
		to <- d
	}
}

// Collect implements prometheus.Collector.
func (m *eventMetrics) Collect(to chan<- prometheus.Metric) {
	for _, log := range m.logs.All {
		stats, err := log.Kept.Stats(context.Background())
		if err != nil {
			continue // the node is stopping
		}
		emit := func(d *prometheus.Desc, sort prometheus.ValueType, v float64, labels ...string) {
			to <- prometheus.MustNewConstMetric(d, sort, v, append([]string{log.Of.String()}, labels...)...)
		}
		var dropped uint64
		for severity := model.SeverityDebug; severity <= model.SeverityCritical; severity++ {
			emit(metricEvents, prometheus.CounterValue, float64(stats.Numbered[severity]), severity.String())
			dropped += stats.Dropped[severity]
		}
		emit(metricEventsDropped, prometheus.CounterValue, float64(dropped))
		emit(metricEventsLost, prometheus.CounterValue, float64(log.Kept.Lost(nil)))
		emit(metricEventBytes, prometheus.GaugeValue, float64(stats.Bytes))
		emit(metricCompacted, prometheus.GaugeValue, float64(stats.CompactedBytes))
		emit(metricBacklog, prometheus.GaugeValue, float64(stats.Backlog))
		emit(metricUnindexed, prometheus.GaugeValue, time.Duration(log.Kept.Unindexed(model.TimeOf(log.Now()))).Seconds())
	}
}

// Package metrics presents the figures of the alerts module to Prometheus. It counts nothing itself.
package metrics

import (
	"banyan/model"
	"banyan/server/internal/core/controller"

	"github.com/prometheus/client_golang/prometheus"
)

var (
	open        = controller.Describe("alerts_open", "Open alerts of this node and the nodes below it.", "severity", "state")
	transitions = controller.Describe("alert_transitions_total", "Transitions of this node's own alerts.")
	watched     = controller.Describe("alert_watched_variables", "Pairs of a definition and a variable that it watches.")
	failing     = controller.Describe("alert_definitions_failing", "Definitions that cannot be evaluated.")
)

// Class is a sort of open alert.
type Class struct {
	Severity        model.Severity
	Active, Unknown bool
}

// Figures are the state of alerts at one moment.
type Figures struct {
	Open             map[Class]int
	Transitions      uint64
	Watched, Failing int
}

// Collector asks for the figures at each scrape.
type Collector func() Figures

var _ prometheus.Collector = Collector(nil)

// Describe implements prometheus.Collector.
func (Collector) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{open, transitions, watched, failing} {
		to <- d
	}
}

// Collect implements prometheus.Collector. Classes without alerts are reported as 0.
func (c Collector) Collect(to chan<- prometheus.Metric) {
	f := c()
	for s := model.SeverityDebug; s <= model.SeverityCritical; s++ {
		for state, n := range map[string]int{
			"active": f.Open[Class{s, true, false}], "cleared": f.Open[Class{s, false, false}],
			"unknown": f.Open[Class{s, true, true}] + f.Open[Class{s, false, true}],
		} {
			to <- prometheus.MustNewConstMetric(open, prometheus.GaugeValue, float64(n), s.String(), state)
		}
	}
	to <- prometheus.MustNewConstMetric(transitions, prometheus.CounterValue, float64(f.Transitions))
	to <- prometheus.MustNewConstMetric(watched, prometheus.GaugeValue, float64(f.Watched))
	to <- prometheus.MustNewConstMetric(failing, prometheus.GaugeValue, float64(f.Failing))
}

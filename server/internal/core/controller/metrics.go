package controller

import (
	"time"

	"banyan/model"

	"github.com/prometheus/client_golang/prometheus"
)

// Describe returns the descriptor of a metric, with the prefix banyan_ added to its name.
func Describe(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("banyan_"+name, help, labels, nil)
}

var commitBuckets = []float64{.00025, .0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10}

// Module adds the metrics of commits.
func (c *Commits) Module() Module {
	return Module{Name: "commits", Metrics: []prometheus.Collector{c.duration, c.refused}}
}

// count records a commit that has ended.
func (c *Commits) count(duration time.Duration, err error) {
	if err != nil {
		c.refused.WithLabelValues(model.KindOf(err).String()).Inc()
		return
	}
	c.duration.Observe(duration.Seconds())
}

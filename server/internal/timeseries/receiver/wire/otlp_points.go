package wire

import (
	"slices"

	metrics "go.opentelemetry.io/proto/otlp/metrics/v1"
)

func (b *Batch) metric(m *metrics.Metric, shared *origin) {
	const delta = metrics.AggregationTemporality_AGGREGATION_TEMPORALITY_DELTA
	if m.GetSum().GetAggregationTemporality() == delta || m.GetHistogram().GetAggregationTemporality() == delta {
		b.Reject(len(m.GetSum().GetDataPoints())+len(m.GetHistogram().GetDataPoints()), "delta temporality is not supported: send cumulative values")
		return
	}
	b.Reject(len(m.GetExponentialHistogram().GetDataPoints()), "exponential histograms are not supported: use explicit buckets")
	for _, p := range slices.Concat(m.GetGauge().GetDataPoints(), m.GetSum().GetDataPoints()) {
		v, suffix := p.GetAsDouble(), ""
		if whole, is := p.GetValue().(*metrics.NumberDataPoint_AsInt); is {
			v = float64(whole.AsInt)
		}
		if m.GetSum().GetIsMonotonic() {
			suffix = "_total"
		}
		b.point(m, p, shared)(suffix, v)
	}
	for _, p := range m.GetHistogram().GetDataPoints() {
		add, below := b.point(m, p, shared), 0.0
		for i, bound := range p.GetExplicitBounds()[:min(len(p.GetExplicitBounds()), len(p.GetBucketCounts()))] {
			below += float64(p.GetBucketCounts()[i])
			add("_bucket", below, Label{"le", formatFloat(bound)})
		}
		add("_bucket", float64(p.GetCount()), Label{"le", "+Inf"})
		add("_count", float64(p.GetCount()))
		if p.Sum != nil {
			add("_sum", p.GetSum())
		}
	}
	for _, p := range m.GetSummary().GetDataPoints() {
		add := b.point(m, p, shared)
		for _, q := range p.GetQuantileValues() {
			add("", q.GetValue(), Label{"quantile", formatFloat(q.GetQuantile())})
		}
		add("_count", float64(p.GetCount()))
		add("_sum", p.GetSum())
	}
}

package wire

import (
	"math"
	"slices"

	"banyan/server/internal/timeseries/buckets"

	"github.com/prometheus/prometheus/model/histogram"
	metrics "go.opentelemetry.io/proto/otlp/metrics/v1"
)

const delta = metrics.AggregationTemporality_AGGREGATION_TEMPORALITY_DELTA

func (b *Batch) addMetric(m *metrics.Metric, shared *origin) {
	isDelta := m.GetSum().GetAggregationTemporality() == delta || m.GetHistogram().GetAggregationTemporality() == delta
	if isDelta && b.rejectIfRestricted(len(m.GetSum().GetDataPoints())+len(m.GetHistogram().GetDataPoints()), "metrics with delta temporality") {
		return
	}
	if b.rejectIfRestricted(len(m.GetExponentialHistogram().GetDataPoints()), "exponential histograms") {
		return
	}

	for _, p := range slices.Concat(m.GetGauge().GetDataPoints(), m.GetSum().GetDataPoints()) {
		b.addNumber(b.pointAdder(m, p, shared), p, m.GetSum())
	}
	for _, p := range m.GetHistogram().GetDataPoints() {
		b.addExplicit(b.pointAdder(m, p, shared), p, isDelta)
	}
	for _, p := range m.GetExponentialHistogram().GetDataPoints() {
		b.addExponential(b.pointAdder(m, p, shared), p, m.GetExponentialHistogram().GetAggregationTemporality() == delta)
	}

	for _, p := range m.GetSummary().GetDataPoints() {
		add := b.pointAdder(m, p, shared)
		for _, q := range p.GetQuantileValues() {
			add("", q.GetValue(), Label{"quantile", formatFloat(q.GetQuantile())})
		}
		add("_count", float64(p.GetCount()))
		add("_sum", p.GetSum())
	}
}

// noteSender records that a resource has sent some series.
func (b *Batch) noteSender(r *resource, series []Series) {
	if b.Senders == nil {
		b.Senders = map[uint64]int64{}
	}

	sender := hashOf(r.all.full)
	b.Senders[sender] = max(b.Senders[sender], r.sender.Last)
	for i := range series {
		if p := series[i].point; p != nil {
			p.Sender = sender
		}
	}
}

// IsOTLP reports whether the batch has data points of OTLP.
func (b *Batch) IsOTLP() bool { return b.Senders != nil }

// addNumber adds a point of a sum, or of a gauge if sum is nil.
func (b *Batch) addNumber(add adder, p *metrics.NumberDataPoint, sum *metrics.Sum) {
	v, suffix := p.GetAsDouble(), ""
	if integer, is := p.GetValue().(*metrics.NumberDataPoint_AsInt); is {
		v = float64(integer.AsInt)
	}
	if sum.GetIsMonotonic() {
		suffix = "_total"
	}
	if sum.GetAggregationTemporality() != delta {
		add(suffix, v)
		return
	}

	switch total := b.buildSeries(add, suffix, v); {
	case total.Key == "":
	case v < 0 && sum.GetIsMonotonic():
		b.Reject(1, "a delta of "+total.Key.Name()+" is negative, though the sum is monotonic")
	default:
		b.addPoint(&Point{Total: total, Delta: true, Start: int64(p.GetStartTimeUnixNano() / 1e6)})
	}
}

func (b *Batch) addExplicit(add adder, p *metrics.HistogramDataPoint, isDelta bool) {
	if b.full() {
		return
	}
	bounds := p.GetExplicitBounds()[:min(len(p.GetExplicitBounds()), len(p.GetBucketCounts()))]
	steps := make(buckets.Steps, 0, len(bounds)+1)
	below, count := 0.0, float64(p.GetCount())
	for i, bound := range bounds {
		below += float64(p.GetBucketCounts()[i])
		if !math.IsInf(bound, 1) {
			steps = append(steps, buckets.Step{Bound: bound, Count: below})
		}
	}
	steps = append(steps, buckets.Step{Bound: math.Inf(1), Count: count})

	partial := len(bounds) == 0 || p.Sum == nil
	if isDelta || hasNoValue(p) && partial {
		b.addHistogram(add, Point{Steps: steps, Delta: isDelta, Start: int64(p.GetStartTimeUnixNano() / 1e6)}, count, p.Sum)
		return
	}

	for _, step := range steps {
		add("_bucket", step.Count, Label{"le", formatFloat(step.Bound)})
	}
	add("_count", count)
	if p.Sum != nil {
		add("_sum", p.GetSum())
	}
}

func (b *Batch) addExponential(add adder, p *metrics.ExponentialHistogramDataPoint, isDelta bool) {
	b.sentBuckets += len(p.GetNegative().GetBucketCounts()) + len(p.GetPositive().GetBucketCounts())
	if b.full() {
		return
	}
	side := func(sent *metrics.ExponentialHistogramDataPoint_Buckets) (side buckets.Side) {
		for i, count := range sent.GetBucketCounts() {
			// OTLP numbers a bucket by its lower bound, and Prometheus by its upper one.
			side.Add(buckets.Fit(int64(sent.GetOffset())+int64(i)+1, p.GetScale()), float64(count))
		}
		return side
	}

	h := &histogram.FloatHistogram{Count: float64(p.GetCount()), ZeroCount: float64(p.GetZeroCount()), ZeroThreshold: p.GetZeroThreshold()}
	point := Point{Form: buckets.FormOf(h), Delta: isDelta, Start: int64(p.GetStartTimeUnixNano() / 1e6)}
	if h.Schema = p.GetScale(); isScale(h.Schema) {
		setSides(h, side(p.GetNegative()), side(p.GetPositive()))
		point.Steps = stepsOf(h)
	}
	b.addHistogram(add, point, h.Count, p.Sum)
}

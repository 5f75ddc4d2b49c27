package prometheus

import (
	"slices"
	"time"

	"banyan/devices"
	"banyan/model"
)

// maxBatchSeries is the number of series in new metrics at which a batch is stored, so that a poll
// notices when its time is up.
const maxBatchSeries = 2000

// metricBatch creates the contexts of a scrape's metrics, many at a time. A batch needs one commit for its
// new folders and one for its new series, instead of two commits for each metric.
type metricBatch struct {
	*seriesView
	publisher devices.Publisher
	values    []measurement
	now       model.Time
	left      *omitted
	storeTime time.Duration // the time that this poll may still spend on new metrics

	metrics   []batchedMetric
	newSeries int // in new metrics
}

type batchedMetric struct {
	shown  *shownFamily
	metric *family
	series []*series
}

// add queues the series of a metric whose folder has this name. If the time is up, a new metric is
// postponed to a later poll.
func (b *metricBatch) add(name string, metric *family, list []*series) error {
	if b.shown[name] == nil {
		if b.storeTime <= 0 {
			b.left.add(metric, list)
			b.left.postponed += len(list)
			b.unsettled = true
			return nil
		}

		began := time.Now()
		shown := &shownFamily{rows: devices.Rows{Segment: b.namer.Segment(name), Label: name, Compact: true}}
		if err := shown.rows.Open(b.publisher); err != nil {
			return err
		}
		b.shown[name] = shown
		b.newSeries += len(list)
		b.storeTime -= time.Since(began)
	}

	b.metrics = append(b.metrics, batchedMetric{b.shown[name], metric, list})
	if b.newSeries < maxBatchSeries {
		return nil
	}
	return b.flush()
}

// flush creates the contexts of the metrics that were added, and publishes to them.
func (b *metricBatch) flush() error {
	began, first := time.Now(), len(b.families)
	var contexts []devices.Publisher
	for _, m := range b.metrics {
		unnamed, err := m.shown.place(b.publisher, b.target, m.metric, m.series)
		if err != nil {
			return err
		}
		b.left.add(m.metric, unnamed)
		b.families = append(b.families, m.shown)
		b.unsettled = b.unsettled || slices.ContainsFunc(m.shown.series, hasLostSteps)
		for i := range m.shown.series {
			contexts = append(contexts, m.shown.series[i].to)
		}
	}

	devices.CreateAll(b.publisher, contexts)
	b.publish(b.publisher, b.values, b.now, b.families[first:]...)
	b.storeTime -= time.Since(began)
	b.metrics, b.newSeries = nil, 0
	return nil
}

package prometheus

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/model"
)

// device is one target. A scrape becomes the points of a profile, a context for each series, or both.
type device struct {
	devices.FixedChecks
	url, token, user, password string
	accept                     string
	honorTimestamps            bool
	client                     *http.Client
	shape                      *model.Schema
	target                     *target
	points                     *profiled   // nil without a profile
	series                     *seriesView // nil if only the profile applies
	last                       *scraped    // the last published scrape, without values; nil if the next must be parsed
	known                      []uint64    // the identities of the last scrape that was parsed

	detection      *detection // nil if the settings name a profile
	detectedChecks atomic.Pointer[devices.FixedChecks]
}

var (
	_ devices.Shaper  = (*device)(nil)
	_ devices.Paced   = (*device)(nil)
	_ devices.Scraper = (*device)(nil)
)

// Scrapes marks the device as one whose polls are visible to queries either completely or not at all.
func (*device) Scrapes() {}

// Paces makes the timeout apply to the scrape alone. Storing the series of hundreds of new targets takes
// the node minutes, and they would all count as down during that time.
func (*device) Paces() {}

// Shape is the schema with the profile's points. It is nil until a scrape has shown whether the target
// is a known exporter, so that a restart does not take that profile's variables away.
func (d *device) Shape() *model.Schema { return d.shape }

// Poll scrapes once. The source time of what is read is its timestamp, or that of the scrape.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	scrape := devices.ScrapeOf(ctx)
	now := scrape.Time
	d.target.defaultJob(scrape.Device)

	f, err := d.fetch(ctx, now)
	if err == nil && d.detect(f) {
		return devices.ErrReshaped
	}
	defer f.buffers.release()

	all := f.all
	began := time.Now().Add(-f.took)
	if errors.Is(ctx.Err(), context.Canceled) { // the device is being stopped, which says nothing of the target
		return cmp.Or(err, ctx.Err())
	}
	if err == nil {
		defer devices.PaceOf(ctx).Pause()()
	}
	defer d.reportOmitted(now)
	if unreported := d.target.report(publish, all, now, time.Since(began)); err != nil || unreported != nil {
		return cmp.Or(err, unreported)
	}
	own, leftOut, err := d.publishScrape(ctx, publish, all, now)
	if err != nil {
		return err
	}
	if d.series != nil {
		leftOut -= d.series.inOrder
	}
	publish.Publish(append(own,
		devices.Update{Variable: variableSeries, Value: model.Int64(int64(all.series)), Source: now},
		devices.Update{Variable: variableLeftOut, Value: model.Int64(int64(leftOut + all.dropped)), Source: now},
		devices.Update{Variable: variableBytes, Value: model.Int64(f.size), Source: now},
		devices.Update{Variable: variableDuration, Value: model.Duration(time.Since(began)), Source: now}))
	return nil
}

// Repeatable is true: a poll only reads.
func (*device) Repeatable() bool { return true }

// publishScrape publishes the series as child contexts. It returns the device's own readings and the number
// of series left out. Contexts that it cannot create before ctx ends are created by the next poll.
func (d *device) publishScrape(ctx context.Context, publish devices.Publisher, all *scraped, now model.Time) (own []devices.Update, leftOut int, err error) {
	d.last = nil // a failure may leave contexts of two layouts
	keep := []string{devices.SegmentScrapeTarget}
	if d.points != nil {
		if own, leftOut, err = d.points.publishScrape(ctx, publish, cmp.Or(all.sent, all), now); err != nil {
			return nil, 0, err
		}
		for _, table := range d.points.rows {
			keep = append(keep, table.Segment)
		}
	}
	if d.series != nil {
		folders, more, err := d.series.publishScrape(ctx, publish, all, now, keep)
		if err != nil {
			return nil, 0, err
		}
		keep = append(keep, folders...)
		leftOut = leftOut + more
	}
	publish.Keep(keep)
	d.remember(all)
	return own, leftOut, nil
}

// Call refuses: there are no functions but the common ones.
func (d *device) Call(context.Context, int, []model.Argument, devices.Publisher) ([]model.Argument, error) {
	return nil, model.Errorf(model.KindUnsupported, "there is no such function")
}

// Write refuses: metrics are read.
func (d *device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "metrics cannot be written")
}

// Close ends idle connections.
func (d *device) Close() error {
	d.client.CloseIdleConnections()
	return nil
}

package consumer

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/internal/invalid"
	"banyan/internal/schedule"
	"banyan/internal/text/charset"
	"banyan/internal/text/shipper"
	"banyan/model"
)

// Device implements all of devices.Device except Poll and Stream, which the embedding driver adds.
type Device struct {
	Group    string
	StartNow bool // a new group skips the records that exist
	Metadata bool // whether each Record should have Fields

	formats  Formats
	format   string
	zone     *time.Location
	encoding charset.Encoding

	shipperFormats bool

	halvings atomic.Int32 // how often the batch size has been halved; see Batch.Store

	mu     sync.Mutex // guards counts, and orders their publication
	counts counts
}

// counts has the counters, by the index of their variables.
type counts [variableLag]int64

// Open validates the shared settings, except those of the connection.
func Open(s devices.Settings, formats Formats) (*Device, error) {
	start := s["start"].Text()
	d := &Device{Group: s["group"].Text(), StartNow: start == "now", Metadata: s["metadata"].Bool(), formats: formats, format: s["format"].Text()}
	switch {
	case len(d.Group) > 255:
		return nil, devices.BadSetting("group", "it may have at most 255 bytes")
	case start != "oldest" && start != "now":
		return nil, devices.BadSetting("start", "use oldest or now")
	case !slices.Contains([]string{formatAuto, formatJSON, formatSyslog, formatText}, d.format):
		return nil, devices.BadSetting("format", "use auto, json, syslog or text")
	}

	d.shipperFormats = s[shipper.SettingName].Bool()
	if d.shipperFormats && formats.ShipperJSON != nil {
		d.formats.JSON = formats.ShipperJSON
	}

	var err error
	if d.encoding, err = devices.EncodingOf(s); err != nil {
		return nil, err
	}
	if d.zone, err = schedule.ParseZone(s["timezone"].Text()); err != nil {
		return nil, invalid.In("timezone", err)
	}
	return d, nil
}

// Report publishes the counters, and a lag that has just been measured.
func (d *Device) Report(publish devices.Publisher, lag int64) {
	d.ReportCounters(publish)
	publish.Publish([]devices.Update{{Variable: variableLag, Value: model.Int64(lag), Source: model.TimeOf(time.Now())}})
}

// ReportUnknownLag publishes the counters, and withdraws the lag.
func (d *Device) ReportUnknownLag(publish devices.Publisher) {
	d.ReportCounters(publish)
	publish.Publish([]devices.Update{{Variable: variableLag, Quality: model.QualityNotRead, Source: model.TimeOf(time.Now())}})
}

// ReportCounters publishes the counters. From a stream, that also clears its earlier failure.
func (d *Device) ReportCounters(publish devices.Publisher) {
	d.mu.Lock()
	defer d.mu.Unlock()

	now := model.TimeOf(time.Now())
	updates := make([]devices.Update, len(d.counts))
	for i, n := range d.counts {
		updates[i] = devices.Update{Variable: i, Value: model.Int64(n), Source: now}
	}
	publish.Publish(updates)
}

func (d *Device) count(more counts) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i, n := range more {
		d.counts[i] += n
	}
}

// Call is never called: no function is declared.
func (*Device) Call(context.Context, int, []model.Argument, devices.Publisher) ([]model.Argument, error) {
	return nil, model.Errorf(model.KindUnsupported, "this driver has no functions")
}

// Write is never called: no variable is writable.
func (*Device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "this driver only consumes")
}

// Close has nothing to release: polls and streams close their own connections.
func (*Device) Close() error { return nil }

// RequestTimeout limits a stream's request to the broker, with its retries.
const RequestTimeout = 30 * time.Second

// grace is how long a step of a handover may take once the device is stopping.
const grace = 2 * time.Second

// Graceful returns a context for a step that a stop should not interrupt. It ends two seconds after
// ctx, or from now if ctx has ended already.
func Graceful(ctx context.Context) (context.Context, context.CancelFunc) {
	longer, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(grace, cancel) })
	return longer, func() {
		stop()
		cancel()
	}
}

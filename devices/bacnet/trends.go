package bacnet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

const (
	clockEvery = 10 * time.Minute
	// clockJitter is the error of comparing two clocks over a slow network.
	clockJitter = 2 * time.Second
	// maxClockChange is how much a device's clock may drift or be corrected during a gap.
	maxClockChange = time.Minute
	// maxRecords limits what is copied from one log for one gap: 69 days at one record a minute.
	maxRecords = 100_000
)

// clock is how far a device's local time is ahead of UTC.
type clock struct {
	Known  bool          `json:"known"`
	Offset time.Duration `json:"offset"`
}

// gap is a time without values that trend logs have yet to fill. It ends for each object at its first
// reading in the present session. Its clock is the one from before, so a second attempt gives the same times.
type gap struct {
	From  model.Time `json:"from"`
	Clock clock      `json:"clock"`
}

// openGap records the start of a gap when a session begins. The caller holds mu.
func (d *device) openGap() {
	hasLogs := d.useTrends && d.state.Clock.Known
	if hasLogs && d.state.Gap.From == 0 && !d.lastPoll.IsZero() {
		d.state.Gap = gap{model.TimeOf(d.lastPoll), d.state.Clock}
	}
}

// fillGap watches the device's clock, and fills the gap once all objects have been read.
func (d *device) fillGap(ctx context.Context, out publisher) time.Duration {
	if !d.useTrends {
		return idle
	}

	var s *session
	var logs []wire.Object
	var g gap
	d.locked(func() {
		s, g = d.session, d.state.Gap
		if s != nil && s.polled && !slices.ContainsFunc(d.order, (*object).isPending) {
			logs = d.listing.ofType(wire.TrendLog)
		}
	})
	if len(logs) == 0 || g.From == 0 && time.Since(s.clockRead) < clockEvery {
		return idle
	}

	now, err := d.compareClocks(ctx, s)
	if err == nil && g.From != 0 {
		err = d.copyLogs(ctx, out, s, logs, g, now)
	}
	d.warn("trend logs", err)
	d.wake(jobEvents)
	return idle
}

// compareClocks measures the offset of the device's clock, and stores it if it has changed.
func (d *device) compareClocks(ctx context.Context, s *session) (clock, error) {
	s.clockRead = time.Now()
	results, err := s.textReader.All(ctx, client.Refs(s.Device, wire.LocalDate, wire.LocalTime, wire.LocalDate))
	if err != nil {
		return clock{}, err
	}
	local, ok := wire.List{results[0].Value.At(0), results[1].Value.At(0)}.DateTime()
	if !ok || results[0].Value.String() != results[2].Value.String() { // midnight came between them
		return clock{}, errors.New("the device's clock cannot be read")
	}

	now := clock{true, local.Sub(results[1].Time).Round(time.Second)}
	if zone := now.Offset.Round(15 * time.Minute); (now.Offset - zone).Abs() <= clockJitter {
		now.Offset = zone
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	if before := d.state.Clock; !before.Known || (now.Offset-before.Offset).Abs() > clockJitter {
		d.state.Clock = now
	}
	return now, nil
}

// errUnfillable is wrapped by the errors that another attempt would not fix.
var errUnfillable = errors.New("a gap in history is not filled")

func (d *device) copyLogs(ctx context.Context, out publisher, s *session, logs []wire.Object, g gap, now clock) error {
	var skipped []error
	if change := now.Offset - g.Clock.Offset; change.Abs() > maxClockChange {
		skipped = append(skipped, fmt.Errorf("%w: the device's clock was changed by %s, so its trend logs have no certain times", errUnfillable, change))
		logs = nil
	}

	for _, log := range logs {
		switch err := d.copyLog(ctx, out, s, log, g); {
		case errors.Is(err, errUnfillable):
			skipped = append(skipped, err)
		case err != nil:
			return err
		}
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	for _, err := range skipped {
		d.queueDeviceEvent(model.SeverityWarning, "%v", err)
	}
	if d.session == s { // or the gap has grown
		d.state.Gap = gap{}
	}
	return nil
}

// logSource is the object whose value a trend log records.
type logSource struct {
	desc     *description
	layout   *layout
	to       devices.Publisher
	until    time.Time
	interval time.Duration // 0 if it records changes
}

// sourceOf returns nil unless a log records the value of an object that has a context.
func (d *device) sourceOf(ctx context.Context, out publisher, s *session, log wire.Object) (*logSource, error) {
	results, err := s.textReader.All(ctx, client.Refs(log, wire.LogDeviceObjectProperty, wire.LogInterval))
	if err != nil {
		return nil, err
	}
	source := results[0].Value
	id, _ := source.Field(0).Object()
	property, _ := source.Field(1).Unsigned()
	if owner, named := source.Field(3).Object(); property != uint64(wire.PresentValue) || named && !s.isOwn(owner) {
		return nil, nil
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	o := d.objects[id]
	if o == nil || !o.isReadable() {
		return nil, nil
	}
	hundredths, _ := results[1].Value.At(0).Unsigned()
	l := &logSource{desc: o.desc, layout: o.layout, until: o.firstRead, interval: time.Duration(uint32(hundredths)) * 10 * time.Millisecond}
	l.to, err = out.forObject(o)
	return l, err
}

func (d *device) copyLog(ctx context.Context, out publisher, s *session, log wire.Object, g gap) error {
	l, err := d.sourceOf(ctx, out, s, log)
	if l == nil || err != nil {
		return err
	}

	records, failure := s.records(ctx, log, g, l.until)
	if failure != nil && !client.IsAny(failure, errTooMany, errClockWasSet) {
		if err := s.Gone(ctx, failure); err != nil || client.IsBusy(failure) {
			return cmp.Or(err, failure)
		}
	}

	var delivery devices.Delivery
	readings, count := l.readings(records)
	for part := range slices.Chunk(readings, 1000) {
		switch err := delivery.Publish(l.to, nil, part); {
		case err == nil:
		case model.KindOf(err) == model.KindInvalid:
			failure = err
		default:
			return err
		}
	}
	if err := delivery.Wait(ctx); err != nil {
		return err
	}

	d.locked(func() { d.backfilled += count })
	if failure != nil {
		return fmt.Errorf("%w completely: %s: %w", errUnfillable, log, failure)
	}
	return nil
}

package reports

import (
	"context"
	"slices"
	"time"

	"banyan/internal/condition"
	"banyan/model"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/server/internal/timeseries/history/archive"
)

// The variables of a device that tell what its meter's readings cannot.
const variableSerial, variableUptime = "serial_number", "uptime"

// maxYoung bounds the times at which a counter is checked for a restart of its device.
const maxYoung = 100

// markFrozen marks the steps in which a counter seems to have been frozen.
func (r *run) markFrozen(ctx context.Context, s *series, counter *tally.Meter, ranges meterRanges, usage []tally.Usage) error {
	evidence := counter
	if counter.EndsInStandstill() { // it may have begun long before the readings, and ended long after them
		evidence = &tally.Meter{Declaration: counter.Declaration, Steps: counter.Steps}
		if err := r.feedDays(ctx, s, evidence, ranges.farBefore); err != nil {
			return err
		}
		evidence.Append(counter)
		if err := r.feedDays(ctx, s, evidence, ranges.farAfter); err != nil {
			return err
		}
	}

	for _, period := range evidence.Frozen() {
		tally.Mark(usage, counter.Steps, period, tally.Estimated|tally.Frozen)
	}
	return nil
}

func (r *run) feedDays(ctx context.Context, s *series, m *tally.Meter, days [2]int64) error {
	parts, err := r.readRollups(ctx, s, days[0], days[1], archive.Day)
	for _, part := range parts {
		meterBuckets(m, part.buckets)
	}
	return err
}

// markUnseen marks the steps with a meter change or a reset that only the meter's device has shown: by a
// new serial number, or by a restart after which the counter was low enough to have begun again.
func (r *run) markUnseen(ctx context.Context, s *series, counter *tally.Meter, usage []tally.Usage) error {
	if counter.Len() == 0 || counter.Type == tally.Daily {
		return nil
	}
	whole := tally.Period{From: counter.Steps[0].From, Until: counter.Steps[len(counter.Steps)-1].Until}
	replaced, err := r.changesOf(ctx, s, variableSerial, whole, func(before, after model.Value) bool { return !before.Equal(after) })
	if err != nil {
		return err
	}
	for _, period := range replaced {
		isRecorded := slices.ContainsFunc(counter.Changes, func(c tally.Change) bool { return c.At.Sub(period.Until).Abs() <= 24*time.Hour })
		if !isRecorded {
			tally.Mark(usage, counter.Steps, tally.Period{From: period.Until.Add(-time.Millisecond), Until: period.Until}, tally.Jump)
		}
	}

	young := slices.DeleteFunc(counter.Young(), func(p tally.Period) bool { return !p.Until.After(whole.From) || !p.From.Before(whole.Until) })
	for _, period := range young[:min(len(young), maxYoung)] {
		restarts, err := r.changesOf(ctx, s, variableUptime, period, hasFallen)
		if err != nil {
			return err
		}
		if len(restarts) > 0 {
			tally.Mark(usage, counter.Steps, period, tally.Reset)
		}
	}
	return nil
}

func hasFallen(before, after model.Value) bool {
	return condition.NumberOf(after) < condition.NumberOf(before)
}

// changesOf returns the times between two good samples of a variable of a meter, or of its device, that
// differ in some way. There are none if the user cannot read such a variable.
func (r *run) changesOf(ctx context.Context, meter *series, name string, period tally.Period, differ func(before, after model.Value) bool) ([]tally.Period, error) {
	c, there := r.cfg.Tree.Lookup(meter.Path)
	for there && c.Schema.VariableIndex(name) < 0 && !subjects.IsDevice(c.Schema) && !c.Path.IsRoot() {
		c, there = r.cfg.Tree.Lookup(c.Path.Parent())
	}
	if !there || c.Schema.VariableIndex(name) < 0 || !r.mayRead(&c, name) {
		return nil, nil
	}

	s := &series{subject: &subject{Context: c, owner: meter.owner}, Variable: &c.Schema.Variables[c.Schema.VariableIndex(name)]}
	finder := &changeFinder{typ: s.Type, differ: differ}
	_, err := r.replay(ctx, s, period.From.UnixMilli(), period.Until.UnixMilli()+1, finder)
	if len(finder.found) > 0 {
		r.addEntrySource(s.subject, name)
	}
	return finder.found, err
}

// changeFinder is the replayer of changesOf.
type changeFinder struct {
	typ    model.Type
	differ func(before, after model.Value) bool

	last  model.Value
	at    time.Time
	found []tally.Period
}

func (*changeFinder) rollups(rollups) error { return nil }

func (f *changeFinder) point(p archive.Point, _ int64) error {
	value, at := p.Value(f.typ), time.UnixMilli(p.Time)
	if !p.Good() || value.Equal(model.String("")) {
		return nil
	}
	if !f.last.IsNone() && f.differ(f.last, value) {
		f.found = append(f.found, tally.Period{From: f.at, Until: at})
	}
	f.last = value
	f.at = at
	return nil
}

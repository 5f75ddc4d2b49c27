package reports

import (
	"context"
	"math"
	"time"

	"banyan/internal/condition"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/server/internal/timeseries/history/archive"
)

const (
	// startingTime is how many milliseconds a new device may lack a state before that counts as unknown.
	startingTime = 60_000
	// probes is the number of steps between the extremes of a rollup at which a condition is tested.
	probes = 16
)

// deviceStates maps the states of a device. "starting" is omitted, so it counts as unknown.
var deviceStates = map[string]tally.State{
	"ok": tally.Up, "disabled": tally.Disabled,
	"no-response": tally.Down, "failed": tally.Down, "misconfigured": tally.Down, "suspended": tally.Down,
}

// observer is a replayer that adds up the states of a series.
type observer struct {
	tally.Uptime
	series    *series
	condition *condition.OnValue // nil for the state of a device

	begun     bool  // the first point has been seen
	added     int64 // when its history begins, if that is after the period does
	starting  bool  // no state has been known since then
	estimated bool  // some of the time is estimated from rollups

	skip     clockSkip
	findSkip func() (clockSkip, error) // nil once it has been called
}

// observe replays the report's period into an observer.
func (r *run) observe(ctx context.Context, o *observer) error {
	s, until := o.series, r.period.Until.UnixMilli()
	o.findSkip = func() (clockSkip, error) { return r.firstSkip(ctx, s) }
	end, err := r.replay(ctx, s, r.period.From.UnixMilli(), until, o)
	if err == nil && !o.begun {
		var later *archive.Result
		if later, err = r.fetch(ctx, s, until, r.cfg.Now().UnixMilli()+1, 0, 1); err == nil && len(later.Points) > 0 {
			o.begin(later.Points[0].Time, hidesBeginning(later.Points[0]))
		}
	}
	o.record(end, tally.Unknown)
	o.Observe(r.period.Until, tally.Unknown)
	return err
}

// lacksHistory reports whether earlier history of the series is known to be missing.
func (s *series) lacksHistory() bool { return s.keptFrom != 0 || s.unrecorded || s.unanswered }

// hidesBeginning reports whether a series may be older than its first point. A loss begins no later than the series did.
func hidesBeginning(first archive.Point) bool { return first.IsGap() && first.Code != archive.GapLost }

// begin handles the first point. If a series begins during the period, it counts as absent before,
// unless its earlier history is known to be missing.
func (o *observer) begin(at int64, isGap bool) {
	s := o.series
	beginsInPeriod := !o.begun && at > o.Period.From.UnixMilli() && !isGap
	if beginsInPeriod && !s.lacksHistory() {
		o.added, o.starting = at, true
		o.Observe(o.Period.From, tally.Absent)
	}
	o.begun = true
}

// record records that a state began. It ignores the brief unknown state of a new device, and counts
// a removed device as absent.
func (o *observer) record(at int64, state tally.State) {
	if o.starting && state == tally.Unknown && at < o.added+startingTime {
		return
	} else if o.starting && at > o.added+startingTime {
		o.Observe(time.UnixMilli(o.added), tally.Unknown)
	}
	if gone := o.series.removed; !gone.IsZero() && at >= gone.UnixMilli() {
		at, state = gone.UnixMilli(), tally.Absent
	}
	o.starting = false
	o.Observe(time.UnixMilli(at), state)
}

func (o *observer) point(p archive.Point, since int64) (err error) {
	if skipped, err := o.handleSkip(p, since); skipped || err != nil {
		return err
	}

	state := tally.Unknown
	if p.Good() && o.condition == nil {
		state = deviceStates[p.Text]
	} else if p.Good() {
		state, err = o.classify(p.Value(o.series.Type))
	}
	o.begin(p.Time, hidesBeginning(p))
	o.record(since, state)
	return err
}

func (o *observer) classify(v model.Value) (tally.State, error) {
	s := o.series
	holds, err := o.condition.Holds(&condition.Input{Value: v, Path: s.Path, Kind: s.Schema.Kind, Device: subjects.IsDevice(s.Schema)})
	if err != nil {
		return 0, invalid.Setting(settingUp, "compare value with something of its type", "it cannot be evaluated for a %s: %v", s.Type, err)
	} else if holds {
		return tally.Up, nil
	}
	return tally.Down, nil
}

// rollups counts a period as up or down if all its values were, and otherwise as unknown. The mean
// of a boolean tells how long it was true, though not when.
func (o *observer) rollups(part rollups) error {
	if len(part.buckets) == 0 {
		return nil
	}
	var previous archive.Bucket
	if first := part.buckets[0]; first.Time < part.from-part.from%part.step {
		previous = first
	}
	o.begin(part.buckets[0].Begin, part.buckets[0].Gap && part.buckets[0].Count == 0)
	for _, b := range part.filled() {
		low := b.Min
		high := b.Max
		at := max(b.Time, o.added)
		if b.Count == 0 {
			low, high = previous.Last, previous.Last
		} else if previous.Holds && b.Begin > b.Time {
			low, high = min(low, previous.Last), max(high, previous.Last)
		}
		previous = b
		if b.Time+part.step <= o.added {
			continue
		}
		spans := [][3]float64{{low, high, float64(b.Held)}}
		if o.series.Type == model.TypeBool {
			spans = [][3]float64{{1, 1, b.Area}, {0, 0, float64(b.Held) - b.Area}}
		}
		for _, span := range spans {
			if millis := int64(math.Round(span[2])); millis > 0 {
				state, err := o.classifyRange(span[0], span[1])
				if err != nil {
					return err
				}
				o.record(at, state)
				at = at + millis
				inexact := low != high || b.Estimated || b.Held < part.step
				o.estimated = o.estimated || inexact
			}
		}
		o.record(min(at, b.Time+part.step), tally.Unknown)
	}
	return nil
}

// classifyRange returns the state of the numbers from low to high, or Unknown if their states differ.
func (o *observer) classifyRange(low, high float64) (state tally.State, err error) {
	for i := 0; i <= probes && (i == 0 || low < high); i++ {
		number := low + (high-low)*float64(i)/probes
		if i == probes {
			number = high
		}
		v := model.Float64(number)
		if t := o.series.Type; t == model.TypeTime || t == model.TypeDuration {
			v = model.Scalar(t, uint64(int64(math.Round(number*1e9))))
		} else if t != model.TypeFloat64 {
			v = model.Scalar(t, uint64(int64(math.Round(number))))
		}
		next, err := o.classify(v)
		if err != nil || i > 0 && next != state {
			return tally.Unknown, err
		}
		state = next
	}
	return state, nil
}

package replay

import (
	"context"
	"math"
	"slices"
	"time"

	"banyan/devices"
	"banyan/internal/condition"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/checks/rule"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

// inapplicable is the verdict of a check that does not apply to its row. It withdraws an alert.
const inapplicable lifecycle.Verdict = 0

// Check is a check of one device or row.
type Check struct {
	Rule   *rule.Rule
	Row    *tree.Context
	Policy lifecycle.Policy
}

// checkState is a check with what it has learned so far in the period.
type checkState struct {
	Check
	memory rule.Memory
	level  rule.Level
	inUse  bool
	peak   float64
	states history.Past // the changes of its device's state
}

// checks replays all of r.Checks.
func (r *run) checks(ctx context.Context, s *Source) error {
	var all []*watched
	for _, c := range r.Checks {
		all = append(all, &watched{at: model.Address{Path: c.Row.Path, Name: c.Rule.Variable}, context: *c.Row, check: &checkState{Check: c}})
		if caveat := caveatOf(c.Rule); caveat != "" && c.Rule.Enabled {
			r.notes[c.Rule.Name+": "+caveat] = true
		}
	}
	if len(all) == 0 {
		r.notes["this concerns no check that can be replayed, on the devices that you may see"] = true
	}

	states := map[model.Path]history.Past{}
	return r.playAll(ctx, all, func(w *watched) (err error) {
		device := w.check.Rule.Device
		if _, known := states[device]; !known {
			if states[device], err = r.statesOf(ctx, s, device); err != nil {
				return err
			}
		}
		w.check.states = states[device]
		return r.load(ctx, s, w, w.check.Rule.Vars, w.check.Rule.Settings)
	})
}

// statesOf returns the changes of a device's state. There are none if the caller cannot read them.
func (r *run) statesOf(ctx context.Context, s *Source, device model.Path) (history.Past, error) {
	past, err := s.History.Read(ctx, s.Who, model.Address{Path: device, Name: devices.VariableState}, r.from, r.until, 0)
	if model.KindOf(err) == model.KindNotFound {
		return history.Past{}, nil
	} else if err != nil {
		return history.Past{}, err
	}
	changes := slices.CompactFunc(past.Points, func(a, b archive.Point) bool { return a.Code == b.Code && a.Text == b.Text })
	return history.Past{Type: past.Type, Points: slices.Clone(changes)}, nil
}

// caveatOf returns the reason why a replay of a check may differ from live evaluation, or "".
func caveatOf(c *rule.Rule) string {
	switch {
	case c.Learn != "", c.Peak:
		return "what it had learned before the period, and what users accepted, is not replayed"
	case c.DependsOn != "":
		return "it is not held back by the checks on which it depends"
	case c.AfterBoot > 0 && c.Wait == c.Delay:
		return "it is not held back while a device starts"
	case c.Clock:
		return clockNote
	}
	return ""
}

func isUnsupported(past *history.Past, at int64) bool {
	p, _ := heldAt(past, at)
	return !p.IsGap() && model.QualityFromCode(p.Code&^tree.NoValue).Reason == model.ReasonUnsupported
}

// checkVerdict evaluates a check as the engine does, on an input whose value is from the time sampled.
func (r *run) checkVerdict(c *checkState, in *condition.Input, sampled model.Time, active bool) lifecycle.Verdict {
	if !c.Rule.Enabled {
		return inapplicable
	}
	reading, err := c.Rule.Evaluate(&c.memory, sampled, in, active)
	if err == nil && !reading.Excluded && !c.inUse {
		c.inUse, err = c.Rule.InUse(in)
	}

	lacksVariable := len(in.Vars) < len(c.Rule.Vars)
	switch {
	case err != nil && (lacksVariable || rule.Undecided(err, in) != ""):
		return lifecycle.Unknown
	case err != nil:
		r.failed(err)
		return lifecycle.Unknown
	case reading.Excluded, !c.inUse:
		return inapplicable
	}

	if c.Rule.Peak {
		if reading.Measure > c.peak && !math.IsInf(reading.Measure, 0) {
			c.peak = reading.Measure
		}
		reading.Warning = c.peak
	}
	if !active { // hysteresis applies only to the level of an alert
		c.level = rule.OK
	}
	level := c.Rule.Level(&reading, c.level)
	now := in.Now.Std().UnixMilli()
	switch c.Rule.Outcome(&reading, level, active, func() bool { return c.deviceIsDown(now) }, func() time.Duration { return c.stateAge(now) }) {
	case rule.Failing:
		c.level = level
		return lifecycle.Raise
	case rule.DeviceDown, rule.CountingAnew:
		return lifecycle.Unknown
	case rule.Unmeasurable:
		return inapplicable
	case rule.AwaitingClear:
		return lifecycle.Hold
	default:
		return lifecycle.Clear
	}
}

// endsWithItsPart reports whether the check's alert is withdrawn when the device no longer has the value.
func (c *checkState) endsWithItsPart() bool { return c.Rule.Transient == "true" && !c.Rule.KeepAlert }

// deviceIsDown reports whether the device is known not to have been ok at a time.
func (c *checkState) deviceIsDown(at int64) bool {
	p, good := heldAt(&c.states, at)
	return good && p.Text != devices.StateOK
}

// stateAge returns for how long the device had been in its state at a time. That is for ever if the state
// did not change within the period.
func (c *checkState) stateAge(at int64) time.Duration {
	if p, good := heldAt(&c.states, at); good && p.Time > c.states.Points[0].Time {
		return time.Duration(at-p.Time) * time.Millisecond
	}
	return math.MaxInt64
}

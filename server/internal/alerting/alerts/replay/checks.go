package replay

import (
	"context"
	"math"

	"banyan/internal/condition"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/checks/rule"
	"banyan/server/internal/timeseries/history"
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
	return r.playAll(ctx, all, func(w *watched) error { return r.load(ctx, s, w, w.check.Rule.Vars, w.check.Rule.Settings) })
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
	switch {
	case level > rule.OK:
		c.level = level
		return lifecycle.Raise
	case c.Policy.ClearAfter > 0:
		return lifecycle.Hold
	}
	return lifecycle.Clear
}

package rule

import (
	"fmt"
	"math"
	"strings"
	"time"

	"banyan/model"
)

// Override changes some parameters of a check. A field without a value changes nothing.
type Override struct {
	Name                                          string
	Warning, Critical, Hysteresis, Delay, Enabled model.Value
	Severity                                      model.Severity
}

// Rule is a check as it applies to a row, with the overrides for that row. It is immutable.
type Rule struct {
	*Check
	Device    model.Path
	Enabled   bool
	Wait      time.Duration  // the delay
	Severity  model.Severity // of its alert at any level; 0 if that follows the level
	Overrides []string       // the names of the overrides that set anything, most specific first

	set Override // the merged overrides
}

// New applies overrides, which are ordered from the most specific, to a check of a device.
func New(c *Check, device model.Path, overrides []*Override) *Rule {
	r := &Rule{Check: c, Device: device, Enabled: !c.Disabled, Wait: c.Delay}
	for _, o := range overrides {
		decides := false
		take := func(into *model.Value, v model.Value) {
			if into.IsNone() && !v.IsNone() {
				*into = v
				decides = true
			}
		}
		if HasNumber(c.DeviceCheck) {
			take(&r.set.Warning, o.Warning)
			take(&r.set.Critical, o.Critical)
			take(&r.set.Hysteresis, o.Hysteresis)
		}
		take(&r.set.Delay, o.Delay)
		if r.Severity == 0 && o.Severity != 0 {
			r.Severity = o.Severity
			decides = true
		}
		take(&r.set.Enabled, o.Enabled)
		if decides {
			r.Overrides = append(r.Overrides, o.Name)
		}
	}
	if !r.set.Enabled.IsNone() {
		r.Enabled = r.set.Enabled.Bool()
	}
	if !r.set.Delay.IsNone() {
		r.Wait = r.set.Delay.Duration()
	}
	return r
}

// Limits returns the thresholds that apply to a reading, and where each comes from.
func (r *Rule) Limits(reading *Reading) (l Limits, warning, critical Source) {
	l = Limits{Hysteresis: r.Hysteresis, Below: r.Below, Strict: r.Strict}
	l.Warning, warning = threshold(r.set.Warning, reading.Warning, r.Warning.Threshold)
	l.Critical, critical = threshold(r.set.Critical, reading.Critical, r.Critical.Threshold)
	if r.Peak && warning == FromDevice {
		warning = FromLearned
	}
	// A default must not contradict what the device says of itself: a part that is specified to warn
	// at 95 is not critical at a general 90.
	if l.Reversed() && critical == FromDefault && warning != FromDefault {
		l.Critical = None
		critical = ""
	} else if l.Reversed() && warning == FromDefault && critical != FromDefault {
		l.Warning = None
		warning = ""
	}
	// Most measures cannot fall below zero, so an alert could never leave a level whose threshold is
	// no larger than the hysteresis.
	for _, at := range []float64{l.Critical, l.Warning} {
		if !l.Below && at > 0 && at <= l.Hysteresis {
			l.Hysteresis = at / 2
		}
	}
	if !r.set.Hysteresis.IsNone() {
		l.Hysteresis = r.set.Hysteresis.Float64()
	}
	return l, warning, critical
}

// threshold picks the first that exists of the override, the device's own limit and the default.
func threshold(override model.Value, fromDevice float64, fallback *float64) (float64, Source) {
	switch {
	case !override.IsNone():
		return override.Float64(), FromOverride
	case !math.IsNaN(fromDevice):
		return fromDevice, FromDevice
	case fallback != nil:
		return *fallback, FromDefault
	}
	return None, ""
}

// Level returns the level of a reading, given the level that the row is at. With a Severity, all
// failures have one level.
func (r *Rule) Level(reading *Reading, was Level) Level {
	l, _, _ := r.Limits(reading)
	level := max(reading.State, l.Level(reading.Measure, was))
	if reading.Held {
		level = max(level, was)
	}
	switch {
	case level == OK || r.Severity == 0:
		return level
	case r.Severity == model.SeverityCritical:
		return Critical
	}
	return Warning
}

// Basis returns a text that changes with everything that could end an alert, except the row's own
// values.
func (r *Rule) Basis(reading *Reading) string {
	l, warning, critical := r.Limits(reading)
	if warning == FromDevice || warning == FromLearned {
		l.Warning = 0
	}
	if critical == FromDevice {
		l.Critical = 0
	}
	// Open alerts store its digest, so it must stay the same for checks without the later keys.
	basis := fmt.Sprintf("%q {%v %v %v %v}", []string{r.Measure, r.Warning.When, r.Critical.When, string(warning), string(critical)}, l.Warning, l.Critical, l.Hysteresis, l.Below)
	if r.Strict || r.ClearWhen != "" {
		basis += fmt.Sprintf(" %v %q", r.Strict, r.ClearWhen)
	}
	return basis
}

// Key identifies the check on a row among all alerts of checks.
func (r *Rule) Key(row model.Path) string {
	return model.Address{Path: row, Name: r.Variable}.String() + " " + r.Name
}

// Condition describes what raises an alert at a threshold, such as "temperature >= 75 °C".
func (r *Rule) Condition(threshold string) string {
	operator := map[bool]string{false: ">", true: "<"}[r.Below]
	if !r.Strict {
		operator += "="
	}
	return strings.TrimSpace(r.Name + " " + operator + " " + threshold + " " + r.Unit)
}

// revisitAfter is when a check that reads other variables is evaluated without a sample of its own.
const revisitAfter = 2 * time.Minute

// Due reports whether a check must be evaluated without a new sample, given the time since its last
// evaluation. Other variables are normally read when the check's own sample arrives, since a poll
// publishes them together; reading them every second would be too costly.
func (r *Rule) Due(since time.Duration) bool {
	return r.Clock || len(r.Vars) > 0 && since >= revisitAfter
}

// Fails reports whether a reading would raise an alert.
func (r *Rule) Fails(reading *Reading) bool { return r.Level(reading, OK) > OK }

package rule

import (
	"cmp"
	"fmt"
	"slices"

	"banyan/devices/profiles"
	"banyan/internal/condition"
)

// Check is a check with its expressions compiled. It is immutable.
type Check struct {
	*profiles.DeviceCheck
	// Vars and Settings are what its expressions read besides the value.
	Vars, Settings []string
	// TransientVars are what Lasting reads.
	TransientVars []string
	// Previous and Clock report whether one of them reads the previous value and the time.
	Previous, Clock bool
	// Windows are the recent samples that they read.
	Windows []condition.Window

	invalid                          error
	where, measure, learn, clearWhen *condition.OnValue
	unless, transient                *condition.OnValue
	warningWhen, warningMax          *condition.OnValue
	criticalWhen, criticalMax        *condition.OnValue
}

// maxCached keeps profiles that come and go from filling a Compiler.
const maxCached = 10_000

// Compiler compiles each expression once, however many devices have it. The zero value is ready for
// use. It is not safe for concurrent use.
type Compiler struct {
	cache map[expression]*condition.OnValue
}

type expression struct {
	text    string
	measure bool
}

// Compile prepares a check. If one of its expressions is wrong, each evaluation says so.
func (k *Compiler) Compile(declared *profiles.DeviceCheck) *Check {
	if k.cache == nil || len(k.cache) > maxCached {
		k.cache = map[expression]*condition.OnValue{}
	}

	c := &Check{DeviceCheck: declared}
	c.where = k.parse(c, c.Where, false)
	c.learn = k.parse(c, c.Learn, false)
	c.measure = k.parse(c, c.Measure, true)
	c.warningWhen = k.parse(c, c.Warning.When, false)
	c.warningMax = k.parse(c, c.Warning.Limit, true)
	c.criticalWhen = k.parse(c, c.Critical.When, false)
	c.criticalMax = k.parse(c, c.Critical.Limit, true)
	c.clearWhen = k.parse(c, c.ClearWhen, false)
	c.unless = k.parse(c, c.Unless, false)

	var separate Check // Transient is evaluated only once per row, so keep its inputs separate
	c.transient = k.parse(&separate, c.Transient, false)
	c.TransientVars = separate.Vars
	c.invalid = cmp.Or(c.invalid, separate.invalid)

	slices.Sort(c.Vars)
	slices.Sort(c.Settings)
	c.Vars = slices.Compact(c.Vars)
	c.Settings = slices.Compact(c.Settings)
	return c
}

// parse compiles an expression, or takes it from the cache, and adds its inputs to c. It records an
// error in c.invalid.
func (k *Compiler) parse(c *Check, text string, measure bool) *condition.OnValue {
	if text == "" {
		return nil
	}
	e := k.cache[expression{text, measure}]
	if e == nil {
		parse := condition.ParseCheck
		if measure {
			parse = condition.ParseCheckMeasure
		}
		var err error
		if e, err = parse(text); err != nil {
			c.invalid = fmt.Errorf("%.80q: %w", text, err)
			return nil
		}
		k.cache[expression{text, measure}] = e
	}

	c.Vars = append(c.Vars, e.Vars...)
	c.Settings = append(c.Settings, e.Settings...)
	c.Previous = c.Previous || e.Previous
	c.Clock = c.Clock || e.Clock
	c.Windows = append(c.Windows, e.Windows...)
	return e
}

// HasNumber reports whether thresholds mean anything to a check, which may only look at a state.
func HasNumber(c *profiles.DeviceCheck) bool {
	measures := c.Measure != "" || c.Peak
	hasDefault := c.Warning.Threshold != nil || c.Critical.Threshold != nil
	hasDeviceLimit := c.Warning.Limit != "" || c.Critical.Limit != ""
	return measures || hasDefault || hasDeviceLimit
}

// Reading is what a check found on one row. It does not depend on overrides.
type Reading struct {
	Measure           float64
	Warning, Critical float64 // the device's own limits, or NaN
	State             Level   // by the conditions on states
	Excluded          bool    // Where does not select the row, or it is suspended
	Suspended         bool    // Unless holds
	Held              bool    // ClearWhen is false, so an alert stays at its level
	Unsure            error   // why ClearWhen cannot be evaluated
}

// Unread is the reading of a row that has not been evaluated.
var Unread = Reading{Measure: None, Warning: None, Critical: None}

// Read evaluates the check.
func (c *Check) Read(in *condition.Input) (Reading, error) {
	r := Unread
	if c.invalid != nil {
		return r, c.invalid
	}

	if c.where != nil {
		if selected, err := c.where.Holds(in); err != nil || !selected {
			r.Excluded = err == nil
			return r, err
		}
	}
	if c.unless != nil {
		if suspended, err := c.unless.Holds(in); err != nil || suspended {
			r.Excluded = err == nil
			r.Suspended = err == nil
			return r, err
		}
	}

	for level, when := range [...]*condition.OnValue{Warning: c.warningWhen, Critical: c.criticalWhen} {
		if when == nil {
			continue
		}
		if holds, err := when.Holds(in); err != nil {
			return r, err
		} else if holds {
			r.State = Level(level)
		}
	}

	if c.warningMax != nil {
		r.Warning, _ = c.warningMax.Number(in) // a limit that fails is NaN, and the default applies
	}
	if c.criticalMax != nil {
		r.Critical, _ = c.criticalMax.Number(in)
	}
	if c.clearWhen != nil {
		clears, err := c.clearWhen.Holds(in)
		r.Held = !clears
		r.Unsure = err
	}

	var err error
	if c.measure != nil {
		r.Measure, err = c.measure.Number(in)
	} else if HasNumber(c.DeviceCheck) {
		r.Measure = condition.NumberOf(in.Value)
	}
	return r, err
}

// Suspended reports whether Unless holds. It does not if it cannot be evaluated.
func (c *Check) Suspended(in *condition.Input) bool {
	if c.unless == nil {
		return false
	}
	suspended, err := c.unless.Holds(in)
	return err == nil && suspended
}

// Lasting reports whether the loss of a row counts. It does if Transient cannot be evaluated.
func (c *Check) Lasting(in *condition.Input) bool {
	if c.transient == nil {
		return true
	}
	transient, err := c.transient.Holds(in)
	return err != nil || !transient
}

// InUse evaluates Learn.
func (c *Check) InUse(in *condition.Input) (bool, error) {
	if c.learn == nil {
		return true, c.invalid
	}
	return c.learn.Holds(in)
}

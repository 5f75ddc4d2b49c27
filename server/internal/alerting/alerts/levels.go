package alerts

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"time"

	"banyan/internal/condition"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/alerting/checks/rule"
)

// Settings that give a definition levels. The name "warning" is taken by one of its variables.
const (
	settingWarningAt  = "warning_at"
	settingCriticalAt = "critical_at"
	settingHysteresis = "hysteresis"
	settingDirection  = "direction"
)

var levelSettings = []model.Setting{
	model.EmptyOption(settingWarningAt, model.Plain, model.TypeFloat64, "A threshold: the alert is a warning once the value reaches it. With a threshold, the condition only chooses which variables are watched."),
	model.EmptyOption(settingCriticalAt, model.Plain, model.TypeFloat64, "A threshold: the same alert is critical once the value reaches it."),
	model.Option(settingHysteresis, model.Plain, model.Float64(0), "How far the value must return past a threshold to leave its level."),
	model.Option(settingDirection, model.Plain, model.String("above"), "above or below: the side of the thresholds on which values are bad."),
}

// parseLevels reads the thresholds of a definition, and returns its settings with when and clear
// written for the lower level. Queries, replays and missing data then work as for any condition.
func (s *spec) parseLevels(get func(string) model.Value) (func(string) model.Value, error) {
	direction := get(settingDirection).Text()
	l := &rule.Limits{
		Warning: condition.NumberOf(get(settingWarningAt)), Critical: condition.NumberOf(get(settingCriticalAt)),
		Hysteresis: get(settingHysteresis).Float64(), Below: direction == "below",
	}
	for _, name := range []string{settingWarningAt, settingCriticalAt, settingHysteresis} {
		if n := get(name).Float64(); !(math.Abs(n) < 1e300) || name == settingHysteresis && n < 0 {
			return nil, invalid.Setting(name, "give a finite number, and 0 or more for the hysteresis", "the number is out of range")
		}
	}

	lowest := cmp.Or(get(settingWarningAt), get(settingCriticalAt))
	switch {
	case !l.Below && direction != "above":
		return nil, invalid.Setting(settingDirection, "use above or below", "%.64q is not a direction", direction)
	case lowest.IsNone() && l.Hysteresis != 0:
		return nil, invalid.Setting(settingHysteresis, "set warning_at or critical_at, or use clear", "a hysteresis needs a threshold")
	case lowest.IsNone():
		return get, nil
	case get(settingLog).Text() != "" || get(settingClear).Text() != "" || get(series.SettingBaseline).Duration() != 0:
		return nil, invalid.Setting(settingWarningAt, "use hysteresis instead of clear", "thresholds cannot be combined with clear, log or baseline")
	case l.Reversed():
		return nil, invalid.Setting(settingWarningAt, "if low values are the bad ones, set direction=below, otherwise above",
			"the warning threshold %g is beyond the critical threshold %g", l.Warning, l.Critical)
	}

	at := lowest.Float64()
	when := fmt.Sprintf("value >= %g", at)
	ends := fmt.Sprintf("value < %g", at-l.Hysteresis)
	if l.Below {
		when = fmt.Sprintf("value <= %g", at)
		ends = fmt.Sprintf("value > %g", at+l.Hysteresis)
	}
	if selects := get(settingWhen).Text(); selects != "" {
		if _, err := condition.ParseOnValue(selects); err != nil { // parsed alone, for the right error position
			return nil, invalid.In(settingWhen, err)
		}
		when = "(" + selects + ") && " + when
		ends = "!(" + selects + ") || " + ends
	}

	s.levels = l
	written := values{settingWhen: model.String(when), settingClear: model.String(ends)}
	return func(name string) model.Value { return cmp.Or(written[name], get(name)) }, nil
}

// hasLevels reports whether the severity of the instance's alert follows its level.
func (in *instance) hasLevels() bool { return in.check != nil || in.def.levels != nil && !in.missing }

// alertLevel returns the current level of the instance's alert. Hysteresis applies only to this
// level.
func (in *instance) alertLevel() rule.Level {
	switch {
	case !in.Active() || in.Record.Missing:
		return rule.OK
	case in.Record.Severity == model.SeverityCritical:
		return rule.Critical
	}
	return rule.Warning
}

// severity returns the severity of the highest level that has held for the delay.
func (e *engine) severity(in *instance) model.Severity {
	switch {
	case !in.hasLevels():
		return in.def.severity
	case in.check != nil && in.check.Severity != 0:
		return in.check.Severity
	case in.level == rule.Critical && (in.alertLevel() == rule.Critical || time.Duration(e.now-in.critical.Since) >= in.policy().Delay):
		return model.SeverityCritical
	}
	return model.SeverityWarning
}

// grade runs the delay of the critical level, and moves an active alert between the levels. measure
// is the value that the thresholds of a definition apply to.
func (e *engine) grade(in *instance, verdict lifecycle.Verdict, measure float64) {
	switch {
	case !in.hasLevels():
		return
	case verdict == lifecycle.Unknown:
		in.critical.See(e.now, verdict)
		return

	// A check has set the level already.
	case in.check != nil:
	case verdict == lifecycle.Clear:
		in.level = rule.OK
	default:
		in.level = in.def.levels.Level(measure, in.alertLevel())
	}

	if in.level == rule.Critical {
		in.critical.See(e.now, lifecycle.Raise)
	} else {
		in.critical = lifecycle.Timer{}
	}

	if in.level > rule.OK && in.alertLevel() > rule.OK {
		if severity := e.severity(in); severity != in.Record.Severity {
			e.regrade(in, severity)
		}
	}
	if in.level == rule.Critical && in.alertLevel() < rule.Critical { // no sample may come when its delay ends
		in.recheck = true
	}
}

// threshold returns the threshold of the alert's current level, or "" if there is none or the value
// has not reached it.
func (in *instance) threshold() string {
	l := in.def.levels
	level := max(in.alertLevel(), rule.Warning)
	if c := in.check; c != nil {
		limits, _, _ := c.Limits(&c.reading)
		if c.Severity != 0 {
			level = max(limits.Level(c.reading.Measure, rule.OK), rule.Warning)
		}
		l = &limits
		if l.Level(c.reading.Measure, level) < level {
			return ""
		}
	}
	if l == nil {
		return ""
	}
	return checks.Rounded(l.At(level))
}

// thresholds returns the levels of the instance, unless they apply to a measure that a check
// derives from the variable.
func (in *instance) thresholds() lifecycle.Thresholds {
	l := in.def.levels
	if c := in.check; c != nil && c.Measure == "" {
		limits, _, _ := c.Limits(&c.reading)
		l = &limits
	}
	if l == nil {
		return lifecycle.Thresholds{}
	}
	text := func(n float64) string {
		if math.IsNaN(n) {
			return ""
		}
		return strconv.FormatFloat(n, 'g', -1, 64)
	}
	return lifecycle.Thresholds{Warning: text(l.Warning), Critical: text(l.Critical)}
}

package alerts

import (
	"cmp"
	"time"

	"banyan/internal/condition"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/series"
)

const settingUnchangedFor = "unchanged_for"

// parseFrozen rewrites the setting unchanged_for as a condition and a delay. It returns a getter
// for the rewritten settings.
func (s *spec) parseFrozen(get func(string) model.Value) (func(string) model.Value, error) {
	length := get(settingUnchangedFor).Duration()
	if length == 0 {
		return get, nil
	}
	for _, other := range []string{settingLog, series.SettingQuery, settingClear, "delay", "clear_delay", settingWarningAt, settingCriticalAt} {
		unset := definitionSchema.Settings[definitionSchema.SettingIndex(other)].Default
		if !get(other).Equal(unset) && !get(other).Equal(model.String("")) {
			return nil, invalid.Setting(settingUnchangedFor, "make it a definition of its own, with watch", "it cannot be combined with %s", other)
		}
	}

	when := "value == previous"
	if selects := get(settingWhen).Text(); selects != "" {
		if _, err := condition.ParseOnValue(selects); err != nil { // parsed alone, for the right error position
			return nil, invalid.In(settingWhen, err)
		}
		when = "(" + selects + ") && " + when
	}
	s.onUnchanged = true
	s.policy.Delay = length

	message := cmp.Or(get(settingMessage).Text(), "{path}:{variable} has not changed for "+length.String()+"; it is still {value} {unit}")
	written := values{settingWhen: model.String(when), settingMessage: model.String(message)}
	return func(name string) model.Value { return cmp.Or(written[name], get(name)) }, nil
}

// awaitChange starts the delay of unchanged_for at a change, since a sensor need not repeat its value.
func (e *engine) awaitChange(in *instance) {
	if in.quality.Level == model.Good && !in.value.Equal(in.previous) {
		in.previous = in.value
		e.judge(in)
	}
}

// changedLately reports whether the delay of unchanged_for has only begun. Storing it then would write
// to the disk at each change of a healthy value.
func (e *engine) changedLately(in *instance) bool {
	waits := in.def.onUnchanged && in.Timer.Verdict == lifecycle.Raise
	return waits && time.Duration(cmp.Or(in.Timer.Paused, e.now)-in.Timer.Since) < in.def.policy.Delay/2
}

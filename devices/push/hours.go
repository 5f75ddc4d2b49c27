package push

import (
	"time"

	"banyan/devices"
	"banyan/internal/invalid"
	"banyan/internal/schedule"
	"banyan/model"
)

// The settings that say when a sender is expected to report.
const (
	SettingHours    = "hours"
	SettingTimezone = "timezone"
)

// workingHours are when a sender is expected to report. Its silence counts only then.
type workingHours struct {
	periods schedule.Weekly // empty for always
	zone    *time.Location
}

func workingHoursOf(s devices.Settings) (h workingHours, err error) {
	if h.periods, err = schedule.ParseWeekly(s[SettingHours].Text()); err != nil {
		return h, invalid.In(SettingHours, err)
	}
	if h.zone, err = schedule.ParseZone(s[SettingTimezone].Text()); err != nil {
		return h, invalid.In(SettingTimezone, err)
	}
	return h, nil
}

// stretch returns the real time that it takes, starting at from, for d of working time to pass.
func (h workingHours) stretch(from model.Time, d time.Duration) time.Duration {
	if len(h.periods) == 0 {
		return d
	}
	start := from.Std().In(h.zone)
	return h.periods.After(start, d).Sub(start)
}

// havePassed reports whether more than d of working time has passed since a time.
func (h workingHours) havePassed(d time.Duration, since time.Time) bool {
	return time.Since(since) > h.stretch(model.TimeOf(since), d)
}

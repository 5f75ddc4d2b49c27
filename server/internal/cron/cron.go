// Package cron calculates when a cron expression is due in a time zone. It reads no clock.
package cron

import (
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // small devices often have no zone files

	"banyan/model"

	"github.com/adhocore/gronx"
)

// Next is the first time after a given one, in that one's zone, at which a cron expression of
// five fields is due. It is calculated on the wall clock, so that a run in an hour that the clocks
// skip or repeat happens once.
func Next(schedule string, after time.Time) (time.Time, error) {
	fields := strings.Fields(schedule)
	named := len(fields) == 1 && strings.Contains(" @hourly @daily @weekly @monthly @yearly ", " "+fields[0]+" ")
	if len(schedule) <= 200 && (len(fields) == 5 || named) && gronx.IsValid(schedule) {
		wall := time.Date(after.Year(), after.Month(), after.Day(), after.Hour(), after.Minute(), 0, 0, time.UTC)
		for range 200 { // more than the minutes of a repeated hour
			var err error
			if wall, err = gronx.NextTickAfter(schedule, wall, false); err != nil {
				break
			}
			next := time.Date(wall.Year(), wall.Month(), wall.Day(), wall.Hour(), wall.Minute(), 0, 0, after.Location())
			if next.Hour() == (wall.Hour()+23)%24 { // a skipped time, read as the hour before
				next = next.Add(time.Hour)
			}
			if next.After(after) {
				return next, nil
			}
		}
	}
	problem := " is not a schedule that ever runs"
	switch {
	case named:
	case strings.HasPrefix(strings.TrimSpace(schedule), "@"):
		problem = " is not a known schedule"
	case len(fields) != 5:
		problem = " must have 5 fields, but has " + strconv.Itoa(len(fields))
	case len(schedule) > 200:
		problem = " is longer than 200 characters"
	case !gronx.IsValid(schedule):
		problem = " is not a schedule: one of its fields is not valid"
	}
	return time.Time{}, &model.Error{
		Kind: model.KindInvalid, Detail: strconv.Quote(schedule[:min(len(schedule), 60)]) + problem,
		Remedy: "write minute, hour, day, month and weekday, like 0 6 * * mon, or @daily",
	}
}

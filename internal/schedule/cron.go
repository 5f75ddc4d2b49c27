// Package schedule is the one grammar for times in settings: cron expressions, intervals, days of
// the week, weekly periods and time zones. It reads no clock and runs nothing.
package schedule

import (
	"strconv"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/model"

	"github.com/adhocore/gronx"
)

// Next is the first time after a given one, in that one's zone, at which a schedule is due. A
// schedule is a cron expression of five fields, a name like @daily, or an interval like @every 30s.
//
// Cron expressions follow the wall clock, so a run in an hour that the clocks skip or repeat happens
// once. Intervals are aligned to UTC, so a restart keeps them.
func Next(schedule string, after time.Time) (time.Time, error) {
	text, interval := strings.CutPrefix(strings.TrimSpace(schedule)+" ", "@every ")
	if !interval {
		return nextCron(schedule, after)
	}
	text = strings.TrimSpace(text)
	every, err := model.ParseDuration(text)
	if err != nil || every < time.Second || every > 24*time.Hour {
		return time.Time{}, invalid.Input("write it like @every 30s", "@every takes a duration from 1s to 24h, not %.40q", text)
	}
	return after.Truncate(every).Add(every), nil
}

func nextCron(schedule string, after time.Time) (time.Time, error) {
	fields := strings.Fields(schedule)
	expression := schedule
	if len(fields) == 5 {
		if days, err := ParseDays(fields[4]); err == nil && strings.Trim(fields[4], ",") != "" {
			expression = strings.Join(fields[:4], " ") + " " + days.numbers()
		}
	}
	named := len(fields) == 1 && strings.Contains(" @hourly @daily @weekly @monthly @yearly ", " "+fields[0]+" ")
	wellFormed := len(schedule) <= 200 && (len(fields) == 5 || named)
	if wellFormed && gronx.IsValid(expression) {
		wall := time.Date(after.Year(), after.Month(), after.Day(), after.Hour(), after.Minute(), 0, 0, time.UTC)
		for range 200 { // more than the minutes of a repeated hour
			var err error
			if wall, err = gronx.NextTickAfter(expression, wall, false); err != nil {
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
	case !gronx.IsValid(expression):
		problem = " is not a schedule: one of its fields is not valid"
	}
	return time.Time{}, invalid.Input("write minute, hour, day, month and weekday, like 0 6 * * mon, or @daily", "%.60q%s", schedule, problem)
}

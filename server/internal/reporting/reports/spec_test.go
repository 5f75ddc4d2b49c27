package reports

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

func specOfQuery(text string) (*spec, error) {
	given, _ := url.ParseQuery(text)
	schema, known := schemas[given.Get("type")]
	if !known {
		schema = schemas["table"]
	}
	values, err := parseSettings(&schema, given)
	if err != nil {
		return nil, err
	}
	c := tree.Context{Schema: &schema}
	for _, s := range schema.Settings {
		c.Settings = append(c.Settings, values[s.Name])
	}
	return parseSpec(schema.Kind, c.SettingNamed, time.Date(2026, 12, 2, 12, 0, 0, 0, time.UTC))
}

func TestMistakesNameTheirSetting(t *testing.T) {
	for text, want := range map[string]string{
		"":                                                       "variables: at least one",
		"variables=a b":                                          "variables: \"a b\" is not a name",
		"variables=a&where=valeu > 1":                            "where: the condition is wrong",
		"variables=a&group_by=b":                                 "group_by: \"b\" is not a column",
		"variables=a&aggregate=mean":                             "aggregate: there is no aggregate",
		"variables=a&channel=/channels/x":                        "there is no setting",
		"type=alerts&timezone=Berlin":                            "timezone: there is no time zone",
		"type=alerts&period=this-year&step=hour":                 "step: the period has more than",
		"type=availability&up=value > 1":                         "up: variables and up belong together",
		"type=consumption&variables=a&meter_type=gas":            "meter_type: there is no meter type",
		"type=consumption&variables=a&interval=1us":              "interval: 1µs is out of range",
		"type=consumption&variables=a&reset_time=25:00":          "reset_time: \"25:00\" is not a time",
		"type=consumption&variables=a&reset_time=06:00":          "reset_time: only a daily",
		"type=consumption&variables=a&meter_type=net&rollover=9": "rollover: only a rising",
		"type=availability&target=NaN":                           "target:",
	} {
		if _, err := specOfQuery(text); model.KindOf(err) != model.KindInvalid || !strings.HasPrefix(withSettingInText(err).Error(), want) {
			t.Errorf("%s: got %v, want %s", text, withSettingInText(err), want)
		}
	}
}

func TestOnlyTheLatestRunsAreMadeUpFor(t *testing.T) {
	done := time.Date(2026, 11, 1, 6, 0, 0, 0, time.UTC)
	due, skipped, next := backlog("0 6 * * *", done, done.AddDate(0, 0, 10))
	if len(due) != maxBacklog || skipped != 3 || due[0].Day() != 5 || next.Day() != 12 {
		t.Errorf("due %v, %d skipped, next %v", due, skipped, next)
	}
}

func TestRollupsStandInForExpiredSamples(t *testing.T) {
	const day = 24 * archive.Hour
	steps, _ := tally.Period{From: time.UnixMilli(day).UTC(), Until: time.UnixMilli(4 * day).UTC()}.Split("day")
	m := &tally.Meter{Steps: steps}
	hourTo := func(end int64, first, highest, last, increase float64) archive.Bucket {
		return archive.Bucket{
			Count: 9, FirstTime: end - archive.Hour + 1, ReadTime: end - 1, LastTime: end - 1, Holds: true,
			First: first, Min: min(first, last), Max: highest, Last: last, Increase: increase,
		}
	}
	meterBuckets(m, []archive.Bucket{
		hourTo(day, 99, 100, 100, 1), hourTo(2*day, 109, 110, 110, 1),
		hourTo(2*day+archive.Hour, 110, 115, 2, 7), // reset within the hour
		hourTo(3*day+archive.Hour, 2, 6, 6, 4),
	})
	m.Reading(steps[2].Until, 9)
	got := ""
	for _, u := range m.Usage() {
		got += fmt.Sprint(u.Amount, " ", u.Status(), "; ")
	}
	if want := "10 complete; 7 reset; 7 complete; "; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func FuzzSettings(f *testing.F) {
	f.Add("variables=a*,b&where=value > 1&group_by=node&sort=-count&limit=3")
	f.Add("type=consumption&variables=e&period=last-month&step=week&timezone=Asia/Tokyo")
	f.Fuzz(func(t *testing.T, text string) {
		if s, err := specOfQuery(text); err == nil && s.kind != kindTable && s.period.Until.After(s.at) {
			t.Errorf("the period %v ends in the future", s.period)
		}
	})
}

package schedule

import (
	"fmt"
	"testing"
	"time"

	"banyan/model"
)

func TestWindowThatIsUsedAgainLeavesOutTheTimeBetween(t *testing.T) {
	t.Parallel()
	hour := func(h int) model.Time { return model.TimeOf(time.Date(2030, 1, 1, h, 0, 0, 0, time.UTC)) }
	settings := map[string]model.Value{"enabled": model.Bool(true), "from": model.Instant(hour(1)), "until": model.Instant(hour(2))}
	parse := func() *Schedule {
		s, err := New(func(name string) model.Value { return settings[name] })
		if err != nil {
			t.Fatal(err)
		}
		return s
	}

	for _, change := range []struct{ now, until int }{{5, 7}, {6, 8}, {12, 13}, {20, 14}} {
		if gaps := parse().GapsAfter(hour(change.until), hour(change.now)); !gaps.IsNone() {
			settings[SettingGaps] = gaps
		}
		settings["until"] = model.Instant(hour(change.until))
	}

	got := ""
	for start, end := range parse().Spans(hour(0).Std(), hour(23).Std()) {
		got += fmt.Sprintf(" %d-%d", start.Hour(), end.Hour())
	}
	if want := " 1-2 5-8 12-14"; got != want || parse().Open(hour(3)) || !parse().Open(hour(5)) {
		t.Errorf("it was in effect at%s, want%s", got, want)
	}
}

func FuzzGaps(f *testing.F) {
	f.Add("2030-01-01T02:00:00Z/2030-01-01T05:00:00Z,2030-01-01T08:00:00Z/2030-01-01T12:00:00Z")
	f.Fuzz(func(t *testing.T, list string) {
		gaps, err := parseGaps(list)
		if err != nil {
			return
		}
		from := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
		until := from.Add(24 * time.Hour)
		for start, end := range (&Schedule{gaps: gaps}).outsideGaps(from, until) {
			if start.Before(from) || end.After(until) {
				t.Errorf("%v to %v is outside the period", start, end)
			}
		}
	})
}

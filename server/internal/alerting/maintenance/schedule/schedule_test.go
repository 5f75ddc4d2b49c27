package schedule

import (
	"strings"
	"testing"
	"time"

	"banyan/model"
)

func TestWindowWhenTheClocksChange(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		zone, date, at string
		length         time.Duration
		want           string
	}{
		{"Europe/Berlin", "2026-10-25", "02:00", 30 * time.Minute, "02:00 CEST-02:30 CEST, 02:00 CET-02:30 CET"},
		{"Europe/Berlin", "2026-10-25", "02:00", 2 * time.Hour, "02:00 CEST-03:00 CET, 02:00 CET-04:00 CET"},
		{"America/New_York", "2026-11-01", "01:30", 10 * time.Minute, "01:30 EDT-01:40 EDT, 01:30 EST-01:40 EST"},
		{"Australia/Lord_Howe", "2026-04-05", "01:45", 5 * time.Minute, "01:45 +11-01:50 +11, 01:45 +1030-01:50 +1030"},
		{"Europe/Berlin", "2026-10-25", "01:00", 2 * time.Hour, "01:00 CEST-02:00 CET"},
		{"Europe/Berlin", "2026-10-25", "03:00", time.Hour, "03:00 CET-04:00 CET"},

		// The clocks skip these times.
		{"Europe/Berlin", "2026-03-29", "02:30", time.Hour, "03:30 CEST-04:30 CEST"},
		{"America/New_York", "2026-03-08", "02:30", time.Hour, "03:30 EDT-04:30 EDT"},
		{"America/Santiago", "2026-09-06", "00:00", time.Hour, "01:00 -03-02:00 -03"},
	} {
		settings := map[string]model.Value{
			"enabled": model.Bool(true), "at": model.String(c.at), "duration": model.Duration(c.length),
			"days": model.String("sun"), "timezone": model.String(c.zone),
		}
		s, err := New(func(name string) model.Value { return settings[name] })
		if err != nil {
			t.Fatal(err)
		}

		sunday, _ := time.Parse(time.DateOnly, c.date)
		var got []string
		for start, end := range s.Spans(sunday.AddDate(0, 0, -2), sunday.AddDate(0, 0, 2)) {
			got = append(got, start.Format("15:04 MST-")+end.Format("15:04 MST"))
			if !s.Open(model.TimeOf(start)) || s.Open(s.End(model.TimeOf(start))) {
				t.Errorf("%s in %s is not open from %v until its end", c.at, c.zone, start)
			}
		}
		if spans := strings.Join(got, ", "); spans != c.want {
			t.Errorf("%s in %s on %s: got %s, want %s", c.at, c.zone, c.date, spans, c.want)
		}
	}
}

func TestOneOccurrenceEndsEarly(t *testing.T) {
	t.Parallel()
	settings := map[string]model.Value{
		"enabled": model.Bool(true), "at": model.String("02:00"), "duration": model.Duration(4 * time.Hour), "days": model.String("sun"), "timezone": model.String("UTC"),

		// The third time lies between two occurrences, and the last is the start of one.
		SettingEndedEarly: model.String("2026-11-08T05:00:00Z, 2026-11-08T03:00:00Z, 2026-11-10T03:00:00Z, 2026-11-22T02:00:00Z"),
	}
	get := func(name string) model.Value { return settings[name] }
	s, err := New(get)
	if err != nil {
		t.Fatal(err)
	}

	november := time.Date(2026, time.November, 1, 0, 0, 0, 0, time.UTC)
	var got []string
	for start, end := range s.Spans(november, november.AddDate(0, 1, 0)) {
		got = append(got, start.Format("2 15:04-")+end.Format("15:04"))
	}
	if spans, want := strings.Join(got, ", "), "1 02:00-06:00, 8 02:00-03:00, 15 02:00-06:00, 29 02:00-06:00"; spans != want {
		t.Errorf("got %s, want %s", spans, want)
	}

	if next := s.NextStart(model.TimeOf(november.AddDate(0, 0, 7).Add(4 * time.Hour))); next.String() != "2026-11-15T02:00:00Z" {
		t.Errorf("after an early end, the next start is %v", next)
	}

	settings[SettingEndedEarly] = model.String("Sunday")
	if _, err := New(get); err == nil {
		t.Error("a text that is no time is accepted")
	}
}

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

package schedule

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// sunday is the start of a week.
var sunday = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)

func TestDaysMeanTheSameInEveryGrammar(t *testing.T) {
	for text, want := range map[string]string{
		"mon-fri": "1,2,3,4,5", "Monday-Friday": "1,2,3,4,5", "tues,THURS": "2,4", "fri-mon": "0,1,5,6", "sat-sun": "0,6",
		"mon - wed, sat": "1,2,3,6", "sat sun": "0,6", "": "0,1,2,3,4,5,6",
	} {
		days, err := ParseDays(text)
		if err != nil || days.numbers() != want {
			t.Errorf("%q: got %s, %v; want %s", text, days.numbers(), err, want)
		}
		weekly, err := ParseWeekly(text + " 06:00-07:00")
		if err != nil {
			t.Fatal(err)
		}
		for day, in := range days {
			six := sunday.AddDate(0, 0, day).Add(6 * time.Hour)
			if weekly.Covers(six) != in {
				t.Errorf("%q as a period: %v is covered: %v", text, six, !in)
			}
			if text == "" || strings.Contains(text, " ") {
				continue // not one field
			}
			if next, err := Next("0 6 * * "+text, six.Add(-time.Hour)); err != nil || next.Equal(six) != in {
				t.Errorf("%q in cron: the run after %v is %v, %v", text, six.Add(-time.Hour), next, err)
			}
		}
	}
	for _, text := range []string{"mo", "mon-", "-fri", "mon--fri", "mon-tue-wed", "mondays", "1"} {
		if _, err := ParseDays(text); !strings.Contains(fmt.Sprint(err), "is not a day") {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func TestAPeriodMayEndOnTheNextDay(t *testing.T) {
	weekly, err := ParseWeekly("sat 22:00-06:00; mon")
	if err != nil {
		t.Fatal(err)
	}
	for hour, want := range map[int]bool{-3: false, -2: true, 5: true, 6: false, 23: false, 24: true, 47: true, 48: false} {
		if at := sunday.Add(time.Duration(hour) * time.Hour); weekly.Covers(at) != want {
			t.Errorf("%v: want covered %v", at, want)
		}
	}
	if _, err := ParseWeekly("mon; tue 25:00-26:00"); !strings.Contains(fmt.Sprint(err), "at character 10") {
		t.Errorf("got %v", err)
	}
}

func TestIntervalsAreAligned(t *testing.T) {
	if next, err := Next("@every 12h", sunday.Add(time.Hour)); err != nil || !next.Equal(sunday.Add(12*time.Hour)) {
		t.Errorf("got %v, %v", next, err)
	}
}

func FuzzGrammars(f *testing.F) {
	for _, seed := range []string{"mon-fri", "sat 22:00-06:00; sun", "0 6 * * monday", "@every 1m", "Europe/Berlin"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if days, err := ParseDays(text); err == nil {
			if weekly, err := ParseWeekly(text); err != nil || len(weekly) > 0 && weekly[0].Days != days {
				t.Errorf("the days %v are the periods %v, %v", days, weekly, err)
			}
		}
		if next, err := Next(text, sunday); err == nil && !next.After(sunday) {
			t.Errorf("the next run is at %v", next)
		}
		if zone, err := ParseZone(text); (zone == nil) == (err == nil) {
			t.Errorf("got %v and %v", zone, err)
		}
	})
}

func TestOnlyCoveredTimeCounts(t *testing.T) {
	berlin, err := ParseZone("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	const layout = "2006-01-02 15:04:05 -07"
	for _, c := range []struct{ periods, start, duration, want string }{
		{"", "2026-01-02 17:00:00 +01", "2h", "2026-01-02 19:00:00 +01"},
		{"mon-fri", "2026-01-02 02:30:00 +01", "25h", "2026-01-05 03:30:00 +01"},
		{"mon-fri 08:00-18:00", "2026-01-02 17:00:30 +01", "90m", "2026-01-05 08:30:30 +01"},
		{"mon-fri 08:00-18:00", "2026-01-03 12:00:00 +01", "5m", "2026-01-05 08:05:00 +01"},
		{"fri 22:00-06:00; sat 05:00-07:00", "2026-01-02 12:00:00 +01", "8h30m", "2026-01-03 06:30:00 +01"},
		{"08:00-09:00", "2026-03-28 09:00:00 +01", "30m", "2026-03-29 08:30:00 +02"},       // clocks go forward
		{"02:00-03:00", "2026-10-24 12:00:00 +02", "90m", "2026-10-25 02:30:00 +01"},       // and back
		{"mon 08:00-08:01", "2026-01-01 00:00:00 +01", "8000h", "2027-12-01 07:08:00 +01"}, // the horizon
	} {
		weekly, _ := ParseWeekly(c.periods)
		start, _ := time.Parse(layout, c.start)
		d, _ := time.ParseDuration(c.duration)
		if got := weekly.After(start.In(berlin), d).Format(layout); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

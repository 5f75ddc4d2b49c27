package tally

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"banyan/internal/schedule"
)

func at(t testing.TB, zone, text string) time.Time {
	t.Helper()
	location, err := time.LoadLocation(zone)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := time.ParseInLocation("2006-01-02 15:04", text, location)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

func TestPeriods(t *testing.T) {
	now := at(t, "Europe/Berlin", "2026-03-30 09:30") // the Monday after the clocks went forward
	for text, want := range map[string]string{
		"yesterday":              "2026-03-29 00:00 to 2026-03-30 00:00 23h",
		"Last week":              "2026-03-23 00:00 to 2026-03-30 00:00 167h",
		"last-month":             "2026-02-01 00:00 to 2026-03-01 00:00 672h",
		"this-year":              "2026-01-01 00:00 to 2027-01-01 00:00 8760h",
		"2d":                     "2026-03-28 08:30 to 2026-03-30 09:30 48h",
		"2025-10-26":             "2025-10-26 00:00 to 2025-10-27 00:00 25h",
		"2025-11-01..2025-11-02": "2025-11-01 00:00 to 2025-11-03 00:00 48h",
	} {
		if p, err := ParsePeriod(text, now); err != nil || !strings.HasPrefix(fmt.Sprint(p, p.Length()), want) {
			t.Errorf("%s: got %v %v (%v), want %s", text, p, p.Length(), err, want)
		}
	}
	for _, text := range []string{"", "soon", "-1h", "0d", "401d", "2026-02-30", "2026-03..2026-01", "2026-01..", "..2026-01", "last-decade"} {
		if p, err := ParsePeriod(text, now); err == nil {
			t.Errorf("%q was read as %v", text, p)
		}
	}
}

func TestStepsFollowTheLocalCalendar(t *testing.T) {
	// Santiago and Havana change their clocks at midnight, and Lord Howe by half an hour.
	for _, zone := range []string{"Europe/Berlin", "America/Santiago", "America/Havana", "Asia/Kolkata", "Australia/Lord_Howe"} {
		year, err := ParsePeriod("2026", at(t, zone, "2027-06-01 12:00"))
		if err != nil {
			t.Fatal(err)
		}
		days, err := year.Split("day")
		if err != nil || len(days) != 365 {
			t.Fatalf("%s: %d days, %v", zone, len(days), err)
		}
		for i, day := range days {
			if day.From.YearDay() != i+1 || day.From.Add(-time.Second).YearDay() == i+1 || strings.Contains(day.Name("day"), "part") {
				t.Errorf("%s: day %d is %v", zone, i+1, day)
			}
			if hours, err := day.Split("hour"); err != nil || math.Abs(float64(len(hours))-day.Length().Hours()) > 0.5 {
				t.Errorf("%s: %v has %d hours, %v", zone, day, len(hours), err)
			}
		}
	}
}

func TestAScheduleRunsOnceWhenTheClocksChange(t *testing.T) {
	for _, start := range [][2]string{
		{"Europe/Berlin", "2026-03-28"}, {"Europe/Berlin", "2026-10-24"}, {"America/New_York", "2026-03-07"}, {"America/New_York", "2026-10-31"},
	} {
		for _, expression := range []string{"30 2 * * *", "30 1 * * *"} {
			first := at(t, start[0], start[1]+" 00:00")
			run := first
			for day := range 3 {
				var err error
				if run, err = schedule.Next(expression, run); err != nil || run.YearDay() != first.YearDay()+day || run.Minute() != 30 {
					t.Fatalf("%v %s: run %d is at %v (%v)", start, expression, day, run, err)
				}
			}
		}
	}
	for _, expression := range []string{"daily", "* * * * * *", "@everysecond", "0 0 30 2 *", "61 * * * *", "*/0 * * * *"} {
		if next, err := schedule.Next(expression, time.Unix(1e9, 0)); err == nil {
			t.Errorf("%q runs at %v", expression, next)
		}
	}
}

func hour(n float64) time.Time { return time.Unix(1e9, 0).Add(time.Duration(n * float64(time.Hour))) }

func TestUnknownTimeIsNeverAvailable(t *testing.T) {
	u := Uptime{Period: Period{hour(0), hour(100)}}
	for _, step := range []struct {
		at    float64
		state State
	}{{-5, Up}, {40, Down}, {41, Unknown}, {42, Down}, {43, Up}, {50, Disabled}, {70, Up}, {93, Unknown}} {
		u.Observe(hour(step.at), step.state)
	}
	got := fmt.Sprint(u.Spent(Up), u.Spent(Down), u.Spent(Unknown), u.Outages, u.Longest, []string{u.Verdict(87.5), u.Verdict(95), u.Verdict(98)})
	if want := "70h0m0s 2h0m0s 8h0m0s 1 2h0m0s [met unknown missed]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if silent := (Uptime{Period: u.Period}); silent.Verdict(0) != "unknown" {
		t.Error("a device without data has a verdict")
	}
}

func TestMeter(t *testing.T) {
	steps := []Period{{hour(0), hour(10)}, {hour(10), hour(20)}}
	for name, test := range map[string]struct {
		readings string // HOUR=VALUE; NaN begins a gap
		rollover float64
		want     string
	}{
		"a reading at the boundary closes the step": {"0=100 10=110 11=112 20=115", 0, "10 complete; 5 complete"},
		"readings near the boundaries":              {"-0.05=100 9.9=109 10.01=110 19.99=115", 0, "10 complete; 5 complete"},
		"readings between the boundaries":           {"-1=100 9=110 19=130 21=132", 0, "11 estimated; 19 estimated"},
		"a steady counter":                          {"-50=100", 0, "0 complete; 0 complete"},
		"a counter that stands still across a gap":  {"0=100 5=104 6=NaN 15=104 20=105", 0, "4 complete; 1 complete"},
		"a reset":                           {"0=100 10=104 12=1 20=3", 0, "4 complete; 3 reset"},
		"a reset that reads zero":           {"0=100 10=100 12=0 13=0 20=3", 0, "0 complete; 3 reset"},
		"a rollover":                        {"0=990 10=990 20=5", 1000, "0 complete; 15 complete"},
		"a rollover that reads zero":        {"0=990 10=990 12=0 20=5", 1000, "0 complete; 15 complete"},
		"a small step back":                 {"0=100 2=99.5 3=101 20=101", 0, "1 estimated, dip; 0 complete"},
		"a glitch to zero":                  {"0=100 2=0 3=101 20=101", 0, "1 estimated, dip; 0 complete"},
		"a gap within a step loses nothing": {"0=100 2=NaN 8=107 20=107", 0, "7 complete; 0 complete"},
		"a gap across the boundary":         {"0=100 8=100 8.5=NaN 16=108 20=108", 0, "2 estimated; 6 estimated"},
		"data that begins late":             {"12=100 15=101", 0, "0 no data; 1 partial"},
		"data that ends early":              {"0=100 5=103 6=NaN", 0, "3 partial; 0 no data"},
		"the next reading is still to come": {"-10=90 0=100 10=110", 0, "10 complete; 0 no data"},
	} {
		m := Meter{Steps: steps, Rollover: test.rollover}
		for reading := range strings.FieldsSeq(test.readings) {
			var when, value float64
			if _, err := fmt.Sscanf(reading, "%g=%g", &when, &value); err != nil {
				t.Fatal(err)
			}
			m.Reading(hour(when), value)
		}
		m.Gap(hour(20))
		u := m.Usage()
		if got := fmt.Sprintf("%.6g %s; %.6g %s", u[0].Amount, u[0].Status(), u[1].Amount, u[1].Status()); got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

func TestStepsAddUpToWhatTheCounterCounted(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	steps, _ := Period{hour(0), hour(240)}.Split("day")
	for range 200 {
		m, value := Meter{Steps: steps}, 0.0
		for when := 0.0; when < 240; when += float64(1 + rng.IntN(40)) {
			if when > 0 && rng.IntN(3) == 0 {
				m.Gap(hour(when))
			} else {
				m.Reading(hour(when), value)
			}
			value += float64(rng.IntN(50))
		}
		m.Reading(hour(240), value)
		var total Usage
		for _, u := range m.Usage() {
			total.Add(u)
		}
		if math.Abs(total.Amount-value) > 1e-6 || total.Covered != total.Length {
			t.Fatalf("got %+v, want %v", total, value)
		}
	}
}

func FuzzPeriodAndSchedule(f *testing.F) {
	for _, seed := range []string{"7d", "last-month", "2026-01..2026-02-03", "0 6 * * mon", "0 0 L * *"} {
		f.Add(seed)
	}
	now := at(f, "America/Santiago", "2026-09-05 12:00")
	f.Fuzz(func(t *testing.T, text string) {
		if p, err := ParsePeriod(text, now); err == nil {
			if days, err := p.Split("day"); err != nil || len(days) == 0 {
				t.Errorf("%v has no days: %v", p, err)
			}
		}
		if next, err := schedule.Next(text, now); err == nil && !next.After(now) {
			t.Errorf("the next run is at %v", next)
		}
	})
}

func TestUptimeLeavesOutMaintenance(t *testing.T) {
	hour := func(n int) time.Time { return time.Date(2026, 3, 1, n, 0, 0, 0, time.UTC) }
	u := Uptime{Period: Period{hour(0), hour(20)}}
	u.Exclude([]Period{{hour(10), hour(12)}, {hour(2), hour(5)}, {hour(3), hour(4)}, {hour(4), hour(6)}, {hour(18), hour(20)}})
	for _, change := range []struct {
		at    int
		state State
	}{{0, Up}, {3, Down}, {5, Up}, {9, Down}, {13, Up}, {17, Unknown}, {20, Unknown}} {
		u.Observe(hour(change.at), change.state)
	}
	got := [...]time.Duration{u.Excluded(), u.Spent(Up), u.Spent(Down), u.Spent(Unknown), u.Longest}
	if want := [...]time.Duration{8 * time.Hour, 9 * time.Hour, 2 * time.Hour, time.Hour, 2 * time.Hour}; got != want || u.Outages != 1 {
		t.Errorf("excluded, up, down, unknown and longest are %v, want %v; %d outages", got, want, u.Outages)
	}
}

package tally

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/server/internal/reporting/reports/metertest"
)

func usageOf(d Declaration, steps []Period, readings []metertest.Reading) []Usage {
	var m interface {
		Reading(at time.Time, value float64)
		Gap(at time.Time)
		Usage() []Usage
	} = &Meter{Declaration: d, Steps: steps}
	if d.Type.IsFlow() {
		m = &Flow{Declaration: d, Steps: steps}
	}

	for _, r := range readings {
		m.Reading(r.At, r.Value)
	}
	m.Gap(readings[len(readings)-1].At)
	return m.Usage()
}

func TestEveryTypeOfMeterIsExactOrMarked(t *testing.T) {
	needs.Time(t)
	rng := seedtest.Rand(t)
	starts := []time.Time{ // most are just before the clocks change
		at(t, "Europe/Berlin", "2026-03-26 00:00"), at(t, "Europe/Berlin", "2026-10-22 00:00"),
		at(t, "America/New_York", "2026-10-29 00:00"), at(t, "Asia/Kolkata", "2026-01-01 00:00"),
	}

	for round := range 350 {
		from := starts[rng.IntN(len(starts))]
		period, step := Period{from, from.AddDate(0, 0, 7)}, []string{"hour", "day", ""}[rng.IntN(3)]
		if round%50 == 0 { // more than a Flow holds
			period.Until, step = from.AddDate(0, 0, 150), "day"
		}
		steps, _ := period.Split(step)

		m := metertest.New(rng, metertest.Types[round%len(metertest.Types)], from, period.Until)
		if rng.IntN(3) > 0 {
			m.LoseReadings(rng)
		}
		declared := Declaration{Type(m.Type), time.Duration(rng.IntN(2)) * metertest.Interval, time.Duration(m.ResetHour) * time.Hour, from.Location()}

		for _, d := range []Declaration{declared, {}} {
			usage := usageOf(d, steps, m.Readings)
			periods := append([]Period{period}, steps...)
			for i, u := range append([]Usage{Sum(usage)}, usage...) {
				if err := m.Check(periods[i].From, periods[i].Until, u.Amount, u.Status(), d.Type != Auto && !m.HasHoles); err != nil {
					t.Fatalf("round %d, declared as %+v: %v", round, d, err)
				}
			}
		}
	}
}

func TestDeclaredMeters(t *testing.T) {
	start := at(t, "UTC", "2026-01-01 00:00")
	days, _ := Period{start, start.AddDate(0, 0, 2)}.Split("day")
	for name, c := range map[string]struct {
		Type
		readings string // HOUR=VALUE; NaN is a failed poll
		want     string
	}{
		"an undeclared daily counter":     {Auto, "0=0 12=3 24=0 36=8 48=0 60=9 72=0", "3 reset, undeclared; 8 reset, undeclared"},
		"one use after a standby":         {Rising, "0=9 6=9.01 12=9.02 18=9.03 24=9.04 30=49.04 36=49.05 48=49.07", "0.04 complete; 40.03 jump"},
		"a missed poll":                   {Rising, "0=1 6=2 12=NaN 18=4 24=5 48=9", "4 complete; 4 complete"},
		"a rising meter that falls":       {Rising, "0=100 6=101 12=0 18=103 24=104 48=108", "4 estimated, dip; 4 complete"},
		"only the daily totals":           {Daily, "23.99=3 47.99=8 71.99=2", "3 complete; 8 complete"},
		"a reset that is a minute late":   {Daily, "0=0 12=3 24.01=5 24.02=0 36=4 48=9", "5 complete; 9 complete"},
		"no reading at the end of a day":  {Daily, "0=0 12=3 24=0 36=8 48=9", "3 reset; 9 complete"},
		"a hole from reset to reset":      {Daily, "0=0 24=0 30=1 36=2 42=2 48=0", "0 reset; 2 complete"},
		"a reset at another time":         {Daily, "0=0 12=3 24=5 25=5 30=0 36=1 42=2 48=3", "5 complete; 3 reset"},
		"a missed poll in a session":      {Session, "0=0 6=1 12=NaN 18=3 24=4 30=1 36=2 42=0 48=1", "4 complete; 3 estimated"},
		"sessions that come to rest":      {Session, "0=0 6=2 12=4 18=4 24=0 30=1 36=3 42=3 48=0", "4 complete; 3 complete"},
		"a session that was still rising": {Session, "0=0 6=2 12=4 18=0 24=0 30=1 36=3 42=3 48=0", "4 estimated; 3 complete"},
		"a swapped meter":                 {Rising, "0=10 6=16 12=22 18=28 24=34 30=48040 36=48046 42=48052 48=48058", "24 complete; 48024 jump"},
		"a missed end of a session":       {Session, "0=0 6=2 12=NaN 18=1 24=2 30=3 36=4 42=0 48=1", "4 partial, estimated; 3 estimated"},
		"a false zero in a session":       {Session, "0=10 6=11 12=0 18=13 24=14 30=15 36=16 42=17 48=18", "15 estimated, reset; 4 complete"},
		"a net meter that is replaced":    {Net, "0=900 6=901 12=899 24=898 30=0 48=1", "-2 complete; -897 jump"},
		"a net meter that reads 0":        {Net, "0=900 3=901 6=899 9=898 12=0 24=0 36=0 48=0", "-900 jump; 0 jump"},
		"a rising meter that reads 0":     {Rising, "0=900 3=901 6=902 9=903 12=0 24=0 36=0 48=0", "3 reset; 0 reset"},
		"minutes before the reset":        {Daily, "0=0 12=3 23.95=5 24=0 36=4 48=9", "5 reset; 9 complete"},
		"amounts stamped on arrival":      {IntervalEnd, "12.001=1 24.002=2 36.001=3 48.003=4", "3 complete; 7 complete"},
		"an amount that is sent twice":    {IntervalEnd, "12=1 12.001=1 24=2 36=3 48=4", "4 estimated; 7 complete"},
		"an amount across midnight":       {IntervalStart, "-6=2 6=2 18=2 30=2 42=2", "4 estimated; 4 estimated"},
		"power that is sent on change":    {Power, "0=1 12=10 12.5=2 15=0 47=3 48=0", "22 complete; 3 complete"},
		"power of a device that fails":    {Power, "0=1 6=1 12=NaN 18=1 24=1 30=1 36=1 42=1 48=1", "18 partial; 24 complete"},
	} {
		var readings []metertest.Reading
		for text := range strings.FieldsSeq(c.readings) {
			var hours, value float64
			if _, err := fmt.Sscanf(text, "%g=%g", &hours, &value); err != nil {
				t.Fatal(err)
			}
			readings = append(readings, metertest.Reading{At: start.Add(time.Duration(hours * float64(time.Hour))), Value: value})
		}

		u := usageOf(Declaration{Type: c.Type, Zone: time.UTC}, days, readings)
		if got := fmt.Sprintf("%.6g %s; %.6g %s", u[0].Amount, u[0].Status(), u[1].Amount, u[1].Status()); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

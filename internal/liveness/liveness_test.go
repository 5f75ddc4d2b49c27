package liveness

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

const week = 7 * day

// sensor returns the time until its next report, and whether that repeats the value. now is since a Monday at 00:00.
type sensor struct {
	numeric bool
	next    func(r *rand.Rand, now time.Duration) (gap time.Duration, unchanged bool)
}

func jitter(r *rand.Rand, d time.Duration) time.Duration {
	return time.Duration(float64(d) * (0.97 + 0.06*r.Float64()))
}

func every(period time.Duration, loss float64) sensor {
	return sensor{true, func(r *rand.Rand, _ time.Duration) (time.Duration, bool) {
		gap := jitter(r, period)
		for r.Float64() < loss {
			gap += period
		}
		return gap, r.IntN(10) == 0
	}}
}

func atRandom(mean time.Duration, numeric bool, repeats float64) sensor {
	return sensor{numeric, func(r *rand.Rand, _ time.Duration) (time.Duration, bool) {
		return time.Duration(r.ExpFloat64() * float64(mean)), r.Float64() < repeats
	}}
}

// withHeartbeat reports changes at once, and repeats its value when there was none for a while.
func withHeartbeat(changes, heartbeat time.Duration, numeric bool) sensor {
	return sensor{numeric, func(r *rand.Rand, _ time.Duration) (time.Duration, bool) {
		change := time.Duration(r.ExpFloat64() * float64(changes))
		return min(change, jitter(r, heartbeat)), change > heartbeat
	}}
}

// during leaves out the reports outside some hours, and beyond the first days of each week.
func during(s sensor, days, from, until time.Duration) sensor {
	return sensor{s.numeric, func(r *rand.Rand, now time.Duration) (total time.Duration, unchanged bool) {
		for {
			gap, unchanged := s.next(r, now+total)
			total += gap
			at := now + total
			if hour := at % day / time.Hour; at%week/day < days && hour >= from && hour < until {
				return total, unchanged
			}
		}
	}}
}

// run lets a sensor report, and returns when its silence first counted, or 0.
func run(v *Value, s sensor, seed uint64, length time.Duration) time.Duration {
	r := rand.New(rand.NewPCG(seed, 1))
	v.Rhythm = &Rhythm{Numeric: s.numeric}
	start := time.Duration(r.Int64N(int64(week)))
	for now := start; now < start+length; {
		gap, unchanged := s.next(r, now)
		v.Pass(gap, Alive)
		if gap >= MinSilence && v.WasGood {
			// Until a sensor has rested once, that cannot be told from its death.
			isFirstWeekend := !v.Rhythm.Learned && v.Silence.Length >= 2*day && v.Silence.normal(v.today(), false) < shortestNight
			if allowed := v.AllowedSilence(0); allowed != 0 && v.Silence.Length >= allowed && !isFirstWeekend {
				return now - start
			}
		}
		v.Report(unchanged)
		now += gap
	}
	return 0
}

func TestHealthySensorsRaiseNothing(t *testing.T) {
	t.Parallel()
	for name, s := range map[string]sensor{
		"every ten minutes":           every(10*time.Minute, 0),
		"a tenth is lost":             every(10*time.Minute, 0.1),
		"at random, often":            atRandom(3*time.Minute, true, 0.3),
		"at random, hourly":           atRandom(time.Hour, true, 0.3),
		"at random, rarely":           atRandom(8*time.Hour, true, 1),
		"only on change":              atRandom(20*time.Minute, false, 0),
		"on change, with a heartbeat": withHeartbeat(20*time.Minute, time.Hour, true),
		"only by day":                 during(every(5*time.Minute, 0), 7, 6, 20),
		"only on weekdays":            during(every(15*time.Minute, 0), 5, 0, 24),
		"in office hours":             during(every(5*time.Minute, 0.02), 5, 8, 17),
		"at random in office hours":   during(atRandom(4*time.Minute, true, 0.5), 5, 8, 17),
		"the door of a shop":          during(atRandom(2*time.Minute, false, 0), 6, 9, 19),
	} {
		for seed := range uint64(100) {
			var v Value
			if at := run(&v, s, seed, 6*week); at != 0 {
				t.Errorf("%s, seed %d: a silence of %s counted on day %d; the period is %s", name, seed, v.Silence.Length, at/day, v.Rhythm.Period())
			}
		}
	}
}

func TestSilenceThatCounts(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name     string
		sensor   sensor
		from, to time.Duration // 0 for never
	}{
		{"every second", every(time.Second, 0), MinSilence, MinSilence},
		{"every ten minutes", every(10*time.Minute, 0), 50 * time.Minute, 75 * time.Minute},
		{"hourly", every(time.Hour, 0), 5 * time.Hour, 7 * time.Hour},
		{"a heartbeat", withHeartbeat(40*time.Minute, time.Hour, true), 5 * time.Hour, 7 * time.Hour},
		{"a contact with a heartbeat", withHeartbeat(3*time.Hour, time.Hour, false), 5 * time.Hour, 7 * time.Hour},
		{"only by day", during(every(5*time.Minute, 0), 7, 6, 20), 15 * time.Hour, 16 * time.Hour},
		{"a busy door", atRandom(time.Minute, false, 0), 0, 0},
		{"a contact on a machine", sensor{false, func(*rand.Rand, time.Duration) (time.Duration, bool) { return time.Minute, false }}, 0, 0},
	} {
		var v Value
		run(&v, c.sensor, 1, 9*day)
		if got := v.AllowedSilence(0); got < c.from || got > c.to || v.KnowsRhythm() != (c.to != 0) {
			t.Errorf("%s: a silence counts after %s, want %s to %s", c.name, got, c.from, c.to)
		}
	}
}

func TestRhythmTakesAWeek(t *testing.T) {
	t.Parallel()
	var v Value
	run(&v, every(time.Minute, 0), 1, 6*day)
	if v.KnowsRhythm() || v.AllowedSilence(0) != earlySilence {
		t.Errorf("after six days, a silence counts after %s", v.AllowedSilence(0))
	}
	if got := v.AllowedSilence(time.Hour); got != time.Hour {
		t.Errorf("with an expiry of an hour, it counts after %s", got)
	}

	v.Pass(30*day, Unobserved)
	v.Report(false)
	if v.KnowsRhythm() {
		t.Error("time in which nothing was observed has completed the week")
	}
}

func TestOutageInTheFirstWeekIsNotNormalForLong(t *testing.T) {
	t.Parallel()
	v, steady := Value{Rhythm: &Rhythm{Numeric: true}}, 2*time.Minute
	report := func(length, gap time.Duration) string {
		for range length / gap {
			v.Pass(gap, Alive)
			v.Report(false)
		}
		return fmt.Sprint(v.KnowsRhythm(), v.AllowedSilence(0).Truncate(time.Hour))
	}
	report(2*day, steady)
	report(20*time.Hour, 20*time.Hour)
	if got := report(6*day, steady) + ", " + report(3*day, steady); got != "false 30h0m0s, true 0s" {
		t.Errorf("after 6 and 9 more days: %s", got)
	}
}

func TestOnlyAPauseThatRecursIsNormal(t *testing.T) {
	t.Parallel()
	const grace = 5 * time.Minute
	var v Value
	pause := func(length, after time.Duration) string {
		v.Pass(length, Broken)
		v.Pass(after, Alive)
		return fmt.Sprint(v.AllowedBad(grace))
	}

	v.Pass(time.Hour, Broken)
	if v.Bad.Length != 0 {
		t.Error("a value that was never good counts as bad")
	}
	v.Pass(0, Alive)
	for i, step := range []struct {
		length, after time.Duration
		want          string
	}{
		{8 * time.Hour, time.Hour, "5m0s"},
		{4 * time.Hour, 0, "5m0s"}, // on the same day, as when someone tests it
		{20 * time.Hour, 0, "12h0m0s"},
		{0, 23 * day, "5m0s"},
	} {
		if got := pause(step.length, step.after); got != step.want {
			t.Errorf("step %d: it may be bad for %s, want %s", i, got, step.want)
		}
	}
}

func TestStoredForm(t *testing.T) {
	t.Parallel()
	const stored = `{"was_good":true,"age":7,"bad":{"length":5,"earlier":[{"day":1,"length":6,"learning":true}]},"silence":{"length":4}}`
	var v Value
	if err := json.Unmarshal([]byte(stored), &v); err != nil {
		t.Fatal(err)
	}
	if again, _ := json.Marshal(v); string(again) != stored {
		t.Errorf("it is stored as %s", again)
	}
}

func TestSteadySensorThatDiesInItsFirstWeekCountsWithinADay(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ period, lives time.Duration }{
		{time.Second, time.Hour}, {time.Minute, time.Hour}, {10 * time.Minute, day}, {time.Hour, 3 * day}, {6 * time.Hour, 6 * day},
	} {
		var v Value
		run(&v, every(c.period, 0), 1, c.lives)
		allowed := v.AllowedSilence(0)
		v.Pass(min(allowed, max(MinSilence, 7*c.period)), Alive)
		if allowed == 0 || allowed >= day || !v.IsOverdue() {
			t.Errorf("%+v: its silence counts after %s; overdue: %v", c, allowed, v.IsOverdue())
		}
	}
}

// inBursts reports a new value every few seconds for a while, and then nothing.
func inBursts(length, apart time.Duration) sensor {
	return sensor{true, func(r *rand.Rand, _ time.Duration) (time.Duration, bool) {
		if r.Int64N(int64(length/time.Second)) == 0 {
			return time.Duration(r.ExpFloat64() * float64(apart)), false
		}
		return time.Second, false
	}}
}

func TestHealthySensorsAreNotOverdue(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		sensor
		from time.Duration // the first night and the first weekend look like a death
	}{
		"every ten minutes":           {every(10*time.Minute, 0), 0},
		"at random, often":            {atRandom(3*time.Minute, true, 0.3), 0},
		"at random, hourly":           {atRandom(time.Hour, true, 0.3), 0},
		"only on change":              {atRandom(20*time.Minute, false, 0), 0},
		"a number, only on change":    {atRandom(20*time.Minute, true, 0), 0},
		"on change, with a heartbeat": {withHeartbeat(20*time.Minute, time.Hour, true), 0},
		"the door of a shop":          {during(atRandom(2*time.Minute, false, 0), 6, 9, 19), 0},
		"a dimmer":                    {inBursts(10*time.Second, 4*time.Hour), 0},
		"only by day":                 {during(every(5*time.Minute, 0), 7, 6, 20), day},
		"in office hours":             {during(every(5*time.Minute, 0), 5, 8, 17), week},
	} {
		for seed := range uint64(20) {
			r, v := rand.New(rand.NewPCG(seed, 1)), Value{Rhythm: &Rhythm{Numeric: c.numeric}}
			for now := time.Duration(0); now < 4*week; {
				gap, unchanged := c.next(r, now)
				v.Pass(gap, Alive)
				if now >= c.from && v.IsOverdue() {
					t.Fatalf("%s, seed %d: overdue at %s after %s; the period is %s", name, seed, now, v.Silence.Length, v.Rhythm.Period())
				}
				v.Report(unchanged)
				now += gap
			}
		}
	}
}

func TestMessagesThatArriveSeveralTimesKeepTheirRhythm(t *testing.T) {
	for name, c := range map[string]struct {
		gap       time.Duration
		copies    int
		unchanged bool
	}{
		"twice":                 {20 * time.Second, 2, false},
		"three times":           {20 * time.Second, 3, false},
		"a constant, very fast": {100 * time.Millisecond, 1, true},
	} {
		v := Value{Rhythm: &Rhythm{Numeric: true}}
		for range time.Hour / c.gap {
			v.Pass(c.gap, Alive)
			v.Report(c.unchanged)
			for range c.copies - 1 {
				v.Pass(time.Millisecond, Alive)
				v.Report(true)
			}
		}
		v.Pass(time.Hour, Alive)
		if !v.IsOverdue() {
			t.Errorf("%s: it is not overdue after an hour; the period is %s", name, v.Rhythm.Period())
		}
	}
}

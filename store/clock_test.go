package store

import (
	"slices"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"

	"github.com/hashicorp/go-hclog"
)

const (
	oneDay  = 24 * time.Hour
	oneYear = 365 * oneDay
)

var today = time.Date(2026, 7, 1, 12, 0, 0, 0, time.UTC)

// machine has a clock that can be set, and a node that can be restarted.
type machine struct {
	*clockWatch
	dir  string
	says time.Time
	up   time.Duration
}

func newMachine(t *testing.T) *machine {
	m := &machine{dir: t.TempDir()}
	m.boot(today)
	return m
}

func (m *machine) boot(says time.Time) {
	m.save(true)
	m.says, m.up = says, 0
	m.clockWatch = newClockWatch(m.dir, m.read, hclog.NewNullLogger())
	m.uptime = func() time.Duration { return m.up }
	m.run(0)
}

func (m *machine) read() model.Time { return model.TimeOf(m.says) }

func (m *machine) set(says time.Time) {
	m.says = says
	m.run(0)
}

func (m *machine) run(d time.Duration) {
	m.says, m.up = m.says.Add(d), m.up+d
	m.cutoff(m.says, 0)
}

func (m *machine) hasExpired(stamp time.Time, age time.Duration) bool {
	return stamp.Before(m.cutoff(m.says, age))
}

func TestOnlyRunningTimeExpiresData(t *testing.T) {
	const retention = 10 * time.Hour
	for _, off := range []time.Duration{time.Unix(0, 0).Sub(today), -30 * oneDay, oneDay, oneYear} {
		for _, restarts := range []bool{false, true} {
			m := newMachine(t)
			change := m.set
			if restarts {
				change = m.boot
			}
			before := m.says
			m.run(time.Hour)
			change(m.says.Add(off))
			during := m.says
			m.run(time.Hour)
			lost := m.hasExpired(before, retention)

			change(m.says.Add(-off))
			if corrected := m.Corrected; corrected.Equal(m.says) != (off > 0) {
				t.Errorf("%s off: it counts as corrected at %s", off, corrected)
			}
			after := m.says
			m.run(retention - 2*time.Hour)
			if lost || slices.ContainsFunc([]time.Time{before, during, after}, func(at time.Time) bool { return m.hasExpired(at, retention) }) {
				t.Errorf("%s off, restarts %v: data has expired early", off, restarts)
			}
			m.run(2*time.Hour + time.Second)
			if !m.hasExpired(after, retention) {
				t.Errorf("%s off, restarts %v: data from after the correction does not expire on time", off, restarts)
			}
		}
	}
}

func TestNodeThatIsOffEachNightStillExpiresData(t *testing.T) {
	needs.Time(t)
	m := newMachine(t)
	for range 3 * maxSkips {
		m.run(12 * time.Hour)
		m.boot(m.says.Add(12 * time.Hour))
	}
	ran := 3 * maxSkips * 12 * time.Hour
	if m.hasExpired(today, ran) || !m.hasExpired(today, ran-time.Hour) || len(m.Skips) > maxSkips {
		t.Errorf("after %s, with %d skips, the cutoff is %s", ran, len(m.Skips), m.cutoff(m.says, ran))
	}
}

func TestReachedTime(t *testing.T) {
	unset := time.Unix(1, 0).Sub(today)
	for name, c := range map[string]struct {
		clocks []time.Duration // how far it is off, for an hour each
		want   time.Duration   // how far the reached time is off in the end
	}{
		"1970":                     {[]time.Duration{unset}, 0},
		"1970 twice":               {[]time.Duration{unset, unset - time.Hour}, 0},
		"1970, right, and behind":  {[]time.Duration{unset, 0, -30 * oneDay}, 0},
		"two hours behind":         {[]time.Duration{-2 * time.Hour}, 0},
		"ahead":                    {[]time.Duration{oneYear}, oneYear},
		"ahead and corrected":      {[]time.Duration{oneYear, 0}, 0},
		"ahead twice":              {[]time.Duration{oneYear, 0, oneDay, 0}, 0},
		"ahead, 1970, corrected":   {[]time.Duration{oneYear, unset, 0}, 0},
		"corrected, and behind":    {[]time.Duration{oneYear, 0, -oneYear / 2}, 0},
		"off for long, and behind": {[]time.Duration{60 * oneDay, 59 * oneDay}, 60 * oneDay},
	} {
		for _, restarts := range []bool{false, true} {
			m, truth := newMachine(t), today
			change := m.set
			if restarts {
				change = m.boot
			}
			for _, off := range c.clocks {
				change(truth.Add(off))
				m.run(time.Hour)
				truth = truth.Add(time.Hour)
			}
			if got := m.reached().Sub(truth); (got - c.want).Abs() > 2*time.Minute {
				t.Errorf("%s, restarts %v: it is off by %s", name, restarts, got)
			}
		}
	}
}

func TestSmallStepBackIsBelievedInTheEnd(t *testing.T) {
	m := newMachine(t)
	m.set(today.Add(-3 * time.Minute))
	if !m.reached().Equal(today) || !m.SetBack.Equal(today) {
		t.Errorf("it has reached %s, and was set back from %s", m.reached(), m.SetBack)
	}
	m.run(5 * time.Hour)
	if m.Lead != 0 {
		t.Errorf("the lead is still %s", m.Lead)
	}
}

func TestNewestEventProvesOnlyAnUnsetClockWrong(t *testing.T) {
	for says, want := range map[time.Time]time.Time{today: today, time.Unix(1, 0): today.Add(oneYear)} {
		c := newClockWatch(t.TempDir(), func() model.Time { return model.TimeOf(says) }, hclog.NewNullLogger())
		c.assume(today.Add(oneYear))
		if got := c.reached(); got.Sub(want).Abs() > time.Minute {
			t.Errorf("at %s, it has reached %s", says, got)
		}
	}
}

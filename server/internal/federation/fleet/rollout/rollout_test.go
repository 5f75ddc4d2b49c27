package rollout

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"banyan/server/internal/federation/fleet/trial"
)

// effect is what a version does at every site.
type effect struct {
	devices    int           // how many it changes
	connection bool          // it changes their connection settings
	failsAfter time.Duration // then they stop answering, until that is taken back; zero if they do not
	interval   time.Duration // of their polls; 10 s if zero
	delay      time.Duration // of a changed alert definition
	alerts     int           // that it raises after that delay
	unwatched  int           // how many of the definition's ten variables it no longer watches
}

// fleet is sites that run real trials, in virtual time. Each has an unrelated device that goes down.
type fleet struct {
	*testing.T
	*Rollout
	effect
	now    time.Time
	sites  []Site
	trials map[string]*trial.Trial
	began  map[string]time.Time
}

func newFleet(t *testing.T, e effect) *fleet {
	f := &fleet{T: t, Rollout: New("1"), effect: e, now: time.Unix(0, 0), trials: map[string]*trial.Trial{}, began: map[string]time.Time{}}
	if f.interval == 0 {
		f.interval = 10 * time.Second
	}
	for i := range 30 {
		f.sites = append(f.sites, Site{ID: fmt.Sprintf("s%02d", i), Affected: true, Online: true, Approved: true, CanTry: true})
	}
	return f
}

// run restarts the node above every hour.
func (f *fleet) run(length time.Duration) {
	for end := f.now.Add(length); f.now.Before(end); f.now = f.now.Add(5 * time.Second) {
		if f.now.Unix()%3600 == 5 {
			f.restart()
		}
		f.Advance(f.sites, f.now)
		for _, s := range f.sites {
			if m := f.Members[s.ID]; m != nil && s.Online {
				f.Record(s.ID, f.stepSite(s, m), f.now)
			}
		}
	}
}

func (f *fleet) restart() {
	stored, err := json.Marshal(f.Rollout)
	f.Rollout = nil
	if err == nil {
		err = json.Unmarshal(stored, &f.Rollout)
	}
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fleet) stepSite(s Site, m *Member) trial.Report {
	switch {
	case m.Due() && f.Held():
		return m.Report
	case !s.CanTry:
		return trial.Report{Verdict: Untried}
	case m.Due():
		f.begin(s.ID)
	case !m.Verdict.Watching():
		return m.Report
	}

	t, after := f.trials[s.ID], f.now.Sub(f.began[s.ID])
	readings := []trial.Reading{{Watched: func() int { return 10 - f.unwatched }}}
	for _, device := range t.Subjects[1:] {
		if device.Undo == trial.Due {
			device.Restored()
		}
		r := trial.Reading{Health: trial.Up, Polls: int64(after / f.interval), Polled: after > 0, Watched: func() int { return 0 }}
		if f.failsAfter > 0 && after >= f.failsAfter && device.Undo != trial.Done {
			r.Health = trial.Down
		}
		readings = append(readings, r)
	}

	alerts := trial.Alerts{All: 1}
	if after > f.delay {
		alerts = trial.Alerts{All: 1 + f.effect.alerts, Related: f.effect.alerts}
	}
	t.Step(f.now, readings, alerts)
	return t.Report
}

func (f *fleet) begin(id string) {
	t := &trial.Trial{Subjects: []*trial.Subject{{Name: "definition", Delay: f.delay, Watched: 10}}}
	for range f.devices {
		device := &trial.Subject{Name: "device", Interval: f.interval, Answered: true}
		if f.connection {
			device.Undo = trial.Possible
		}
		t.Subjects = append(t.Subjects, device)
	}
	f.trials[id], f.began[id] = t, f.now
}

// expect checks the phase, and how many sites each ring has.
func (f *fleet) expect(phase string, rings ...int) {
	f.Helper()
	got := make([]int, f.Ring)
	for _, m := range f.Members {
		got[m.Ring-1]++
	}
	if is, reason := f.Phase(); is != phase || !slices.Equal(got, rings) {
		f.Fatalf("it is %s (%s) with the rings %v, want %s with %v", is, reason, got, phase, rings)
	}
}

func TestShownPhase(t *testing.T) {
	for _, c := range []struct {
		proven, enabled bool
		failed          int
		want            string
	}{
		{false, true, 1, Running}, {false, false, 0, Waiting}, {true, true, 0, Complete}, {true, false, 0, Complete}, {true, true, 1, Incomplete},
	} {
		if got, _ := (&Rollout{Proven: c.proven}).Shown(c.enabled, c.failed); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestHarmGetsNoFurtherThanThreeSites(t *testing.T) {
	for name, c := range map[string]struct {
		effect
		want string
	}{
		"a wrong community":              {effect{devices: 20, connection: true, failsAfter: 5 * time.Second}, Stopped},
		"a wrong port":                   {effect{devices: 1, connection: true, failsAfter: 1}, Stopped},
		"a wrong password, polled daily": {effect{devices: 2, connection: true, failsAfter: 5 * time.Second, interval: 24 * time.Hour}, Stopped},
		"a timeout that is too short":    {effect{devices: 3, connection: true, failsAfter: 10 * time.Minute, interval: 10 * time.Minute}, Stopped},
		"a lockout after some polls":     {effect{devices: 3, connection: true, failsAfter: time.Minute}, Stopped},
		"a broken profile":               {effect{devices: 5, failsAfter: 1}, Paused},
		"a limit that storms":            {effect{alerts: 200}, Paused},
		"a storm after an hour's delay":  {effect{alerts: 200, delay: time.Hour}, Paused},
		"one false alert at every site":  {effect{alerts: 1}, Paused},
		"a pattern that matches less":    {effect{unwatched: 9}, Paused},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFleet(t, c.effect)
			f.run(12 * time.Hour)
			f.expect(c.want, 3)
		})
	}
}

func TestHarmlessVersionsComplete(t *testing.T) {
	for name, e := range map[string]effect{
		"a new community": {devices: 20, connection: true}, "a new port": {devices: 1, connection: true}, "a new profile": {devices: 5},
		"hourly polls": {devices: 2, connection: true, interval: time.Hour}, "daily polls": {devices: 2, interval: 24 * time.Hour},
		"a new limit": {}, "a long delay": {delay: 2 * time.Hour}, "a slightly narrower pattern": {unwatched: 1}, "a wider one": {unwatched: -10},
		"devices and a limit": {devices: 50, connection: true, delay: 5 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFleet(t, e)
			f.run(12 * time.Hour)
			f.expect(Complete, 3, 9, 18)
		})
	}
}

func TestOnlyEligibleSitesGoFirst(t *testing.T) {
	f := newFleet(t, effect{})
	for i := range f.sites {
		f.sites[i].CanTry = false
	}
	f.sites[0] = Site{ID: "unapproved", Affected: true, Online: true, CanTry: true}
	f.sites[1] = Site{ID: "unaffected", Online: true, Approved: true, CanTry: true}
	f.run(time.Hour)
	f.expect(Waiting)

	f.sites[2] = Site{ID: "upgraded", Affected: true, Approved: true, CanTry: true}
	f.run(time.Hour)
	f.expect(Waiting)

	f.sites[2].Online = true
	f.run(time.Hour)
	f.expect(Complete, 1, 1, 6, 21)
}

func TestTaintedSitesDoNotOpenTheRings(t *testing.T) {
	f := newFleet(t, effect{})
	for i := range 12 {
		f.sites[i].Tainted = true
	}
	f.run(time.Hour)
	f.expect(Complete, 3, 3, 18, 6)
}

func TestResume(t *testing.T) {
	f := newFleet(t, effect{alerts: 200})
	f.run(time.Hour)
	f.Resume(f.now)
	f.run(time.Hour)
	f.expect(Complete, 3, 9, 18)

	f = newFleet(t, effect{devices: 1, connection: true, failsAfter: 1})
	f.run(time.Hour)
	f.Resume(f.now)
	f.expect(Running, 3)
	f.run(time.Hour)
	f.expect(Stopped, 3)
}

func TestSilentSiteIsReplacedOnlyByAPerson(t *testing.T) {
	f := newFleet(t, effect{})
	f.run(time.Minute)
	f.sites[0].Online = false
	f.run(45 * time.Minute)
	f.expect(Paused, 3)

	f.Resume(f.now)
	f.run(time.Hour)
	f.expect(Complete, 3, 1, 12, 14)
}

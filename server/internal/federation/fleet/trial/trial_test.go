package trial

import (
	"encoding/json"
	"testing"
	"time"
)

const interval = 10 * time.Second

// scene is what a device does at some time after the change, given whether it was taken back.
type scene func(after time.Duration, restored bool) Reading

func always(health Health) scene {
	return func(time.Duration, bool) Reading { return Reading{Health: health} }
}

func blinded(_ time.Duration, restored bool) Reading {
	if restored {
		return Reading{Health: Up}
	}
	return Reading{Health: Down}
}

func downBetween(from, to time.Duration) scene {
	return func(after time.Duration, restored bool) Reading {
		if after >= from && after < to && !restored {
			return Reading{Health: Down}
		}
		return Reading{Health: Up}
	}
}

func TestTrialOfOneDevice(t *testing.T) {
	changed := Subject{Interval: interval, Answered: true, Undo: Possible, Watched: 10}
	with := func(change func(*Subject)) Subject {
		s := changed
		change(&s)
		return s
	}
	edited := func(after time.Duration, _ bool) Reading { return Reading{Health: Down, Edited: after > interval} }

	for name, c := range map[string]struct {
		subject   Subject
		scene     scene
		alerts    int
		lost      int // variables
		restart   time.Duration
		want      Verdict
		ends      time.Duration
		takeBacks int
	}{
		"harmless":                 {subject: changed, scene: always(Up), want: Passed, ends: MinLength},
		"a delay is waited for":    {subject: with(func(s *Subject) { s.Delay = time.Hour }), scene: always(Up), want: Passed, ends: time.Hour + MinLength},
		"slow polls too":           {subject: with(func(s *Subject) { s.Interval = time.Hour }), scene: always(Up), want: Passed, ends: 2 * time.Hour},
		"a slow device must poll":  {subject: with(func(s *Subject) { s.Interval = 2 * time.Hour }), scene: always(Up), want: Passed, ends: 2 * time.Hour},
		"far fewer polls":          {subject: with(func(s *Subject) { s.Before, s.Interval = interval, 10*time.Hour }), scene: always(Up), want: Less, ends: MinLength},
		"a short outage":           {subject: changed, scene: downBetween(0, 20*time.Second), want: Passed, ends: MinLength},
		"blinded":                  {subject: changed, scene: blinded, want: Recovered, ends: 31 * time.Second, takeBacks: 1},
		"blinded, with a flood":    {subject: changed, scene: blinded, alerts: 50, want: Recovered, ends: 31 * time.Second, takeBacks: 1},
		"blinded, with a restart":  {subject: changed, scene: blinded, restart: 20 * time.Second, want: Recovered, ends: 51 * time.Second, takeBacks: 1},
		"down for another reason":  {subject: changed, scene: always(Down), want: StillDown, ends: 61 * time.Second, takeBacks: 1},
		"once, despite a restart":  {subject: changed, scene: always(Down), restart: 40 * time.Second, want: StillDown, ends: 70 * time.Second, takeBacks: 1},
		"down before the change":   {subject: with(func(s *Subject) { s.Answered, s.Watched = false, 0 }), scene: blinded, want: Unproven, ends: MinLength},
		"no connection setting":    {subject: with(func(s *Subject) { s.Undo = Impossible }), scene: blinded, want: Lost, ends: DownFor},
		"someone's later change":   {subject: changed, scene: edited, want: Unproven, ends: MinLength},
		"never polled":             {subject: changed, scene: always(Unknown), want: Unproven, ends: minWindow + time.Second},
		"a flood":                  {subject: changed, scene: always(Up), alerts: FloodAlerts, want: Flood, ends: 2 * interval},
		"fewer variables":          {subject: changed, scene: always(Up), lost: 2, want: Less, ends: MinLength},
		"one variable in ten less": {subject: changed, scene: always(Up), lost: 1, want: Passed, ends: MinLength},
		"down after its window": {
			subject: with(func(s *Subject) { s.Delay = time.Hour }), scene: downBetween(minWindow, time.Hour), want: Lost, ends: minWindow + DownFor,
		},
	} {
		t.Run(name, func(t *testing.T) {
			trial := &Trial{Subjects: []*Subject{&c.subject}, Report: Report{Verdict: Running}}
			after, takeBacks := -time.Second, 0
			for trial.Report.Verdict.Watching() && after < 24*time.Hour {
				after += time.Second
				if after == c.restart {
					trial = restarted(t, trial)
				}

				reading := c.scene(after, takeBacks > 0)
				reading.Polls = int64(after / c.subject.Interval)
				reading.Polled = reading.Polls > 0
				reading.Watched = func() int { return c.subject.Watched - c.lost }
				trial.Step(time.Unix(0, 0).Add(after), []Reading{reading}, Alerts{All: c.alerts})
				if s := trial.Subjects[0]; s.Undo == Due {
					s.Restored()
					takeBacks++
				}
			}
			if trial.Report.Verdict != c.want || after != c.ends || takeBacks != c.takeBacks {
				t.Errorf("%+v after %s and %d take-backs, want %s after %s and %d", trial.Report, after, takeBacks, c.want, c.ends, c.takeBacks)
			}
		})
	}
}

func restarted(t *testing.T, before *Trial) (after *Trial) {
	stored, err := json.Marshal(before)
	if err == nil {
		err = json.Unmarshal(stored, &after)
	}
	if err != nil {
		t.Fatal(err)
	}
	return after
}

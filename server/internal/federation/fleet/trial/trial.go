// Package trial holds the rules by which a site evaluates one version of a staged assignment, as in
// a canary test, and decides which devices have their connection settings rolled back. It has no
// clock, storage or network.
package trial

import (
	"fmt"
	"time"
)

const (
	// MinLength is the minimum duration of a trial, in addition to the longest changed delay. It
	// exceeds the one-minute delay of the alert definition-failing.
	MinLength = 90 * time.Second
	// DownFor is how long a device must stay down before it counts as having stopped answering.
	DownFor = 30 * time.Second
	// FloodAlerts is how many new alerts at one site are a flood, whatever their cause.
	FloodAlerts = 10

	// A device has three poll intervals, within these bounds, to complete its good polls. After that,
	// nothing is rolled back.
	minWindow = 10 * time.Minute
	maxWindow = 3 * time.Hour

	goodPolls = 2
	slowPolls = time.Hour // a device with a longer interval needs only one good poll
	slowerBy  = 10        // an interval that grows by more than this factor counts as watching less
)

// Health classifies a device's state, as evidence about its settings.
type Health int

// Values of Health.
const (
	Unknown Health = iota // it is starting, or waits for its parent
	Up
	Down
	Off // it is disabled
)

// Undo is the progress of a device's rollback. Its numeric values are stored.
type Undo int

// The stages of a rollback.
const (
	Impossible Undo = iota // the version has changed no connection setting, or they cannot be restored
	Possible
	Due // the caller must restore the settings, and then set Done or Impossible
	Done
)

// Subject is a context that the version has changed.
type Subject struct {
	Name     string        `json:"name"`               // for reports
	Interval time.Duration `json:"interval,omitempty"` // between polls; zero unless it is a device
	Before   time.Duration `json:"before,omitempty"`   // Interval before the change
	Delay    time.Duration `json:"delay,omitempty"`    // before it can raise an alert
	Answered bool          `json:"answered,omitempty"` // before the change
	Watched  int           `json:"watched,omitempty"`  // how many variables, before the change
	Undo     Undo          `json:"undo,omitempty"`

	// These are not stored, so after a restart a device gets its full time again.
	since, downSince time.Time
	polls            int64
	good             int
}

// Reading is the present state of a subject.
type Reading struct {
	Health  Health
	Polls   int64      // its counter of polls
	Polled  bool       // its last poll was after the change
	Edited  bool       // someone has removed it, or changed its connection settings, after the version
	Watched func() int // it is called only at the end of a trial
}

// Alerts counts the alerts that a site has raised since the change.
type Alerts struct{ All, Related int }

// Trial is one version on trial at one site.
type Trial struct {
	Subjects []*Subject `json:"subjects,omitempty"`
	Report   Report     `json:"report"`

	since   time.Time
	settled bool
}

// AtStake reports whether the trial may still have to roll something back. Another version must
// wait until then, or its trial would record the harmful settings as the good ones.
func (t *Trial) AtStake() bool { return t.Report.Verdict.Watching() && !t.settled }

// finding is the current result for one device.
type finding int

const (
	undetermined finding = iota // not decided yet
	healthy                     // it answers with the new settings, or is disabled
	unproven                    // its polls prove nothing about the version
	lost                        // it stopped answering, and cannot be rolled back
	restoring                   // its rollback is due, or has had no effect yet
	recovered                   // it answers again after the rollback
	stillDown                   // it stays down after the rollback
)

// Step takes one reading for each subject, marks the rollbacks that are due, and updates the report.
func (t *Trial) Step(now time.Time, readings []Reading, alerts Alerts) {
	if t.since.IsZero() {
		t.since = now
	}

	found := map[finding][]string{}
	length := MinLength
	t.settled = true
	for i, s := range t.Subjects {
		length = max(length, MinLength+s.Delay)
		if s.Interval == 0 {
			continue
		}
		s.observe(now, &readings[i])
		f := s.evaluate(now, &readings[i])
		found[f] = append(found[f], s.Name)
		if s.Undo == Due || s.Undo == Possible && f == undetermined {
			t.settled = false
		}
	}

	verdict, detail := t.decide(found, length-now.Sub(t.since), readings, alerts)
	t.Report = Report{Verdict: verdict, Detail: detail, Alerts: alerts.Related}
}

// decide derives the verdict from the devices' findings. left is the remaining minimum duration.
func (t *Trial) decide(found map[finding][]string, left time.Duration, readings []Reading, alerts Alerts) (Verdict, string) {
	rolledBack := append(append(found[restoring], found[recovered]...), found[stillDown]...)
	tookBack := "it took back the connection settings of " + list(rolledBack) + ", which had stopped answering"
	undecided := len(found[undetermined])+len(found[restoring]) > 0
	switch {
	case len(t.Subjects) == 0:
		return Unchanged, "this version has changed nothing there"
	case len(rolledBack) > 0 && undecided:
		return TakenBack, tookBack
	case len(found[recovered]) > 0:
		return Recovered, fmt.Sprintf("%s; answering again: %d of %d", tookBack, len(found[recovered]), len(rolledBack))
	case len(rolledBack) > 0:
		return StillDown, tookBack + "; that did not help, so the change was probably not the cause"

		// This must come before the cases below, because unreachable devices also raise a flood.
	case undecided:
		return Running, "waiting for good polls of " + list(found[undetermined])
	case len(found[lost]) > 0:
		return Lost, list(found[lost]) + " stopped answering, and no connection setting could be taken back"
	case alerts.All >= FloodAlerts:
		return Flood, fmt.Sprintf("%d new alerts were raised", alerts.All)
	case left > 0:
		return Running, fmt.Sprintf("watching for new alerts for up to %d min", (left+time.Minute-1)/time.Minute)
	}

	less := t.watchingLess(readings)
	switch {
	case len(less) > 0:
		return Less, "less is watched than before at " + list(less)
	case len(found[unproven]) > 0:
		return Unproven, "there were no good polls of " + list(found[unproven]) + " with the assigned settings"
	}
	return Passed, ""
}

// watchingLess names the subjects that have lost more than a tenth of their variables, or are polled far
// less often. Smaller losses happen by themselves, as when a port is removed.
func (t *Trial) watchingLess(readings []Reading) (names []string) {
	for i, s := range t.Subjects {
		if !readings[i].Edited && (s.isMuchSlower() || 10*readings[i].Watched() < 9*s.Watched) {
			names = append(names, s.Name)
		}
	}
	return names
}

// IsSlow reports whether a device is polled so rarely that one good poll is enough. The site should
// trigger that poll instead of waiting for it.
func (s *Subject) IsSlow() bool { return s.Interval > slowPolls }

func (s *Subject) isMuchSlower() bool { return s.Before > 0 && s.Interval > slowerBy*s.Before }

// observe counts a device's consecutive good polls, and records when it went down.
func (s *Subject) observe(now time.Time, r *Reading) {
	if s.since.IsZero() { // the counter may still be that of the earlier settings
		s.since, s.polls = now, r.Polls
	}

	switch {
	case r.Health == Down && s.downSince.IsZero():
		s.good, s.downSince = 0, now
	case r.Health == Up:
		s.downSince = time.Time{}
		if r.Polls != s.polls {
			s.good++
		}
	}
	s.polls = r.Polls
}

// evaluate returns the finding for a device, and marks its rollback as due if necessary.
func (s *Subject) evaluate(now time.Time, r *Reading) finding {
	stopped := r.Health == Down && now.Sub(s.downSince) >= DownFor
	overdue := now.Sub(s.since) > min(max(3*s.Interval, minWindow), maxWindow)
	// A slow device may have polled before its first reading here. A device that has become much
	// slower pauses the roll-out anyway, so there is no need to wait for its polls.
	needsNoMorePolls := s.IsSlow() && r.Polled || s.isMuchSlower()
	slowAndUp := needsNoMorePolls && r.Health == Up && now.Sub(s.since) >= MinLength

	switch {
	case s.Undo == Due:
		return restoring
	case s.Undo == Done && r.Health == Up:
		return recovered
	case s.Undo == Done && (stopped || overdue):
		return stillDown
	case s.Undo == Done:
		return restoring

	// Its polls say nothing about the version, and the later change must stay.
	case r.Edited:
		return unproven
	case r.Health == Off || s.good >= goodPolls || slowAndUp:
		return healthy
	case stopped && !s.Answered:
		return unproven
	case stopped && (s.Undo == Impossible || overdue):
		return lost
	case stopped:
		s.Undo = Due
		return restoring

		// A device that fails only intermittently has run out of time.
	case overdue && r.Health != Down:
		return unproven
	}
	return undetermined
}

// Restored records that a device's settings were rolled back, and restarts its observation.
func (s *Subject) Restored() {
	s.Undo = Done
	s.since, s.downSince = time.Time{}, time.Time{}
}

// list names up to three subjects.
func list(names []string) string {
	text := ""
	for i, name := range names {
		switch {
		case i == 0:
			text = name
		case i < 3:
			text += ", " + name
		default:
			return fmt.Sprintf("%s and %d more", text, len(names)-i)
		}
	}
	return text
}

package lifecycle

import (
	"strings"
	"testing"

	"banyan/model"
)

// grade raises the alert with a severity, or moves an active one to it.
func (r *rig) grade(severity model.Severity) {
	r.severity = severity
	if !r.Active() {
		r.Observe(r.step(), Raise, "")
		return
	}

	was := r.Record.Severity
	r.Record.Severity = severity
	r.Regrade(r.step(), was)
}

func TestShelvingCoversNoWorseState(t *testing.T) {
	for script, want := range map[string]bool{
		"warning shelve critical":                          false,
		"warning shelve low critical":                      false,
		"warning shelve low warning":                       true,
		"warning shelve low warning critical":              false,
		"warning shelve critical warning":                  false, // nobody has attended to the critical state
		"warning shelve critical low warning":              true,
		"warning shelve low critical low warning":          true,
		"warning shelve low critical low critical":         false,
		"warning shelve critical 1h low warning":           false,
		"warning shelve critical unshelve low warning":     false,
		"critical shelve low warning critical":             true,
		"critical shelve warning 40m critical":             true,
		"critical warning shelve critical":                 true,
		"critical warning shelve 40m critical":             false,
		"warning shelve critical shelve low critical":      true,
		"warning shelve low critical 59m low warning 2m":   false,
		"warning shelve low error low warning low warning": true,
	} {
		r := newRig(Policy{})
		r.play(t, script)
		if (r.Record.ShelvedUntil != 0) != want {
			t.Errorf("%q: shelved is %v", script, !want)
		}
	}
}

func TestShelvingOfAnOlderReleaseCoversNoWorseState(t *testing.T) {
	for script, want := range map[string]bool{"critical": false, "low critical": false, "low warning": true, "critical low warning": true} {
		r := newRig(Policy{})
		r.play(t, "warning shelve")
		r.Record.Shelf = Shelf{}
		r.play(t, script)
		if (r.Record.ShelvedUntil != 0) != want {
			t.Errorf("%q: shelved is %v", script, !want)
		}
	}
}

func TestShelvingOfMissingDataCoversNoValue(t *testing.T) {
	r := newRig(Policy{})
	r.play(t, "warning")
	r.Record.Missing = true
	r.play(t, "shelve low warning")
	if r.Record.ShelvedUntil != 0 {
		t.Error("it is shelved")
	}
}

func TestFurtherFaultEndsShelving(t *testing.T) {
	r := newRig(Policy{})
	r.play(t, "warning shelve")
	r.Worsen(r.step(), "a second part is lost")
	if r.Record.ShelvedUntil != 0 {
		t.Error("it is shelved")
	}
}

func TestOscillationIsWorseOnce(t *testing.T) {
	for script, want := range map[string]int{
		"warning critical warning critical warning critical":         1,
		"critical warning 29m critical 2h warning 29m critical":      0,
		"critical warning 30m critical":                              1,
		"error warning critical":                                     1,
		"critical warning error warning 29m critical":                0,
		"critical error 20m warning 10m critical":                    1,
		"critical warning low warning critical":                      1,
		"warning critical acknowledge warning critical warning 1h":   1,
		"warning critical warning 30m critical warning 29m critical": 2,
	} {
		if got := strings.Count(newRig(Policy{}).play(t, script), Worsened); got != want {
			t.Errorf("%q gets worse %d times, want %d", script, got, want)
		}
	}
}

func TestLevelThatMaintenanceHidIsWorseWhenItReturns(t *testing.T) {
	r := newRig(Policy{})
	r.play(t, "critical")
	r.Record.Maintenance = model.MustPath("/maintenance/work")
	r.play(t, "warning")
	r.Record.Maintenance = model.Root
	r.play(t, "acknowledge critical")
	if r.Record.AcknowledgedBy != "" {
		t.Error("the acknowledgement of the warning covers it")
	}
}

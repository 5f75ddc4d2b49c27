package launch

import (
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"banyan/internal/release"
	"banyan/internal/release/formats"
	"banyan/model"
)

// The protocol between a version on trial and the older one that supervises it. No release may change
// it. The version on trial writes a line to reportFD every second: its version, a space, and whether
// it is linked.
const (
	trialVariable = "BANYAN_TRIAL"
	reportFD      = 3
	endSignal     = syscall.SIGUSR1 // stop for a planned restart
)

// IsOnTrial reports whether a supervisor has started this process. It must be called before Choose.
func IsOnTrial() bool { return os.Getenv(trialVariable) != "" }

// beginTrial prepares the process that is on trial.
func (l *Launcher) beginTrial(t *release.Trial) (*release.Host, error) {
	if versionOf(t) != l.Version {
		return nil, model.Errorf(model.KindConflict, "the program has the version %s, and its manifest %q", l.Version, versionOf(t))
	}
	if err := l.beginTrialRun(); err != nil {
		return nil, err
	}
	formats.Hold(&t.Formats)

	_ = os.Unsetenv(trialVariable) // the name is valid
	syscall.CloseOnExec(reportFD)
	reports := os.NewFile(reportFD, "reports")
	report := func(linked bool) { _, _ = fmt.Fprintln(reports, l.Version, linked) } // without a supervisor it is killed

	ended := make(chan os.Signal, 1)
	signal.Notify(ended, endSignal)
	return &release.Host{Trial: t, Report: report, Ended: ended}, nil
}

// beginTrialRun counts a run of the version on trial, and refuses after too many that ended abruptly.
//
// When the kernel kills a process for lack of memory, systemd by default stops the whole service.
// The first release with upgrades takes that for an orderly restart, and would start the new version
// for ever. It does count exits, so a version that gives up by itself is rolled back.
func (l *Launcher) beginTrialRun() error {
	abrupt := l.folder().Runs(l.Version)
	if abrupt >= maxStarts {
		return model.Errorf(model.KindUnavailable, "version %s has ended abruptly %d times, as by a kill for lack of memory, and gives up its trial", l.Version, abrupt)
	}
	l.folder().SetRuns(l.Version, abrupt+1)
	return nil
}

// EndTrialRun undoes the count of beginTrialRun for a run that exits by itself. If the run has failed,
// the supervisor counts that.
func (l *Launcher) EndTrialRun() {
	l.folder().SetRuns(l.Version, l.folder().Runs(l.Version)-1)
}

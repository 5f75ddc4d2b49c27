package launch

import (
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"banyan/internal/formats"
	"banyan/internal/release"
	"banyan/model"
)

// How a version on trial talks to the older one that supervises it, which no release may change. It
// writes a line to reportFD every second: its version, a space, and whether it is linked.
const (
	trialVariable = "BANYAN_TRIAL"
	reportFD      = 3
	endSignal     = syscall.SIGUSR1 // stop for a planned restart
)

// beginTrial prepares the process that is on trial.
func (l *Launcher) beginTrial(t *release.Trial) (*release.Host, error) {
	if versionOf(t) != l.Version {
		return nil, model.Errorf(model.KindConflict, "the program has the version %s, and its manifest %q", l.Version, versionOf(t))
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

package launch

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"banyan/internal/release"
	"banyan/internal/release/releasetest"
	"banyan/internal/testing/waittest"
)

func TestAKillCountsAlsoIfTheWholeServiceIsStopped(t *testing.T) {
	pidFile := filepath.Join(t.TempDir(), "pid")
	script := "#!/bin/sh\necho $$ >'" + pidFile + "'\nexec sleep 600\n"
	l := withRelease(t, releasetest.Of("1.1.0", []byte(script)), release.State{Trial: &release.Trial{Version: "1.1.0"}})
	l.TrialLength = time.Hour

	// stopService starts the service, and stops it once the new version runs.
	stopService := func(killFirst bool) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		ended := make(chan error)
		go func() {
			_, err := l.Choose(ctx)
			ended <- err
		}()

		var pid int
		waittest.Until(t, "the new version runs", func() bool {
			text, _ := os.ReadFile(pidFile)
			pid, _ = strconv.Atoi(strings.TrimSpace(string(text)))
			return pid != 0
		})
		must(t, os.Remove(pidFile))
		if killFirst {
			must(t, syscall.Kill(pid, syscall.SIGKILL))
		}
		stop()
		must(t, <-ended)
	}

	for range maxStarts + 1 {
		stopService(false)
	}
	for range maxStarts {
		stopService(true)
	}
	if state, _ := l.folder().Load(); state.Trial == nil || state.Trial.Starts != maxStarts {
		t.Fatalf("only the %d kills should count: %+v", maxStarts, state.Trial)
	}
	if got := outcomeOf(t, l); !strings.Contains(got, "started 3 times, and then it exited (signal: killed), perhaps for lack of memory") {
		t.Error(got)
	}
}

func TestAVersionThatIsKilledThreeTimesGivesUpItsTrial(t *testing.T) {
	l := withDownload(t, release.State{Trial: &release.Trial{Version: "1.1.0"}})
	l.Version = "1.1.0"

	for range maxStarts + 1 {
		must(t, l.beginTrialRun())
		l.EndTrialRun()
	}
	for range maxStarts {
		must(t, l.beginTrialRun())
	}
	if err := l.beginTrialRun(); err == nil || !strings.Contains(err.Error(), "gives up its trial") {
		t.Errorf("the fourth run after three kills: %v", err)
	}
}

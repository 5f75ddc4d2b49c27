package launch

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/release"
	"banyan/model"
)

const (
	// maxStarts leaves room for a power cut or two, which look like crashes.
	maxStarts = 3
	// stopTimeout is more than a node needs, and less than the packaged unit allows.
	stopTimeout = 12 * time.Second
)

// runTrial runs a trial, and stores its result. If ctx ends first, the trial begins anew at the next
// start.
func (l *Launcher) runTrial(ctx context.Context, state release.State) (passed bool, err error) {
	lock, err := os.Open(l.folder().Path())
	if err != nil {
		return false, err
	}
	defer lock.Close()
	if syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) != nil {
		return false, model.Errorf(model.KindConflict, "another process runs the node in %s", l.Data)
	}

	t := state.Trial
	l.Log.Info("trying a new version", "version", t.Version)
	_ = l.Service.Notify("READY=1", "STATUS=trying version "+t.Version) // or the manager's timeout would cut the trial short

	cause := l.startUntilDecided(ctx, state)
	if cause == nil {
		cause = l.folder().Save(release.State{Current: t.Version})
	}

	switch {
	case cause == nil:
		return true, nil
	case ctx.Err() != nil:
		return false, nil
	}
	l.Log.Error("the new version is rolled back", "version", t.Version, "cause", cause)
	rolledBack := release.State{Current: state.Current, Failed: &release.Failure{Rollout: t.Rollout, Cause: cause.Error()}}
	if l.folder().Save(rolledBack) != nil {
		l.folder().Prune(rolledBack) // makes room on a full disk
		l.save(rolledBack)
	}
	return false, nil
}

// startUntilDecided starts the version on trial, and restarts it after an exit, up to maxStarts times.
// It returns why the version has failed, or nil if it has passed.
func (l *Launcher) startUntilDecided(ctx context.Context, state release.State) error {
	t := state.Trial
	cause := errors.New(cmp.Or(t.Ended, "the service was killed, or the machine went down"))
	for t.Starts < maxStarts {
		program, err := l.folder().Verified(t.Version, l.Keys)
		if err != nil {
			return err
		}
		t.Starts++
		t.Ended = ""
		if err := l.folder().Save(state); err != nil {
			return err
		}

		var exit *os.ProcessState
		exit, cause = l.supervise(ctx, program, t.Version)
		if errors.Is(cause, errExited) && backoff.Sleep(ctx, time.Second) { // a signal to the whole service may reach the child before it cancels ctx
			continue
		}
		if ctx.Err() == nil {
			return cause
		}

		// systemd also stops the service because the new version was killed for lack of memory.
		if wasKilled(exit) {
			t.Ended = exitError(exit).Error()
		} else {
			t.Starts--
		}
		l.save(state)
		return cause
	}
	return fmt.Errorf("it was started %d times, and then %w", maxStarts, cause)
}

// wasKilled reports whether a process ended by SIGKILL. One that was never started has no state.
func wasKilled(exit *os.ProcessState) bool {
	return exit != nil && exit.Sys().(syscall.WaitStatus).Signal() == syscall.SIGKILL
}

func exitError(exit *os.ProcessState) error {
	if wasKilled(exit) {
		return fmt.Errorf("%w (%s), perhaps for lack of memory", errExited, exit)
	}
	return fmt.Errorf("%w (%s)", errExited, exit)
}

// supervise runs a program until it has passed or failed its trial, and stops it.
func (l *Launcher) supervise(ctx context.Context, program, version string) (exit *os.ProcessState, verdict error) {
	runtime.LockOSThread() // Pdeathsig follows the thread, not the process
	defer runtime.UnlockOSThread()

	lines, toLines, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer lines.Close()

	running, stop := context.WithCancel(ctx)
	defer stop()
	child := exec.CommandContext(running, program, l.arguments()...)
	child.Env = append(os.Environ(), trialVariable+"=1")
	child.Stdout, child.Stderr = os.Stdout, os.Stderr
	child.ExtraFiles = []*os.File{toLines}
	child.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	child.WaitDelay = stopTimeout
	child.Cancel = func() error {
		if ctx.Err() != nil {
			return child.Process.Signal(syscall.SIGTERM)
		}
		return child.Process.Signal(endSignal)
	}

	err = child.Start()
	toLines.Close()
	if err != nil {
		return nil, fmt.Errorf("it cannot be started: %w", err)
	}

	reports := make(chan bool)
	go relayReports(running, lines, version, reports)
	verdict = awaitVerdict(ctx, l.TrialLength, reports)

	stop()
	_ = child.Wait() // ProcessState has the outcome
	if errors.Is(verdict, errExited) {
		verdict = exitError(child.ProcessState)
	}
	return child.ProcessState, verdict
}

// relayReports sends, for each line from the child, whether it reports being linked.
func relayReports(ctx context.Context, from io.Reader, version string, to chan<- bool) {
	defer close(to)
	for lines := bufio.NewScanner(from); lines.Scan(); {
		select {
		case to <- lines.Text() == version+" true":
		case <-ctx.Done():
			return
		}
	}
}

package topologies

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// processID identifies a process. PIDs are reused, so it includes the start time.
type processID struct {
	PID     int    `json:"pid,omitempty"`
	Started string `json:"started,omitempty"` // boot ID, and the kernel's clock ticks since boot
}

// identify returns the process that has the PID now. A zombie counts as gone.
func identify(pid int) (processID, bool) {
	if pid <= 0 {
		return processID{}, false
	}
	stat, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return processID{}, false
	}
	// The name, in parentheses, may contain anything. After it come field 3, the state, and later
	// field 22, the start time. See proc_pid_stat(5).
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	const state, start = 0, 19
	if len(fields) <= start || fields[state] == "Z" || fields[state] == "X" {
		return processID{}, false
	}
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return processID{}, false
	}
	return processID{PID: pid, Started: strings.TrimSpace(string(boot)) + "/" + fields[start]}, true
}

// alive reports whether this process, and not a later one with its PID, is running.
func (p processID) alive() bool {
	now, there := identify(p.PID)
	return there && now == p
}

// handle returns a handle that keeps referring to this process even if its PID is reused.
func (p processID) handle() (*os.Process, bool) {
	if p.PID <= 0 {
		return nil, false
	}
	process, err := os.FindProcess(p.PID)
	if err != nil {
		return nil, false
	}
	if !p.alive() {
		_ = process.Release() // nothing was held
		return nil, false
	}
	return process, true
}

// exitPollInterval is the interval at which a process is polled for its exit. The kernel only notifies a
// parent.
const exitPollInterval = 10 * time.Millisecond

// terminateAll sends SIGTERM to all processes at once, and kills those that still run after the timeout.
func terminateAll(processes []processID, timeout time.Duration) error {
	var work sync.WaitGroup
	problems := make([]error, len(processes))
	for i, p := range processes {
		work.Go(func() { problems[i] = p.terminate(timeout) })
	}
	work.Wait()
	return errors.Join(problems...)
}

func (p processID) terminate(timeout time.Duration) error {
	process, there := p.handle()
	if !there {
		return nil
	}
	defer process.Release() //nolint:errcheck // it only gives back the handle
	send := func(signal os.Signal) error {
		if err := process.Signal(signal); err != nil && !errors.Is(err, os.ErrProcessDone) {
			return err
		}
		return nil
	}
	// A stopped process handles SIGTERM only after SIGCONT.
	if err := errors.Join(send(syscall.SIGTERM), send(syscall.SIGCONT)); err != nil {
		return err
	}
	if p.awaitExit(timeout) {
		return nil
	}
	if err := send(syscall.SIGKILL); err != nil {
		return err
	}
	const killTime = 2 * time.Second
	if !p.awaitExit(killTime) {
		return errors.New("process " + strconv.Itoa(p.PID) + " does not end")
	}
	return nil
}

// awaitExit waits for the process to exit, and reports whether it did in time.
func (p processID) awaitExit(within time.Duration) bool {
	for until := time.Now().Add(within); p.alive(); time.Sleep(exitPollInterval) {
		if time.Now().After(until) {
			return false
		}
	}
	return true
}

// childProcess is a child process of this program.
type childProcess struct {
	processID
	done chan struct{} // closed when it has ended
	err  error         // the exit status; set before done is closed
}

// launcher starts child processes. Unless it is detached, they die when it is closed or this process
// ends.
type launcher struct {
	detached bool
	requests chan func()
}

// newLauncher returns a launcher, which must be closed. The kernel sends Pdeathsig when the thread
// that started a child exits, so one dedicated thread starts them all.
func newLauncher(detached bool) *launcher {
	n := &launcher{detached: detached, requests: make(chan func())}
	go func() {
		runtime.LockOSThread() // and never unlocked: the thread ends with this goroutine
		for request := range n.requests {
			request()
		}
	}()
	return n
}

// close ends the launcher, which kills the remaining children unless it is detached.
func (n *launcher) close() { close(n.requests) }

// start runs a command in a new session, out of reach of the terminal, and appends its output to a
// file.
func (n *launcher) start(command []string, dir, output string) (*childProcess, error) {
	log, err := os.OpenFile(output, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Dir = dir
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if !n.detached {
		cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
	}
	started := make(chan error)
	n.requests <- func() { started <- cmd.Start() }
	if err := <-started; err != nil {
		return nil, err
	}
	c := &childProcess{done: make(chan struct{})}
	c.processID, _ = identify(cmd.Process.Pid) // not reaped yet, so the PID is still the child's
	go func() {
		c.err = cmd.Wait()
		close(c.done)
	}()
	return c, nil
}

// sleep waits for d, or until ctx ends.
func sleep(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
}

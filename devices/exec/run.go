package exec

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"banyan/internal/sys/sandbox"
	"banyan/model"
)

// maxOutput limits a program's output. A program that prints more is killed.
const maxOutput = 64 << 10

// maxErrorText limits how much of a program's error output is shown.
const maxErrorText = 200

// outputWait is how long to wait for output after the program has exited. The output is already in
// the pipe, but a leftover child may hold it open.
const outputWait = 100 * time.Millisecond

// killWithin limits the search for leftover children that keep forking. killPause is the time
// between two scans, which is longer than an exec takes.
const (
	killWithin = 2 * time.Second
	killPause  = 5 * time.Millisecond
)

// runMarker is the environment variable that identifies children that have left the program's process
// group. Its value is unique to each run.
const runMarker = "BANYAN_EXEC_RUN"

// result is how a run ended.
type result struct {
	ended         bool // it exited without being killed
	flooded       bool // it printed more than maxOutput
	code          int
	exitText      string // "exit status 3", "signal: killed"
	output        []byte
	undecodable   bool   // output has U+FFFD for bytes that are not valid in the encoding
	lastErrorLine string // the last line of its error output
	hint          string // what to do, if the service's sandbox has made it fail
}

// run runs the program in its own process group and working directory. Both are gone when it
// returns.
func run(ctx context.Context, o *options) (result, error) {
	if !supported {
		return result{}, model.Errorf(model.KindUnsupported, "programs are run on Linux only")
	}
	dir, err := os.MkdirTemp("", "banyan-exec-")
	if err != nil {
		return result{}, fmt.Errorf("cannot create a working directory: %w", errors.Unwrap(err))
	}
	defer func() { _ = os.RemoveAll(dir) }()
	cmd := exec.Command(o.program, o.arguments...)
	marker := runMarker + "=" + rand.Text()
	cmd.Dir = dir
	cmd.Env = append([]string{"PATH=/usr/local/bin:/usr/bin:/bin", "HOME=" + dir, "TMPDIR=" + dir, "LANG=C.UTF-8"}, append(o.environment, marker)...)
	cmd.SysProcAttr = attributes()
	// The kernel kills the program when the thread that started it exits, so keep that thread.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	out := &sink{maxBytes: maxOutput, full: make(chan struct{})}
	stderr := &sink{maxBytes: 4 << 10, keepTail: true}
	closeStdout, err := out.attach(&cmd.Stdout)
	if err != nil {
		return result{}, err
	}
	defer closeStdout()
	closeStderr, err := stderr.attach(&cmd.Stderr)
	if err != nil {
		return result{}, err
	}
	defer closeStderr()
	if err := cmd.Start(); err != nil {
		return result{}, startError(err)
	}
	defer preferForOOMKill(cmd.Process.Pid)()
	out.started()
	stderr.started()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		awaitEnd(cmd.Process.Pid)
	}()
	exitedItself, flooded := false, false
	select {
	case <-ended:
		exitedItself = true
	case <-out.full:
		flooded = true
		err = fmt.Errorf("it printed more than %d bytes and was killed", maxOutput)
	case <-ctx.Done():
		err = errTimedOut()
	}
	killAll(cmd.Process.Pid, marker)
	<-ended
	exit := cmd.Wait()
	if !exitedItself {
		return result{flooded: flooded}, err
	}
	out.wait(outputWait)
	stderr.wait(outputWait)
	return resultOf(cmd, out, o.suspected.Text(string(stderr.captured())), exit)
}

func errTimedOut() error {
	return model.Errorf(model.KindTimeout, "the program timed out and was killed")
}

// resultOf converts a program's exit to a result and an error.
func resultOf(cmd *exec.Cmd, out *sink, stderr string, err error) (result, error) {
	r := result{ended: true, code: cmd.ProcessState.ExitCode(), exitText: cmd.ProcessState.String(), output: out.captured(), lastErrorLine: lastLine(stderr)}
	select {
	case <-out.full:
		r.flooded = true
		return r, fmt.Errorf("it printed more than %d bytes", maxOutput)
	default:
	}
	if err == nil {
		return r, nil
	}
	r.hint = sandbox.HintForOutput(string(r.output) + stderr)
	if r.lastErrorLine != "" {
		return r, errors.New(r.withHint(r.exitText + ": " + r.lastErrorLine))
	}
	return r, errors.New(r.withHint(r.exitText))
}

func (r *result) withHint(text string) string {
	if r.hint == "" {
		return text
	}
	return text + " (" + r.hint + ")"
}

// startError says why a program could not be started, without revealing the path.
func startError(err error) error {
	switch {
	case errors.Is(err, syscall.ENOEXEC):
		return errors.New("the program cannot be started: it is neither an executable for this machine nor a script with #! in its first line")
	case errors.Is(err, syscall.ENOENT):
		return errors.New("the program cannot be started: the interpreter in its #! line does not exist")
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return fmt.Errorf("the program cannot be started: %w", errno)
	}
	return errors.New("the program cannot be started")
}

// killAll kills the process group, and any process that has left it but has the run's mark. The
// program has not been reaped yet, so the group ID cannot have been reused.
func killAll(group int, marker string) {
	_ = syscall.Kill(-group, syscall.SIGKILL)
	killed := map[int]bool{}
	// Each scan finds processes forked in the meantime by those it killed. A process briefly shows
	// no environment during exec, so two clean scans are required.
	for clean, until := 0, time.Now().Add(killWithin); clean < 2 && time.Now().Before(until); {
		if killMarked(marker, killed) {
			clean = 0
			continue
		}
		clean++
		if clean < 2 {
			time.Sleep(killPause)
		}
	}
}

// processes lists the machine's processes. A test replaces it.
var processes = func() ([]os.DirEntry, error) { return os.ReadDir("/proc") }

// killMarked kills each process that has the mark, together with its whole group, because a process
// that keeps forking cannot be caught one at a time. It reports whether it found any that it had
// not killed before; those may just need a moment to exit.
func killMarked(marker string, killed map[int]bool) (found bool) {
	entries, err := processes()
	if err != nil {
		return false
	}
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil || pid == os.Getpid() || killed[pid] {
			continue
		}
		environment, err := os.ReadFile(filepath.Join("/proc", e.Name(), "environ"))
		if err != nil || !bytes.Contains(environment, []byte(marker)) {
			continue
		}
		found, killed[pid] = true, true
		if group, err := syscall.Getpgid(pid); err == nil && group > 1 && group != syscall.Getpgrp() {
			_ = syscall.Kill(-group, syscall.SIGKILL)
		}
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
	return found
}

// sink captures one output stream of a program.
type sink struct {
	maxBytes int
	keepTail bool          // keep the end instead of the beginning
	full     chan struct{} // closed when the output exceeds maxBytes; nil if that is allowed

	writeEnd *os.File
	readEnd  *os.File
	done     chan struct{}

	mu   sync.Mutex // guards text
	text []byte
}

// attach creates the pipe, and returns a function that closes it after the run.
func (s *sink) attach(to *io.Writer) (func(), error) {
	var err error
	if s.readEnd, s.writeEnd, err = os.Pipe(); err != nil {
		return nil, errors.New("this node has no file descriptor left: raise its limit (LimitNOFILE)")
	}
	*to, s.done = s.writeEnd, make(chan struct{})
	go s.read()
	return func() { s.writeEnd.Close(); s.readEnd.Close(); <-s.done }, nil
}

// started closes this process's copy of the program's end of the pipe.
func (s *sink) started() { s.writeEnd.Close() }

func (s *sink) read() {
	defer close(s.done)
	chunk := make([]byte, 4<<10)
	for {
		n, err := s.readEnd.Read(chunk)
		s.mu.Lock()
		s.text = append(s.text, chunk[:n]...)
		over := len(s.text) > s.maxBytes
		switch {
		case over && s.keepTail:
			s.text = append(s.text[:0], s.text[len(s.text)-s.maxBytes:]...)
		case over:
			s.text = s.text[:s.maxBytes]
		}
		s.mu.Unlock()
		if over && s.full != nil {
			close(s.full)
			return
		}
		if err != nil {
			return
		}
	}
}

// wait waits briefly for the end of the output.
func (s *sink) wait(timeout time.Duration) {
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-s.done:
	case <-timer.C:
	}
}

func (s *sink) captured() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return bytes.Clone(s.text)
}

// lastLine returns the last non-empty line, made safe for display.
func lastLine(text string) string {
	all := strings.Split(strings.TrimSpace(strings.ToValidUTF8(text, ".")), "\n")
	line := strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, strings.TrimSpace(all[len(all)-1]))
	if runes := []rune(line); len(runes) > maxErrorText {
		return string(runes[:maxErrorText]) + "..."
	}
	return line
}

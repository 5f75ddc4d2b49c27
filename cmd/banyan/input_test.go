package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"banyan/cmd/banyan/internal/cli"

	"golang.org/x/sys/unix"
)

// waitedFor is an input that blocks forever.
type waitedFor struct{ began chan struct{} }

func (w waitedFor) Read([]byte) (int, error) {
	w.began <- struct{}{}
	select {}
}

func TestLoginWaitsForTheLongestBind(t *testing.T) {
	f := startFake(t)
	ca := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(ca, f.ca(), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("BANYAN_CONFIG", t.TempDir())
	for flag, want := range map[string]time.Duration{"--json": 150 * time.Second, "--timeout=40s": 40 * time.Second} {
		code := run(t.Context(), []string{"login", f.server.URL, "--ca", ca, "--name", "alice", flag}, strings.NewReader(fakePassword), io.Discard, io.Discard)
		f.mu.Lock()
		left := time.Until(f.loginBy)
		f.mu.Unlock()
		if code != cli.ExitOK || (want-left).Abs() > 15*time.Second {
			t.Errorf("with %s, login ends with %d and would wait for %s", flag, code, left)
		}
	}
}

// TestInterruptedInput: a command that waits for its standard input ends when it is interrupted.
func TestInterruptedInput(t *testing.T) {
	f := startFake(t)
	ca := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(ca, f.ca(), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("BANYAN_CONFIG", t.TempDir())
	if code := run(t.Context(), []string{"login", f.server.URL, "--ca", ca, "--name", "alice"}, strings.NewReader(fakePassword), io.Discard, io.Discard); code != cli.ExitOK {
		t.Fatalf("login ends with %d", code)
	}
	for _, line := range []string{"login " + f.server.URL + " --ca " + ca, "events append /system -", "apply -", "set /devices/local:poll_interval -"} {
		ctx, interrupt := context.WithCancel(t.Context())
		in, ended := waitedFor{make(chan struct{}, 1)}, make(chan int, 1)
		var errs bytes.Buffer
		go func() { ended <- run(ctx, strings.Fields(line), in, io.Discard, &errs) }()
		select {
		case <-in.began:
		case code := <-ended:
			t.Fatalf("%s reads nothing and ends with %d: %s", line, code, errs.String())
		}
		interrupt()
		select {
		case code := <-ended:
			if code != cli.ExitFailed || !strings.Contains(errs.String(), "interrupted") {
				t.Errorf("%s ends with %d: %s", line, code, errs.String())
			}
		case <-time.After(10 * time.Second):
			t.Errorf("%s goes on reading", line)
		}
	}
}

// TestInterruptedPassword checks that Ctrl-C ends the password prompt and restores the terminal's
// echo.
func TestInterruptedPassword(t *testing.T) {
	outside, inside := openTerminal(t)
	command := exec.CommandContext(t.Context(), "banyan", "login", "127.0.0.1:1", "--name", "alice")
	command.Stdin, command.Stdout, command.Stderr = inside, inside, inside
	command.Env = append(os.Environ(), "BANYAN_CONFIG="+t.TempDir())
	command.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	shown := func() bool {
		state, err := unix.IoctlGetTermios(int(inside.Fd()), unix.TCGETS)
		if err != nil {
			t.Fatal(err)
		}
		return state.Lflag&unix.ECHO != 0
	}
	for until := time.Now().Add(20 * time.Second); shown(); <-time.After(10 * time.Millisecond) {
		if time.Now().After(until) {
			t.Fatal("nobody is asked")
		}
	}
	if _, err := outside.Write([]byte{3}); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- command.Wait() }()
	select {
	case err := <-ended:
		if command.ProcessState.ExitCode() != cli.ExitFailed {
			t.Errorf("it ends with %v", err)
		}
	case <-time.After(10 * time.Second):
		_ = command.Process.Kill()
		t.Fatal("it goes on asking")
	}
	if !shown() {
		t.Error("the terminal shows nothing any more")
	}
}

// openTerminal returns both ends of a pseudo-terminal: the user's and the program's.
func openTerminal(t *testing.T) (outside, inside *os.File) {
	t.Helper()
	outside, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Fatalf("a terminal is needed: %v", err)
	}
	t.Cleanup(func() { _ = outside.Close() })
	var locked int32
	if _, _, errno := syscall.Syscall(syscall.SYS_IOCTL, outside.Fd(), syscall.TIOCSPTLCK, uintptr(unsafe.Pointer(&locked))); errno != 0 {
		t.Fatal(errno)
	}
	number, err := unix.IoctlGetInt(int(outside.Fd()), unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	if inside, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|syscall.O_NOCTTY, 0); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = inside.Close() })
	return outside, inside
}

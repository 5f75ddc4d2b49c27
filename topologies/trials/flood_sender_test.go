package trials

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
)

// startFlood sends a flood to a syslog server until it is ended, which returns how many datagrams it was.
func startFlood(t *testing.T, address string) (end func() int64) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	command := exec.Command(self, "flood", address)
	var said bytes.Buffer
	command.Stdout, command.Stderr = &said, os.Stderr
	running, err := command.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = running.Close() }) // it ends by that, where the trial has failed
	return func() int64 {
		t.Helper()
		if err := errors.Join(running.Close(), command.Wait()); err != nil {
			t.Fatal(err)
		}
		sent, err := strconv.ParseInt(strings.TrimSpace(said.String()), 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		return sent
	}
}

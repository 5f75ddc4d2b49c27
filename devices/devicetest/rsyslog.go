package devicetest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// Rsyslog starts rsyslogd with the given configuration, and returns the socket that logger can write
// to.
func Rsyslog(t testing.TB, global, actions string) string {
	t.Helper()
	dir := t.TempDir()
	sockets, err := os.MkdirTemp("/tmp", "banyan-") // the path of a socket has at most 107 bytes
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(sockets) })
	socket := filepath.Join(sockets, "log")
	config := filepath.Join(dir, "rsyslog.conf")
	text := fmt.Sprintf(`global(workDirectory="%s" %s)
module(load="imuxsock" SysSock.Use="off")
input(type="imuxsock" Socket="%s")
%s`, dir, global, socket, actions)
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	log, err := os.Create(filepath.Join(dir, "out"))
	if err != nil {
		t.Fatal(err)
	}
	command := exec.Command(Program(t, "rsyslogd", "rsyslog"), "-n", "-f", config, "-i", filepath.Join(dir, "pid"))
	command.Stdout, command.Stderr = log, log
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		kill := time.AfterFunc(3*time.Second, func() { _ = command.Process.Kill() })
		_ = command.Process.Signal(syscall.SIGTERM)
		_ = command.Wait()
		kill.Stop()
		_ = log.Close()
		if said, _ := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("rsyslogd said: %s", said)
		}
	})
	for deadline := time.Now().Add(8 * time.Second); ; time.Sleep(5 * time.Millisecond) { // poll, since rsyslog is another process and gives no signal to wait on
		if _, err := os.Stat(socket); err == nil {
			return socket
		}
		if time.Now().After(deadline) {
			t.Fatal("rsyslogd does not come up")
		}
	}
}

// Package sdnotify reports the state of a service to its manager, as sd_notify(3) does. It does not
// install or start the service.
package sdnotify

import (
	"context"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"banyan/internal/backoff"
)

// Manager is the service manager that started this program. Without a socket, nothing is sent.
type Manager struct {
	Socket  string
	Timeout time.Duration // systemd's watchdog timeout; 0 if there is none
}

// FromEnvironment reads the manager's variables and unsets them, so that child processes are not
// taken for the service. That rules out go-systemd, which reads them for each notification.
func FromEnvironment() Manager {
	m := Manager{Socket: os.Getenv("NOTIFY_SOCKET")}
	usec, err := strconv.ParseInt(os.Getenv("WATCHDOG_USEC"), 10, 64)
	pid := os.Getenv("WATCHDOG_PID")
	forThisProcess := pid == "" || pid == strconv.Itoa(os.Getpid())
	if err == nil && usec > 0 && forThisProcess {
		m.Timeout = time.Duration(usec) * time.Microsecond
	}
	for _, name := range []string{"NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"} {
		_ = os.Unsetenv(name) // cannot fail: the names are valid
	}
	return m
}

// Notify sends a state, like READY=1.
func (m Manager) Notify(state ...string) error {
	if m.Socket == "" {
		return nil
	}
	address := m.Socket
	if rest, abstract := strings.CutPrefix(address, "@"); abstract {
		address = "\x00" + rest
	}
	conn, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: address, Net: "unixgram"})
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = conn.Write([]byte(strings.Join(state, "\n")))
	return err
}

// Watchdog sends keep-alives for as long as alive reports true.
func (m Manager) Watchdog(ctx context.Context, alive func(context.Context) bool) {
	if m.Socket != "" && m.Timeout > 0 {
		feedWatchdog(ctx, m.Timeout, alive, m.Notify)
	}
}

// feedWatchdog sends a keep-alive after each successful liveness check. A check may take as long as
// the manager's timeout, because a node that is only slow is not hung.
func feedWatchdog(ctx context.Context, timeout time.Duration, alive func(context.Context) bool, notify func(...string) error) {
	for {
		checkCtx, cancel := context.WithTimeout(ctx, timeout)
		if alive(checkCtx) {
			_ = notify("WATCHDOG=1") // if this notification is lost, the next one may arrive
		}
		cancel()

		if !backoff.Sleep(ctx, timeout/4) {
			return
		}
	}
}

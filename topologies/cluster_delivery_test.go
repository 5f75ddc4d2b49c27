package topologies

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
)

// The receiver hangs up on the first leader alone, as if that member's network had a fault.
func TestHeavyClusterLetsAnotherMemberDeliver(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, "network: delivery\nnodes: {hq: {members: 3}}")
	first := c.whole("hq")
	cutOff := c.state.Nodes["hq"].processes()[first].PID

	var pages atomic.Int32
	receiver := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if connectsFrom(cutOff, netip.MustParseAddrPort(r.RemoteAddr).Port()) {
			panic(http.ErrAbortHandler)
		}
		if r.Method == http.MethodPost { // a voter's probe is no page
			pages.Add(1)
		}
	}))
	receiver.Config.DisableGeneralOptionsHandler = true // it would answer the leader's probe
	receiver.Start()
	defer receiver.Close()

	c.create("hq", "/channels/ops", "webhook", map[string]model.Value{"url": model.String(receiver.URL)})
	c.create("hq", "/routes/all", "route", map[string]model.Value{"channel": model.String("/channels/ops")})
	c.create("hq", "/devices/pump", "simulator", nil)
	c.create("hq", "/alerts/wet", "alert", map[string]model.Value{"watch": model.String("/devices/*:setpoint"), "when": model.String("true")})

	c.until("a page from another member", func() error {
		if pages.Load() == 0 {
			return errors.New("none has arrived")
		}
		return nil
	})
	if c.whole("hq") == first {
		t.Error("the member that is cut off still leads")
	}
}

// connectsFrom reports whether a process has an IPv4 TCP socket with this local port.
func connectsFrom(pid int, port uint16) bool {
	var open []string
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
	for _, file := range files {
		target, _ := os.Readlink(file) // it may have been closed
		open = append(open, target)
	}

	// The second column has the local address, and the tenth the socket's inode.
	table, _ := os.ReadFile("/proc/net/tcp")
	for line := range strings.Lines(string(table)) {
		columns := strings.Fields(line)
		if strings.HasSuffix(columns[1], fmt.Sprintf(":%04X", port)) && slices.Contains(open, "socket:["+columns[9]+"]") {
			return true
		}
	}
	return false
}

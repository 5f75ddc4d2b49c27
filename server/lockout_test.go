package server

import (
	"crypto/tls"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/auth"
	"banyan/store"
)

// clientFrom has connections from an address of its own.
func (r *running) clientFrom(address string) *http.Client {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(address)}}
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: r.roots}, DialContext: dialer.DialContext}
	r.t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

// TestLockoutIsOfOneAddress checks that too many wrong passwords lock out only the client's own
// address, and that the audit log records the source of each attempt.
func TestLockoutIsOfOneAddress(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	for i := range auth.MostTriesOfSource - 1 { // without the cost of a hash for each
		if err := n.auth.Sessions.Lockout.Begin("name-"+strconv.Itoa(i), "127.0.0.2:1"); err != nil {
			t.Fatal(err)
		}
	}
	guesser := n.clientFrom("127.0.0.2")
	for _, want := range []int{http.StatusUnauthorized, http.StatusTooManyRequests} {
		if status, raw := n.postBy(guesser, apiv1connect.SessionServiceLoginProcedure, "", `{"name":"nobody","password":"wrong password"}`); status != want {
			t.Errorf("the guesser is answered %d, not %d: %s", status, want, raw)
		}
	}
	n.login(AdminName, n.password)
	if locks := n.auth.Sessions.Lockout.Locks(); len(locks) != 1 || locks[0].What != "127.0.0.2" {
		t.Errorf("locked: %+v", locks)
	}
	rows, _, err := n.store.Audit(t.Context(), store.AuditQuery{Operation: "login", Limit: store.MaxAuditRows})
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range rows {
		if from := map[bool]string{true: "127.0.0.1:", false: "127.0.0.2:"}[row.Who == AdminName]; !strings.HasPrefix(row.From, from) {
			t.Errorf("a login of %s is said to be from %q, not from %s", row.Who, row.From, from)
		}
	}
}

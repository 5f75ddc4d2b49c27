package server

import (
	"net/http"
	"strconv"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/store"
)

func TestClientAddressBehindAProxy(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startSignInNode(t, func(c *config.Config) { c.TrustedProxies = "127.0.0.2" })
	for i := range auth.MostTriesOfSource { // without the cost of a hash for each
		if err := n.auth.Sessions.Lockout.Begin("name-"+strconv.Itoa(i), "192.0.2.66:1"); err != nil {
			t.Fatal(err)
		}
	}
	login := `{"name":"admin","password":"` + n.password + `"}`
	for _, way := range []string{apiv1connect.SessionServiceLoginProcedure, "/api/v1/session", "/console/session"} {
		for _, test := range []struct {
			peer, forwarded, audited string
			locked                   bool
		}{
			{"127.0.0.2", "192.0.2.7", "192.0.2.7:", false},
			{"127.0.0.2", "192.0.2.7, 192.0.2.66", "192.0.2.66:", true},
			{"127.0.0.3", "192.0.2.66", "127.0.0.3:", false},
		} {
			n.client = n.clientFrom(test.peer)
			response := (&tab{running: n.running}).open("POST", way, login, "X-Forwarded-For", test.forwarded, "X-Real-IP", "192.0.2.99") //nolint:bodyclose // closed with the test
			rows, _, err := n.store.Audit(t.Context(), store.AuditQuery{Limit: store.MaxAuditRows, Oldest: true})
			if err != nil {
				t.Fatal(err)
			}
			if from := rows[len(rows)-1].From; (response.StatusCode == http.StatusTooManyRequests) != test.locked || !strings.HasPrefix(from, test.audited) {
				t.Errorf("%s %+v: status %d, audited from %s", way, test, response.StatusCode, from)
			}
		}
	}
}

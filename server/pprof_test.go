package server

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/store"
)

func TestProfilesAreForAdministrators(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.user("bob", rule("/**", model.RightConfigure))
	bob := n.login("bob", "correct horse")
	const gzip = "\x1f\x8b"
	for _, test := range []struct {
		token, route string
		status       int
		content      string
	}{
		{"", "heap", http.StatusUnauthorized, ""},
		{bob, "heap", http.StatusForbidden, "administer on /system"},
		{n.token, "heap", http.StatusOK, gzip},
		{n.token, "goroutine?debug=2", http.StatusOK, "serveAPI"},
		{n.token, "mutex?seconds=1", http.StatusOK, gzip},
		{n.token, "profile?seconds=301", http.StatusBadRequest, "from 1 to 300"},
		{n.token, "heap?seconds=1", http.StatusBadRequest, "no parameter"},
		{n.token, "cmdline", http.StatusNotFound, ""},
	} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, n.url()+"/debug/pprof/"+test.route, nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Authorization", "Bearer "+test.token)
		response, err := n.client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(response.Body)
		_ = response.Body.Close()
		if err != nil || response.StatusCode != test.status || !strings.Contains(string(body), test.content) {
			t.Errorf("%s: %d %.200q, %v", test.route, response.StatusCode, body, err)
		}
	}
	waittest.Until(t, "the audit log has the download and the denial", func() bool {
		rows, _, err := n.store.Audit(t.Context(), store.AuditQuery{Limit: 1000})
		fetched, denied := false, false
		for _, row := range rows {
			fetched = fetched || row.What == "GET /debug/pprof/goroutine" && strings.Contains(row.Who, AdminName)
			denied = denied || row.What == "GET /debug/pprof/heap" && strings.Contains(row.Who, "bob") && strings.Contains(row.Outcome, "denied")
		}
		return err == nil && fetched && denied
	})
}

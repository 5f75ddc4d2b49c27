package server

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/config"
)

// tab sends requests as a page of the console would.
type tab struct {
	*running
	cookie *http.Cookie
}

func startConsoleNode(t *testing.T) *running {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "node")
	made, err := Init(t.Context(), dir, "berlin", nil)
	if err != nil {
		t.Fatal(err)
	}
	return runNodeWith(t, dir, made.Password, func(c *config.Config) { c.Console = http.NotFoundHandler() })
}

// open starts a request. Pairs of name and value replace the headers of a same-origin request.
func (b *tab) open(method, url, body string, headers ...string) *http.Response {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.t.Context(), time.Minute)
	b.t.Cleanup(cancel)
	request, err := http.NewRequestWithContext(ctx, method, b.url()+url, strings.NewReader(body))
	if err != nil {
		b.t.Fatal(err)
	}
	all := append([]string{"Origin", b.url(), "Sec-Fetch-Site", "same-origin", "Content-Type", "application/json"}, headers...)
	for i := 0; i < len(all); i += 2 {
		request.Header.Set(all[i], all[i+1])
	}
	if b.cookie != nil {
		request.AddCookie(b.cookie)
	}
	response, err := b.client.Do(request)
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(func() { _ = response.Body.Close() })
	return response
}

// expect sends a request, checks its status, keeps a cookie that it sets, and returns the body.
func (b *tab) expect(status int, method, url, body string, headers ...string) string {
	b.t.Helper()
	response := b.open(method, url, body, headers...) //nolint:bodyclose // closed with the test
	text, _ := io.ReadAll(response.Body)
	if response.StatusCode != status {
		b.t.Fatalf("%s %s %v: status %d, want %d: %s", method, url, headers, response.StatusCode, status, text)
	}
	for _, cookie := range response.Cookies() {
		b.cookie = cookie
	}
	return string(text)
}

func signIn(n *running, name, password string) *tab {
	n.t.Helper()
	b := &tab{running: n}
	if body := b.expect(http.StatusNoContent, "POST", "/console/session", `{"name":"`+name+`","password":"`+password+`"}`); body != "" {
		n.t.Fatalf("signing in told the page %q", body)
	}
	return b
}

func TestSessionCookie(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startConsoleNode(t)
	(&tab{running: n}).expect(http.StatusUnauthorized, "POST", "/console/session", `{"name":"admin","password":"not the password"}`)
	b := signIn(n, AdminName, n.password)
	held := *b.cookie
	if !held.Secure || !held.HttpOnly || held.SameSite != http.SameSiteStrictMode || !strings.HasPrefix(held.Name, "__Host-") || held.MaxAge <= 0 {
		t.Errorf("cookie %+v", held)
	}
	b.expect(http.StatusOK, "GET", "/api/v1/session", "")
	b.expect(http.StatusOK, "GET", "/api/v1/session", "", "Sec-Fetch-Site", "")
	b.expect(http.StatusUnauthorized, "GET", "/api/v1/session", "", "Authorization", "Bearer wrong")

	b.expect(http.StatusNoContent, "DELETE", "/console/session", "")
	if b.cookie.MaxAge >= 0 {
		t.Errorf("the cookie stays after signing out: %+v", b.cookie)
	}
	b.cookie = &held
	b.expect(http.StatusUnauthorized, "GET", "/api/v1/session", "")
}

func TestCrossOriginRequestChangesNothing(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startConsoleNode(t)
	b := signIn(n, AdminName, n.password)
	const folder = `{"path":"/devices/hall","kind":"folder"}`
	for _, from := range [][]string{
		{"Sec-Fetch-Site", "cross-site", "Origin", "https://other.example"},
		{"Sec-Fetch-Site", "same-site", "Origin", "https://127.0.0.1:1"},
		{"Sec-Fetch-Site", "none", "Origin", ""},
		{"Sec-Fetch-Site", "", "Origin", "https://127.0.0.1:1"},
		{"Sec-Fetch-Site", "", "Origin", "null"},
		{"Sec-Fetch-Site", "", "Origin", ""},
	} {
		b.expect(http.StatusUnauthorized, "POST", "/api/v1/contexts", folder, from...)
		b.expect(http.StatusUnauthorized, "POST", "/banyan.api.v1.TreeService/Create", folder, from...)
		b.expect(http.StatusUnauthorized, "GET", "/console/live", "", from...)
		b.expect(http.StatusForbidden, "DELETE", "/console/session", "", from...)
		b.expect(http.StatusForbidden, "POST", "/console/session", `{"name":"admin","password":"`+n.password+`"}`, from...)
	}
	b.expect(http.StatusCreated, "POST", "/api/v1/contexts", folder)
}

func TestCookieIsInsecureOnLoopbackOnly(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startConsoleNode(t)
	b, credentials := &tab{running: n}, `{"name":"admin","password":"`+n.password+`"}`
	b.expect(http.StatusForbidden, "POST", "/console/session", credentials, "Origin", "http://hq.example")
	b.expect(http.StatusNoContent, "POST", "/console/session", credentials, "Origin", "http://localhost:8080")
	if b.cookie.Secure || !b.cookie.HttpOnly {
		t.Errorf("cookie %+v", b.cookie)
	}
	b.expect(http.StatusOK, "GET", "/api/v1/session", "")
}

func TestTicketWorksOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startConsoleNode(t)
	b := &tab{running: n}
	b.expect(http.StatusUnauthorized, "POST", "/console/tickets", "")
	var issued struct{ Ticket string }
	if err := json.Unmarshal([]byte(b.expect(http.StatusCreated, "POST", "/console/tickets", "", "Authorization", "Bearer "+n.token)), &issued); err != nil {
		t.Fatal(err)
	}
	b.expect(http.StatusNoContent, "POST", "/console/session", `{"ticket":"`+issued.Ticket+`"}`)
	b.expect(http.StatusOK, "GET", "/api/v1/session", "")
	b.expect(http.StatusForbidden, "POST", "/console/tickets", "")
	(&tab{running: n}).expect(http.StatusUnauthorized, "POST", "/console/session", `{"ticket":"`+issued.Ticket+`"}`)
}

// liveLines is an open live connection.
type liveLines struct {
	t     *testing.T
	url   string
	lines *bufio.Scanner
}

func (b *tab) live() *liveLines {
	b.t.Helper()
	l := &liveLines{t: b.t, lines: bufio.NewScanner(b.open("GET", "/console/live", "").Body)} //nolint:bodyclose // closed with the test
	_, id, _ := strings.Cut(l.until("event: hello"), `"id":"`)
	id, _, _ = strings.Cut(id, `"`)
	l.url = "/console/live/" + id
	return l
}

// until returns the next event that contains all parts.
func (l *liveLines) until(parts ...string) string {
	l.t.Helper()
	event := ""
	for l.lines.Scan() {
		if line := l.lines.Text(); line != "" {
			event += line + "\n"
			continue
		}
		found := true
		for _, part := range parts {
			found = found && strings.Contains(event, part)
		}
		if found {
			return event
		}
		event = ""
	}
	l.t.Fatalf("the connection ended before an event with %q: %v", parts, l.lines.Err())
	return ""
}

func TestLiveConnectionCarriesStreams(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startConsoleNode(t)
	b := signIn(n, AdminName, n.password)
	live := b.live()
	b.expect(http.StatusNoContent, "POST", live.url, `{"open":[{"key":"a","url":"/api/v1/watch?address=/system:api_burst"}]}`)
	live.until("stream: a\n", "event: snapshot", "api_burst")
	b.expect(http.StatusOK, "PUT", "/api/v1/values/system:api_burst", `{"text":"4321"}`)
	live.until("stream: a\n", "event: change", "4321")
	b.expect(http.StatusNoContent, "POST", live.url, `{"open":[{"key":"b","url":"/api/v1/tail?last=100"}]}`)
	live.until("stream: b\n", "event: event", "id: ", "api_burst")
	live.until(": alive")

	b.expect(http.StatusConflict, "POST", live.url, `{"open":[{"key":"a","url":"/api/v1/tail"}]}`)
	b.expect(http.StatusBadRequest, "POST", live.url, `{"open":[{"key":"c\nevent: x","url":"/api/v1/tail"}]}`)
	b.expect(http.StatusBadRequest, "POST", live.url, `{"open":[{"key":"c","url":"/console/live"}]}`)
	b.expect(http.StatusNoContent, "POST", live.url, `{"close":["a","b"],"open":[{"key":"a","url":"/api/v1/session"}]}`)
	live.until("stream: a\n", "event: problem", "does not answer with an event stream")
	live.until("stream: a\n", "event: end")
}

func TestLiveConnectionHasItsSessionsRights(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startConsoleNode(t)
	n.user("bob", rule("/devices/**", model.RightView))
	admin, bob := signIn(n, AdminName, n.password), signIn(n, "bob", "correct horse")
	const system = `{"open":[{"key":"s","url":"/api/v1/watch?address=/system"}]}`
	bob.expect(http.StatusNotFound, "POST", admin.live().url, system)

	live := bob.live()
	bob.expect(http.StatusNoContent, "POST", live.url, system)
	if first := live.until("stream: s\n"); !strings.Contains(first, `"kind":"not-found"`) {
		t.Errorf("bob watches /system: %s", first)
	}

	admin.expect(http.StatusOK, "POST", "/api/v1/functions/system:end_sessions", `{"texts":{"user":"bob"}}`)
	for live.lines.Scan() {
		continue
	}
	if err := live.lines.Err(); err != nil {
		t.Errorf("the connection outlived its session: %v", err)
	}
}

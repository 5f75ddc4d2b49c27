package server

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"

	"github.com/go-ldap/ldap/v3"
)

// watchFreezer has a user of the role operators set a limit on a freezer, and route it to a rota. The
// function that it returns warms the freezer, and waits until the user on call is paged.
func (n *signInNode) watchFreezer(token string) (expectPage func()) {
	var mu sync.Mutex
	var pages string
	phone := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) {
		body, _ := io.ReadAll(q.Body)
		mu.Lock()
		defer mu.Unlock()
		pages += string(body) + "\n"
	}))
	n.t.Cleanup(phone.Close)

	n.ok(n.token, "set /roles/operators:rules", "pattern,right\n/**,configure")
	n.simulator("/devices/freezer")
	n.ok(n.token, "set /devices/freezer:setpoint", "5")
	n.user("oscar", rule("/**", model.RightOperate))
	n.ok(n.token, "set /users/oscar:ntfy", "phone-of-oscar")
	n.ok(n.token, "create /channels/push webhook", "preset=ntfy", "url="+phone.URL+"/team", "personal=true")
	n.ok(n.token, "create /rotas/ops rota", "users=oscar", "shift=1d", "start=2026-01-01 00:00", "timezone=UTC")
	n.ok(token, "create /alerts/freezer alert", "watch=/devices/freezer:setpoint", "when=value > 20", "severity=critical", "message=the freezer is warm")
	n.ok(token, "create /routes/freezer route", "channel=/rotas/ops", "definitions=/alerts/freezer")

	return func() {
		n.t.Helper()
		n.ok(n.token, "set /devices/freezer:setpoint", "30")
		n.awaitSlowly("a page", func() bool {
			mu.Lock()
			defer mu.Unlock()
			return strings.Contains(pages, "phone-of-oscar") && strings.Contains(pages, "the freezer is warm")
		})
	}
}

func TestHeavyLDAPLeaversLimitStillPages(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startDirectoryNode(t)
	d := n.directory
	session, token := n.expectUser("alice", "alice", "operators"), n.senderToken("alice", "laptop")
	d.addPerson("colleague", "uid", "colleague")
	expectPage := n.watchFreezer(token)

	d.check(d.process.Signal(syscall.SIGSTOP))
	n.ahead.Add(int64(time.Hour))
	n.awaitProblem("no server")
	n.expectSessions(session, token)
	d.check(d.process.Signal(syscall.SIGCONT))

	d.check(d.root.Del(ldap.NewDelRequest(dnOf("alice"), nil)))
	n.awaitSignOut(session, token)
	n.expectEnabled(false, "alice")
	expectPage()
}

func TestHeavySSOLeaversLimitStillPages(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for name, after := range map[string]map[string][]string{"the provider": nil, "the groups": {"dana": {"visitors"}}} {
		t.Run("left "+name, func(t *testing.T) {
			t.Parallel()
			n := startProviderNode(t)
			session, token := n.signIn("dana"), n.senderToken("dana", "laptop")
			expectPage := n.watchFreezer(token)

			n.setPeople(after)
			n.review("")
			n.awaitOwner(token, "")
			n.awaitOwner(session, "")
			expectPage()
		})
	}
}

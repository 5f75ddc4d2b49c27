package server

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/store"

	"github.com/go-ldap/ldap/v3"
)

const day = 24 * time.Hour

// pass puts the clock forward, and signs the administrator in again.
func (n *signInNode) pass(d time.Duration) {
	n.ahead.Add(int64(d))
	n.token = n.login(AdminName, n.password)
}

func (n *signInNode) awaitSlowly(what string, holds func() bool) {
	n.t.Helper()
	waittest.Within(n.t, 30*time.Second, waittest.Condition(what, holds))
}

// awaitOwner waits until a token is accepted as a user's, or is refused if that is empty.
func (n *signInNode) awaitOwner(token, user string) {
	n.t.Helper()
	n.awaitSlowly(fmt.Sprintf("a token of %q", user), func() bool { return n.nameOf(token) == user })
}

func (n *signInNode) awaitTokenAlert(want string) {
	n.t.Helper()
	n.awaitSlowly("the alert "+want, func() bool {
		got := strings.Join(n.activeAlerts("/alerts/token-paused"), "\n")
		return strings.Contains(got, want) && (got == "") == (want == "") && !strings.Contains(got, "\n")
	})
}

func (n *signInNode) expectEnabled(want bool, users ...string) {
	n.t.Helper()
	for _, user := range users {
		if _, got := auth.EnabledUser(n.Tree(), user); got != want {
			n.t.Errorf("%s is enabled: %t\n%s", user, got, strings.Join(n.audited(0), "\n"))
		}
	}
}

// addStaff adds users with both roles, and returns an API token of each. None has a session.
func (n *directoryNode) addStaff(names ...string) (tokens []string) {
	for _, name := range names {
		n.directory.addPerson(name, "uid", name)
	}
	n.directory.setMembers("ops", names...)
	n.directory.setMembers("staff", names...)
	for _, name := range names {
		n.expectUser(name, name, "operators,viewers")
		n.ok(n.token, "call /system:end_sessions", "user="+name)
		tokens = append(tokens, n.senderToken(name, "laptop"))
	}
	return tokens
}

func TestHeavyLDAPTokensFollowTheAccount(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startDirectoryNode(t)
	d := n.directory
	n.simulator("/devices/oven")
	n.ok(n.token, "set /roles/operators:rules", "pattern,right\n/devices/**,operate")
	tokens := n.addStaff("deleted", "locked", "dismissed", "groupless", "demoted")
	n.ok(tokens[4], "set /devices/oven:setpoint", "50")

	d.check(d.root.Del(ldap.NewDelRequest(dnOf("deleted"), nil)))
	d.set(dnOf("locked"), "pwdAccountLockedTime", "000001010000Z")
	d.set(dnOf("dismissed"), "pwdAccountLockedTime", "000001010000Z")
	d.setMembers("ops", "locked", "dismissed")
	d.setMembers("staff", "locked", "dismissed", "demoted")
	n.awaitSignOut(tokens[:4]...)
	n.until("/users/demoted:roles", "viewers")
	n.awaitOwner(tokens[4], "demoted")
	n.refuses("oven", tokens[4], "set /devices/oven:setpoint", "60")
	if listed := fmt.Sprint(n.ok(n.token, "call /system:sign_in_methods")); !strings.Contains(listed, "disabled: the user has left the directory") {
		t.Errorf("the users are %s", listed)
	}

	// A user who moves to another group has its role without signing in.
	d.setMembers("ops", "locked", "dismissed", "demoted")
	n.pass(time.Hour)
	d.setMembers("staff", "locked", "dismissed")
	n.pass(time.Hour)
	n.until("/users/demoted:roles", "operators")

	// The directory enables only those whom it has disabled.
	n.ok(n.token, "set /users/dismissed:enabled", "false")
	d.set(dnOf("locked"), "pwdAccountLockedTime")
	d.set(dnOf("dismissed"), "pwdAccountLockedTime")
	n.restart()
	n.awaitOwner(tokens[1], "locked")
	n.expectRefusal("dismissed", directoryPassword, "disabled at this node")
	n.expectEnabled(false, "deleted", "dismissed", "groupless")

	// A directory that is no longer asked confirms nobody.
	n.ok(n.token, "set "+providerPath+":enabled", "false")
	n.pass(31 * day)
	n.awaitOwner(tokens[1], "")
	n.expectEnabled(true, "locked")
}

func TestHeavyLDAPFailureSuspendsNobody(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startDirectoryNode(t)
	d, names := n.directory, []string{"ann", "bob", "cyd"}
	tokens := n.addStaff(names...)
	expectAll := func(problem string) {
		t.Helper()
		n.awaitProblem(problem)
		for i, name := range names {
			if n.nameOf(tokens[i]) != name || n.textAt("/users/"+name+":roles") != "operators,viewers" {
				t.Fatalf("%s has lost access:\n%s", name, strings.Join(n.audited(0), "\n"))
			}
		}
	}

	d.check(d.process.Signal(syscall.SIGSTOP))
	n.pass(40 * day)
	expectAll("no server")
	d.check(d.process.Signal(syscall.SIGCONT))
	d.setMembers("ops")
	d.setMembers("staff")
	n.pass(time.Hour)
	expectAll("knows none")

	// With a single user, it counts whether the directory has anybody at all.
	n.ok(n.token, "set /users/bob:enabled", "false")
	n.ok(n.token, "set /users/cyd:enabled", "false")
	names = names[:1]
	d.setMembers("ops", "ann")
	d.setMembers("staff", "ann")
	n.pass(time.Hour)
	expectAll("")
	for _, name := range []string{"alice", "ann", "bob", "cyd"} {
		d.check(d.root.Del(ldap.NewDelRequest(dnOf(name), nil)))
	}
	n.pass(time.Hour)
	expectAll("knows none")
	d.addPerson("newcomer", "uid", "newcomer")
	n.awaitSignOut(tokens[0])
}

func TestHeavyLDAPRefusesAPasswordThatMustBeChanged(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startDirectoryNode(t)
	n.directory.set(dnOf("policy"), "pwdMustChange", "TRUE")
	n.expectUser("alice", "alice", "operators")
	n.directory.set(dnOf("alice"), "pwdReset", "TRUE")
	n.expectCause("alice", "must be changed")
}

func TestHeavyLDAPUsersAreSignedOutOnceTOTPIsRequired(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startDirectoryNode(t)
	session := n.expectUser("alice", "alice", "operators")
	n.must(setRequest("/system", "require_totp", model.Bool(true)))
	n.refuses("401", session, "call /system:doctor")
	n.must(setRequest("/system", "require_totp", model.Bool(false)))
	if n.nameOf(session) != "" {
		t.Error("the session has come back")
	}
}

func TestLockoutOutlastsARestart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startSignInNode(t, nil)
	n.user("bob")
	for range auth.MostTries {
		n.post("/banyan.api.v1.SessionService/Login", "", `{"name":"bob","password":"a guess"}`)
	}
	n.restart()
	n.expectLogin(http.StatusTooManyRequests, "")
	n.ok(n.token, "call /system:unlock", "what=bob")
	n.restart()
	n.expectLogin(http.StatusOK, "")
}

func TestLockoutOfADeviceLoginOutlastsARestart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startSignInNode(t, nil)
	n.ok(n.token, "create /devices/broker mqtt-broker", "listen=127.0.0.1:0")
	n.ok(n.token, "call /users/admin:create_login", "broker=/devices/broker", "name=plug", "password=right")
	broker, _ := n.Tree().Lookup(model.MustPath("/devices/broker"))
	try := func(password, address string, want bool) {
		t.Helper()
		if _, err := n.auth.Tokens.LoginCaller(t.Context(), broker.ID, "plug", password, address+":1883"); (err == nil) != want {
			t.Errorf("%s from %s: %v", password, address, err)
		}
	}

	for range auth.MostTries {
		try("wrong", "192.0.2.1", false)
	}
	n.restart()
	try("right", "192.0.2.1", false)
	try("right", "192.0.2.2", true)

	for i := range 100 {
		try("wrong", fmt.Sprint("198.51.100.", i), false)
	}
	n.restart()
	try("right", "192.0.2.3", false)
	try("right", "192.0.2.2", true)
}

func TestSSOTokensPauseWithoutASignIn(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	p := startScriptedProvider(t) // it gives no refresh token
	p.expectUser(claimsOf("1", "alice", "ops"), nil, "alice", "operators")
	used, local := p.senderToken("alice", "script"), p.senderToken(AdminName, "local")
	p.senderToken("alice", "unused")

	p.pass(22 * day)
	p.awaitOwner(used, "alice")
	p.restart()
	p.pass(2 * day)
	p.awaitTokenAlert("the token script pauses on")
	p.awaitOwner(used, "alice")

	p.pass(7 * day)
	if p.nameOf(used) != "" || p.nameOf(local) != AdminName {
		t.Error("after 31 days, only the token of the provider's user must be paused")
	}
	p.expectEnabled(true, "alice")
	p.expectUser(claimsOf("1", "alice", "ops"), nil, "alice", "operators")
	p.awaitOwner(used, "alice")
	p.awaitTokenAlert("")
}

func TestSSODaysBeginAtTheUpgrade(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	p := startScriptedProvider(t)
	p.expectUser(claimsOf("1", "alice", "ops"), nil, "alice", "operators")
	token := p.senderToken("alice", "script")
	alice, _ := auth.EnabledUser(p.Tree(), "alice")
	_, err := p.commits.Do(t.Context(), store.Commit{Changes: []store.Change{store.DeleteRecord{Space: "sso-standing", Key: alice.ID.String()}}})
	if err != nil {
		t.Fatal(err)
	}

	for _, days := range []time.Duration{31, 20} {
		p.pass(days * day)
		p.restart()
		p.awaitOwner(token, "alice")
	}
	p.pass(11 * day)
	p.awaitOwner(token, "")
}

func TestSignOutOnAFullDiskOutlastsARestart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, disk, _ := finder(t)
	n.set("/users/admin", auth.SettingPassword, model.String("correct horse"))
	var hashes []auth.TokenHash
	for range 2 {
		token, _, err := n.auth.Sessions.Login(t.Context(), AdminName, "correct horse", "", "127.0.0.1:1")
		if err != nil {
			t.Fatal(err)
		}
		hashes = append(hashes, sha256.Sum256([]byte(token)))
	}

	disk.refuses.Store(true)
	n.auth.Sessions.EndWhere(func(open *auth.Session) bool { return open.Hash == hashes[0] })
	if n.auth.Sessions.Sync(t.Context()) == nil {
		t.Fatal("the disk is not full")
	}
	n.stop()
	n.start("berlin")
	for i, want := range []bool{false, true} {
		if _, open := n.auth.Sessions.Caller(hashes[i], ""); open != want {
			t.Errorf("session %d is open: %t", i, open)
		}
	}
}

package server

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"

	"github.com/go-ldap/ldap/v3"
)

// expectCause signs in with the right password. Only the audit log may tell the refusal from a wrong one.
func (n *directoryNode) expectCause(name, cause string) {
	n.t.Helper()
	before := len(n.audited(0))
	if refusal := n.expectRefusal(name, directoryPassword, "is wrong"); strings.Contains(refusal, "directory") {
		n.t.Errorf("an unauthenticated client is told: %s", refusal)
	}
	rows := strings.Join(n.audited(0)[before:], "\n")
	if strings.Count(rows, cause) != 2 || strings.Contains(rows, "wrong") {
		n.t.Errorf("want %q for the directory and the name:\n%s", cause, rows)
	}
	n.must(router.Request{Op: controller.OpCall, Path: controller.SystemPath, Name: "unlock", Arguments: []model.Argument{textArgument("what", name)}})
}

func (n *directoryNode) awaitProblem(want string) {
	n.t.Helper()
	waittest.Within(n.t, 30*time.Second, func() error {
		got, _ := n.Tree().Read(model.Address{Path: model.MustPath(providerPath), Name: "problem"})
		if text := got.Sample.Value.Text(); !strings.Contains(text, want) || want == "" && text != "" {
			return fmt.Errorf("the problem is %q, want %q", text, want)
		}
		return nil
	})
}

// awaitSignOut lets a review become due, and waits for it to end the sessions.
func (n *directoryNode) awaitSignOut(tokens ...string) {
	n.t.Helper()
	n.ahead.Add(int64(11 * time.Minute))
	for i, token := range tokens {
		waittest.Within(n.t, 30*time.Second, waittest.Condition(fmt.Sprint("the end of session ", i), func() bool { return n.nameOf(token) == "" }))
	}
}

func (n *directoryNode) expectSessions(tokens ...string) {
	n.t.Helper()
	for i, token := range tokens {
		if n.nameOf(token) == "" {
			n.t.Errorf("session %d has ended:\n%s", i, strings.Join(n.audited(0), "\n"))
		}
	}
}

// testLeavers is for servers with uid. The attribute and value disable an account.
func (n *directoryNode) testLeavers(attribute, value string) {
	d, names := n.directory, []string{"deleted", "disabled", "demoted", "filtered", "renamed"}
	n.must(setRequest(providerPath, "user_filter", model.String("(&(uid={name})(!(title=gone)))")))
	for _, name := range names {
		d.addPerson(name, "uid", name)
	}
	d.setMembers("staff", names...)
	d.setMembers("ops", "alice", "demoted")
	alice, renamed := n.expectUser("alice", "alice", "operators"), n.expectUser("renamed", "renamed", "viewers")
	leavers := []string{n.expectUser("demoted", "demoted", "operators,viewers")}
	for _, name := range []string{"deleted", "disabled", "filtered"} {
		leavers = append(leavers, n.expectUser(name, name, "viewers"))
	}

	d.check(d.root.Del(ldap.NewDelRequest(dnOf("deleted"), nil)))
	d.addPerson("deleted", "uid", "deleted") // a newcomer with that name
	d.set(dnOf("disabled"), attribute, value)
	d.set(dnOf("filtered"), "title", "gone")
	d.set(dnOf("renamed"), "uid", "married")
	d.setMembers("ops", "alice", "renamed")
	n.awaitSignOut(leavers...)
	n.expectTest("disabled", "locked or disabled")
	n.expectCause("disabled", "locked or disabled")
	n.expectSessions(alice, renamed)
	if user, _ := auth.EnabledUser(n.Tree(), "renamed"); user.SettingNamed(auth.SettingRoles).Text() != "viewers" {
		n.t.Error("a review has given a role")
	}
}

func TestHeavyLDAPWithOpenLDAP(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startDirectoryNode(t)
	d := n.directory
	n.expectUser(`ANY\alice`, "alice", "operators")
	d.addPerson("ivan", "uid", "Иван")
	d.addPerson("olga", "uid", "ольга")
	d.setMembers("staff", "ivan", "olga")
	n.expectUser("иван", "ivan", "viewers")
	n.expectUser("ольга", "olga", "viewers")
	n.testLeavers("pwdAccountLockedTime", "000001010000Z")

	d.add("ou=far,dc=test", "referral", "ref", d.plainURL+"/ou=near,dc=test")
	d.add(dnOf("posix"), "posixGroup", "gidNumber", "5", "memberUid", "second")
	d.set(dnOf("alice"), "uid", "alice", "second")
	n.must(setRequest(providerPath, "group_filter", model.String("(|(member={dn})(memberUid={name}))")))
	n.must(setRequest(providerPath, "groups", groupTable("cn=g,ou=far,dc=test", "viewers", dnOf("ops"), "operators", dnOf("posix"), "viewers")))
	n.expectUser("second", "alice", "operators")
	n.expectTest("", "referral")
	n.awaitProblem("mapped group")
	n.must(setRequest(providerPath, "all_uids", model.Bool(true)))
	n.expectUser("alice", "alice", "operators,viewers")

	_, err := d.root.PasswordModify(ldap.NewPasswordModifyRequest(dnOf("alice"), "", directoryPassword))
	d.check(err)
	d.set(dnOf("policy"), "pwdMaxAge", "1")
	time.Sleep(2100 * time.Millisecond) // slapd counts whole seconds
	d.set(dnOf("reader"), "pwdPolicySubentry", dnOf("lenient"))
	d.add(dnOf("lenient"), "device pwdPolicy", "pwdAttribute", "userPassword")
	n.expectCause("alice", "must be changed")
}

func TestHeavyLDAPFollowsOpenLDAPsValidity(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startDirectoryNode(t)
	d := n.directory
	d.addPerson("late", "uid", "late")
	d.addPerson("early", "uid", "early")
	d.setMembers("staff", "late", "early")
	d.set(dnOf("alice"), "pwdStartTime", "20200101000000Z")
	d.set(dnOf("alice"), "pwdEndTime", "20990101000000Z")
	alice, late, early := n.expectUser("alice", "alice", "operators"), n.expectUser("late", "late", "viewers"), n.expectUser("early", "early", "viewers")

	d.set(dnOf("late"), "pwdEndTime", "20200101000000.5Z")
	d.set(dnOf("early"), "pwdStartTime", "209901010000+0100")
	n.awaitSignOut(late, early)
	n.expectSessions(alice)
	for _, lockout := range []string{"TRUE", "FALSE"} {
		d.set(dnOf("policy"), "pwdLockout", lockout)
		for name, cause := range map[string]string{"late": "has expired", "early": "not yet valid"} {
			n.expectTest(name, cause)
			n.expectCause(name, cause)
		}
	}
}

func TestHeavyLDAPWith389DirectoryServer(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNodeWithAlice(t, start389(t))
	d := n.directory
	n.expectTest("alice", "operators")
	n.expectUser(`ANY\alice`, "alice", "operators")
	n.testLeavers("nsAccountLock", "true")

	d.set("cn=config", "passwordExp", "on")
	d.set(dnOf("alice"), "passwordExpirationTime", "20200101000000Z")
	n.expectCause("alice", "must be changed")

	n.must(setRequest(providerPath, "user_filter", model.String("(mail={name})")))
	n.must(setRequest("/system", "require_totp", model.Bool(true)))
	n.expectTest("", "finds no user below base_dn; test with a name; the node requires TOTP")
	n.must(setRequest(providerPath, "group_filter", model.String("(member:1.2.840.113556.1.4.1941:={dn})")))
	n.expectTest("", "Bad search filter")
	n.awaitProblem("cannot be searched")
}

func TestHeavyLDAPWithActiveDirectory(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	d := startSamba(t)
	for _, name := range []string{"ann", "deleted", "disabled", "expired", "renamed"} {
		d.addAccount(name)
	}
	d.set(inDomain("ops"), "member", inDomain("ann"))
	d.set(inDomain("ann"), "userPrincipalName", "a.n@corp.test")
	d.set(inDomain("staff"), "member", inDomain("ops"), inDomain("deleted"), inDomain("disabled"), inDomain("expired"), inDomain("renamed"))
	n := startNodeAt(t, d, sambaSuffix, `CORP\reader`, groupTable(inDomain("ops"), "operators", inDomain("staff"), "viewers"))
	n.expectTest("", d.tlsURL)
	n.expectTest(`OTHER\ann`, "another domain")
	unknown := n.expectRefusal(`OTHER\ann`, directoryPassword, "is wrong")

	spellings := []string{"ann", "ANN", `corp\Ann`, `corp.test\ann`, "a.n@corp.test"}
	var ann string
	for _, typed := range spellings {
		ann = n.expectUser(typed, "ann", "operators,viewers")
	}
	for _, typed := range spellings {
		n.expectRefusal(typed, "a guess", unknown)
	}
	n.expectCause("ann", "locked after too many tries")

	var tokens []string
	for _, name := range []string{"renamed", "deleted", "disabled", "expired"} {
		tokens = append(tokens, n.expectUser(name, name, "viewers"))
	}
	d.check(d.root.Del(ldap.NewDelRequest(inDomain("deleted"), nil)))
	d.set(inDomain("renamed"), "sAMAccountName", "married")
	d.set(inDomain("disabled"), "userAccountControl", "514")
	d.set(inDomain("expired"), "accountExpires", "130000000000000000")
	d.set(inDomain("ann"), "pwdLastSet", "0")
	n.awaitSignOut(tokens[1:]...)
	n.expectCause("ann", "must be changed")
	n.expectCause("disabled", "locked or disabled")
	n.expectCause("expired", "has expired")
	n.expectSessions(ann, tokens[0])
}

func TestHeavyLDAPOutageLocksNobodyOutAndRaisesAnAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startDirectoryNode(t)
	d := n.directory
	session := n.expectUser("alice", "alice", "operators")
	n.must(setRequest("/alerts/directory-failing", "delay", model.Duration(0)))
	d.set(dnOf("reader"), "userPassword", "changed")
	n.ahead.Add(int64(time.Hour))
	n.awaitProblem("are refused")
	waittest.Within(t, 20*time.Second, waittest.Condition("the alert", func() bool {
		open := n.alerts.Open()
		return len(open) == 1 && strings.Contains(open[0].Message, "does not work: bind_dn")
	}))

	for range auth.MostTries + 1 {
		answer, _, _ := strings.Cut(n.expectRefusal("alice", directoryPassword, "cannot be reached"), "try again in")
		n.expectRefusal(AdminName, "a guess", answer)
	}
	for _, row := range n.audited(0) {
		if strings.Contains(row, "alice") && strings.Contains(row, "wrong") {
			t.Errorf("an administrator reads: %s", row)
		}
	}
	n.must(setRequest(providerPath, "bind_password", model.String("changed")))
	n.awaitProblem("")
	locks, err := n.execute(n.admin(), router.Request{Op: controller.OpCall, Path: controller.SystemPath, Name: "locks"})
	if listed := fmt.Sprint(locks, err); strings.Contains(listed, "alice") || !strings.Contains(listed, AdminName) {
		t.Errorf("the locks are %s", listed)
	}
	n.expectRefusal("alice", "a guess", "too many attempts")
	n.expectRefusal(AdminName, n.password, "too many attempts")
	n.expectUser("alice", "alice", "operators")

	// Neither a group that cannot be read nor a server that hangs ends a session.
	d.check(d.root.Del(ldap.NewDelRequest(dnOf("ops"), nil)))
	n.ahead.Add(int64(time.Hour))
	n.awaitProblem("mapped group")
	d.check(d.process.Signal(syscall.SIGSTOP))
	n.ahead.Add(int64(time.Hour))
	n.awaitProblem("no server")
	n.expectSessions(session)
}

// delayBinds returns the URL of a proxy that holds alice's bind back, as a second factor would.
func (s *ldapServer) delayBinds(delay time.Duration) string {
	lender := httptest.NewTLSServer(nil)
	lender.Close()
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: lender.TLS.Certificates})
	s.check(err)
	s.t.Cleanup(func() { _ = listener.Close() })
	relay := func(client net.Conn) {
		defer client.Close()
		server, err := net.Dial("tcp", strings.TrimPrefix(s.plainURL, "ldap://"))
		if err != nil {
			return
		}
		defer server.Close()
		go func() { _, _ = io.Copy(client, server) }()
		for request := make([]byte, 4096); err == nil; {
			var size int
			size, err = client.Read(request)
			if bytes.Contains(request[:size], []byte("alice")) && bytes.Contains(request[:size], []byte(directoryPassword)) {
				time.Sleep(delay)
			}
			_, _ = server.Write(request[:size])
		}
	}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go relay(client)
		}
	}()
	return "ldaps://" + listener.Addr().String()
}

func TestHeavyLDAPWaitsForASlowBind(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startDirectoryNode(t)
	n.must(setRequest(providerPath, "url", model.String(n.directory.delayBinds(32*time.Second)))) // beyond the time to send a request
	n.must(setRequest(providerPath, "bind_timeout", model.Duration(time.Second)))
	n.expectCause("alice", "within bind_timeout")

	// Each request has a new connection, which has not authenticated.
	post := func(ctx context.Context, path string, http2 bool, header ...string) (status int, closes bool) {
		transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, ForceAttemptHTTP2: http2}
		defer transport.CloseIdleConnections()
		request, _ := http.NewRequestWithContext(ctx, http.MethodPost, n.url()+path, strings.NewReader(`{"name":"alice","password":"`+directoryPassword+`"}`))
		request.Header = http.Header{"Content-Type": {"application/json"}, "Origin": {n.url()}, "Sec-Fetch-Site": {"same-origin"}}
		if len(header) > 0 {
			request.Header.Set(header[0], header[1])
		}
		response, err := transport.RoundTrip(request)
		if err != nil {
			t.Log(path, err)
			return 0, false
		}
		defer response.Body.Close()
		return response.StatusCode, response.Close
	}
	n.must(setRequest(providerPath, "bind_timeout", model.Duration(11*time.Second)))
	var logins sync.WaitGroup
	logins.Go(func() {
		status, closes := post(t.Context(), "/api/v1/session", false)
		if status != http.StatusUnauthorized || !closes {
			t.Errorf("a late refusal has the status %d, and closes its connection: %v", status, closes)
		}
	})
	impatient, cancel := context.WithCancel(t.Context())
	time.AfterFunc(4*time.Second, cancel)
	post(impatient, "/api/v1/session", true)
	logins.Wait()
	rows := strings.Join(n.audited(0), "\n")
	if strings.Count(rows, "the client hung up") != 2 || strings.Contains(rows, "connection to the directory") {
		t.Errorf("after a client has hung up:\n%s", rows)
	}
	status, _ := post(t.Context(), apiv1connect.SessionServiceLoginProcedure, true, "Connect-Timeout-Ms", "3000")
	if status != http.StatusGatewayTimeout {
		t.Errorf("after the client's own timeout, the status is %d", status)
	}

	n.must(router.Request{Op: controller.OpCall, Path: controller.SystemPath, Name: "unlock", Arguments: []model.Argument{textArgument("what", "alice")}})
	n.must(setRequest(providerPath, "bind_timeout", model.Duration(2*time.Minute)))
	for i, way := range []struct {
		path  string
		http2 bool
	}{{apiv1connect.SessionServiceLoginProcedure, true}, {"/api/v1/session", false}, {"/console/session", false}, {"/console/session", true}} {
		logins.Go(func() {
			time.Sleep(time.Duration(i) * time.Second) // the first creates the user
			status, _ := post(t.Context(), way.path, way.http2)
			if status/100 != 2 {
				t.Errorf("%+v: status %d", way, status)
			}
		})
	}
	logins.Wait()
}

func TestHeavyLDAPMovesOnToTheNextDirectory(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startDirectoryNode(t)
	d := n.directory
	slow := d.delayBinds(6 * time.Second)
	n.must(setRequest(providerPath, "url", model.String(slow)))
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/system/sso/second"), Kind: "ldap", Arguments: []model.Argument{
		textArgument("url", slow), textArgument("ca", d.ca), textArgument("base_dn", "dc=test"), textArgument("bind_dn", dnOf("reader")),
		textArgument("bind_password", directoryPassword), {Name: "groups", Value: groupTable(dnOf("ops"), "viewers")},
	}})
	expectPassedOver := func(want int) {
		t.Helper()
		before := len(n.audited(0))
		_, err := n.signIn("alice", directoryPassword)
		rows := strings.Join(n.audited(0)[before:], "\n")
		if err != nil || strings.Count(rows, "did not answer the bind") != want {
			t.Errorf("want %d directories passed over: %v\n%s", want, err, rows)
		}
	}
	expectPassedOver(1)

	for _, path := range []string{providerPath, "/system/sso/second"} {
		n.must(setRequest(path, "bind_timeout", model.Duration(20*time.Second))) // the default, but now set
	}
	expectPassedOver(0)
}

package server

import (
	"fmt"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"

	"github.com/go-ldap/ldap/v3"
)

// directoryNode is a node with a directory, in which alice is an operator.
type directoryNode struct {
	*signInNode
	directory *ldapServer
}

func startDirectoryNode(t *testing.T) *directoryNode {
	return startNodeWithAlice(t, startSlapd(t, true))
}

func startNodeWithAlice(t *testing.T, d *ldapServer) *directoryNode {
	d.addPerson("alice", "uid", "alice")
	d.setMembers("ops", "alice")
	return startNodeAt(t, d, "dc=test", dnOf("reader"), groupTable("CN=Ops, DC=test", "operators", dnOf("staff"), "viewers"))
}

func startNodeAt(t *testing.T, d *ldapServer, base, reader string, groups model.Value) *directoryNode {
	n := &directoryNode{startSignInNode(t, nil), d}
	for _, role := range []string{"operators", "viewers"} {
		n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/roles/" + role), Kind: controller.KindRole})
	}
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath(providerPath), Kind: "ldap", Arguments: []model.Argument{
		textArgument("url", d.tlsURL), textArgument("ca", d.ca), textArgument("base_dn", base),
		textArgument("bind_dn", reader), textArgument("bind_password", directoryPassword), {Name: "groups", Value: groups},
	}})
	return n
}

func (n *directoryNode) signIn(name, password string) (string, error) {
	session, err := apiv1connect.NewSessionServiceClient(n.client, n.url()).Login(n.t.Context(), &apiv1.LoginRequest{Name: name, Password: password})
	return session.GetToken(), err
}

func (n *directoryNode) expectUser(typed, name, roles string) (token string) {
	n.t.Helper()
	token, err := n.signIn(typed, directoryPassword)
	if err != nil || n.nameOf(token) != name {
		n.t.Fatalf("%s became %q, want %s: %v\n%s", typed, n.nameOf(token), name, err, strings.Join(n.audited(0), "\n"))
	}
	user, _ := auth.EnabledUser(n.Tree(), name)
	if got := user.SettingNamed(auth.SettingRoles).Text(); got != roles {
		n.t.Errorf("%s has the roles %q, want %q", name, got, roles)
	}
	return token
}

func (n *directoryNode) expectRefusal(name, password, cause string) string {
	n.t.Helper()
	_, err := n.signIn(name, password)
	if err == nil || !strings.Contains(err.Error(), cause) {
		n.t.Errorf("%q with %q: %v, want %q", name, password, err, cause)
	}
	return fmt.Sprint(err)
}

func (n *directoryNode) expectTest(user, want string) {
	n.t.Helper()
	result, err := n.execute(n.admin(), router.Request{
		Op: controller.OpCall, Path: model.MustPath(providerPath), Name: "test", Arguments: []model.Argument{textArgument("user", user)},
	})
	if got := fmt.Sprint(result, err); !strings.Contains(got, want) {
		n.t.Errorf("test says %s, want %q", got, want)
	}
}

func TestHeavyLDAPMapsGroupsAndNeverTakesOverAUser(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startDirectoryNode(t)
	d := n.directory
	d.addPerson("admin", "uid", AdminName)
	d.addPerson("Bö, B (*)", "sAMAccountName", "Bob", "userPrincipalName", "b@example.org", "objectGUID", "\x00\xff\x10")
	d.setMembers("staff", "alice", "admin", "Bö, B (*)")
	n.expectTest("", d.tlsURL)
	n.expectTest("alice", "operators,viewers")
	n.expectTest("nobody", "matches nothing")
	first := n.expectUser("ALICE", "alice", "operators,viewers")
	n.expectUser(AdminName, "admin.corp", "viewers")
	n.expectUser("b@example.org", "bob", "viewers")
	n.expectUser("bob", "bob", "viewers")

	d.check(d.root.ModifyDN(ldap.NewModifyDNRequest(dnOf("alice"), "cn=renamed", true, "")))
	n.expectRefusal("alice", directoryPassword, "none of your groups")
	if n.nameOf(first) != "" {
		t.Error("a session outlived its user's groups")
	}
	d.setMembers("staff", "renamed")
	n.restart()
	n.expectUser("alice", "alice", "viewers")

	d.addPerson("alice", "uid", "alice")
	n.expectRefusal("alice", directoryPassword, "is wrong")
	n.expectTest("alice", "several entries")
	d.check(d.root.Del(ldap.NewDelRequest(dnOf("renamed"), nil)))
	n.expectUser("alice", "alice.corp", "operators")

	n.must(setRequest("/system", "require_totp", model.Bool(true)))
	n.expectRefusal("alice", directoryPassword, "requires two-factor")
	n.must(setRequest(providerPath, "totp_exempt", model.Bool(true)))
	last := n.expectUser("alice", "alice.corp", "operators")
	n.must(setRequest(providerPath, "enabled", model.Bool(false)))
	n.expectRefusal("alice", directoryPassword, "is wrong")
	if n.nameOf(last) != "" {
		t.Error("a session outlived its directory")
	}
}

func TestHeavyLDAPLimitsGuesses(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startDirectoryNode(t)
	unknown := n.expectRefusal("nobody", directoryPassword, "is wrong")
	var tries sync.WaitGroup
	for _, name := range []string{"ali*", "*", "x)(uid=alice", `\61lice`, "alice\x00", "{dn}", ""} {
		tries.Go(func() { n.expectRefusal(name, directoryPassword, unknown) })
	}
	n.expectRefusal("alice", "", unknown)
	tries.Wait()
	n.expectUser(" alice", "alice", "operators")

	// Each spelling has a count of its own, and finds the same entry.
	n.ahead.Add(int64(time.Hour))
	for spaces := range auth.MostTries {
		tries.Go(func() { n.expectRefusal("Alice"+strings.Repeat(" ", spaces), "a guess", unknown) })
	}
	tries.Wait()
	n.expectRefusal("alice", directoryPassword, unknown)
	n.must(router.Request{Op: controller.OpCall, Path: controller.SystemPath, Name: "unlock", Arguments: []model.Argument{textArgument("what", "alice")}})
	n.expectUser("alice", "alice", "operators")

	// A namesake in the directory cannot clear the count of a local user.
	n.directory.addPerson("admin", "uid", AdminName)
	n.directory.setMembers("staff", "admin")
	for range auth.MostTries {
		n.expectUser(AdminName, "admin.corp", "viewers")
		n.expectRefusal(AdminName, "a guess", unknown)
	}
	n.expectRefusal(AdminName, n.password, "too many attempts")
}

func TestHeavyLDAPRequiresTLSAndSurvivesAnOutage(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, other := startDirectoryNode(t), startSlapd(t, false)
	set := func(name, text string) { n.must(setRequest(providerPath, name, model.String(text))) }
	for _, url := range []string{n.directory.tlsURL, n.directory.plainURL} {
		set("url", url)
		set("ca", "")
		n.expectTest("", "unknown authority")
		n.expectRefusal("alice", directoryPassword, "cannot be reached")
		set("ca", n.directory.ca)
		n.expectUser("alice", "alice", "operators")
	}
	set("bind_password", "outdated")
	n.expectTest("", "bind_password")
	set("bind_password", directoryPassword)
	set("url", other.plainURL)
	n.expectTest("", "starting TLS")

	other.check(other.process.Signal(syscall.SIGSTOP))
	set("url", other.plainURL+" "+n.directory.tlsURL)
	session := n.expectUser("alice", "alice", "operators")
	n.directory.check(n.directory.process.Signal(syscall.SIGSTOP))
	if refusal := n.expectRefusal("alice", directoryPassword, "cannot be reached"); strings.Contains(refusal, "127.0.0.1") {
		t.Errorf("an unauthenticated client is told: %s", refusal)
	}
	if n.nameOf(n.login(AdminName, n.password)) != AdminName || n.nameOf(session) != "alice" {
		t.Error("local users and open sessions depend on the directory")
	}
}

func TestLDAPSettings(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startSignInNode(t, nil)
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/roles/viewers"), Kind: controller.KindRole})
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath(providerPath), Kind: "ldap", Arguments: []model.Argument{
		textArgument("url", "ldaps://dc.test:3269/ ldap://[::1]"), textArgument("base_dn", "dc=test"), {Name: "enabled", Value: model.Bool(false)},
	}})
	for _, bad := range []model.Argument{
		textArgument("url", ""), textArgument("url", "dc.test"), textArgument("url", "ldaps://a:b@dc.test"),
		textArgument("url", "ldaps://a.test, ldaps://b.test"), textArgument("base_dn", "example.org"), textArgument("ca", "ca.pem"),
		textArgument("user_filter", "(uid=%s)"), textArgument("user_filter", "(uid={name}"), textArgument("group_filter", "(cn=*)"),
		{Name: "bind_timeout", Value: model.Duration(0)}, {Name: "groups", Value: groupTable("ops", "viewers")}, {Name: "groups", Value: groupTable("cn=ops", "missing")},
	} {
		if _, err := n.execute(n.admin(), setRequest(providerPath, bad.Name, bad.Value)); model.KindOf(err) != model.KindInvalid || !strings.Contains(err.Error(), bad.Name) {
			t.Errorf("%v: %v", bad, err)
		}
	}
	partial := n.user("partial", rule("/system/**", model.RightAdminister))
	if _, err := n.execute(partial, setRequest(providerPath, "base_dn", model.String("dc=other"))); model.KindOf(err) != model.KindDenied {
		t.Errorf("a change by someone who may not administer everything: %v", err)
	}
}

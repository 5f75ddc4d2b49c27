package server

import (
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

const newPassword = "a new password"

// reset stops the node, and leaves a reset in its directory.
func (n *signInNode) reset(r Reset, password string) (ResetOutcome, error) {
	n.t.Helper()
	if err := n.stop(); err != nil {
		n.t.Fatal(err)
	}
	r.By, r.From = "owner", "here"
	return ResetUser(n.t.Context(), n.dir, r, password)
}

func (n *signInNode) mustReset(r Reset, password string) ResetOutcome {
	n.t.Helper()
	outcome, err := n.reset(r, password)
	if err != nil {
		n.t.Fatal(err)
	}
	return outcome
}

func (n *signInNode) expectPassword(user, password string, accepted bool) {
	n.t.Helper()
	status, raw := n.post(apiv1connect.SessionServiceLoginProcedure, "", fmt.Sprintf(`{"name":%q,"password":%q}`, user, password))
	if (status == http.StatusOK) != accepted {
		n.t.Errorf("%s with %q: %d %s", user, password, status, raw)
	}
}

func (n *signInNode) expectAudited(prefix string) {
	n.t.Helper()
	if rows := n.audited(0); !slices.ContainsFunc(rows, func(row string) bool { return strings.HasPrefix(row, prefix) }) {
		n.t.Errorf("the audit log lacks %q: %q", prefix, rows)
	}
}

// filesIn returns the content of each file below a directory.
func filesIn(t *testing.T, dir string) map[string]string {
	files := map[string]string{}
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		files[path] = string(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestResetReplacesPasswordAndTOTP(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startSignInNode(t, nil)
	session, _, _ := n.enrolBob()
	created := n.must(router.Request{Op: controller.OpCall, Path: model.MustPath("/users/bob"), Name: "create_token", Arguments: []model.Argument{textArgument("name", "cron")}})
	token := controller.ArgumentsOf(created.Results)["token"].Text()

	if _, err := ResetUser(t.Context(), n.dir, Reset{User: "bob"}, newPassword); err == nil || !strings.Contains(err.Error(), "is running") {
		t.Errorf("while the node runs: %v", err)
	}
	if got := n.mustReset(Reset{User: "bob"}, newPassword); got != (ResetOutcome{HadTOTP: true, Tokens: 1, Pending: true}) {
		t.Errorf("the outcome is %+v", got)
	}
	n.restart()

	n.expectPassword("bob", newPassword, true)
	n.expectPassword("bob", "correct horse", false)
	if n.nameOf(session) != "" || n.nameOf(token) != "bob" {
		t.Errorf("the session is %q's and the token %q's", n.nameOf(session), n.nameOf(token))
	}
	n.expectAudited("owner reset /users/bob: new password, TOTP turned off | done")
}

func TestResetOfOneFactorKeepsTheOther(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startSignInNode(t, nil)
	_, secret, _ := n.enrolBob()
	n.mustReset(Reset{User: "bob", KeepTOTP: true}, "correct horse")
	n.restart()
	n.expectLogin(http.StatusUnauthorized, "")
	n.expectLogin(http.StatusOK, n.nextCode(secret))

	session := n.token
	n.mustReset(Reset{User: "bob"}, "")
	n.restart()
	n.expectLogin(http.StatusOK, "")
	if n.nameOf(session) != AdminName {
		t.Error("another user's session has ended")
	}
}

func TestResetsAddUpUntilTheStart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startSignInNode(t, nil)
	n.enrolBob()
	n.mustReset(Reset{User: "bob", KeepTOTP: true}, "never printed")
	n.mustReset(Reset{User: "bob", KeepTOTP: true}, newPassword)
	n.mustReset(Reset{User: AdminName}, "the administrator's")
	n.mustReset(Reset{User: "bob"}, "")

	n.password = "the administrator's"
	n.restart()
	n.expectPassword("bob", newPassword, true)
}

// A node that is killed between the commit and the file's removal finds the reset again.
func TestResetIsAppliedOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startSignInNode(t, nil)
	n.user("bob")
	n.mustReset(Reset{User: "bob"}, newPassword)
	file := filepath.Join(n.dir, "resets.pending")
	pending := filesIn(t, n.dir)[file]
	startWith := func(content string) {
		t.Helper()
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		n.restart()
		if _, err := os.Stat(file); err == nil {
			t.Error("the file stays")
		}
	}

	startWith(pending)
	session := n.login("bob", newPassword)
	startWith(pending)
	if n.nameOf(session) != "bob" {
		t.Error("the repetition has ended a session")
	}

	n.must(router.Request{Op: controller.OpSet, Path: model.MustPath("/users/bob"), Name: "password", Value: model.String("chosen later")})
	startWith(pending)
	startWith(`[{"user":"bob","hash":"not encrypted"}]`)
	n.expectPassword("bob", "chosen later", true)
	n.expectAudited("owner reset /users/bob: new password | failed")
}

func TestResetThatCannotHelpChangesNothing(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	p := startScriptedProvider(t)
	p.expectUser(claimsOf("1", "carol", "ops"), nil, "carol", "operators")
	p.user("bob", rule("/devices/**", model.RightView))
	p.must(router.Request{Op: controller.OpSet, Path: model.MustPath("/users/bob"), Name: "enabled", Value: model.Bool(false)})
	if err := p.stop(); err != nil {
		t.Fatal(err)
	}

	before := filesIn(t, p.dir)
	for want, r := range map[string]Reset{
		"no user admn; the users are: admin, bob, carol": {User: "admn"},
		"the user's name":       {User: "../admin", Admin: true},
		"bob is disabled":       {User: "bob"},
		"signs in through corp": {User: "carol", Admin: true},
	} {
		if _, err := p.reset(r, newPassword); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q", r, err, want)
		}
	}
	if !maps.Equal(before, filesIn(t, p.dir)) {
		t.Error("the directory has changed")
	}

	for _, name := range []string{"bob", "rescue"} {
		p.mustReset(Reset{User: name, Admin: true}, newPassword)
	}
	p.restart()
	for _, name := range []string{"bob", "rescue"} {
		if status, raw := p.post(apiv1connect.TreeServiceCallProcedure, p.login(name, newPassword), `{"path":"/system","function":"locks"}`); status != http.StatusOK {
			t.Errorf("%s is no administrator: %s", name, raw)
		}
	}
}

func TestResetByRootLeavesTheFilesToTheirOwner(t *testing.T) {
	t.Parallel()
	needs.Root(t)
	const service = 4711
	n := startSignInNode(t, nil)
	err := n.stop()
	if err == nil {
		err = filepath.WalkDir(n.dir, func(path string, _ fs.DirEntry, _ error) error { return os.Chown(path, service, service) })
	}
	if err != nil {
		t.Fatal(err)
	}

	n.mustReset(Reset{User: AdminName}, newPassword)
	for path := range filesIn(t, n.dir) {
		if info, err := os.Stat(path); err != nil || info.Sys().(*syscall.Stat_t).Uid != service {
			t.Errorf("%s does not belong to the service: %v", path, err)
		}
	}
}

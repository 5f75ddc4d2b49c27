package server

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"

	"connectrpc.com/connect"
	"github.com/pquerna/otp/totp"
)

// signInNode is a node with a console, and a clock that the test can put forward.
type signInNode struct {
	*running
	ahead     atomic.Int64
	configure func(*config.Config)
}

func startSignInNode(t *testing.T, change func(*config.Config)) *signInNode {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "node")
	made, err := Init(t.Context(), dir, "berlin", nil)
	if err != nil {
		t.Fatal(err)
	}
	n := &signInNode{}
	n.configure = func(c *config.Config) {
		c.Console, c.Now = http.NotFoundHandler(), n.now
		if change != nil {
			change(c)
		}
	}
	n.running = runNodeWith(t, dir, made.Password, n.configure)
	return n
}

func (n *signInNode) now() time.Time { return time.Now().Add(time.Duration(n.ahead.Load())) }

func (n *signInNode) restart() {
	n.t.Helper()
	if err := n.stop(); err != nil {
		n.t.Fatal(err)
	}
	n.running = runNodeWith(n.t, n.dir, n.password, n.configure)
}

func (n *signInNode) totp(token string) apiv1connect.TotpServiceClient {
	return apiv1connect.NewTotpServiceClient(n.client, n.url(), connect.WithInterceptors(bearer(token)))
}

// nextCode moves on to a later period, and returns its code.
func (n *signInNode) nextCode(secret string) string {
	n.ahead.Add(int64(time.Minute))
	code, err := totp.GenerateCode(secret, n.now())
	if err != nil {
		n.t.Fatal(err)
	}
	return code
}

// enrolBob adds a user with TOTP.
func (n *signInNode) enrolBob() (token, secret string, recovery []string) {
	n.t.Helper()
	n.user("bob", rule("/**", model.RightOperate))
	token = n.login("bob", "correct horse")
	begun, err := n.totp(token).BeginTotp(n.t.Context(), &apiv1.BeginTotpRequest{Password: "correct horse"})
	if err != nil {
		n.t.Fatal(err)
	}
	other := n.login("bob", "correct horse") // an unconfirmed secret changes nothing
	if _, err := n.totp(token).ConfirmTotp(n.t.Context(), &apiv1.ConfirmTotpRequest{Code: "12345"}); connect.CodeOf(err) != connect.CodeInvalidArgument {
		n.t.Fatalf("confirming a wrong code: %v", err)
	}
	done, err := n.totp(token).ConfirmTotp(n.t.Context(), &apiv1.ConfirmTotpRequest{Code: n.nextCode(begun.GetSecret())})
	if err != nil || n.nameOf(other) != "" || n.nameOf(token) != "bob" {
		n.t.Fatalf("confirming ends the other sessions only: %v", err)
	}
	return token, begun.GetSecret(), done.GetRecoveryCodes()
}

// nameOf returns whose session a token is, or "" if it has ended.
func (n *signInNode) nameOf(token string) string {
	_, raw := n.post(apiv1connect.SessionServiceWhoProcedure, token, "{}")
	var who struct{ Name string }
	_ = json.Unmarshal(raw, &who)
	return who.Name
}

func bobWith(code string) string {
	return fmt.Sprintf(`{"name":"bob","password":"correct horse","code":%q}`, code)
}

func (n *signInNode) expectLogin(status int, code string) {
	n.t.Helper()
	if got, raw := n.post(apiv1connect.SessionServiceLoginProcedure, "", bobWith(code)); got != status {
		n.t.Fatalf("with the code %q: %d %s, want %d", code, got, raw, status)
	}
}

func TestTOTPHoldsOnEveryWayIn(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startSignInNode(t, nil)
	_, secret, recovery := n.enrolBob()
	code := ""
	for way, success := range map[string]int{
		apiv1connect.SessionServiceLoginProcedure: http.StatusOK, "/api/v1/session": http.StatusCreated, "/console/session": http.StatusNoContent,
	} {
		if body := (&tab{running: n.running}).expect(http.StatusUnauthorized, "POST", way, bobWith("")); !strings.Contains(body, "code is needed") {
			t.Errorf("%s without a code: %s", way, body)
		}
		code = n.nextCode(secret)
		(&tab{running: n.running}).expect(http.StatusUnauthorized, "POST", way, strings.Replace(bobWith(code), "correct", "wrong", 1))
		(&tab{running: n.running}).expect(success, "POST", way, bobWith(code[:3]+" "+code[3:]))
		(&tab{running: n.running}).expect(http.StatusUnauthorized, "POST", way, bobWith(code))
	}
	n.expectLogin(http.StatusOK, strings.ToUpper(recovery[0]))
	n.restart()
	n.expectLogin(http.StatusUnauthorized, code)
	n.expectLogin(http.StatusUnauthorized, recovery[0])
	n.expectLogin(http.StatusOK, recovery[1])
	n.absentFromDisk(secret)

	var accepted atomic.Int64
	var tries sync.WaitGroup
	code = n.nextCode(secret)
	for range 4 {
		tries.Go(func() {
			if _, _, err := n.auth.Sessions.Login(t.Context(), "bob", "correct horse", code, "127.0.0.1:1"); err == nil {
				accepted.Add(1)
			}
		})
	}
	tries.Wait()
	if accepted.Load() != 1 {
		t.Errorf("one code opened %d sessions", accepted.Load())
	}
}

func TestTOTPCannotBeGuessedWithThePassword(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startSignInNode(t, nil)
	token, secret, _ := n.enrolBob()
	for range auth.MostTries - 1 {
		n.expectLogin(http.StatusUnauthorized, "not-a-code")
	}
	// Neither a right password alone nor changing it clears the count.
	n.expectLogin(http.StatusUnauthorized, "")
	if status, raw := n.post(apiv1connect.AccountServiceChangePasswordProcedure, token, `{"current":"correct horse","password":"correct horse"}`); status != http.StatusOK {
		t.Fatalf("%d %s", status, raw)
	}
	if _, err := n.totp(token).RemoveTotp(t.Context(), &apiv1.RemoveTotpRequest{Password: "correct horse"}); connect.CodeOf(err) != connect.CodePermissionDenied {
		t.Fatalf("turning it off without a code: %v", err)
	}
	n.expectLogin(http.StatusTooManyRequests, n.nextCode(secret))
	n.ahead.Add(int64(15 * time.Minute))
	n.expectLogin(http.StatusOK, n.nextCode(secret))

	if _, err := n.totp(token).BeginTotp(t.Context(), &apiv1.BeginTotpRequest{Password: "correct horse"}); connect.CodeOf(err) != connect.CodeAlreadyExists {
		t.Errorf("replacing the secret: %v", err)
	}
	if _, err := n.totp(token).RemoveTotp(t.Context(), &apiv1.RemoveTotpRequest{Password: "correct horse", Code: n.nextCode(secret)}); err != nil {
		t.Fatal(err)
	}
	n.expectLogin(http.StatusOK, "")
	if _, err := n.totp(token).BeginTotp(t.Context(), &apiv1.BeginTotpRequest{Password: "wrong horse"}); connect.CodeOf(err) != connect.CodePermissionDenied {
		t.Errorf("turning it on without the password: %v", err)
	}
}

func TestTOTPIsResetByAnAdministrator(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startSignInNode(t, nil)
	token, _, _ := n.enrolBob()
	reset := func(by access.Principal, user string) error {
		_, err := n.execute(by, router.Request{
			Op: controller.OpCall, Path: controller.SystemPath, Name: auth.FunctionResetTOTP, Arguments: []model.Argument{textArgument("user", user)},
		})
		return err
	}
	helpdesk := n.user("helpdesk", rule("/system/**", model.RightAdminister), rule("/users/**", model.RightAdminister))
	if err := reset(helpdesk, "bob"); model.KindOf(err) != model.KindDenied {
		t.Errorf("by someone with fewer rights: %v", err)
	}
	if err := reset(n.admin(), AdminName); model.KindOf(err) != model.KindDenied {
		t.Errorf("one's own: %v", err)
	}
	_, listed := n.post(apiv1connect.TreeServiceCallProcedure, n.token, `{"path":"/system","function":"sign_in_methods"}`)
	if !strings.Contains(string(listed), "10 recovery codes left") {
		t.Errorf("the list is %s", listed)
	}
	if err := reset(n.admin(), "bob"); err != nil || n.nameOf(token) != "" {
		t.Fatalf("a reset ends the user's sessions: %v", err)
	}
	n.expectLogin(http.StatusOK, "")
	if rows := n.audited(0); !slices.Contains(rows, "bob totp /users/bob: on | done") {
		t.Errorf("the audit log has %q", rows)
	}
}

func TestTOTPCanBeRequired(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startSignInNode(t, nil)
	n.simulator("/devices/sim")
	bob, secret, _ := n.enrolBob()
	program := n.ok(n.token, "call /users/bob:create_token", "name=program")["token"]
	const set, required = "set /devices/sim:setpoint", "requires two-factor authentication"
	stream, err := n.api(n.token).Watch(t.Context(), &apiv1.WatchRequest{Addresses: []string{"/devices/sim:setpoint"}})
	if err != nil || !stream.Receive() {
		t.Fatal(err)
	}
	n.ok(n.token, "set /system:require_totp", "true")

	n.ok(bob, set, "1")
	n.ok(program, set, "2")
	for stream.Receive() { // the administrator's stream ends
	}
	again := n.login(AdminName, n.password)
	for _, token := range []string{n.token, again} {
		n.refuses(required, token, set, "3")
		n.refuses(required, token, "call /users/admin:create_token", "name=around")
	}
	if who := n.rest(again, http.MethodGet, "/session", "").raw; !strings.Contains(string(who), "/** none") {
		t.Errorf("the session does not show its restriction: %s", who)
	}
	if answer := n.rest(again, http.MethodDelete, "/session", ""); answer.status != http.StatusOK {
		t.Errorf("signing out: %s", answer.raw)
	}

	if _, err := n.totp(bob).RemoveTotp(t.Context(), &apiv1.RemoveTotpRequest{Password: "correct horse", Code: n.nextCode(secret)}); err != nil {
		t.Fatal(err)
	}
	n.refuses(required, bob, set, "4")
	begun, err := n.totp(bob).BeginTotp(t.Context(), &apiv1.BeginTotpRequest{Password: "correct horse"})
	if err == nil {
		_, err = n.totp(bob).ConfirmTotp(t.Context(), &apiv1.ConfirmTotpRequest{Code: n.nextCode(begun.GetSecret())})
	}
	if err != nil {
		t.Fatal(err)
	}
	n.ok(bob, set, "5")
}

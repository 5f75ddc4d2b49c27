package server

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// TestLoginSaysNothing: a wrong password and an unknown name are answered alike, and both are locked alike under parallel tries.
func TestLoginSaysNothing(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.user("alice", rule("/**", model.RightView))
	answers := map[string]map[string]int{}
	for _, name := range []string{"alice", "nobody"} {
		answers[name] = map[string]int{}
		var mu sync.Mutex
		var tries sync.WaitGroup
		for range 30 {
			tries.Go(func() {
				status, raw := n.post(apiv1connect.SessionServiceLoginProcedure, "", `{"name":"`+name+`","password":"wrong password"}`)
				mu.Lock()
				defer mu.Unlock()
				answers[name][fmt.Sprint(status, " ", withoutWait(t, raw))]++
			})
		}
		tries.Wait()
	}
	if len(answers["alice"]) != 2 || fmt.Sprint(answers["alice"]) != fmt.Sprint(answers["nobody"]) {
		t.Errorf("alice: %v\nnobody: %v", answers["alice"], answers["nobody"])
	}
	for answer, count := range answers["alice"] {
		if strings.HasPrefix(answer, "401") != (count == auth.MostTries) {
			t.Errorf("%d times %s", count, answer)
		}
	}
	// The right password does not help while the name is locked.
	if status, raw := n.post(apiv1connect.SessionServiceLoginProcedure, "", `{"name":"alice","password":"correct horse"}`); status == http.StatusOK {
		t.Errorf("%s", raw)
	}
}

// withoutWait is an answer without the time that is left.
func withoutWait(t *testing.T, raw []byte) string {
	var answer struct{ Code, Message string }
	if err := json.Unmarshal(raw, &answer); err != nil {
		t.Error(err)
	}
	message, _, _ := strings.Cut(answer.Message, "try again in")
	return answer.Code + " " + message
}

// TestSessionsEnd: by logging out, by a new password, by being disabled or removed, and by time.
func TestSessionsEnd(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	works := func(token string) bool {
		status, _ := n.post(apiv1connect.SessionServiceWhoProcedure, token, "{}")
		return status == http.StatusOK
	}
	n.user("bob", rule("/**", model.RightView))
	bob := model.MustPath("/users/bob")
	for name, end := range map[string]func(token string){
		"logout":   func(token string) { n.post(apiv1connect.SessionServiceLogoutProcedure, token, "{}") },
		"password": func(string) { n.must(setRequest("/users/bob", auth.SettingPassword, model.String("correct horse"))) },
		"disabled": func(string) {
			n.must(setRequest("/users/bob", auth.SettingEnabled, model.Bool(false)))
			n.must(setRequest("/users/bob", auth.SettingEnabled, model.Bool(true)))
		},
		"removed": func(string) {
			n.must(router.Request{Op: controller.OpRemove, Path: bob})
			n.user("bob", rule("/**", model.RightView))
		},
	} {
		token := n.login("bob", "correct horse")
		if !works(token) {
			t.Errorf("%s: the session does not work", name)
		}
		end(token)
		if works(token) {
			t.Errorf("%s: the session goes on", name)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		s := auth.NewSessions("berlin", time.Now, n.Tree(), nil, n.audit)
		user, _ := n.Tree().Lookup(bob)
		_, hash := auth.DrawToken(auth.SessionPrefix)
		s.ByHash[hash] = &auth.Session{User: user.ID, Name: "bob", Hash: hash, Expires: time.Now().Add(auth.SessionLifetime), Used: time.Now()}
		for range 2*7*24/23 + 20 {
			if _, alive := s.Caller(hash, ""); !alive {
				break
			}
			time.Sleep(11*time.Hour + 59*time.Minute)
		}
		if len(s.ByHash) != 0 {
			t.Error("a session that is used lives for ever")
		}
		s.ByHash[hash] = &auth.Session{User: user.ID, Name: "bob", Hash: hash, Expires: time.Now().Add(auth.SessionLifetime), Used: time.Now()}
		time.Sleep(auth.SessionIdle)
		if _, alive := s.Caller(hash, ""); alive {
			t.Error("an idle session goes on")
		}
	})
}

// TestTokens creates, uses and revokes a token, and checks that its stored form does not reveal it.
func TestTokens(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.user("robot", rule("/devices/**", model.RightView))
	answer := n.json(apiv1connect.TreeServiceCallProcedure, `{"path":"/users/robot","function":"create_token","texts":{"name":"backup","lifetime":"1h"},"id":"00112233445566778899aabbccddeeff"}`)
	results := map[string]string{}
	for _, r := range answer["results"].([]any) {
		result := r.(map[string]any)
		results[result["name"].(string)], _ = result["value"].(string)
	}
	token := results["token"]
	if status, raw := n.post(apiv1connect.SessionServiceWhoProcedure, token, "{}"); status != http.StatusOK || !strings.Contains(string(raw), "robot") {
		t.Errorf("%d %s", status, raw)
	}
	if status, raw := n.post(apiv1connect.TreeServiceCallProcedure, n.token,
		`{"path":"/users/robot","function":"create_token","texts":{"name":"backup","lifetime":"1h"},"id":"00112233445566778899aabbccddeeff"}`); status == http.StatusOK {
		t.Errorf("the same request again: %s", raw)
	}
	described, err := json.Marshal(n.json(apiv1connect.TreeServiceDescribeProcedure, `{"path":"`+results["path"]+`"}`))
	if err != nil || strings.Contains(string(described), token) {
		t.Errorf("%s, %v", described, err)
	}
	n.absentFromDisk(token)
	// It lives as long as its context, through a restart.
	if err := n.stop(); err != nil {
		t.Fatal(err)
	}
	n = runNode(t, n.dir, n.password)
	if status, _ := n.post(apiv1connect.SessionServiceWhoProcedure, token, "{}"); status != http.StatusOK {
		t.Error("it did not outlive a restart")
	}
	n.must(router.Request{Op: controller.OpRemove, Path: model.MustPath(results["path"])})
	if status, _ := n.post(apiv1connect.SessionServiceWhoProcedure, token, "{}"); status != http.StatusUnauthorized {
		t.Error("it goes on after it was removed")
	}
}

// TestTokensExpire checks that a token works until its expiry and not after.
func TestTokensExpire(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	dir := t.TempDir()
	made, err := Init(t.Context(), dir, "berlin", nil)
	if err != nil {
		t.Fatal(err)
	}
	var ahead atomic.Int64
	n := runNodeWith(t, dir, made.Password, func(c *config.Config) {
		c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	})
	call := router.Request{Op: controller.OpCall, Path: model.MustPath("/users/admin"), Name: auth.FunctionCreateToken, Arguments: []model.Argument{
		{Name: "name", Value: model.String("x")}, {Name: "lifetime", Value: model.Duration(time.Hour)},
	}}
	token := n.must(call).Results[0].Value.Text()
	for _, test := range []struct {
		ahead time.Duration
		works bool
	}{{0, true}, {59 * time.Minute, true}, {time.Hour, false}, {24 * time.Hour, false}} {
		ahead.Store(int64(test.ahead))
		if status, _ := n.post(apiv1connect.SessionServiceWhoProcedure, token, "{}"); (status == http.StatusOK) != test.works {
			t.Errorf("after %s: %d", test.ahead, status)
		}
	}
	ahead.Store(0)
	for _, lifetime := range []time.Duration{0, -time.Hour, time.Second, 100 * 365 * 24 * time.Hour} {
		call.Arguments[1].Value = model.Duration(lifetime)
		if _, err := n.execute(n.admin(), call); model.KindOf(err) != model.KindInvalid {
			t.Errorf("a lifetime of %s: %v", lifetime, err)
		}
	}
}

// absentFromDisk searches all files of the node.
func (r *running) absentFromDisk(secret string) {
	r.t.Helper()
	err := filepath.WalkDir(r.dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		raw, err := os.ReadFile(path)
		if err == nil && strings.Contains(string(raw), secret) {
			r.t.Errorf("%s holds it", path)
		}
		return err
	})
	if err != nil {
		r.t.Error(err)
	}
}

// TestPasswordIsKeptAsHash: neither answers nor files have it.
func TestPasswordIsKeptAsHash(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.user("alice", rule("/**", model.RightView))
	for _, body := range []string{`{"address":"/users/alice:password"}`} {
		answer := n.json(apiv1connect.TreeServiceGetProcedure, body)
		if answer["value"] != nil {
			t.Errorf("%v", answer)
		}
	}
	described, _ := json.Marshal(n.json(apiv1connect.TreeServiceDescribeProcedure, `{"path":"/users/alice"}`))
	if strings.Contains(string(described), "correct horse") || strings.Contains(string(described), "$argon2id$") {
		t.Errorf("%s", described)
	}
	n.absentFromDisk("correct horse")
	n.absentFromDisk("$argon2id$")
}

// TestNobodyGivesMoreThanTheyHave checks that a user administrator cannot grant rights that they
// lack, to themselves or to others.
func TestNobodyGivesMoreThanTheyHave(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/roles/all"), Kind: controller.KindRole, Arguments: []model.Argument{
		{Name: auth.SettingRules, Value: auth.RulesValue([]access.Rule{rule("/**", model.RightAdminister)})},
	}})
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/roles/little"), Kind: controller.KindRole, Arguments: []model.Argument{
		{Name: auth.SettingRules, Value: auth.RulesValue([]access.Rule{rule("/devices/**", model.RightView)})},
	}})
	keeper := n.user("keeper", rule("/users/**", model.RightAdminister), rule("/roles/**", model.RightAdminister), rule("/devices/**", model.RightOperate))
	n.user("bob", rule("/devices/**", model.RightView))
	n.user("dora", rule("/devices/**", model.RightView))
	everything, devices := auth.RulesValue([]access.Rule{rule("/**", model.RightView)}), auth.RulesValue([]access.Rule{rule("/devices/**", model.RightOperate)})
	create := func(name string, settings ...model.Argument) router.Request {
		return router.Request{Op: controller.OpCreate, Path: model.MustPath("/users/" + name), Kind: controller.KindUser, Arguments: settings}
	}
	for name, test := range map[string]struct {
		q       router.Request
		allowed bool
	}{
		"rules for oneself":            {setRequest("/users/keeper", auth.SettingRules, everything), false},
		"a role for oneself":           {setRequest("/users/keeper", auth.SettingRoles, model.String("all")), false},
		"a role that does not exist":   {setRequest("/users/bob", auth.SettingRoles, model.String("none-such")), false},
		"rules for another":            {setRequest("/users/bob", auth.SettingRules, everything), false},
		"what one has":                 {setRequest("/users/bob", auth.SettingRules, devices), true},
		"a small role":                 {setRequest("/users/bob", auth.SettingRoles, model.String("little")), true},
		"a wider role":                 {setRequest("/roles/little", auth.SettingRules, everything), false},
		"the administrator's password": {setRequest("/users/admin", auth.SettingPassword, model.String("correct horse")), false},
		"the administrator's token":    {router.Request{Op: controller.OpCall, Path: model.MustPath("/users/admin"), Name: auth.FunctionCreateToken, Arguments: []model.Argument{{Name: "name", Value: model.String("x")}}}, false},
		"a new user with all":          {create("eve", model.Argument{Name: auth.SettingRoles, Value: model.String("all")}), false},
		"a new user with little":       {create("carol", model.Argument{Name: auth.SettingRoles, Value: model.String("little")}), true},
		"a user deeper down":           {create("x/y"), false},
		"the administrator's removal":  {router.Request{Op: controller.OpRemove, Path: model.MustPath("/users/admin")}, false},
		"the removal of a small one":   {router.Request{Op: controller.OpRemove, Path: model.MustPath("/users/dora")}, true},
	} {
		if _, err := n.execute(keeper, test.q); (err == nil) != test.allowed {
			t.Errorf("%s: %v", name, err)
		}
	}
	for name, q := range map[string]router.Request{
		"a user":     create("dave"),
		"a password": setRequest("/users/bob", auth.SettingPassword, model.String("correct horse")),
		"a removal":  {Op: controller.OpRemove, Path: model.MustPath("/users/bob")},
	} {
		if _, err := n.execute(n.user("half-"+strings.Fields(name)[1], rule("/**", model.RightConfigure)), q); model.KindOf(err) != model.KindDenied {
			t.Errorf("%s by somebody with configure only: %v", name, err)
		}
	}
}

// TestRefusalNamesTheRule checks that a refusal names the deciding rule, in the documented form.
func TestRefusalNamesTheRule(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.simulator("/devices/sim")
	alice := n.user("alice", rule("/system", model.RightView), rule("/users/**", model.RightNone), rule("/devices/**", model.RightOperate))
	_, err := n.execute(alice, setRequest("/devices/sim", "poll_interval", model.Duration(time.Second)))
	if err == nil || !strings.Contains(err.Error(), "set /devices/sim:poll_interval: denied by berlin, rule 3: alice has operate, configure is needed") {
		t.Error(err)
	}
}

// TestRightsBiteAtOnce checks that a change of rules is enforced as soon as it is confirmed.
func TestRightsBiteAtOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.simulator("/devices/sim")
	bob := n.user("bob", rule("/devices/**", model.RightConfigure))
	set := setRequest("/devices/sim", "step", model.Float64(2))
	for range 10 {
		if _, err := n.execute(bob, set); err != nil {
			t.Error(err)
		}
		n.must(setRequest("/users/bob", auth.SettingRules, auth.RulesValue(nil)))
		if _, err := n.execute(bob, set); model.KindOf(err) != model.KindNotFound {
			t.Error(err)
		}
		n.must(setRequest("/users/bob", auth.SettingRules, auth.RulesValue([]access.Rule{rule("/devices/**", model.RightConfigure)})))
	}
	n.must(setRequest("/users/bob", auth.SettingEnabled, model.Bool(false)))
	if _, err := n.execute(bob, set); model.KindOf(err) != model.KindNotFound {
		t.Error(err)
	}
}

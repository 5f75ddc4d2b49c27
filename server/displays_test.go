package server

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/rest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/backups"
	"banyan/server/internal/serving/api"
	"banyan/store/backup"
	"banyan/tree"
)

const lobby = "/displays/lobby"

func callRequest(path, function string, arguments ...model.Argument) router.Request {
	return router.Request{Op: controller.OpCall, Path: model.MustPath(path), Name: function, Arguments: arguments}
}

func displayRequest(path, paths string, more ...model.Argument) router.Request {
	return router.Request{Op: controller.OpCreate, Path: model.MustPath(path), Kind: "display", Arguments: append(more, textArgument("paths", paths))}
}

// issue returns a new credential of a display.
func (r *running) issue(by access.Principal, display string) string {
	r.t.Helper()
	done, err := r.execute(by, callRequest(display, "issue"))
	if err != nil {
		r.t.Fatal(err)
	}
	return done.Results[0].Value.Text()
}

func (r *running) expectStatus(what string, want int, token, url string) string {
	r.t.Helper()
	response := (&tab{running: r}).open("GET", url, "", "Authorization", "Bearer "+token) //nolint:bodyclose // closed with the test
	body, _ := io.ReadAll(response.Body)
	if response.StatusCode != want {
		r.t.Errorf("%s: GET %s: status %d, want %d: %s", what, url, response.StatusCode, want, body)
	}
	return string(body)
}

func TestCredentialsSurviveARestartButNotARestore(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const who = "/api/v1/session"
	key, err := backup.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	n, dir := startNode(t), t.TempDir()
	n.must(displayRequest(lobby, "/"))
	n.must(displayRequest("/displays/hall", "/"))
	ended := map[string]string{"replaced": n.issue(n.admin(), lobby), "revoked": n.issue(n.admin(), "/displays/hall"), "logged out": n.login(AdminName, n.password)}
	valid := map[string]string{"display": n.issue(n.admin(), lobby), "session": n.token}
	n.must(callRequest("/displays/hall", "revoke"))
	n.post("/banyan.api.v1.SessionService/Logout", ended["logged out"], "{}")
	n.must(callRequest("/system", "set_recovery", textArgument("recipient", key.Recipient())))
	n.must(setRequest("/system", backups.SettingBackupEvery, model.Duration(0)))
	n.must(setRequest("/system", backups.SettingBackupDir, model.String(dir)))
	file := controller.ArgumentsOf(n.must(callRequest("/system", "backup")).Results)["file"].Text()
	restart := func(in string) {
		t.Helper()
		if err := n.stop(); err != nil {
			t.Fatal(err)
		}
		n = runNode(t, in, n.password)
		for what, token := range valid {
			n.expectStatus(what, http.StatusOK, token, who)
			n.absentFromDisk(token)
		}
		for what, token := range ended {
			n.expectStatus(what, http.StatusUnauthorized, token, who)
		}
	}
	restart(n.dir)

	restored := filepath.Join(dir, "restored")
	if _, err := backup.Restore(t.Context(), file, backup.Restoring{Dir: restored, Key: key, Now: func() model.Time { return model.TimeOf(time.Now()) }}); err != nil {
		t.Fatal(err)
	}
	maps.Copy(ended, valid)
	clear(valid)
	restart(restored)
	valid["new display"], valid["new session"] = n.issue(n.admin(), lobby), n.token
	restart(restored)
}

func TestDisplayLastsForYears(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, ahead := runAhead(t)
	n.must(displayRequest(lobby, "/"))
	token := n.issue(n.admin(), lobby)
	ahead.Store(int64(3 * 365 * 24 * time.Hour))
	n.expectStatus("the display", http.StatusOK, token, "/console/display")
	n.expectStatus("a session", http.StatusUnauthorized, n.token, "/api/v1/session")
}

func TestDisplaySeesItsPathsWithinItsIssuersRights(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.must(setRequest("/system", auth.SettingAPIRate, model.Int64(0)))
	for _, name := range []string{"a", "b", "secret"} {
		n.simulator("/devices/" + name)
	}
	ann := n.user("ann", rule("/devices/secret/**", model.RightNone), rule("/**", model.RightAdminister))
	bob := n.user("bob", rule("/displays/**", model.RightAdminister), rule("/devices/a/**", model.RightView))
	eve := n.user("eve", rule("/**", model.RightConfigure))
	n.must(displayRequest(lobby, "/devices/a, /devices/secret"))
	token := n.issue(ann, lobby)
	sees := func(paths ...string) {
		t.Helper()
		for _, path := range []string{"/devices/a", "/devices/b", "/devices/secret", "/users/ann", "/system"} {
			want := http.StatusNotFound
			if slices.Contains(paths, path) {
				want = http.StatusOK
			}
			n.expectStatus("the display", want, token, "/api/v1/contexts"+path)
		}
	}
	sees("/devices/a")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/alerts/always"), Kind: access.KindAlert, Arguments: []model.Argument{
		textArgument("watch", "/devices/*:state"), textArgument("when", "true"),
	}})
	alertsOf := func(token string) string { return n.expectStatus("alerts", http.StatusOK, token, "/api/v1/alerts") }
	waittest.Until(t, "all devices have an alert", func() bool {
		all := alertsOf(n.token)
		return strings.Contains(all, "/always/devices/a/") && strings.Contains(all, "/always/devices/b/") && strings.Contains(all, "/always/devices/secret/")
	})
	if got := alertsOf(token); !strings.Contains(got, "/devices/a") || strings.Contains(got, "/devices/b") || strings.Contains(got, "/devices/secret") {
		t.Errorf("the display's alerts: %s", got)
	}
	// It reads the transitions of its own alerts, and no others.
	if got := n.expectStatus("closed alerts", http.StatusOK, token, "/api/v1/alert-stats?list=closed"); strings.Contains(got, `"restricted":true`) || strings.Contains(got, "/devices/b") || strings.Contains(got, "/devices/secret") {
		t.Errorf("the display's closed alerts: %s", got)
	}
	waittest.Until(t, "the display counts its alert", func() bool {
		return strings.Contains(n.expectStatus("statistics", http.StatusOK, token, "/api/v1/alert-stats"), "/devices/a")
	})
	n.must(displayRequest("/displays/pattern", "/*/b"))
	if got := alertsOf(n.issue(ann, "/displays/pattern")); !strings.Contains(got, "/devices/b") || strings.Contains(got, "/devices/a") {
		t.Errorf("the alerts of a display whose path is a pattern: %s", got)
	}
	if who := n.expectStatus("the display", http.StatusOK, token, "/api/v1/session"); strings.Contains(who, "administer") || !strings.Contains(who, lobby) {
		t.Errorf("the display is told %s", who)
	}

	scoped := n.admin()
	scoped.Scope, _ = access.NewScope("token x", []access.Rule{rule("/displays/**", model.RightAdminister)})
	widen := setRequest(lobby, "paths", model.String("/"))
	for what, try := range map[string]struct {
		by access.Principal
		q  router.Request
	}{
		"widening beyond one's own rights": {bob, widen},
		"issuing beyond a token's scope":   {scoped, callRequest(lobby, "issue")},
		"widening without administer":      {eve, widen},
		"issuing without administer":       {eve, callRequest(lobby, "issue")},
		"adding without administer":        {eve, displayRequest("/displays/own", "/")},
		"removing without administer":      {eve, router.Request{Op: controller.OpRemove, Path: model.MustPath(lobby)}},
	} {
		if _, err := n.execute(try.by, try.q); model.KindOf(err) != model.KindDenied {
			t.Errorf("%s: %v", what, err)
		}
	}
	if _, err := n.execute(ann, widen); err != nil {
		t.Fatal(err)
	}
	sees("/devices/a", "/devices/b", "/system")
	n.must(setRequest("/users/ann", auth.SettingRules, auth.RulesValue([]access.Rule{rule("/devices/b/**", model.RightView)})))
	sees("/devices/b")
}

func TestDisplayEndsWithItsCredential(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startConsoleNode(t)
	n.simulator("/devices/sim")
	remove := func(path string) router.Request {
		return router.Request{Op: controller.OpRemove, Path: model.MustPath(path)}
	}
	for name, end := range map[string]router.Request{
		"revoked": callRequest("/displays/revoked", "revoke"), "replaced": callRequest("/displays/replaced", "issue"),
		"removed": remove("/displays/removed"), "orphan": remove("/users/orphan"),
		"disabled": setRequest("/users/disabled", auth.SettingEnabled, model.Bool(false)),
		"narrowed": setRequest("/displays/narrowed", "paths", model.String("/system")),
	} {
		n.must(displayRequest("/displays/"+name, "/devices"))
		token := n.issue(n.user(name, rule("/**", model.RightAdminister)), "/displays/"+name)
		b, signIn := &tab{running: n}, `{"display":"`+token+`"}`
		b.expect(http.StatusNoContent, "POST", "/console/session", signIn)
		live, streams := b.open("GET", "/console/live", ""), n.streamsOf(token) //nolint:bodyclose // closed with the test
		n.must(end)
		switch name { // new ones of the same name inherit nothing
		case "removed":
			n.must(displayRequest("/displays/removed", "/devices"))
		case "orphan":
			n.user(name, rule("/**", model.RightAdminister))
		}
		if name == "narrowed" {
			b.expect(http.StatusNotFound, "GET", "/api/v1/contexts/devices/sim", "")
		} else {
			b.expect(http.StatusUnauthorized, "GET", "/api/v1/contexts/devices/sim", "")
			b.expect(http.StatusUnauthorized, "POST", "/console/session", signIn)
		}
		if text, err := io.ReadAll(live.Body); err != nil || !strings.HasSuffix(string(text), "event: ended\n\n") {
			t.Fatalf("%s: the live connection ends with %q, %v", name, text, err)
		}
		for _, ended := range streams {
			<-ended
		}
	}
}

func TestDisplaySettingsAreChecked(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	for _, bad := range [][2]string{
		{"", "situation"}, {"devices", "situation"}, {"/", " , "}, {"/", "admin"}, {"/", "/"}, {"/", "alerts 1s"}, {"/", "alerts soon"},
		{"/", "alerts?%zz"}, {"/", strings.Repeat("alerts,", 51)}, {"/devices", "/dashboards/plant"},
	} {
		if _, err := n.execute(n.admin(), displayRequest(lobby, bad[0], textArgument("playlist", bad[1]))); model.KindOf(err) != model.KindInvalid {
			t.Errorf("paths and playlist %q: %v", bad, err)
		}
	}
	n.must(displayRequest(lobby, "/dashboards", textArgument("playlist", "alerts?severity=critical 1m\n/dashboards/plant")))
	got := n.expectStatus("the display", http.StatusOK, n.issue(n.admin(), lobby), "/console/display")
	if want := `[{"view":"alerts","params":{"severity":"critical"},"seconds":60},{"view":"dashboards","params":{"path":"/dashboards/plant"},"seconds":30}]`; !strings.Contains(got, want) {
		t.Errorf("the playlist is %s", got)
	}
	n.expectStatus("a user", http.StatusUnauthorized, n.token, "/console/display")
}

// TestDisplayChangesNothing gives a display everything that an administrator can, and tries every
// method, route, setting, variable and function.
func TestDisplayChangesNothing(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startConsoleNode(t)
	n.simulator("/devices/sim")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/old0"), Kind: controller.KindFolder})
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/alerts/always"), Kind: access.KindAlert, Arguments: []model.Argument{
		textArgument("watch", "/devices/sim:state"), textArgument("when", "true"),
	}})
	waittest.Until(t, "an alert is open", func() bool { return len(n.alerts.Open()) > 0 })
	n.must(setRequest("/system", auth.SettingAPIRate, model.Int64(0)))
	n.must(displayRequest(lobby, "/"))
	token := n.issue(n.admin(), lobby)

	// What needs only view by its declaration is listed here if it is a read, and must be refused otherwise.
	reads := strings.Fields(`Get Describe Watch Who History GetAlert ReadSpreadsheet /api/v1/spreadsheets /console/live/{id}`)
	ways := maps.Clone(api.Methods)
	maps.Copy(ways, api.Routes)
	maps.Copy(ways, rest.Routes)
	for _, m := range n.modules {
		for _, route := range m.Routes {
			ways[route.Pattern] = route.Requirement
		}
		for _, service := range m.Services {
			maps.Copy(ways, service.Methods)
		}
	}
	own := setRequest("/devices/sim", "step", model.Float64(2))
	own.Until = model.TimeOf(time.Now().Add(time.Hour))
	kept := n.must(own).Kept
	id := hex.EncodeToString(kept[:])
	urls := strings.NewReplacer("/requests/{id}", "/requests/"+id, "DELETE /api/v1/session", "DELETE /api/v1/session?all=true")
	bodies := map[string]string{
		"CancelRequest": `{"id":"` + id + `"}`,
		"Logout":        `{"all":true}`, "ActOnAlert": `{"id":"` + n.alerts.Open()[0].ID + `","action":"acknowledge"}`,
		"OpenIncident": `{"title":"x"}`, "ActOnIncident": `{"id":"` + n.incidentOfFirstAlert() + `","action":"acknowledge"}`,
		"ChangePassword":               `{"current":"` + n.password + `","password":"correct horse"}`,
		"PUT /api/v1/session/password": `{"current":"` + n.password + `","password":"correct horse"}`,
		"BeginTotp":                    `{"password":"` + n.password + `"}`,
	}
	before := n.store.AuditHead().Seq
	for way, requirement := range ways {
		verb, path, isRoute := strings.Cut(way, " ")
		name := way[strings.LastIndexByte(way, '/')+1:]
		isRead := verb == "GET" || slices.Contains(reads, name) || slices.Contains(reads, path) || requirement.Who == access.Filtered
		if requirement.Who == access.Public || isRead && requirement.Right <= model.RightView {
			continue
		}
		var got string
		if isRoute {
			got = n.callRoute(urls.Replace(way), token, strings.ReplaceAll(cmp.Or(bodies[way], routeAsks[way].body), "%d", "0"), 0)
		} else {
			got = n.callMethod(way, token, strings.ReplaceAll(cmp.Or(bodies[name], methodAsks[name].body, "{}"), "%d", "0"))
		}
		if got != denied {
			t.Errorf("%s: %s", way, got)
		}
	}
	n.expectStatus("the issuer's session", http.StatusOK, n.token, "/api/v1/session")

	rows := slices.DeleteFunc(n.audited(before), func(row string) bool { return strings.HasPrefix(row, lobby+" ") })
	if len(rows) > 0 || len(n.audited(before)) == 0 {
		t.Errorf("the audit log must name the display, and only it: %q", rows)
	}

	caller, _ := n.auth.Displays(sha256.Sum256([]byte(token)), "127.0.0.1:1")
	for kind, k := range n.kinds {
		c := tree.Context{Path: placeOf(kind), Schema: k.Schema}
		for what, e := range entriesOf(k.Schema) {
			_, name, _ := strings.Cut(what, " ")
			i := k.Schema.FunctionIndex(name)
			reads := strings.HasPrefix(what, "function ") && e.Right == model.RightView && k.Schema.Functions[i].Idempotent
			if !reads && n.router.May(caller.Principal, controller.OpCall, &c, name, &e) == nil {
				t.Errorf("a display may use %s of the kind %s", what, kind)
			}
		}
	}
	// A queued request would be stored, and resent with the issuer's rights.
	queued := callRequest("/rules", "rules")
	queued.Until = model.TimeOf(time.Now().Add(time.Hour))
	if _, err := n.router.Execute(auth.WithCaller(t.Context(), caller), caller.Principal, queued); model.KindOf(err) != model.KindDenied {
		t.Errorf("queueing a request: %v", err)
	}
}

package server

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/links"
)

// expectREST requires a status, and parts of the body.
func (r *running) expectREST(token, method, target, body string, status int, parts ...string) {
	r.t.Helper()
	answer := r.rest(token, method, target, body)
	for _, part := range append(parts, "") {
		if answer.status != status || !strings.Contains(string(answer.raw), part) {
			r.t.Fatalf("%s %s %s: %d %s, want %d with %s", method, target, body, answer.status, answer.raw, status, part)
		}
	}
}

func TestCatalogOverREST(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.simulator("/devices/a")
	n.simulator("/devices/b")
	n.expectREST(n.token, http.MethodGet, "/find?kind=device&limit=1", "", 200, `"path":"/devices/a"`, `"next":"/devices/a"`, `"total":2`)
	n.expectREST(n.token, http.MethodGet, "/find?text=nowhere", "", 200, `{"children":[],"total":0}`)
	n.expectREST(n.token, http.MethodGet, "/kinds", "", 200, `"device":true,"folder":"/devices"`)

	n.expectREST(n.token, http.MethodPatch, "/settings/devices", `{"position":{"latitude":0,"longitude":-3.5}}`, 200)
	const inherited = `"position":{"latitude":0,"longitude":-3.5,"from":"/devices"}`
	n.expectREST(n.token, http.MethodGet, "/contexts/devices/a", "", 200, inherited)
	n.expectREST(n.token, http.MethodGet, "/children/devices", "", 200, inherited)
	n.expectREST(n.token, http.MethodPatch, "/settings/devices", `{"position":{"latitude":1}}`, 400, "only one coordinate")
	n.expectREST(n.token, http.MethodPatch, "/settings/devices", `{"position":{}}`, 200)
	n.expectREST(n.token, http.MethodGet, "/find?positioned=true", "", 200, `"total":0`)

	// A move that is sent again is answered again, although nothing is at the old path.
	const move, key = `{"path":"/devices/a","to":"/devices/hall/c"}`, "Idempotency-Key: 0a000000000000000000000000000001"
	first, second := n.rest(n.token, http.MethodPost, "/moves", move, key), n.rest(n.token, http.MethodPost, "/moves", move, key)
	if first.status != http.StatusOK || string(first.raw) != string(second.raw) {
		t.Errorf("a move is answered %d %s, and again %s", first.status, first.raw, second.raw)
	}
	n.expectREST(n.token, http.MethodPost, "/moves", `{"path":"/devices/b","to":"/devices/hall"}`, 409, "in use")
}

func TestSpreadsheets(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	file := func(text string, fields ...string) string {
		return fmt.Sprintf(`{%s"name":"pumps.csv","content":%q}`, strings.Join(fields, ""), base64.StdEncoding.EncodeToString([]byte(text)))
	}
	n.expectREST(n.token, http.MethodPost, "/spreadsheets", file("\xef\xbb\xbfname;address\r\n\r\n\"a;1\";10.0.0.5\r\n"), 200,
		`{"columns":["name","address"],"rows":[{"line":3,"cells":["a;1","10.0.0.5"]}],"header_line":1}`)
	n.expectREST(n.token, http.MethodPost, "/spreadsheets", file("name,address\na,1\nb,2,3\n"), 400, "pumps.csv", "line 3 has 3 columns")
	n.expectREST(n.token, http.MethodPost, "/spreadsheets", file("name,address\n"+strings.Repeat("a,1\n", 10_001)), 400, "more than 10000 rows")
	n.expectREST(n.token, http.MethodPost, "/spreadsheets", file("PK\x03\x04broken"), 400, "cannot be read")

	n.expectREST(n.token, http.MethodPost, "/spreadsheets", file("Pumps\nname,address\na,1\nb,2,3\nc,4\n", `"lenient":true,`), 200,
		`{"line":4,"cells":["b","2","3"],"misfit":true}`, `"header_line":2,"left_out":[{"line":1,"cells":["Pumps"]}]`)
	const western = "name,address\nS\xfcd,1\n"
	n.expectREST(n.token, http.MethodPost, "/spreadsheets", file(western), 400, "line 2", `"name":"encoding"`)
	n.expectREST(n.token, http.MethodPost, "/spreadsheets", file(western, `"encoding":"windows-1252",`), 200, "Süd")

	workbook, err := os.ReadFile("../console/tests/testdata/two-sheets.xlsx")
	if err != nil {
		t.Fatal(err)
	}
	n.expectREST(n.token, http.MethodPost, "/spreadsheets", file(string(workbook)), 400, `"name":"sheet"`)
	n.expectREST(n.token, http.MethodPost, "/spreadsheets", file(string(workbook), `"lenient":true,`), 200, `"rows":[],"sheets":["North","South"]`)
	n.expectREST(n.token, http.MethodPost, "/spreadsheets", file(string(workbook), `"sheet":"South",`), 200, "south-1")
}

func TestMistypedAddressIsRefusedForEveryKind(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	for kind, setting := range map[string]string{
		"ping": `"host":"127.0.0.300"`, "snmp": `"address":"127.0.0.300"`, "modbus": `"address":"127.0.0.300:502"`, "dns": `"server":"127.0.0.300"`,
		"http": `"url":"http://127.0.0.300/"`, "mqtt": `"url":"mqtt://127.0.0.300"`, "prometheus": `"url":"http://127.0.0.300:9100/metrics"`,
	} {
		body := fmt.Sprintf(`{"path":"/devices/d","kind":%q,"texts":{"enabled":"false",%s}}`, kind, setting)
		n.expectREST(n.token, http.MethodPost, "/contexts", body, 400, "cannot end in a number")
	}
}

func TestOwnPassword(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.user("bob", rule("/devices/**", model.RightView))
	this, other := n.login("bob", "correct horse"), n.login("bob", "correct horse")
	const route, change = "/session/password", `{"current":"correct horse","password":"battery staple"}`
	n.expectREST(this, http.MethodPut, route, `{"current":"correct horse","password":""}`, 400)
	n.expectREST(this, http.MethodPut, route, change, 200, `"ended":1`)
	n.expectREST(this, http.MethodGet, "/session", "", 200)
	n.expectREST(other, http.MethodGet, "/session", "", 401)
	n.login("bob", "battery staple")

	for range 5 {
		n.expectREST(this, http.MethodPut, route, change, 403, "the current password is wrong")
	}
	n.expectREST(this, http.MethodPut, route, `{"current":"battery staple","password":"another one 123"}`, 429)

	made := n.must(router.Request{
		Op: controller.OpCall, Path: model.MustPath("/users/bob"), Name: auth.FunctionCreateToken, Arguments: []model.Argument{textArgument("name", "x")},
	})
	n.expectREST(made.Results[0].Value.Text(), http.MethodPut, route, change, 403, "API token")
}

// TestMovedDevicesRun also moves a device away and straight back, which leaves its
// spec unchanged.
func TestMovedDevicesRun(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	ctx := auth.WithCaller(t.Context(), auth.Caller{Principal: administrator})
	_, err := n.execute(router.Request{
		Op: controller.OpCreate, Path: model.MustPath("/devices/a"), Kind: "simulator",
		Arguments: []model.Argument{{Name: "poll_interval", Value: model.Duration(100 * time.Millisecond)}, {Name: "points", Value: model.Int64(2)}},
	})
	if err != nil {
		t.Fatal(err)
	}
	good := func(text string) bool { return strings.HasSuffix(text, " good") }
	n.waits("/devices/a:polls", good)
	for _, route := range [][]string{{"/devices/a", "/devices/b"}, {"/devices/b", "/devices/c", "/devices/b"}} {
		for i, to := range route[1:] {
			if _, err := n.catalog.Move(ctx, &apiv1.MoveRequest{Path: route[i], To: to}); err != nil {
				t.Fatal(err)
			}
		}
		n.waits("/devices/b:polls", good)
		before := n.read("/devices/b:polls")
		n.waits("/devices/b:polls", func(text string) bool { return good(text) && text != before })
	}
	n.waits("/devices/b/group-000:p000", good)
	_, err = n.catalog.Move(ctx, &apiv1.MoveRequest{Path: "/devices/b/group-000", To: "/devices/part"})
	if model.KindOf(err) != model.KindUnsupported {
		t.Errorf("moving a part of a device: %v", err)
	}
}

func TestJoinWithSecrets(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	secrets := model.Argument{Name: links.SettingSecrets, Value: model.Bool(true)}
	invite := []model.Argument{textArgument("name", "site"), textArgument("role", "consumer"), textArgument("mount", "/site")}
	_, err := hq.execute(router.Request{Op: controller.OpCall, Path: controller.LinksPath, Name: "invite", Arguments: append(invite, secrets)})
	if model.KindOf(err) != model.KindInvalid {
		t.Errorf("a consumer that grants secrets: %v", err)
	}
	token := hq.call("/links", "invite", invite...)["token"].Text()
	site.call("/links", "join", textArgument("token", token), secrets)
	site.waits("/exports/hq:secrets", is("true good"))
}

func TestFindByStatus(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.simulator("/devices/fine")
	n.expectREST(n.token, http.MethodPost, "/contexts", `{"path":"/devices/dead","kind":"simulator","texts":{"fail_ratio":"1","poll_interval":"100ms"}}`, 201)
	const down = "/find?kind=device&status=critical,down"
	waittest.Until(t, "the device is down", func() bool {
		return strings.Contains(string(n.rest(n.token, http.MethodGet, down, "").raw), "/devices/dead")
	})
	n.expectREST(n.token, http.MethodGet, down, "", 200, `"status":"down"`, `"total":1`)
}

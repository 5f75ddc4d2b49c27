package server

import (
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
)

// pigeon is a made-up kind, of which the product knows only what is declared here.
func pigeon() controller.Declaration {
	return controller.Declaration{Kind: controller.Kind{Folder: model.MustPath("/pigeons")}, Schema: model.Schema{
		Kind: "pigeon", Description: "Flies values to a loft.",
		Traits: model.Traits{
			Status: model.ByServiceState, Sends: model.SendsData, Stops: "it no longer flies",
			Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed, Quoting: []string{"detail"},
		},
		Settings: []model.Setting{
			model.TextOption("carries", model.HoldsPathList, "What it takes along."),
			model.TextOption("loft", model.HoldsAddress, "Where it flies to."),
			{Name: "ring", Type: model.TypeString, Secret: true, Right: model.RightConfigure, Description: "Proves whose it is."},
			model.Option("sealed", model.Safeguard, model.Bool(true), "Whether its messages are encrypted."),
			model.Option("remembers", model.Retention, model.Duration(time.Hour), "How long it keeps copies."),
			model.Option("colour", model.Plain, model.String("grey"), "How it looks."),
		},
		Variables: []model.Variable{{Name: "state", Type: model.TypeString}, {Name: "detail", Type: model.TypeString}, {Name: "flights", Type: model.TypeInt64}},
	}}
}

const ada = "/pigeons/ada"

// startLoft starts a node that knows the kind pigeon, with one that fails.
func startLoft(t *testing.T, name string) *running {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "node")
	made, err := Init(t.Context(), dir, name, nil)
	if err != nil {
		t.Fatal(err)
	}
	r := runNodeWith(t, dir, made.Password, func(cfg *config.Config) { cfg.Name = name }, func(n *Node) {
		if err := n.kinds.Declare([]controller.Declaration{pigeon()}); err != nil {
			t.Fatal(err)
		}
	})
	r.ok(r.token, "set /system:api_rate", "0")
	r.ok(r.token, "create /devices/pump simulator")
	r.ok(r.token, "create "+ada+" pigeon", "carries=/devices/pump", "loft=https://loft.example/"+topicWord, "ring="+secretWord)

	c, _ := r.tree.Lookup(model.MustPath(ada))
	env := r.env()
	env.PublishText(&c, "state", "failing")
	env.PublishText(&c, "detail", topicWord+" is closed")
	return r
}

// expectLifted undoes the last change of a context, which must warn of something.
func (r *running) expectLifted(path, warning string) {
	r.t.Helper()
	if answer := r.undoes(r.token, r.changesAt(r.token, "path="+path).Changes[0].ID, false); !strings.Contains(answer, warning) {
		r.t.Errorf("the undo at %s does not say %q: %s", path, warning, answer)
	}
}

func TestNewKindIsTreatedByItsTraits(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	r := startLoft(t, "berlin")

	r.expectREST(r.token, http.MethodGet, "/children/pigeons", "", http.StatusOK, `"status":"warning"`)
	r.expectREST(r.token, http.MethodGet, "/kinds", "", http.StatusOK, `"sends":"data","stops":"it no longer flies","tenants":false`)

	r.must(displayRequest(lobby, "/"))
	display := r.issue(r.admin(), lobby)
	r.expectREST(display, http.MethodGet, "/contexts"+ada, "", http.StatusOK, "failing", "colour", "flights")
	for _, read := range []string{"/contexts" + ada, "/values" + ada + ":loft", "/values" + ada + ":detail", "/search?path=/pigeons", "/status"} {
		if got := r.bodyOf(display, "/api/v1"+read); strings.Contains(got, topicWord) || leaks(got) {
			t.Errorf("the display reads an address or a secret in %s: %s", read, got)
		}
	}

	r.ok(r.token, "create "+ada+"2 pigeon")
	r.expectLifted(ada+"2", "it no longer flies")
	for _, change := range [][3]string{{"sealed", "false", "true"}, {"remembers", "1m", "2h"}, {"ring", "", "new"}} {
		if change[1] == "" {
			r.rest(r.token, http.MethodPatch, "/settings"+ada, `{"settings": {"ring": null}}`)
		} else {
			r.ok(r.token, "set "+ada+":"+change[0], change[1])
		}
		r.ok(r.token, "set "+ada+":"+change[0], change[2])
		r.expectLifted(ada, map[string]string{
			"sealed": "sealed becomes false", "remembers": "so older data is deleted", "ring": "the secret ring is cleared",
		}[change[0]])
	}

	r.ok(r.token, "move /devices/pump /devices/well")
	r.until(ada+":carries", "/devices/well")

	r.ok(r.token, "create /tenants/acme tenant")
	if _, refusal := r.command(r.token, "create /tenants/acme/pigeons/ada pigeon"); !strings.Contains(refusal, "a tenant cannot have contexts of the kind pigeon") {
		t.Errorf("a tenant's pigeon: %q", refusal)
	}
}

// TestUnknownKindGetsTheSafeAnswers mounts the made-up kind at a node that does not know it.
func TestUnknownKindGetsTheSafeAnswers(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const site = "/sites/hamburg"
	loft, hq := startLoft(t, "hamburg"), startNode(t)
	linkUp(&linkedNode{Node: loft.Node, t: t}, &linkedNode{Node: hq.Node, t: t}, "hamburg", site, "configure")
	waittest.Until(t, "the administrator finds the address", func() bool { return strings.Contains(hq.textAt(site+ada+":detail"), topicWord) })
	waittest.Until(t, "its status is warning", func() bool {
		return strings.Contains(hq.bodyOf(hq.token, "/api/v1/children"+site+"/pigeons"), `"status":"warning"`)
	})

	hq.must(displayRequest(lobby, "/"))
	got := hq.bodyOf(hq.issue(hq.admin(), lobby), "/api/v1/contexts"+site+ada)
	if !strings.Contains(got, "failing") || strings.Contains(got, topicWord) || strings.Contains(got, "colour") {
		t.Errorf("the display must see the state alone: %s", got)
	}
}

func TestFailingServicesAreNotOK(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	r := startNode(t)
	r.ok(r.token, "create /sinks/db postgres-sink", "address=127.0.0.1:1", "tls=false", "username=banyan", "every=100ms")
	r.ok(r.token, "create /devices/pump simulator") // which is an event to send
	r.until("/sinks/db:state", "failing")
	r.expectREST(r.token, http.MethodGet, "/children/sinks", "", http.StatusOK, `"status":"warning"`)
	r.expectREST(r.token, http.MethodGet, "/status", "", http.StatusOK, `"path":"/sinks/db"`, `"state":"failing"`)
}

func TestUndoWarnsOfWhatItStops(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	r := startNode(t)
	r.ok(r.token, "set /events:keep_for", "2160h")
	r.expectLifted("/events", "keep_for becomes 720h0m0s, so older data is deleted")
	r.ok(r.token, "create /sinks/files parquet-sink", "directory="+t.TempDir())
	r.expectLifted("/sinks/files", "its records are no longer sent")

	r.ok(r.token, "create /reports/daily table", "variables=state", "retention=0s")
	r.ok(r.token, "set /reports/daily:retention", "24h")
	r.expectLifted("/reports/daily", "retention becomes 0s, so older data is deleted")

	r.ok(r.token, "create /history/short history-policy", "paths=/devices/**", "retention=1h")
	r.ok(r.token, "set /history/short:paths", "/devices/web")
	r.expectLifted("/history/short", "other data gets its retention")

	r.ok(r.token, "create /rules/noise processor", `when=name == "noise"`, "drop=true")
	r.ok(r.token, "set /rules/noise:enabled", "false")
	r.expectLifted("/rules/noise", "drop applies again")

	r.ok(r.token, "create /devices/pump plant", "type=pump")
	r.ok(r.token, "create /alerts/fast alert", "watch=/devices/pump:speed", "when=value > 1")
	r.ok(r.token, "remove /alerts/fast")
	r.ok(r.token, "move /devices/pump /devices/well")
	r.expectLifted("/alerts/fast", "watch names /devices/pump, which does not exist now")
}

func TestDurationsInSettingsTakeDays(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	r := startNode(t)
	r.ok(r.token, "create /channels/ops webhook", "url=http://127.0.0.1:1/", "rate_limit=10/1d")
	r.ok(r.token, "create /routes/all route", "channel=/channels/ops", "repeat=1d", "escalate=1d /channels/ops, 1w /channels/ops")
	r.until("/routes/all:state", "ok")
}

// TestListsInStoredTextsMatchTheTraits covers the lists of kinds that are part of stored settings or
// schemas, and so cannot be derived.
func TestListsInStoredTextsMatchTheTraits(t *testing.T) {
	t.Parallel()
	kinds := makeNode(t, "hq").kinds
	for definition, sends := range map[string]model.Sending{"channel-failing": model.SendsNotifications, "report-failing": model.SendsReports} {
		want := kinds.Where(func(t *model.Traits) bool { return t.Sends == sends })
		if got := slices.Sorted(slices.Values(builtin.Kinds[definition])); !slices.Equal(got, want) {
			t.Errorf("%s watches %v, but these kinds send %s: %v", definition, got, sends, want)
		}
	}

	folder := kinds.Declared("devices")
	testable := strings.Join(kinds.Where(func(t *model.Traits) bool { return t.Testable }), ", ")
	if got := folder.Functions[folder.FunctionIndex("test")].Parameters[0].Description; got != "One of "+testable+"." {
		t.Errorf("the function test says %q, but these kinds can be tested: %s", got, testable)
	}
	if admitted := kinds.Where(isolation.Admitted); slices.Contains(admitted, "exec") || !slices.Contains(admitted, "ping") {
		t.Errorf("tenants may create %v", admitted)
	}
}

package server

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/text/secrettext"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/store/backup"
)

// keyedURL has a key after it, and nothing listens there.
const keyedURL = "http://127.0.0.1:1/?api_key="

func TestGeneratedSecretsAreRecognized(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	key, err := backup.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	n.must(displayRequest(lobby, "/"))
	for _, secret := range []string{
		n.token, key.Reveal(), n.issue(n.admin(), lobby), n.ok(n.token, "call /users/admin:create_token", "name=t")["token"],
		n.ok(n.token, "call /links:invite", "name=a", "role=consumer", "mount=/a")["token"],
	} {
		if got := secrettext.Masked("use " + secret + " once"); got != "use "+secrettext.Mask+" once" {
			t.Errorf("%.8s... is shown as %q", secret, got)
		}
	}
}

func TestKeyInURLWorksAndNeedsConfigure(t *testing.T) {
	t.Parallel()
	var asked safeBuffer
	service := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, _ = fmt.Fprintln(&asked, r.URL) }))
	defer service.Close()
	n := startNode(t)
	n.ok(n.token, "create /devices/api http", "url="+service.URL+"/?api_key=Tulip123&page=1")
	n.untilText(asked.String, "api_key=Tulip123")

	for right, want := range map[model.Right]string{model.RightOperate: secrettext.Mask, model.RightConfigure: "Tulip123"} {
		(&linkedNode{Node: n.Node, t: t}).confinedUser(right.String(), rule("/devices/**", right))
		session := n.login(right.String(), "correct horse")
		for method, streams := range map[string]bool{"Describe": false, "Export": true} {
			_, body, _ := n.send(session, probe{http.MethodPost, "/banyan.api.v1.TreeService/" + method, `{"path":"/devices/api"}`, streams})
			if !strings.Contains(body, "api_key="+want) {
				t.Errorf("with %s, %s lacks %s: %.2000s", right, method, want, body)
			}
		}
	}
}

// TestNoWayOfWritingStoresAMask writes at the owner, and from the node above.
// Earlier releases recorded the whole URL in the event of a user's action.
func TestOldEventsGiveNoSecretToConditions(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.ok(n.token, "create /devices/api http", "url="+keyedURL+"first", "enabled=false")
	device, _ := n.Tree().Lookup(model.MustPath("/devices/api"))
	old := model.Event{Name: "act", Severity: model.SeverityInfo, Message: "of an earlier release", Fields: []model.Argument{
		textArgument("name", "url"), textArgument("what", keyedURL+"Tulip123"),
	}}
	if err := n.logs.All[model.LogEvent].Record(t.Context(), device.ID, []model.Event{old}, nil); err != nil {
		t.Fatal(err)
	}

	for where, want := range map[string]int{`fields.what.contains("Tulip")`: 0, `!fields.what.contains("Tulip")`: 1} {
		filter := &apiv1.EventFilter{Path: "/devices/api", Where: `message == "of an earlier release" && ` + where}
		found, err := n.eventsAPI(n.token).Search(t.Context(), &apiv1.SearchRequest{Filter: filter})
		if err != nil || len(found.GetEvents()) != want {
			t.Errorf("%s finds %d events, %v", where, len(found.GetEvents()), err)
		}
	}
}

func TestNoWayOfWritingStoresAMask(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := startNamed(t, "hq"), startNamed(t, "site")
	hq.ok(hq.token, "set /system:"+auth.SettingAPIRate, "0")
	linkUp(&linkedNode{Node: site.Node, t: t}, &linkedNode{Node: hq.Node, t: t}, "site", "/site", "configure")
	site.ok(site.token, "create /devices/api http", "url="+keyedURL+"first", "enabled=false")
	const masked = keyedURL + secrettext.Mask
	hq.until("/site/devices/api:url", masked)
	stored := func(after, key string) {
		t.Helper()
		if got := site.textAt("/devices/api:url"); got != keyedURL+key {
			t.Errorf("after %s, the URL is %s", after, got)
		}
	}

	for root, n := range map[string]*running{"": site, "/site": hq} {
		device, refusal := root+"/devices/api", "in place of a secret"
		n.ok(n.token, "set "+device+":url", masked)
		n.refuses(refusal, n.token, "set "+device+":url", keyedURL+"%7Emasked%7E")
		stored("a set", "first")
		(&linkedNode{Node: n.Node, t: t}).must(router.Request{Op: controller.OpApply, Edits: []router.Edit{
			{Op: controller.OpSet, Path: model.MustPath(device), Settings: []model.Argument{textArgument("url", masked), textArgument("body_contains", root+"a")}},
		}})
		stored("a batch", "first")

		n.refuses(refusal, n.token, "set "+device+":url", strings.Replace(masked, ":1/", ":2/", 1))
		n.refuses(refusal, n.token, "set "+device+":body", masked)
		n.refuses(refusal, n.token, "create "+device+"-copy http", "url="+masked)

		n.ok(n.token, "set "+device+":url", keyedURL+"second")
		stored("a new key", "second")
		if answer := n.undoes(n.token, n.changesAt(n.token, "path="+device).Changes[0].ID, false); strings.Contains(answer, "=first") {
			t.Errorf("the undo shows the key: %s", answer)
		}
		stored("an undo", "first")
	}

	site.ok(site.token, "set /system:accept_fleet", "true")
	file := func(key string) string {
		return "contexts: {/devices/api: {kind: http, settings: {enabled: false, url: '" + keyedURL + key + "'}}}"
	}
	hq.refuses("in place of a secret", hq.token, "create /fleet/a fleet-assignment", "sites=/site", "file="+file(secrettext.Mask))
	hq.ok(hq.token, "create /fleet/a fleet-assignment", "sites=/site", "file="+file("third"))
	site.until("/devices/api:url", keyedURL+"third")
	hq.until("/fleet/a:in_sync", "1")
	hq.ok(hq.token, "set /fleet/a:file", file("fourth"))
	site.until("/devices/api:url", keyedURL+"fourth")
	hq.until("/fleet/a:in_sync", "1")
	hq.ok(hq.token, "remove /fleet/a")

	handOver := func(more string) string {
		_, answer := hq.post("/banyan.api.v1.SiteService/HandOver", hq.token, `{"path":"/site/devices/api","to":"/devices/api",`+more+`}`)
		return string(answer)
	}
	if answer := handOver(`"dryRun":true`); !strings.Contains(answer, `"url"]`) {
		t.Errorf("the dry run does not ask for the URL: %s", answer)
	}
	if answer := handOver(`"noSecrets":true`); !strings.Contains(answer, "url has a secret") {
		t.Errorf("without the URL: %s", answer)
	}
	if answer := handOver(`"secrets":{"url":"` + keyedURL + `fifth"}`); hq.textAt("/devices/api:url") != keyedURL+"fifth" {
		t.Errorf("with the URL: %s", answer)
	}
}

func TestTargetsWithSecretsGetLabelsWithout(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.ok(n.token, "create /devices/probes prometheus-targets",
		"static_configs=[{targets: ['https://h/?token=Tulip1', 'https://h/?token=Tulip2']}]",
		"relabel_configs=[{source_labels: [__address__], target_label: __param_target}, {source_labels: [__address__], target_label: instance},"+
			" {target_label: __address__, replacement: '127.0.0.1:1'}]")
	n.until("/devices/probes:targets", "2")
	for _, c := range controller.DirectlyBelow(n.Tree(), model.MustPath("/devices/probes")) {
		url := c.SettingNamed("url")
		shown := fmt.Sprint(c.Path, c.Label, c.SettingNamed("instance"), router.Masked(&c, "url", url))
		if strings.Contains(strings.ToLower(shown), "tulip") || !strings.Contains(url.Text(), "Tulip") {
			t.Errorf("%s is shown as %s", url, shown)
		}
	}
}

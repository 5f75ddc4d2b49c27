package server

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// hasTargets compares the devices of a list, each as "NAME URL JOB LABELS".
func (r *running) hasTargets(list string, want ...string) {
	r.t.Helper()
	var got []string
	for _, c := range controller.DirectlyBelow(r.tree, model.MustPath(list)) {
		got = append(got, strings.TrimSpace(fmt.Sprint(c.Path.Base(), " ", c.SettingNamed("url").Text(), " ", c.SettingNamed("job").Text(), " ", c.SettingNamed("labels").Text())))
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		r.t.Fatalf("%s has %q, want %q", list, got, want)
	}
}

// serveTargets starts an HTTP service discovery that answers with a text.
func serveTargets(t *testing.T, text string) (url string, set func(string)) {
	var body atomic.Pointer[string]
	body.Store(&text)
	source := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, *body.Load()) }))
	t.Cleanup(source.Close)
	return source.URL, func(text string) { body.Store(&text) }
}

func TestTargetsFollowFilesAndStayWhenTheyBreak(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, dir := startNode(t), t.TempDir()
	port, _, _ := trap(t, func(net.Conn) {})
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(strings.ReplaceAll(text, "HOST", "127.0.0.1:"+port)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const list, refresh = "/devices/nodes", "call /devices/nodes:refresh"
	at := " http://127.0.0.1:" + port
	write("a.json", `[{"targets": ["HOST"], "labels": {"instance": "a", "rack": "1"}}]`)
	write("b.yml", "- {targets: [HOST], labels: {instance: b, job: probe, __metrics_path__: /probe, __param_module: icmp}}")
	n.ok(n.token, "create "+list+" prometheus-targets", "files="+dir+"/*.json,"+dir+"/*.yml", "refresh_interval=1h", "profile=node-exporter")
	n.until(list+":state", "ok")
	n.hasTargets(list, "a"+at+`/metrics nodes {"rack":"1"}`, "b"+at+"/probe?module=icmp probe")
	first, _ := n.tree.Lookup(model.MustPath(list + "/a"))
	if limit := first.SettingNamed("max_series").Int64(); limit != 20_000 {
		t.Errorf("a target keeps %d series", limit)
	}
	n.refuses("creates the contexts below it by itself", n.token, "create "+list+"/mine prometheus", "url="+at[1:])
	n.ok(n.token, "set "+list+"/a:enabled", "false")

	write("a.json", `[{"targets": ["HOST"], "labels": {"instance": "a", "rack": "2"}}]`)
	write("b.yml", "[]")
	n.ok(n.token, refresh)
	stays := "a" + at + `/metrics nodes {"rack":"2"}`
	n.hasTargets(list, stays)

	write("a.json", "[\n{\"targets\": [")
	write("b.yml", "- targets: [HOST]")
	n.refuses("a.json:2: this is not JSON", n.token, refresh)
	if err := errors.Join(os.Remove(filepath.Join(dir, "a.json")), n.stop()); err != nil {
		t.Fatal(err)
	}
	n = runNode(t, n.dir, n.password)
	n.until(list+":state", "failing")
	n.refuses("no file matches", n.token, refresh)
	n.hasTargets(list, "127.0.0.1-"+port+at+"/metrics nodes", stays)
	if now, _ := n.tree.Lookup(first.Path); now.ID != first.ID || now.SettingNamed("enabled").Bool() {
		t.Error("the device was made anew, or lost a setting of its own")
	}

	bob := n.user("bob", rule("/devices/**", model.RightConfigure))
	if _, err := n.execute(bob, setRequest(list, "files", model.String(dir+"/b.yml"))); err == nil {
		t.Error("configure is enough to choose files")
	}
	n.must(router.Request{Op: controller.OpRemove, Path: model.MustPath(list)})
	n.hasTargets(list)
}

func TestTargetsOfSeveralSourcesAreRelabeled(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	port, _, _ := trap(t, func(net.Conn) {})
	first, setFirst := serveTargets(t, `[{"targets": ["b"], "labels": {"k8s.zone": "x"}}, {"targets": ["c"]}]`)
	second, setSecond := serveTargets(t, `[{"targets": ["d"]}]`)
	const list, refresh = "/devices/probes", "call /devices/probes:refresh"
	const create = "create " + list + " prometheus-targets"
	probe := func(name string) string {
		return name + " http://127.0.0.1:" + port + "/metrics?module=icmp&module=tcp&target=" + name + " probes"
	}

	n.refuses("unknown relabel action", n.token, create, "url="+first, "relabel_configs=- action: none")
	n.refuses("did you mean targets", n.token, create, "static_configs=- target: a")
	n.ok(n.token, create, "url="+first+"\n"+second, "static_configs=- targets: [a, test]", "params=module: [icmp, tcp]", "refresh_interval=1h", `relabel_configs=
- {source_labels: [__address__], regex: test, action: drop}
- {source_labels: [__address__], target_label: __param_target}
- {source_labels: [__address__], target_label: instance}
- {target_label: __address__, replacement: "127.0.0.1:`+port+`"}`)
	n.ok(n.token, refresh)
	b := probe("b") + ` {"k8s_zone":"x"}`
	n.hasTargets(list, probe("a"), b, probe("c"), probe("d"))
	n.until(list+":dropped", "1")

	// An invalid target keeps its device, and the others come and go.
	setFirst(`[{"targets": ["b"], "labels": {"__scheme__": "ftp"}}, {"targets": ["e"]}]`)
	n.refuses("__scheme__ is http or https", n.token, refresh)
	n.hasTargets(list, probe("a"), b, probe("d"), probe("e"))

	// While a source fails, targets only come.
	setFirst(`[{"targets": ["f"]}]`)
	setSecond("broken")
	n.refuses("URL 2: reply:1: this is not JSON", n.token, refresh)
	n.hasTargets(list, probe("a"), b, probe("d"), probe("e"), probe("f"))
	setSecond("[]")
	n.ok(n.token, refresh)
	n.hasTargets(list, probe("a"), probe("f"))
}

func TestTargetsGetOnlyTheCredentialsMeantForThem(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	var seen sync.Map // Authorization headers by host
	exporter := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		host, _, _ := strings.Cut(r.Host, ":")
		seen.Store(host, r.Header.Get("Authorization"))
	}))
	t.Cleanup(exporter.Close)
	_, port, _ := strings.Cut(exporter.Listener.Addr().String(), ":")
	listing := func(host string) string {
		return `[{"targets": ["` + host + ":" + port + `"], "labels": {"instance": "a"}}]`
	}
	const list, refresh = "/devices/apps", "call /devices/apps:refresh"
	gets := func(host, want string) {
		t.Helper()
		n.ok(n.token, "call "+list+"/a:poll_now")
		if got, _ := seen.Load(host); got != want {
			t.Fatalf("%s gets %q, want %q", host, got, want)
		}
	}
	source, set := serveTargets(t, listing("127.0.0.1"))
	settings := []string{"url=" + source, "token=canary", "source_token=other", "refresh_interval=1h", "poll_interval=1h"}
	n.refuses("which hosts may get the credentials", n.token, "create "+list+" prometheus-targets", settings...)
	n.ok(n.token, "create "+list+" prometheus-targets", append(settings, "credentials_for=127.0.0.0/8")...)
	n.ok(n.token, refresh)
	gets("127.0.0.1", "Bearer canary")

	set(listing("localhost"))
	n.refuses("scraped without credentials", n.token, refresh)
	gets("localhost", "")
	set(listing("127.0.0.1"))
	n.ok(n.token, "set "+list+":token", "renewed")
	n.ok(n.token, refresh)
	gets("127.0.0.1", "Bearer renewed")

	seen.Clear()
	n.ok(n.token, "set "+list+":relabel_configs", "- {target_label: __address__, replacement: 'localhost:"+port+"'}")
	n.refuses("scraped without credentials", n.token, refresh)
	gets("localhost", "")
	n.ok(n.token, "set "+list+":relabel_configs", "- action: keep")
	n.ok(n.token, refresh)
	gets("127.0.0.1", "Bearer renewed")

	bob := n.user("bob", rule("/devices/**", model.RightConfigure))
	for name, value := range map[string]string{
		"credentials_for": "*", "url": exporter.URL, "server_name": "other",
		"static_configs": "[]", "params": "a: b", "relabel_configs": "[]",
	} {
		if _, err := n.execute(bob, setRequest(list, name, model.String(value))); model.KindOf(err) != model.KindDenied {
			t.Errorf("%s: %v", name, err)
		}
	}
	set("broken")
	n.ok(n.token, "set "+list+":credentials_for", "*.example.com")
	n.refuses("reply:1: this is not JSON", n.token, refresh)
	gets("127.0.0.1", "")
}

func TestTargetsObeyATenantsLimits(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, false)
	port, _, _ := trap(t, func(net.Conn) {})
	source, _ := serveTargets(t, strings.ReplaceAll(`[{"targets": ["HOST"], "labels": {"instance": "a"}}, {"targets": ["HOST"], "labels": {"instance": "b"}}]`, "HOST", "127.0.0.1:"+port))
	only := "a http://127.0.0.1:" + port + "/metrics nodes"
	acme := c.addTenant("acme", "max_devices=1", "allow="+strings.TrimPrefix(source, "http://"))
	list := acme.home + "/devices/nodes"
	c.refuses("403", acme.token, "create "+list+" prometheus-targets", "files="+t.TempDir()+"/a.json")
	c.ok(acme.token, "create "+list+" prometheus-targets", "url="+source)
	c.refuses("quota of devices", acme.token, "call "+list+":refresh")
	c.hasTargets(list, only)
	c.untilError(list+"/a", notAllowed)

	// The allow-list applies to the address after relabeling.
	c.ok(acme.token, "remove "+list)
	c.ok(acme.token, "create "+list+" prometheus-targets", "static_configs=- {targets: ['"+strings.TrimPrefix(source, "http://")+"'], labels: {instance: a}}",
		"relabel_configs=- {target_label: __address__, replacement: '127.0.0.1:"+port+"'}")
	c.ok(acme.token, "call "+list+":refresh")
	c.untilError(list+"/a", notAllowed)
}

func TestTargetsObeyTheirAuthorsRights(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	port, _, _ := trap(t, func(net.Conn) {})
	source, _ := serveTargets(t, strings.ReplaceAll(`[{"targets": ["HOST"], "labels": {"instance": "a"}}, {"targets": ["HOST"], "labels": {"instance": "b"}}]`, "HOST", "127.0.0.1:"+port))
	bob := n.user("bob", rule("/devices/nodes/b", model.RightView), rule("/devices/**", model.RightConfigure))
	create := router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/nodes"), Kind: "prometheus-targets", Arguments: []model.Argument{textArgument("url", source)}}
	if _, err := n.execute(bob, create); err != nil {
		t.Fatal(err)
	}
	n.refuses("denied", n.token, "call /devices/nodes:refresh")
	n.hasTargets("/devices/nodes", "a http://127.0.0.1:"+port+"/metrics nodes")
	n.ok(n.token, "remove /users/bob")
	n.refuses("denied", n.token, "call /devices/nodes:refresh")
	n.ok(n.token, "call /system:stop_authored", "user=bob")
	n.refuses("its author", n.token, "call /devices/nodes:refresh")
}

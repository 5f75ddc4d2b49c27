package server

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/collection/devicehub"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/store"
)

const fullLinuxHost = `node_exporter_build_info{version="1.8.0"} 1
node_uname_info{nodename="Web1"} 1
node_filesystem_device_error{fstype="ext4",mountpoint="/"} 0
node_filesystem_size_bytes{fstype="ext4",mountpoint="/"} 1e11
node_filesystem_free_bytes{fstype="ext4",mountpoint="/"} 1e8
node_filesystem_avail_bytes{fstype="ext4",mountpoint="/"} 1e8
`

// TestDevicesAreProposed: the node tries only the given address, and only for a user who could create the device.
func TestDevicesAreProposed(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNodeWith(t, "berlin", nil)
	var requests atomic.Int64
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		switch r.URL.Path {
		case "/metrics":
			_, _ = io.WriteString(w, fullLinuxHost)
		case "/broken":
			w.WriteHeader(http.StatusServiceUnavailable)
		case "/away":
			http.Redirect(w, r, r.URL.RawQuery, http.StatusFound)
		}
	})
	site, secure := httptest.NewServer(handler), httptest.NewTLSServer(handler)
	defer site.Close()
	defer secure.Close()
	elsewhere := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("another address was tried") }))
	defer elsewhere.Close()

	create := func(path, kind string, settings ...model.Argument) {
		if _, err := n.execute(router.Request{Op: controller.OpCreate, Path: model.MustPath(path), Kind: kind, Arguments: settings}); err != nil {
			t.Fatal(err)
		}
	}
	for name, rules := range map[string][]access.Rule{
		"builder": {rule("/devices/hidden", model.RightNone), rule("/devices/**", model.RightConfigure)},
		"scanner": {rule("/devices", model.RightConfigure)},
	} {
		create("/users/"+name, controller.KindUser, textArgument(auth.SettingPassword, "correct horse"), model.Argument{Name: auth.SettingRules, Value: auth.RulesValue(rules)})
	}
	disabled := model.Argument{Name: "enabled", Value: model.Bool(false)}
	create("/devices/hidden", "prometheus", textArgument("url", site.URL+"/metrics"), disabled)
	create("/devices/web1", "prometheus", textArgument("url", site.URL+"/metrics"), disabled)

	propose := func(user, address, hint string) (model.Value, error) {
		hints := &model.Table{Columns: []model.Column{{Name: "name", Type: model.TypeString}, {Name: "value", Type: model.TypeString}}}
		if name, value, given := strings.Cut(hint, "="); given {
			hints.Rows = [][]model.Value{{model.String(name), model.String(value)}}
		}
		response, err := n.Router().Execute(t.Context(), access.Principal{Chain: access.Chain{Person: access.Person{Name: user}}}, router.Request{
			Op: controller.OpCall, Path: controller.DevicesPath, Name: devicehub.FunctionPropose,
			Arguments: []model.Argument{textArgument("address", address), {Name: "hints", Value: model.TableValue(hints)}},
		})
		return devices.Argument(response.Results, "found"), err
	}

	for _, c := range []struct {
		user, address, hint string
		want                model.ErrorKind
	}{
		{"scanner", site.URL, "", model.KindNotFound},
		{"builder", site.URL, "method=DELETE", model.KindUnsupported},
		{"builder", site.URL, "url=" + elsewhere.URL, model.KindInvalid},
		{"builder", site.URL, "community=x", model.KindInvalid},
		{"builder", site.Listener.Addr().String(), "token=x", model.KindInvalid},
	} {
		if _, err := propose(c.user, c.address, c.hint); model.KindOf(err) != c.want || requests.Load() > 0 {
			t.Errorf("%+v: %d requests, %v", c, requests.Load(), err)
		}
	}

	for address, want := range map[string]map[string]string{
		site.URL:                            {"kind": "prometheus", "profile": "node-exporter", "checks": "filesystem", "label": "Web1", "name": "web1-2", "device": "/devices/web1"},
		site.URL + "/empty":                 {"kind": "http", "settings": `{"url":"` + site.URL + `/empty"}`},
		site.URL + "/broken":                {"kind": "http", "problem": "503"},
		site.URL + "/away?" + elsewhere.URL: {"kind": "http", "description": "It redirects"},
		secure.URL:                          {"kind": "http", "checks": "certificate", "problem": "untrusted CA"},
	} {
		found, err := propose("builder", address, "")
		if err != nil || len(found.Table().Rows) == 0 {
			t.Fatalf("nothing was found at %s: %v", address, err)
		}
		for column, text := range want {
			if got := cells(found.Table(), column)[0]; !strings.Contains(got, text) {
				t.Errorf("%s: %s is %q, want %q", address, column, got, text)
			}
		}
	}
}

// TestFirstFindingsOfACheckJoinTheSummary: a check that an upgrade brings is marked, and one that the node
// has had before is not.
func TestFirstFindingsOfACheckJoinTheSummary(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, fullLinuxHost) }))
	defer exporter.Close()

	for had, want := range map[string]string{`{}`: "summary", `{"prometheus.storage filesystem": "0001-01-01T00:00:00Z"}`: ""} {
		n := makeUpgradedNode(t, "site", "0.6.0", store.PutRecord{Space: "alerts-appeared", Key: "all", Value: []byte(had)})
		createFromText(t, n.Node, "/checks/at-once", "check-override", "check=filesystem", "delay=0s")
		createFromText(t, n.Node, "/devices/host", "prometheus", "url="+exporter.URL, "poll_interval=1s")
		a := n.alertOf("checks", "the disk is full", func(a *alerts.Alert) bool { return a.Labels["check"] == "filesystem" })
		if a.Labels[alerts.LabelAfterUpgrade] != want {
			t.Errorf("after %s, the labels are %v", had, a.Labels)
		}
	}
}

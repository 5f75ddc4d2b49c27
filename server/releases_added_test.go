package server

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"banyan/internal/needs"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
)

// TestFindingsOnAddedVariablesJoinTheSummary has a site that was just upgraded, below tiers that were not. The
// highest does not get its /system. A device that named the exporter's profile had its variables before, and one that names none did not.
func TestFindingsOnAddedVariablesJoinTheSummary(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, fullLinuxHost) }))
	defer exporter.Close()
	site, hq := makeUpgradedNode(t, "site", "0.4.0"), makeNode(t, "hq")
	linkUp(site, hq, "site", "/sites/site", "view")
	hq.waits("/sites/site/system:versions", func(got string) bool { return strings.HasSuffix(got, " good") })

	region, narrow := makeNode(t, "region"), makeNode(t, "narrow")
	linkUp(hq, region, "hq", "/sites/hq", "view")
	linkUp(region, narrow, "region", "/sites/region", "view")
	hq.set("/exports/region", "paths", model.String("/sites/site/devices/**"))
	const farSite = "/sites/region/sites/hq/sites/site"
	narrow.until("the upgrade is known without /system", func() bool {
		c, there := narrow.tree.Lookup(model.MustPath(farSite + "/devices"))
		return there && !narrow.has(farSite+"/system") && narrow.peers.Upgraded(&c).From != 0
	})

	devices := map[*linkedNode]string{site: "/devices", hq: "/sites/site/devices", narrow: farSite + "/devices"}
	for n, folder := range devices {
		createFromText(t, n.Node, "/tasks/clean", "task", "on_alert=/alerts/full", "script=pass")
		createFromText(t, n.Node, "/alerts/full", "alert", "watch="+folder+"/**:used_percent", "when=value > 90")
		createFromText(t, n.Node, "/alerts/queried", "alert", "query=used_percent > 90", "every=1s")
	}
	createFromText(t, site.Node, "/devices/plain", "prometheus", "url="+exporter.URL, "poll_interval=1s")
	createFromText(t, site.Node, "/devices/named", "prometheus", "url="+exporter.URL, "poll_interval=1s", "profile=node-exporter")

	for n, folder := range devices {
		for _, definition := range []string{"full", "queried"} {
			for name, want := range map[string]string{"plain": "summary", "named": ""} {
				device := model.MustPath(folder + "/" + name)
				a := n.alertOf(definition, "the disk of "+name+" is full", func(a *alerts.Alert) bool { return device.Contains(a.Path) })
				if got := a.Labels[alerts.LabelAfterUpgrade]; got != want {
					t.Errorf("%s of %s has the mark %q, want %q", definition, device, got, want)
				}
			}
		}

		runs := func() int { return len(n.call("/tasks/clean", "runs")["runs"].Table().Rows) }
		n.until("the older variable starts a run", func() bool { return runs() > 0 })
		time.Sleep(time.Second)
		if runs() != 1 {
			t.Errorf("the task for %s has %d runs", folder, runs())
		}
	}

	// An aggregate with an older input may be one that people rely on.
	createFromText(t, site.Node, "/alerts/worst", "alert", "query=max(used_percent) > 90", "every=1s")
	if a := site.alertOf("worst", "the aggregate is raised", func(*alerts.Alert) bool { return true }); a.Labels[alerts.LabelAfterUpgrade] != "" {
		t.Errorf("the aggregate has the labels %v", a.Labels)
	}
}

// TestFindingsOfAWiderPatternJoinTheSummary: only 0.5.0 did not find orders_lag_seconds by this pattern.
func TestFindingsOfAWiderPatternJoinTheSummary(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s := startOTLPSite(t)
	s.export(1, "service.name=shop", otlpScope("", otlpGauge("orders.lag", "s", 99, "")))
	for from, mark := range map[string]string{"0.4.0": "", "0.5.0": "summary"} {
		name := "hq" + strings.ReplaceAll(from, ".", "")
		hq := makeUpgradedNode(t, name, from)
		linkUp(&linkedNode{Node: s.Node, t: t}, hq, "berlin", "/sites/berlin", "view")
		for definition, c := range map[string]struct{ query, want string }{
			"pattern":  {lagPattern, mark},
			"plain":    {"orders_lag", ""},
			"standard": {`{__name__=~".+_lag_seconds"}`, ""},
		} {
			createFromText(t, hq.Node, "/alerts/"+definition, "alert", "query="+c.query+" > 50", "every=1s")
			a := hq.alertOf(definition, "the query raises an alert", func(a *alerts.Alert) bool { return a.Active })
			if got := a.Labels[alerts.LabelAfterUpgrade]; got != c.want {
				t.Errorf("from %s, %s has the mark %q, want %q", from, c.query, got, c.want)
			}
		}
	}
}

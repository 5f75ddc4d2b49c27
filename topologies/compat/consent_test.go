package compat

import (
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
)

// TestOldExportGrantsNoMoreUntilItsOwnerAgrees upgrades a site that exports everything with the right
// administer. An export of 0.4.0 goes on granting what it did.
func TestOldExportGrantsNoMoreUntilItsOwnerAgrees(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	hq, site := newNode(t, current, "hq"), newNodeAt(t, release, "site", porttest.Reserve(t))
	site.cli("join", hq.cli("invite", "site", "--as", "consumer", "--mount", "/site"), "--export", "/**", "--right", "administer")
	settings := site.cli("export")
	site.stop()
	site.start(current)
	site.cli("incidents", "open", "Flooded cellar")
	site.cli("create", pump, "simulator", "seed=4711")
	hq.await(`^4711 +good`, "get", "/site"+pump+":seed") // so hq has all that is older

	tries := map[string][]string{
		"allow_probes": {"invite", "kiel", "--below", "/site", "--mount", "/site/sites/kiel"},
		"allow_label":  {"position", "/site/system", "--set", "54.3,10.1"},
	}
	if release.predates040(t) {
		if _, err := current.run(site.home, settings+"\n", "apply", "-"); err != nil {
			t.Fatal(err)
		}
		site.stop()
		site.start(current)
		site.cli("set", pump+":seed", "4712")
		hq.await(`^4712 +good`, "get", "/site"+pump+":seed")

		for setting, command := range tries {
			if _, err := current.run(hq.home, "", command...); err == nil || !strings.Contains(err.Error(), setting) {
				t.Errorf("without %s: %v", setting, err)
			}
		}
		for _, view := range [][]string{{"incidents"}, {"alerts"}, {"events", "--log", "alert"}, {"events"}} {
			if out := hq.cli(view...); strings.Contains(out, "Flooded") {
				t.Errorf("without allow_incidents, banyan %s at hq prints:\n%s", view[0], out)
			}
		}

		for _, setting := range []string{"allow_incidents", "allow_probes", "allow_label"} {
			site.await(`^false `, "get", "/exports/hq:"+setting)
			site.cli("set", "/exports/hq:"+setting, "true")
		}
	}

	hq.await("Flooded cellar", "incidents")
	for _, command := range tries {
		hq.await("", command...)
	}
	site.cli("create", "/exports/new", "export", "right=administer")
	site.await(`^true `, "get", "/exports/new:allow_probes")
}

package compat

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"banyan/internal/needs"
)

// TestOlderNodesIgnoreADrill runs drills below a cluster of the release, which is then led by one upgraded member.
func TestOlderNodesIgnoreADrill(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if release.has(t, "drill") || !release.has(t, "checks") {
		t.Log("this is for releases that have checks and no drills")
		return
	}
	above := &pager{counts: map[string]int{}, seen: map[string]bool{}}
	hqReceiver := httptest.NewServer(above)
	defer hqReceiver.Close()
	siteReceiver := httptest.NewServer(&pager{counts: map[string]int{}, seen: map[string]bool{}})
	defer siteReceiver.Close()

	hq, site := newCluster(t, release), newNode(t, current, "site")
	site.cli("join", hq.cli("invite", "site", "--as", "consumer", "--mount", "/sites/site"), "--export", "/**", "--right", "configure")
	for n, url := range map[*node]string{hq.node: hqReceiver.URL, site: siteReceiver.URL} {
		n.cli("create", pump, "simulator")
		n.cli("create", "/channels/ops", "webhook", "url="+url)
		n.cli("create", "/routes/ops", "route", "channel=/channels/ops", "definitions=/**/device-down, /**/door", "group_interval=1s", "unknown_after=0s")
	}
	site.cli("create", "/alerts/door", "alert", "log=event", `when=message == "open"`, "message={source}")

	// A real alert that is raised later shows that HQ has had the drill's record.
	want := map[string]int{}
	expectOnlyRealAlerts := func(door string) {
		site.cli("events", "append", pump, "open", "--source", door)
		want["raised "+door] = 1
		above.await(t, want)
		if list := hq.cli("alerts"); strings.Contains(list, "Drill") {
			t.Errorf("HQ lists\n%s", list)
		}
	}
	if report := site.cli("drill", pump, "--for", "1h"); !strings.Contains(report, "delivered: HTTP 200") {
		t.Errorf("the report is\n%s", report)
	}
	expectOnlyRealAlerts("front")

	first := hq.members[0]
	hq.stopMember(first)
	hq.startMember(first, current)
	hq.lead(first)
	expectOnlyRealAlerts("back")
	if _, err := current.run(hq.home, "", "drill", pump); !strings.Contains(fmt.Sprint(err), "would take a drill for a real alert") {
		t.Errorf("a drill in the mixed cluster gives %v", err)
	}
}

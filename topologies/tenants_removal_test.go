package topologies

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

func TestHeavyMovedTenantLeavesNoEventsAbove(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inCloudWithAcme(t, func(n *alertNetwork, _ *pages, _ string, _ time.Time) {
		n.mustCall("front", acmeAtW1+":add_event", "message=hush", "severity=warning")
		time.Sleep(time.Minute)
		expect := func(when, list string, want int) {
			n.Helper()
			for _, node := range []string{"front", "hq"} {
				n.signOut(node)
				body := n.expectHTTP(http.StatusOK, node, "GET /api/v1/"+list+"?limit=1000", "")
				if got := strings.Count(body, `"message":"hush"`); got != want {
					n.Errorf("%s, the %s of %s has the event %d times", when, list, node, got)
				}
			}
		}
		expect("at first", "events", 1)

		n.mustCall("front", "/tenants/acme:move", "worker=w2", "same_addresses=true")
		n.awaitSettled()
		time.Sleep(5 * time.Minute)
		expect("after the move", "search", 1)

		n.mustCall("front", "/tenants/acme:delete", "name=acme")
		time.Sleep(5 * time.Minute)
		expect("after the removal", "search", 0)
		expect("after the removal", "events", 0)
		var found struct {
			Events []struct{ Path, Name, Message string }
		}
		n.getJSON("hq", "/api/v1/events?limit=1000", &found)
		for _, e := range found.Events {
			if strings.Contains(e.Path, "/tenants/acme") && e.Name != "act" {
				n.Errorf("hq still has %v", e)
			}
		}
	})
}

func TestHeavyErasedIncidentLeavesNoAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inNetworkOf(t, cloudOfTwo, func(n *alertNetwork) {
		n.create("front", "/tenants/acme", "tenant", "worker=w1")
		time.Sleep(5 * time.Second)
		n.create("front", acmeAtW1+"/alerts/odd", "alert", "log=event", `when=message == "odd"`, "severity=error")
		time.Sleep(5 * time.Second)
		n.mustCall("front", acmeAtW1+":add_event", "message=odd")
		time.Sleep(10 * time.Second)
		for _, a := range n.alerts("hq") {
			if strings.HasSuffix(a.GetDefinition(), "/alerts/odd") {
				n.expectHTTP(http.StatusOK, "hq", "POST /api/v1/incidents", `{"title":"Only acme","severity":"critical","at":"/","alerts":["`+a.GetId()+`"]}`)
			}
		}
		n.expectHTTP(http.StatusOK, "hq", "POST /api/v1/incidents", `{"title":"Other","at":"/"}`)
		calls := func(title string) (active int) {
			for _, a := range n.alerts("hq") {
				if a.GetActive() && a.GetMessage() == "incident: "+title {
					active++
				}
			}
			return active
		}
		time.Sleep(10 * time.Second)
		n.same("the incident's alerts", calls("Only acme"), 1)

		n.must(n.Kill("hq"))
		n.mustCall("front", "/tenants/acme:delete", "name=acme")
		n.must(n.Restart("hq"))
		time.Sleep(2 * time.Minute)
		n.signOut("hq")
		n.same("the alerts of the erased incident", calls("Only acme"), 0)
		n.same("those of another", calls("Other"), 1)
	})
}

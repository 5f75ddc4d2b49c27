package topologies

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/desktest"
	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// toldOfQueries returns what a place can read about its alerts, through each interface.
func (n *alertNetwork) toldOfQueries(place string) string {
	n.Helper()
	told := n.foundTransitions(place) + n.expectHTTP(http.StatusOK, place, "GET /prometheus/api/v1/alerts", "")
	told += n.expectHTTP(http.StatusOK, place, "GET /prometheus/api/v1/query?query=ALERTS", "")
	for _, a := range n.alerts(place) {
		detail, err := n.at(place).Alerts.GetAlert(n.Context(), &apiv1.GetAlertRequest{Id: a.GetId()})
		n.must(err)
		told += fmt.Sprint(a, detail, n.get(place, a.GetContext()+":state"))
	}
	return told
}

func TestHeavyAlertOnAQueryShowsNothingOfHiddenInputs(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const sim, hidden = `setpoint{path="/devices/sim"}`, `setpoint{path="/devices/hidden"}`
	toAdministrator, toCarol := newTold(t), newTold(t)
	inAlertNetwork(t, hiddenSimulator, func(n *alertNetwork) {
		n.set("berlin", "/devices/hidden:setpoint", "4711.25")
		n.set("berlin", "/devices/sim:setpoint", "90")
		n.tag("berlin", "/devices/hidden", "Initech")
		n.set("berlin", "/users/carol:rules", `{"columns": [{"name": "pattern", "type": "string"}, {"name": "right", "type": "string"}],
			"rows": [["/alerts/*/devices/sim/**", "view"], ["/devices/sim/**", "view"], ["/channels/**", "configure"], ["/routes/**", "configure"]]}`)
		for place, receiver := range map[string]*toldReceiver{"berlin": toAdministrator, "carol@berlin": toCarol} {
			name, _, _ := strings.Cut(place, "@")
			n.create("berlin", "/channels/"+name, "webhook", "url="+receiver.URL)
			n.create(place, "/routes/"+name, "route", "channel=/channels/"+name)
		}
		n.create("berlin", "/alerts/joined", "alert", "query="+sim+" * 0 + on (node) group_left (customer) "+hidden+" > 0", "message={value} at {labels.customer}")
		n.create("berlin", "/alerts/scalar", "alert", "query="+sim+" * 0 + scalar("+hidden+") > 0", "message=scalar {value}")
		n.create("berlin", "/alerts/template", "alert", "query="+sim+" > 0", "alertname=Template",
			"labels=name,value\nteam,ovens\nof,{{ with query `"+strings.ReplaceAll(hidden, `"`, "'")+"` }}{{ . | first | label `customer` }}{{ end }}")
		n.create("berlin", "/alerts/filter", "alert", "query="+sim+" < on (node) group_left max by (node) (setpoint)", "message=below the highest: {value}")
		time.Sleep(5 * time.Minute)

		n.contains("what an administrator is told", n.toldOfQueries("hq"), "4711.25 at Initech", "scalar 4711.25", `"of":"Initech"`)
		n.contains("what an administrator is sent", toAdministrator.all(), "4711.25 at Initech")
		expectMasked := func(who, told string) {
			t.Helper()
			n.omits(who, told, "4711.25", "4.71125", "Initech", "devices/hidden")
			n.contains(who, told, "joined on sim (", "scalar on sim (", "template on sim (", "ovens", "below the highest: 90")
		}
		expectMasked("what carol is sent", toCarol.all())
		expectMasked("what carol is told", n.toldOfQueries("carol@berlin"))
		expectMasked("what a user two tiers up is told", n.toldOfQueries("partial@hq"))
		n.restart("berlin")
		time.Sleep(time.Minute)
		expectMasked("what carol is told after a restart", n.toldOfQueries("carol@berlin"))
		n.relate("berlin", "/exports/north", "/devices/sim/**")
		expectMasked("what a consumer is told", n.toldOfQueries("hq"))
	})
}

func TestHeavyTotalsOfANodeNeedAllOfIt(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, hiddenSimulator, func(n *alertNetwork) {
		time.Sleep(time.Minute)
		expect := func(place string, seesAll bool) {
			t.Helper()
			n.same(place+" has the site's number of contexts", n.hasVariable(place, berlinAtHQ+"/system:contexts"), seesAll)
			n.same(place+" has the site's version", n.hasVariable(place, berlinAtHQ+"/system:version"), true)
		}
		for place, seesAll := range map[string]bool{"viewer@hq": true, "partial@hq": false} {
			expect(place, seesAll)
			metrics := n.expectHTTP(http.StatusOK, place, "GET /metrics", "")
			n.contains("the metrics of "+place, metrics, "banyan_healthy 1", "go_goroutines")
			n.same(place+" has totals", strings.Contains(metrics, "banyan_alerts_open") || strings.Contains(metrics, "banyan_contexts"), seesAll)
		}
		n.relate("berlin", "/exports/north", "/system,/devices/sim/**")
		expect("hq", false)
	})
}

func TestHeavyAlertOnEventsShowsNoTextOfAHiddenDevice(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, hiddenSimulator, func(n *alertNetwork) {
		n.create("berlin", "/rules/doors", "rule", `when=message == "opened"`, "by=source", "message={source} opens doors", "log=alert")
		n.create("berlin", "/alerts/any", "alert", "log=event", `when=message == "opened"`, "by=name", "message=by {source}")
		time.Sleep(2 * time.Second)
		n.emit("event", "/devices/hidden", "mallory", "opened")
		time.Sleep(10 * time.Second)

		told := func(place string) string {
			found, err := n.at(place).Events.Search(n.Context(), &apiv1.SearchRequest{})
			n.must(err)
			return found.String() + n.toldOfQueries(place)
		}
		n.contains("what an administrator is told", told("hq"), "mallory opens doors", "by mallory")
		n.omits("what a user two tiers up is told", told("partial@hq"), "mallory")
		n.same("how many alerts that user has", len(n.alerts("partial@hq")), len(n.alerts("hq")))
	})
}

func TestHeavyCommentsOfADeskAreForThoseWhoWorkOnTheIncident(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	desk := desktest.New("servicenow")
	server := httptest.NewServer(desk)
	t.Cleanup(server.Close)
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("berlin", "/desks/it", "desk", "preset=servicenow", "url="+server.URL, "token="+desktest.Token, "automatic=true")
		incident := n.openIncident("berlin", &apiv1.OpenIncidentRequest{Title: "flood", Severity: "critical"})
		n.workOn("berlin", incident, `note; pumps are on,"source":"`)
		time.Sleep(5 * time.Minute)
		desk.Do(func() {
			desk.Tickets[0].Comments = append(desk.Tickets[0].Comments, desktest.Comment{Author: "agent", Text: "they never pay"})
		})
		time.Sleep(10 * time.Minute)

		told := func(place string) string {
			return n.storyAt(place, incident) + n.recordsAt(place, berlinAtHQ+"/incidents")
		}
		n.contains("what an operator is told", told("local@hq"), "they never pay")
		n.contains("what a viewer is told", told("viewer@hq"), "pumps are on")
		n.omits("what a viewer is told", told("viewer@hq"), "they never pay")
	})
}

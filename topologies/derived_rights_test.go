package topologies

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/desktest"
	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// eventsAt returns the events that a place finds on all tiers, and those that it has itself.
func (n *alertNetwork) eventsAt(place, where string) string {
	n.Helper()
	filter := &apiv1.EventFilter{Where: where}
	found, err := n.at(place).Events.Search(n.Context(), &apiv1.SearchRequest{Filter: filter, Limit: 1000})
	n.must(err)
	read, err := n.at(place).Events.Read(n.Context(), &apiv1.ReadRequest{Filter: filter, Limit: 1000})
	n.must(err)
	return fmt.Sprint(found, read)
}

func TestHeavyEndAfterARestartShowsNoHiddenSource(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	toUser := newTold(t)
	inAlertNetwork(t, hiddenSimulator, func(n *alertNetwork) {
		n.set("berlin", "/devices/hidden:setpoint", "4711.25")
		n.set("hq", "/users/partial:ntfy", "private-partial")
		n.create("hq", "/channels/push", "webhook", "preset=ntfy", "url="+toUser.URL+"/team", "personal=true")
		n.create("hq", "/routes/ops", "route", "channel=/users/partial", "definitions=/**/alerts/scalar", "group_interval=10m")
		n.create("berlin", "/alerts/scalar", "alert", "message=scalar {value}", "close_after=0s",
			`query=setpoint{path="/devices/sim"} * 0 + scalar(setpoint{path="/devices/hidden"}) > 1000`)
		time.Sleep(3 * time.Minute)
		n.contains("what the user is sent", toUser.all(), "scalar on sim (")

		before := len(toUser.all())
		n.set("berlin", "/devices/hidden:setpoint", "20")
		time.Sleep(3 * time.Minute)
		n.same("what is sent within the route's interval", toUser.all()[before:], "")
		n.restart("hq")
		time.Sleep(10 * time.Minute)
		n.omits("what the user is sent", toUser.all(), "4711.25")
		n.contains("the end", toUser.all()[before:], "scalar on sim (")
	})
}

func TestHeavyStateEventOfAListQuotesNoTarget(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("hq", "/devices/list", "prometheus-targets", "static_configs=[]")
		time.Sleep(10 * time.Second)
		n.set("hq", "/devices/list:static_configs", "[{targets: ['vault/1']}]")
		time.Sleep(time.Minute)
		n.contains("the detail", fmt.Sprint(n.get("hq", "/devices/list:detail")), "vault")
		events := n.eventsAt("viewer@hq", `name == "state"`)
		n.contains("the events", events, "list is failing")
		n.omits("the events", events, "vault")
	})
}

func TestHeavyLinkDownListsOnlyVisibleMountPoints(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("berlin", "/exports/second", "export", "links=north", "paths=/devices/**")
		n.set("north", "/mounts/berlin:export", "north")
		n.create("north", "/mounts/second", "mount", "link=berlin", "export=second", "path=/annex/vault")
		n.hideFrom("partial", "/regions/north/annex", "/regions/north/mounts")
		n.create("north", "/incident-policies/all", "incident-policy", "severity=critical")
		time.Sleep(time.Minute)
		n.must(n.Kill("berlin"))
		time.Sleep(3 * time.Minute)

		told := func(place string) string {
			return n.eventsAt(place, `name.startsWith("alert_")`) + n.recordsAt(place, "/regions/north/incidents")
		}
		n.contains("what an administrator is told", told("hq"), "/annex/vault,/sites/berlin", `/annex/vault\"`)
		expectMasked := func(place string) {
			t.Helper()
			n.contains("what "+place+" is told", told(place), "alert_raised", `"/sites/berlin"`, `\"sites\":[\"/sites/berlin\"]`)
			n.omits("what "+place+" is told", told(place), "vault")
			n.omits("what "+place+" finds", n.eventsAt(place, `has(fields.sites) && fields.sites.contains("vault")`), "alert_raised")
		}
		expectMasked("partial@hq")
		n.relate("north", "/exports/hq", "/sites/**")
		expectMasked("hq")
	})
}

func TestHeavyIncidentNamesNoHiddenDesk(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	server := httptest.NewServer(desktest.New("servicenow"))
	t.Cleanup(server.Close)
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("berlin", "/desks/initech", "desk", "preset=servicenow", "url="+server.URL, "token="+desktest.Token, "automatic=true")
		n.hideFrom("partial", berlinAtHQ+"/desks")
		incident := n.openIncident("berlin", &apiv1.OpenIncidentRequest{Title: "flood", Severity: "critical"})
		time.Sleep(5 * time.Minute)

		told := func(place string) string {
			events := n.eventsAt(place, `path.contains("/incidents/")`)
			return n.incidentAt(place, incident).String() + n.recordsAt(place, berlinAtHQ+"/incidents") + events
		}
		n.same("the desk", n.incidentAt("viewer@hq", incident).GetIncident().GetTicket().GetDesk(), "initech")
		expectMasked := func(place string) {
			t.Helper()
			n.contains("what "+place+" is told", told(place), "synced ticket", "the desk (hidden) at berlin")
			n.omits("what "+place+" is told", told(place), "initech")
		}
		expectMasked("partial@hq")
		n.relate("berlin", "/exports/north", "/incidents/**")
		expectMasked("hq")
	})
}

func TestHeavyExportNamesNoDeviceOfAnExceptedKind(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("berlin", "/devices/vault", "push")
		n.create("berlin", "/rules/each", "rule", `when=message == "worn"`, "by=path", "message={path} wears")
		time.Sleep(2 * time.Second)
		for _, device := range []string{"sim", "vault"} {
			n.create("berlin", "/maintenance/"+device, "maintenance", "paths=/devices/"+device+"/**", inMinutes(60))
			n.create("berlin", "/checks/"+device, "check-override", "check=device-down", "target=/devices/"+device, "delay=1m")
			n.emit("event", "/devices/"+device, "", "worn")
		}
		time.Sleep(10 * time.Second)

		told := func() string {
			return n.recordsAt("hq", berlinAtHQ+"/maintenance") + n.recordsAt("hq", berlinAtHQ+"/checks") + n.eventsAt("hq", `name == "incident"`)
		}
		n.contains("what the consumer is told", told(), "/maintenance/vault", "/checks/vault", "/devices/vault wears")
		n.set("berlin", "/exports/north:except_kinds", "push")
		time.Sleep(time.Minute)
		n.contains("what the consumer is told", told(), "/maintenance/sim", "/checks/sim", "/devices/sim wears")
		n.omits("what the consumer is told", told(), "vault")
	})
}

func TestHeavyOverrideKeepsToTheRightsOfWhoSavedIt(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		n.set("hq", "/users/partial:rules", "pattern,right\n/sites/berlin/devices/*/slots/c/**,none\n/**,configure")
		n.mustCallChecks("partial@hq", "set", "path=/devices/r1", "check=heat", "warning=40", "critical=45")
		for _, slot := range []string{"c", "d"} {
			r.put(slot, rackRow{"up", 20, 0})
		}
		time.Sleep(time.Minute)
		expect := func(hiddenRow string) {
			t.Helper()
			n.same("the warning thresholds", strings.ReplaceAll(n.checkCells("hq", "heat", "label", "warning"), "\n", ", "), "a 40, b 40, "+hiddenRow+", d 40")
		}
		expect("c 60")
		n.restart("berlin")
		time.Sleep(time.Minute)
		expect("c 60")

		n.mustCallChecks("hq", "set", "path=/devices/r1", "check=heat", "critical=50")
		time.Sleep(10 * time.Second)
		expect("c 40")
	})
}

func TestHeavyProcessorNeedsToConfigureEverything(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		const refusal = "needs configure on /**"
		n.set("berlin", "/users/carol:rules", "pattern,right\n/rules/**,administer\n/**,view")
		n.create("berlin", "/rules/quiet", "processor", "when=true", "drop=true", "enabled=false")

		n.refusesCreate("carol@berlin", "/rules/mute", "processor", refusal, `when=path == "/devices/sim"`, "drop=true")
		n.refusesSet("carol@berlin", "/rules/quiet:enabled", "true", refusal)
		_, err := n.at("carol@berlin").Tree.Remove(n.Context(), &apiv1.RemoveRequest{Path: "/rules/quiet"})
		n.contains("the refusal", fmt.Sprint(err), refusal)
		n.create("carol@berlin", "/rules/count", "rule", "when=true") // it only reads
	})
}

func TestHeavyDoctorCountsNothingHidden(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.set("berlin", "/users/carol:rules", "pattern,right\n/system/**,administer")
		n.must(n.Kill("north"))
		time.Sleep(time.Minute)
		n.contains("what an administrator is told", n.callText("berlin", "/system", "doctor", nil), "north is connecting", "1 of 1 are ok", " contexts, ")
		told := n.callText("carol@berlin", "/system", "doctor", nil)
		n.contains("what carol is told", told, "0 of 0 are up, of those that you may see", "0 of 0 are ok, of those that you may see")
		n.omits("what carol is told", told, "is connecting", " contexts, ")
	})
}

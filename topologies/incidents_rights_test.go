package topologies

import (
	"fmt"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

func TestTimelineHidesWhatRightsHide(t *testing.T) {
	needs.Time(t)
	inIncidentNetwork(t, func(n *alertNetwork) {
		ids := map[string]string{}
		for _, site := range []string{"berlin", "kiel"} {
			n.create(site, "/procedures/flood", "procedure", "steps=Stop it => set {path}:setpoint 7\nLock up => set /devices/vault:setpoint 8")
			pump, vault := n.flood(site, "pump"), n.flood(site, "vault")
			n.openIncident(site, &apiv1.OpenIncidentRequest{Title: "Water in the vault", Alerts: []string{vault}})
			ids[site] = n.openIncident(site, &apiv1.OpenIncidentRequest{Title: "Flood", Alerts: []string{pump, vault}, Procedure: "flood"})
			n.workOn(site, ids[site], "run set /devices/vault:setpoint 5")
			n.refusedOn(site, ids[site], "run call /devices/pump:poll_now like=/devices/vault", "no parameter")
		}

		for place, site := range map[string]string{"partial@hq": "berlin", "plumber@hq": "berlin", "hq": "kiel"} {
			id := ids[site]
			refusal := fmt.Sprint(n.tryOn(place, id, "run 2"))
			n.contains(place, refusal, "you may not see it")
			n.workOn(place, id, "run 1", "acknowledge")
			n.refusedOn(place, id, "resolve", "an active alert that you may not see")

			records := n.recordsAt(place, "/north/"+site+"/incidents")
			n.contains(place, records, "pump is wet", "Lock up")
			n.omits(place, refusal+records+n.incidentAt(place, id).String(), "vault")
			if got := fmt.Sprint(n.get(site, "/devices/pump:setpoint"), n.get(site, "/devices/vault:setpoint")); got != "7 5" {
				n.Errorf("%s leaves the devices at %s", place, got)
			}
		}

		n.expect(0, "kiel", "kiel vault is wet", "kiel pump is wet [admin@hq]")
		n.contains("the site", n.storyAt("kiel", ids["kiel"]), "admin@hq did step 1: Stop it", "vault is wet")
		n.lists("plumber@hq", "berlin acknowledged 1: Flood")
		n.refusedOn("viewer@hq", ids["berlin"], "note; hello", "denied")
		n.refusedOn("hq", ids["berlin"], "run set /north/berlin/devices/pump:step 2", "configure is needed")
		n.refusedOn("berlin", ids["berlin"], "run set /users/admin:password hush", "secret")
	})
}

func TestNothingOfOneSiteReachesAnother(t *testing.T) {
	needs.Time(t)
	inIncidentNetwork(t, func(n *alertNetwork) {
		ofBerlin, ofKiel := n.flood("berlin", "pump"), n.flood("kiel", "pump")
		berlin := n.openIncident("local@hq", &apiv1.OpenIncidentRequest{Title: "Wet", Alerts: []string{ofBerlin}})
		kiel := n.openIncident("hq", &apiv1.OpenIncidentRequest{Title: "Damp", Severity: "critical", Alerts: []string{ofKiel}, At: "/north/kiel"})
		storm := n.openIncident("plumber@hq", &apiv1.OpenIncidentRequest{Title: "Storm", Alerts: []string{ofBerlin}})
		n.refusedOn("hq", berlin, "add "+ofKiel, "does not have this alert")
		n.refusedOn("hq", berlin, "merge "+kiel, "different sites")
		n.refusedOn("hq", berlin, "merge "+storm, "higher tier")
		n.refusedOn("hq", berlin, "run set /north/kiel/devices/pump:setpoint 1", "does not have")
		n.refusedOn("hq", storm, "merge "+storm, "into itself")

		n.workOn("hq", storm, "merge "+berlin)
		n.lists("plumber@hq", "hq open 1: Storm")
		n.workOn("hq", storm, "merge "+kiel+"; kiel too")
		n.lists("hq", "hq open 2: Storm")
		n.workOn("hq", storm, "note; kiel is worse", "resolve; kiel is dry")
		n.workOn("kiel", kiel, "note; sandbags")
		n.lists("hq", "hq resolved 2: Storm")
		n.contains("hq", n.storyAt("hq", storm), "admin@kiel sandbags")
		n.lists("plumber@hq", "berlin resolved 1: Wet")
		n.omits("the plumber", n.recordsAt("plumber@hq", "/incidents"), "kiel")
		n.omits("berlin", n.recordsAt("berlin", "/incidents")+n.timeline("berlin", ofBerlin), "kiel", "Storm", storm)

		n.workOn("kiel", kiel, "reopen")
		n.lists("hq", "kiel open 1: Damp", "hq resolved 2: Storm")
	})
}

func TestIncidentFollowsAMove(t *testing.T) {
	needs.Time(t)
	inIncidentNetwork(t, func(n *alertNetwork) {
		n.create("berlin", "/procedures/flood", "procedure", "steps=Stop it => set {path}:setpoint 7")
		both := []string{n.flood("berlin", "pump"), n.flood("berlin", "vault")}
		atSite := n.openIncident("berlin", &apiv1.OpenIncidentRequest{Title: "Flood", Alerts: both, Procedure: "flood"})
		atHQ := n.openIncident("hq", &apiv1.OpenIncidentRequest{Title: "Storm", Alerts: both})

		n.move("hq", "/north", "/germany/north", true)
		time.Sleep(10 * time.Second)
		n.lists("plumber@hq", "hq open 1: Storm", "berlin open 1: Flood")
		n.omits("a user without the vault", n.storyAt("partial@hq", atHQ), "vault")

		n.move("berlin", "/devices/pump", "/devices/spare", false)
		time.Sleep(time.Second)
		n.create("berlin", "/devices/pump", "simulator", "poll_interval=2s")
		later := n.openIncident("berlin", &apiv1.OpenIncidentRequest{Title: "Leak", Alerts: []string{n.flood("berlin", "pump")}, Procedure: "flood"})
		n.restart("berlin")
		time.Sleep(10 * time.Second)
		n.contains("the old step", n.incidentAt("berlin", atSite).GetSteps()[0].GetCommand(), "set /devices/spare:")
		n.contains("the new step", n.incidentAt("berlin", later).GetSteps()[0].GetCommand(), "set /devices/pump:")
		n.lists("plumber@hq", "berlin open 1: Leak")

		n.create("berlin", "/incident-policies/all", "incident-policy")
		n.drain("berlin", "spare")
		n.flood("berlin", "spare")
		n.lists("berlin", "berlin open 1: Leak", "berlin open 3: Flood")

		retired, err := n.sites("north").Retire(n.Context(), &apiv1.RetireRequest{Path: "/berlin", DryRun: true})
		n.must(err)
		n.contains("retiring the site", retired.String(), "unresolved: 2")
	})
}

package topologies

import (
	"encoding/csv"
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/rest"
	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// cells returns some columns of the first row of a report.
func (n *alertNetwork) cells(place, query string, columns ...string) string {
	n.Helper()
	text := n.report(place, query)
	reader := csv.NewReader(strings.NewReader(text))
	reader.FieldsPerRecord = -1
	rows, err := reader.ReadAll()
	if err != nil || len(rows) < 2 {
		n.Fatalf("%v: %s", err, text)
	}
	var got []string
	for _, column := range columns {
		for i, name := range rows[0] {
			if strings.HasPrefix(name+" ", column+" ") {
				got = append(got, rows[1][i])
			}
		}
	}
	return strings.Join(got, ",")
}

func TestReportsCountTheWindowsOfASiteAsTheyWere(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		const query = "type=availability&period=24h&maintenance=/maintenance/**&paths=" + berlinAtHQ + "/devices/sim"
		expect := func(what, query, want string) {
			n.Helper()
			time.Sleep(time.Second)
			n.same(what, n.cells("hq", query, "maintenance", "excused"), want)
		}
		time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(3 * time.Minute)))
		began := time.Now()
		n.create("berlin", "/maintenance/work", "maintenance", "paths=/devices/sim", inMinutes(2), "comment=new fan")
		time.Sleep(3 * time.Minute)
		expect("at first", query, "120")
		expect("without the sites' windows", query+"&site_maintenance=false", "0")

		n.set("berlin", "/maintenance/work:paths", "/devices/other")
		expect("after a change", query, "120")
		n.contains("the undo", n.undo("berlin", rest.Undo{ID: n.lastChange("berlin", "/maintenance/work")}), "200 ")
		n.remove("berlin", "/maintenance/work")
		expect("after its removal", query, "120")
		n.contains("the undo", n.undo("berlin", rest.Undo{ID: n.lastChange("berlin", "/maintenance/work")}), "200 ")
		expect("after an undo", query, "120")

		n.create("hq", "/maintenance/excuse", "maintenance", "paths="+berlinAtHQ,
			"from="+began.Add(-time.Minute).Format(time.RFC3339), "until="+began.Add(time.Minute).Format(time.RFC3339))
		expect("after an excuse", query, "180,60")
		_, text := restCall(n.T, n.at("hq"), "GET /report?"+query, nil)
		n.contains("the report", text, "of these nodes is left out too: berlin, hq.", "excused afterwards", "new fan")
	})
}

func TestEventThatAHigherTierCoveredOutlastsItsRestart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("berlin", "/alerts/trap", "alert", "log=event", `when=message == "cold start"`, "clear_after=1h")
		n.create("hq", "/maintenance/work", "maintenance", "paths="+berlinAtHQ, inMinutes(2))
		time.Sleep(5 * time.Second)
		n.emit("event", "/devices/sim", "card", "cold start")
		n.expect(3*time.Minute, "hq", "cold start [maintenance]")
		n.restart("hq")
		n.expect(time.Minute, "hq", "cold start [maintenance]")
		n.emit("event", "/devices/sim", "card", "cold start")
		n.expect(time.Minute, "hq", "cold start [2 times]")
	})
}

func TestIncreaseFromMaintenanceStaysThere(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.set("berlin", setpoint, "100")
		time.Sleep(12 * time.Minute)
		n.create("berlin", "/alerts/errors", "alert", "query=increase(setpoint[10m]) > 0", "message=errors")
		n.create("berlin", "/maintenance/work", "maintenance", "paths=/devices", inMinutes(2))
		time.Sleep(10 * time.Second)
		n.set("berlin", setpoint, "105")
		n.expect(5*time.Minute, "hq", "errors [maintenance]")
		n.set("berlin", setpoint, "106")
		n.expect(time.Minute, "hq", "errors")
	})
}

func TestWindowThatLostItsAuthorMarksNoDevice(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		isMarked := func() bool {
			time.Sleep(30 * time.Second)
			listed, err := n.at("hq").Tree.List(n.Context(), &apiv1.ListRequest{Path: berlinAtHQ + "/devices"})
			n.must(err)
			return listed.GetEntries()[0].GetMaintenance() != nil
		}
		n.set("berlin", "/users/carol:rules", "pattern,right\n/**,configure")
		n.create("carol@berlin", "/maintenance/work", "maintenance", "paths=/devices", inMinutes(60))
		n.same("with its author", isMarked(), true)
		n.set("berlin", "/users/carol:enabled", "false")
		n.same("without", isMarked(), false)
	})
}

func TestReportAtTheFrontCountsATenantsWindows(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		for _, name := range []string{"acme", "other"} {
			n.create("berlin", "/tenants/"+name, "tenant")
			n.create("berlin", "/tenants/"+name+"/devices/pump", "simulator")
		}
		time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(time.Minute)))
		n.create("hq", berlinAtHQ+"/tenants/acme/maintenance/work", "maintenance", "paths=/tenants/acme", inMinutes(2))
		time.Sleep(3 * time.Minute)
		n.remove("berlin", "/tenants/acme/maintenance/work")
		time.Sleep(time.Second)
		for place, root := range map[string]string{"berlin": "", "hq": berlinAtHQ} {
			for name, want := range map[string]string{"acme": "120", "other": "0"} {
				query := fmt.Sprintf("type=availability&maintenance=/maintenance/**&paths=%s/tenants/%s/devices/pump", root, name)
				n.same(name+" at "+place, n.cells(place, query, "maintenance"), want)
			}
		}
	})
}

func TestReportWarnsOfASitesWindowThatItCannotJudge(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		const query = "type=availability&maintenance=/maintenance/**&paths=" + berlinAtHQ + "/devices/sim"
		n.set("berlin", "/users/carol:rules", "pattern,right\n/maintenance/**,configure\n/**,view")
		n.create("carol@berlin", "/maintenance/work", "maintenance", "paths=/devices", inMinutes(2))
		time.Sleep(3 * time.Minute)
		n.same("the time of an author without rights", n.cells("hq", query, "maintenance"), "0")
		n.contains("the report", n.report("hq", query), "Only their own nodes know")
	})
}

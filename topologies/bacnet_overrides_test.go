package topologies

import (
	"fmt"
	"strings"
	"testing"
	"time"

	bacnetsim "banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/model"
	"banyan/proto/apiv1"
)

const pumpAtHQ = ahuAtHQ + "/binary-output-1"

// TestHeavyBACnetOverridesFromTwoTiersUp runs against an independent implementation of the protocol.
func TestHeavyBACnetOverridesFromTwoTiersUp(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	_, port, _ := strings.Cut(porttest.ReserveUDP(t), ":")
	b := &bacnetTrial{clusterTrial: upClusters(t, bacnetTiers), port: port}
	b.admin, b.operator = b.user("hq", "admin"), b.user("hq", "supervisor")
	b.startDevice()
	b.create("site", "/devices/ahu", "bacnet", map[string]model.Value{
		"address": model.String("127.0.0.1:" + port), "instance": model.Int64(1234),
		"poll_interval": model.Duration(time.Second), "strict_commands": model.Bool(true),
	})
	b.shows("hq", pumpAtHQ+":value", "false good")
	b.shows("hq", damperAtHQ+":value", "20 good")

	b.refuses(b.admin.set(b.Context(), model.MustPath(ahuAtHQ), "strict_commands", model.Bool(false)), model.KindDenied, "")
	b.refuses(b.command(b.operator, damperAtHQ, "write", "value=215"), model.KindInvalid, "maximum of 100")
	b.putsBackAfterAKill()
	b.leavesStartingToAPerson()

	b.killDevice()
	b.startDevice()
	b.alertSaying("Damper: 55.5 at priority 8 is gone")
	b.device("damper", "")
}

func (b *bacnetTrial) putsBackAfterAKill() {
	b.must(b.operator.set(b.Context(), model.MustPath(damperAtHQ), "value", model.Float64(55.5)))
	b.must(b.command(b.operator, damperAtHQ, "write", "value=60", "for=1h"))
	b.device("hold 0", "ok")
	start := map[string]string{"value": "true", "for": "10s"}
	preview, err := b.operator.call(b.Context(), model.MustPath(pumpAtHQ), "preview", start)
	if !strings.Contains(preview["replaces"], "another workstation") || preview["restores"] != "inactive returns at priority 8" {
		b.Errorf("the preview is %v, %v", preview, err)
	}

	done, err := callAPI(b.Context(), b.operator, b.operator.Tree.Call, &apiv1.CallRequest{Path: pumpAtHQ, Function: "write", Texts: start, Confirm: true})
	if report := done.GetCommand(); report.GetOutcome() != "confirmed" || report.GetReplaced() != preview["replaces"] {
		b.Errorf("the report is %v, %v", report, err)
	}
	b.must(b.command(b.operator, damperAtHQ, "write", "value=70", "for=10s"))

	b.kill("site", 0)
	b.device("pump", "8=1")
	b.device("damper", "8=70")
	b.revive("site")
	b.device("pump", "8=0")
	b.device("damper", "8=55.5")
	b.shows("hq", ahuAtHQ+":timed_overrides", "0 good")
}

func (b *bacnetTrial) leavesStartingToAPerson() {
	b.device("hold 1", "ok")
	b.must(b.command(b.operator, pumpAtHQ, "write", "value=false", "for=1s"))
	id := b.alertSaying("Pump: active at priority 8 was not put back")
	b.device("pump", "")

	_, err := b.operator.Alerts.ActOnAlert(b.Context(), &apiv1.ActOnAlertRequest{Id: id, Action: "acknowledge"})
	b.must(err)
	b.until("the alert ends", func() error {
		list, err := b.operator.Alerts.ListAlerts(b.Context(), &apiv1.ListAlertsRequest{})
		if strings.Contains(list.String(), "was not put back") {
			return fmt.Errorf("it is open: %v", list)
		}
		return err
	})
}

// alertSaying waits for an alert at hq, and returns its ID.
func (c *clusterTrial) alertSaying(text string) (id string) {
	c.Helper()
	c.at("hq", "an alert says "+text, func(client *Client) error {
		list, err := client.Alerts.ListAlerts(c.Context(), &apiv1.ListAlertsRequest{})
		for _, alert := range list.GetAlerts() {
			if strings.Contains(alert.GetMessage(), text) {
				id = alert.GetId()
				return nil
			}
		}
		return fmt.Errorf("the alerts are %v: %w", list, err)
	})
	return id
}

// TestHeavyClusterPutsBackABACnetValue also shows that a leader knows which values its predecessor has set.
func TestHeavyClusterPutsBackABACnetValue(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const path = "/devices/ahu/analog-output-1"
	d := bacnetsim.NewDevice(1, "AHU", bacnetsim.Options{})
	damper := d.Add(wire.AnalogOutput.Instance(1), "Damper")
	c := upClusters(t, "network: bacnet\nnodes: {hq: {members: 3}}")
	c.monitor(d)
	c.at("hq", "a value", func(client *Client) error { return c.command(client, path, "write", "value=40") })
	c.at("hq", "an override", func(client *Client) error { return c.command(client, path, "write", "value=70", "for=10s") })

	d.SetHook(answerNothing)
	c.kill("hq", c.whole("hq"))
	if now := d.Get(damper, wire.PresentValue).String(); now != "70" {
		t.Fatalf("the value is %s, so nothing is left for the next leader", now)
	}
	d.SetHook(nil)
	c.shows("hq", "/devices/ahu:timed_overrides", "0 good")
	c.shows("hq", path+":value", "40 good")

	d.Restart()
	d.Command(damper, 8, wire.Null())
	c.alertSaying("40 at priority 8 was lost when the device restarted")
}

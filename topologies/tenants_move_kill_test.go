package topologies

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

const cloudWithACluster = `network: cloud
nodes:
  front: {}
  w1: {contexts: {/system: {tenant_worker: true}}}
  w2: {members: 3, contexts: {/system: {tenant_worker: true}}}
links:
  - {provider: w1, consumer: front, dials: provider, export: {paths: ["/**"], right: configure, secrets: true}, mount: /workers/w1}
  - {provider: w2, consumer: front, dials: provider, export: {paths: ["/**"], right: configure, secrets: true}, mount: /workers/w2}
`

// TestHeavyTenantMoveSurvivesSIGKILL moves a tenant to a cluster and back. On the way there, the process
// that reaches each step first dies at it, also in the middle of a reload.
func TestHeavyTenantMoveSurvivesSIGKILL(t *testing.T) {
	needs.Time(t)
	c := upClusters(t, cloudWithACluster)
	front := func(what string, try func(*Client) error) {
		t.Helper()
		c.at("front", what, func(client *Client) error {
			for _, node := range []string{"front", "w1", "w2"} {
				c.revive(node)
			}
			return try(client)
		})
	}
	call := func(path, function string, texts map[string]string) {
		t.Helper()
		front(function, func(client *Client) error {
			_, err := client.Tree.Call(t.Context(), &apiv1.CallRequest{Path: path, Function: function, Texts: texts})
			return err
		})
	}
	create := func(path, kind string, texts map[string]string) {
		t.Helper()
		front(path, func(client *Client) error {
			_, err := client.Tree.Create(t.Context(), &apiv1.CreateRequest{Path: path, Kind: kind, Texts: texts})
			return err
		})
	}
	reads := func(address, want string) {
		t.Helper()
		front(address, func(client *Client) error {
			r, err := client.Tree.Get(t.Context(), &apiv1.GetRequest{Address: address})
			if got := fmt.Sprint(r.GetValue().AsInterface()); err != nil || got != want || r.GetQuality() != "good" {
				return fmt.Errorf("it is %q (%s), not %q: %w", got, r.GetQuality(), want, err)
			}
			return nil
		})
	}
	past := func(home string) (found string) {
		t.Helper()
		front("reading the past", func(client *Client) error {
			alerts, err := client.Alerts.ListAlerts(t.Context(), &apiv1.ListAlertsRequest{Path: home})
			if err != nil || len(alerts.GetAlerts()) != 1 {
				return fmt.Errorf("the alerts are %v: %w", alerts, err)
			}
			events, err := client.Events.Search(t.Context(), &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Path: home, Name: "message"}})
			if err != nil || len(events.GetEvents()) != 1 {
				return fmt.Errorf("the events are %v: %w", events, err)
			}
			found = alerts.GetAlerts()[0].GetId() + " " + events.GetEvents()[0].GetCommitted()
			return nil
		})
		return found
	}

	create("/tenants/acme", "tenant", map[string]string{"worker": "w1"})
	reads("/tenants/acme:state", "ok")
	create(acmeAtW1+"/devices/pump", "simulator", nil)
	create(acmeAtW1+"/alerts/odd", "alert", map[string]string{"log": "event", "when": `message == "odd"`})
	call(acmeAtW1, "add_event", map[string]string{"message": "odd"})
	before := past(acmeAtW1)

	folder := filepath.Join(c.n.Dir(), "crash")
	c.must(os.MkdirAll(folder, 0o700))
	for _, step := range []string{
		"expect", "read", "write", "stopping", "stop", "packed", "delivering", "read part", "write part", "unpack",
		"starting", "start", "unpacked", "following", "redirect", "verifying", "cleaning", "drop", "end",
	} {
		write(t, filepath.Join(folder, "move "+step), "")
	}
	c.patience *= 3
	call("/tenants/acme", "move", map[string]string{"worker": "w2"})
	reads("/tenants/acme:worker", "w2")
	reads("/tenants/acme:state", "ok")
	if left, _ := os.ReadDir(folder); len(left) > 0 {
		t.Errorf("nobody has died at %v", left)
	}
	if after := past(acmeAtW2); after != before {
		t.Errorf("the alert and the event were %s, and are %s", before, after)
	}

	call("/tenants/acme", "move", map[string]string{"worker": "w1"})
	reads("/tenants/acme:worker", "w1")
	reads("/tenants/acme:state", "ok")
	reads(acmeAtW1+"/devices/pump:state", "ok")
	if after := past(acmeAtW1); after != before {
		t.Errorf("the alert and the event were %s, and are %s after the way back", before, after)
	}
}

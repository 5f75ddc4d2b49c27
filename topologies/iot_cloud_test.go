package topologies

import (
	"net"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

// TestHeavyIoTCloud starts the file as processes. Tenants work through the front node, see only
// their own, stay within quota and allow-list, and outlive the loss of another tenant's worker.
func TestHeavyIoTCloud(t *testing.T) {
	needs.Time(t)
	ctx := t.Context()
	n := up(t, Config{Dir: t.TempDir() + "/net", Command: command("serve")}, "iot-cloud.yaml")
	client := func() *Client {
		c, err := n.Client(ctx, "front", "admin")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	provider := client()
	shows := func(c *Client, address, want string) {
		t.Helper()
		for deadline := time.Now().Add(time.Minute); ; sleep(ctx, 20*time.Millisecond) {
			r, err := callAPI(ctx, c, c.Tree.Get, &apiv1.GetRequest{Address: address})
			if strings.Contains(r.GetValue().GetStringValue(), want) {
				return
			}
			if time.Now().After(deadline) {
				t.Fatalf("%s: %v, %v; want %s", address, r, err, want)
			}
		}
	}
	signIn := func(tenant string) *Client {
		shows(provider, "/tenants/"+tenant+":state", "ok")
		added, err := callAPI(ctx, provider, provider.Tree.Call, &apiv1.CallRequest{
			Path: "/tenants/" + tenant + "/users", Function: "add", Texts: map[string]string{"name": "admin", "right": "administer"},
		})
		if err != nil {
			t.Fatal(err)
		}
		c := client()
		if _, err := c.login(ctx, tenant+".admin", added.GetResults()[1].GetValue().GetStringValue()); err != nil {
			t.Fatal(err)
		}
		return c
	}
	create := func(c *Client, path, kind string, texts map[string]string) error {
		_, err := callAPI(ctx, c, c.Tree.Create, &apiv1.CreateRequest{Path: path, Kind: kind, Texts: texts})
		return err
	}
	acme, globex, initech := signIn("acme"), signIn("globex"), signIn("initech")
	const ofAcme, ofInitech = "/workers/w1/tenants/acme/devices/", "/workers/w2/tenants/initech/devices/"

	forbidden, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer forbidden.Close()
	for _, err := range []error{
		create(acme, ofAcme+"a", "simulator", nil), create(acme, ofAcme+"b", "simulator", nil),
		create(acme, ofAcme+"port", "tcp", map[string]string{"address": forbidden.Addr().String()}), create(initech, ofInitech+"a", "simulator", nil),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	shows(acme, ofAcme+"a:state", "ok")
	shows(acme, ofAcme+"port:last_error", "allow-list")
	if err := create(acme, ofAcme+"c", "simulator", nil); model.KindOf(err) != model.KindExhausted {
		t.Errorf("a fourth device with a quota of three: %v", err)
	}
	if _, err := callAPI(ctx, globex, globex.Tree.Get, &apiv1.GetRequest{Address: ofAcme + "a:state"}); model.KindOf(err) != model.KindNotFound {
		t.Errorf("a neighbour on the same worker reads a device: %v", err)
	}
	if list, err := globex.Tree.List(ctx, &apiv1.ListRequest{Path: "/workers/w1/tenants"}); err != nil || len(list.GetEntries()) != 1 {
		t.Errorf("the tenants that globex sees: %v, %v", list.GetEntries(), err)
	}

	if err := n.Stop(ctx, "w1"); err != nil {
		t.Fatal(err)
	}
	shows(acme, "/tenants/acme:state", "stale")
	if err := create(initech, ofInitech+"b", "simulator", nil); err != nil {
		t.Errorf("a tenant on the other worker: %v", err)
	}
	if err := n.Start(ctx, "w1"); err != nil {
		t.Fatal(err)
	}
	shows(acme, "/tenants/acme:state", "ok")
	if _, err := callAPI(ctx, acme, acme.Tree.Call, &apiv1.CallRequest{Path: ofAcme + "port", Function: "poll_now"}); err == nil || !strings.Contains(err.Error(), "allow-list") {
		t.Errorf("the allow-list after a restart of the worker: %v", err)
	}
}

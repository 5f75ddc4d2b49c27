package server

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/devices"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

func TestMountsAreStaleBeforeTheNodeServes(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, north, berlin := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "berlin")
	linkUp(north, hq, "north", "/regions/north", "view")
	linkUp(berlin, north, "berlin", "/sites/berlin", "view")
	createFromText(t, berlin.Node, "/devices/sim", "simulator", "poll_interval=1h")
	region, site := model.MustPath("/regions/north"), model.MustPath("/regions/north/sites/berlin")
	setting := site.String() + "/devices/sim:poll_interval"
	hq.waits(setting, is("1h0m0s good"))

	berlin.stop()
	hq.waits(setting, is("1h0m0s uncertain/stale"))
	outage, _ := hq.tree.Staleness(site)
	hq.stop()
	stopped := model.TimeOf(time.Now())

	hq.Node = hq.openedAt("hq", porttest.Reserve(t))
	defer hq.Close()
	if got := hq.read(setting); got != "1h0m0s uncertain/stale" {
		t.Errorf("the setting is %s", got)
	}
	if o, stale := hq.tree.Staleness(region); !stale || o.Hop != "hq > north" || o.Since == 0 || o.Since > stopped {
		t.Errorf("the region has the marker %+v", o)
	}
	if all, _, _, _ := hq.tree.OverlaysSince(0); !slices.Contains(all, outage) {
		t.Errorf("the markers are %+v, without the site's %+v", all, outage)
	}
}

// TestListsWaitForTheLastValuesOfMounts, and sign-in and the node's own alerts do not.
func TestListsWaitForTheLastValuesOfMounts(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	dir, password := stoppedLargeHQ(t)
	load := make(chan struct{})
	hq := runNodeWith(t, dir, password, func(cfg *config.Config) { cfg.Name = "hq" }, func(n *Node) {
		i := slices.IndexFunc(n.modules, func(m controller.Module) bool { return m.Name == "last values" })
		n.modules[i].Tasks[0].Run = func(ctx context.Context) error {
			select {
			case <-load:
			case <-ctx.Done():
			}
			return n.restoreRest(ctx)
		}
	})

	createFromText(t, hq.Node, "/alerts/always", "alert", "query=vector(1)", "message=it always holds")
	waittest.Eventually(t, func() error {
		if _, body := hq.post("/banyan.api.v1.AlertService/ListAlerts", hq.token, "{}"); !strings.Contains(string(body), "it always holds") {
			return fmt.Errorf("the alerts are %s", body)
		}
		return nil
	})

	get := func(target string) func() string {
		return func() string {
			request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, hq.url()+target, nil)
			request.Header.Set("Authorization", "Bearer "+hq.token)
			answer, err := hq.client.Do(request)
			if err != nil {
				return err.Error()
			}
			defer answer.Body.Close()
			body, _ := io.ReadAll(answer.Body)
			return string(body)
		}
	}
	call := func(path, function string) func() string {
		return func() string {
			done, err := hq.router.Execute(t.Context(), administrator, router.Request{Op: controller.OpCall, Path: model.MustPath(path), Name: function})
			if err != nil {
				return err.Error()
			}
			return string(done.Results[0].Value.JSON())
		}
	}
	var asking sync.WaitGroup
	for name, c := range map[string]struct {
		ask  func() string
		want string
	}{
		"ports":      {get("/v1/ports?limit=1"), fmt.Sprintf(`"total":%d`, largeSwitches*hqSwitchPorts)},
		"neighbours": {get("/v1/neighbours"), `"b":"core"`},
		"table":      {get("/v1/report?type=table&format=csv&paths=/sites/berlin/devices/sw0/interfaces/*&variables=alias"), "desk"},
		"device search": {func() string {
			_, body := hq.post("/banyan.api.v1.CatalogService/Find", hq.token, `{"devices":true,"text":"SN-1"}`)
			return string(body)
		}, "/devices/sw0"},
		"inventory":  {call("/system", "inventory"), "true,null]]"},
		"assignment": {call("/fleet/base", "status"), `"pending"`},
	} {
		asking.Go(func() {
			if got := c.ask(); !strings.Contains(got, c.want) {
				t.Errorf("%s lacks %s: %.600s", name, c.want, got)
			}
		})
	}

	ctx, cancel := context.WithTimeout(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), time.Second)
	defer cancel()
	if err := askTopology(ctx, &linkedNode{Node: hq.Node}, "/v1/ports", &struct{}{}); err == nil || !strings.Contains(err.Error(), "still loading") {
		t.Errorf("a request that cannot wait gives %v", err)
	}
	close(load)
	asking.Wait()
}

// largeSwitches have more variables than restoredBeforeServing.
const largeSwitches = restoredBeforeServing/(hqSwitchPorts*hqCounters) + 1

// stoppedLargeHQ makes a node whose only site is down.
func stoppedLargeHQ(t *testing.T) (dir, password string) {
	hq := &linkedNode{t: t, dir: t.TempDir()}
	made, err := Init(t.Context(), hq.dir, "hq", nil)
	if err != nil {
		t.Fatal(err)
	}
	hq.start("hq")

	berlin := makeNodeWith(t, "berlin", []devices.Driver{&cabledSwitch{newBenchSwitch()}})
	for i := range largeSwitches {
		createFromText(t, berlin.Node, fmt.Sprint("/devices/sw", i), "snmp", "poll_interval=1h", "timeout=1m")
	}
	accept := router.Request{Op: controller.OpSet, Path: controller.SystemPath, Name: "accept_fleet", Value: model.Bool(true)}
	if _, err := berlin.execute(accept); err != nil {
		t.Fatal(err)
	}
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	hq.waits("/sites/berlin/system:fleet_managed", is("true good"))
	for i := range largeSwitches {
		hq.waits(fmt.Sprintf("/sites/berlin/devices/sw%d:serial_number", i), is("SN-1 good"))
	}
	waittest.Eventually(t, func() error {
		var list struct{ Total int }
		err := askTopology(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), hq, "/v1/ports", &list)
		if err == nil && list.Total != largeSwitches*hqSwitchPorts {
			err = fmt.Errorf("%d ports have arrived", list.Total)
		}
		return err
	})

	berlin.stop()
	createFromText(t, hq.Node, "/fleet/base", "fleet-assignment", "sites=/sites/*", "file=contexts: {/plant: {kind: folder}}")
	hq.stop()
	return hq.dir, made.Password
}

// cabledSwitch is a benchSwitch with a serial number and a neighbour.
type cabledSwitch struct{ *benchSwitch }

func (*cabledSwitch) Schema() *model.Schema {
	return &model.Schema{Kind: "snmp", Traits: model.Traits{Tenants: model.Refused}, Variables: []model.Variable{{Name: "serial_number", Type: model.TypeString}}}
}

func (s *cabledSwitch) Open(devices.Settings) (devices.Device, error) { return s, nil }

func (s *cabledSwitch) Poll(ctx context.Context, device devices.Publisher) error {
	folder, err := device.Child("cdp_neighbours", "", &model.Schema{Kind: "folder"})
	if err != nil {
		return err
	}
	row, err := folder.Child("1", "", &model.Schema{Kind: "snmp.cdp_neighbours", Variables: []model.Variable{
		{Name: "interface_index", Type: model.TypeInt64}, {Name: "device_id", Type: model.TypeString},
	}})
	if err != nil {
		return err
	}

	now := model.TimeOf(time.Now())
	row.Publish([]devices.Update{{Value: model.Int64(1), Source: now}, {Variable: 1, Value: model.String("core"), Source: now}})
	device.Publish([]devices.Update{{Value: model.String("SN-1"), Source: now}})
	return s.benchSwitch.Poll(ctx, device)
}

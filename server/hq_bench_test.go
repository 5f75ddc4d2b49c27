package server

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"runtime/pprof"
	"syscall"
	"testing"
	"time"

	"banyan/devices"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/tree"
)

// The size of P18.
const (
	hqSites, hqSwitches, hqSwitchPorts = 20, 50, 48
	hqSitePorts                        = hqSwitches * hqSwitchPorts
	hqCounters                         = 40 // of a port's 49 variables
)

// BenchmarkLargeHQ measures what an operator asks of an HQ above 48,000 ports. The sites run in the
// same process, so cpu-ms includes their work. It needs about 5 GB; -short has a fifth of the sites.
// In a CPU profile, the label "node" tells HQ from the sites, and "asked" names the request.
func BenchmarkLargeHQ(b *testing.B) {
	defer tree.WatchWalks.Store(tree.WatchWalks.Swap(false))
	ctx := auth.WithCaller(b.Context(), auth.Caller{Principal: administrator})
	hq, sites := startLargeHQ(ctx, b)

	query := func(text string) error {
		answer, err := hq.query.Instant(ctx, administrator, text, time.Now())
		if err == nil && (answer.GetIncomplete() || len(answer.GetSeries()) != 10) {
			err = fmt.Errorf("%s gives %s", text, summaryOf(answer))
		}
		return err
	}
	waittest.Eventually(b, func() error { return query("topk(10, in_rate)") })

	turn := 0
	measureCPU(b, "topk first", func() error { // of series that the sites have not looked up lately
		turn++
		return query(fmt.Sprintf("topk(10, counter_%d)", turn%hqCounters))
	})
	measureCPU(b, "topk again", func() error { return query("topk(10, in_rate)") })

	listings := func(state string, stale int) {
		measureCPU(b, "ports"+state, func() error { return listsPorts(ctx, hq, len(sites), stale) })
		measureCPU(b, "neighbours"+state, func() error { return askTopology(ctx, hq, "/v1/neighbours", &struct{}{}) })
		measureCPU(b, "status"+state, func() error {
			_, err := hq.status.Status(ctx, &apiv1.StatusRequest{})
			return err
		})
	}
	listings("", 0)

	sites[0].stop()
	waittest.Eventually(b, func() error { return listsPorts(ctx, hq, len(sites), hqSitePorts) })
	listings(" with a site down", hqSitePorts)
}

// startLargeHQ starts one site after the other, since a poll that times out is not repeated in time.
func startLargeHQ(ctx context.Context, b *testing.B) (hq *linkedNode, sites []*linkedNode) {
	count := hqSites
	if testing.Short() {
		count /= 5
	}

	pprof.Do(ctx, pprof.Labels("node", "hq"), func(context.Context) { hq = makeNodeWith(b, "hq", nil) })
	pprof.Do(ctx, pprof.Labels("node", "site"), func(context.Context) {
		for i := range count {
			name := fmt.Sprint("site-", i+1)
			site := makeNodeWith(b, name, []devices.Driver{newBenchSwitch()})
			for j := range hqSwitches {
				createFromText(b, site.Node, fmt.Sprintf("/devices/access-%03d", j), "snmp", "poll_interval=1h", "timeout=1m")
			}
			waittest.Eventually(b, func() error { return listsPorts(ctx, site, 1, 0) })
			linkUp(site, hq, name, "/sites/"+name, "view")
			sites = append(sites, site)
		}
	})
	waittest.Eventually(b, func() error { return listsPorts(ctx, hq, count, 0) })
	return hq, sites
}

func measureCPU(b *testing.B, name string, ask func() error) {
	used := func() time.Duration {
		var usage syscall.Rusage
		_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // it fails only for other arguments
		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	b.Run(name, func(b *testing.B) {
		pprof.SetGoroutineLabels(pprof.WithLabels(b.Context(), pprof.Labels("node", "hq", "asked", name)))
		b.ReportAllocs()

		before := used()
		for b.Loop() {
			if err := ask(); err != nil {
				b.Fatal(err)
			}
		}
		b.ReportMetric((used()-before).Seconds()*1000/float64(b.N), "cpu-ms/op")
	})
}

func listsPorts(ctx context.Context, n *linkedNode, sites, stale int) error {
	var list struct {
		Total      int
		NotCurrent int `json:"not_current"`
	}
	err := askTopology(ctx, n, "/v1/ports?limit=20", &list)
	if err == nil && (list.Total != sites*hqSitePorts || list.NotCurrent != stale) {
		err = fmt.Errorf("%d ports are listed, and %d are not current", list.Total, list.NotCurrent)
	}
	return err
}

func askTopology(ctx context.Context, n *linkedNode, target string, answer any) error {
	routes, w := http.NewServeMux(), httptest.NewRecorder()
	for _, route := range n.topology.Module().Routes {
		routes.Handle(route.Pattern, route.Handler)
	}
	routes.ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, target, nil))
	if w.Code != http.StatusOK {
		return fmt.Errorf("%s: %s", target, w.Body)
	}
	return json.Unmarshal(w.Body.Bytes(), answer)
}

// benchSwitch is a driver and its devices. It publishes ports like those of an SNMP agent.
type benchSwitch struct {
	devices.Device
	port *model.Schema
}

func newBenchSwitch() *benchSwitch {
	port := &model.Schema{Kind: "snmp.interfaces"}
	declare := func(t model.Type, unit string, names ...string) {
		for _, name := range names {
			port.Variables = append(port.Variables, model.Variable{Name: name, Type: t, Unit: unit})
		}
	}
	declare(model.TypeString, "", "name", "alias", "type", "oper_status")
	declare(model.TypeInt64, "bit/s", "speed")
	declare(model.TypeFloat64, "B/s", "in_rate", "out_rate")
	declare(model.TypeFloat64, "%", "in_utilization", "out_utilization")
	for i := range hqCounters {
		declare(model.TypeFloat64, "1/s", fmt.Sprint("counter_", i))
	}
	return &benchSwitch{port: port}
}

func (*benchSwitch) Schema() *model.Schema {
	return &model.Schema{Kind: "snmp", Traits: model.Traits{Tenants: model.Refused}}
}
func (s *benchSwitch) Open(devices.Settings) (devices.Device, error) { return s, nil }
func (*benchSwitch) Close() error                                    { return nil }

func (s *benchSwitch) Poll(_ context.Context, device devices.Publisher) error {
	folder, err := device.Child("interfaces", "", &model.Schema{Kind: "folder"})
	ports := make([]devices.Publisher, hqSwitchPorts)
	for i := 0; i < len(ports) && err == nil; i++ {
		ports[i], err = folder.Child(fmt.Sprint("Gi1-0-", i+1), "", s.port)
	}
	if err != nil {
		return err
	}

	now, updates := model.TimeOf(time.Now()), make([]devices.Update, len(s.port.Variables))
	for i, port := range ports {
		fixed := []model.Value{model.String(fmt.Sprint("Gi1/0/", i+1)), model.String("desk"), model.String("ethernetCsmacd"), model.String("up"), model.Int64(1e9)}
		for v := range updates {
			value := model.Float64(float64(i%2) * 100 * rand.Float64()) // half of the ports are idle
			if v < len(fixed) {
				value = fixed[v]
			}
			updates[v] = devices.Update{Variable: v, Value: value, Source: now}
		}
		port.Publish(updates)
	}
	return nil
}

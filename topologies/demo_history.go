package topologies

import (
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"banyan/devices"
	"banyan/devices/plant"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server"
)

//go:embed demo
var demoFiles embed.FS

// demoDashboard is a dashboard of the demo. Its widgets are in demo/NAME.json, and plan names the file
// with its picture, if it has one.
type demoDashboard struct {
	name, label, description, plan, variables string

	span time.Duration // of its charts; default a day
}

// demoContext is a context to create for a simulation.
type demoContext struct {
	path        model.Path
	kind, label string
	settings    map[string]model.Value
}

// demoDashboards are stored at the node whose paths they use.
var demoDashboards = map[string][]demoDashboard{
	"hq": {
		{name: "city", label: "City overview", description: "Power, water and cooling at four sites."},
		{
			name: "pump", label: "Pump details", description: "Any pump of the city.",
			variables: `[{"name": "pump", "pattern": "/regions/*/sites/*/devices/*", "contains": "pump-"}]`,
		},
	},
	"berlin": {
		{name: "waterworks", label: "Waterworks", description: "The pump hall at Berlin Street.", plan: "pump-hall.png"},
		{name: "station", label: "Pump station", description: "A mimic diagram. Try starting the standby pump.", plan: "station.svg"},
	},
	officeNode: {airHandlerMimic},
}

// demoStandby is the pump that is stopped when the demo begins, by node and path.
const demoStandby = "berlin/devices/pump-4"

// episode is something that went wrong before the demo began.
type episode struct{ ago, lasted time.Duration }

func (e episode) covers(ago time.Duration) bool { return ago <= e.ago && ago > e.ago-e.lasted }

// The episodes, by node and path.
var (
	pastFaults = map[string]episode{
		"berlin/devices/pump-2":    {4 * time.Hour, 25 * time.Minute},
		"lisbon/devices/chiller-1": {15 * time.Hour, 40 * time.Minute},
		"hamburg/devices/feeder-b": {8 * time.Hour, 20 * time.Minute},
	}
	pastOutages = map[string]episode{"berlin/devices/pump-1": {9 * time.Hour, 50 * time.Minute}}
)

// seedDemo gives the demo city its dashboards and a day of history, all nodes at once.
func seedDemo(ctx context.Context, n *Network) error {
	now := time.Now()
	failures := make([]error, len(n.topology.Nodes))
	var running sync.WaitGroup
	for i := range n.topology.Nodes {
		node := &n.topology.Nodes[i]
		if _, has := demoDashboards[node.Name]; !has && len(node.Devices) == 0 {
			continue
		}
		client, err := n.Client(ctx, node.Name, server.AdminName)
		if err != nil {
			failures[i] = err
			break
		}
		running.Go(func() {
			defer client.Close()
			for _, d := range demoDashboards[node.Name] {
				failures[i] = errors.Join(failures[i], addDashboard(ctx, client, d))
			}
			if node.Name == "hq" {
				failures[i] = errors.Join(failures[i], addStatusPage(ctx, client))
			}
			for j := range node.Devices {
				if device := &node.Devices[j]; failures[i] == nil && device.Kind == plant.Kind {
					failures[i] = backfillHistory(ctx, client, node.Name, device, now)
					if failures[i] == nil && node.Name+device.Path.String() == demoStandby {
						failures[i] = client.set(ctx, device.Path, "speed", model.Float64(0))
					}
				}
			}
		})
	}
	running.Wait()
	return errors.Join(failures...)
}

// addDashboard creates a dashboard, unless an earlier run in this directory has made it.
func addDashboard(ctx context.Context, client *Client, d demoDashboard) error {
	contexts, err := d.contexts()
	if err != nil {
		return err
	}
	if _, there, err := client.lookup(ctx, contexts[0].path); there || err != nil {
		return err
	}

	for _, c := range contexts {
		if err := client.create(ctx, c.path, c.kind, c.label, c.settings); err != nil {
			return err
		}
	}
	return nil
}

// contexts returns the dashboard, and then its picture if it has one.
func (d demoDashboard) contexts() ([]demoContext, error) {
	path := model.MustPath("/dashboards/" + d.name)
	widgets, err := demoFiles.ReadFile("demo/" + d.name + ".json")
	contexts := []demoContext{{path, "dashboard", d.label, map[string]model.Value{
		"description": model.String(d.description),
		"range":       model.Duration(cmp.Or(d.span, 24*time.Hour)),
		"widgets":     model.String(string(widgets)),
		"variables":   model.String(cmp.Or(d.variables, "[]")),
	}}}
	if err != nil || d.plan == "" {
		return contexts, err
	}

	image, err := demoFiles.ReadFile("demo/" + d.plan)
	name, _, _ := strings.Cut(d.plan, ".")
	return append(contexts, demoContext{child(path, name), "site-plan", "", map[string]model.Value{"image": model.Bytes(image)}}), err
}

// historyTimes returns the times of a day's samples: every two minutes, and every ten seconds in the
// last hour.
func historyTimes(now time.Time) (times []time.Time) {
	for at := now.Add(-25 * time.Hour).Truncate(time.Hour); at.Before(now); {
		times = append(times, at)
		if now.Sub(at) > 65*time.Minute {
			at = at.Add(2 * time.Minute)
		} else {
			at = at.Add(10 * time.Second)
		}
	}
	return times
}

// backfillHistory imports what a simulated device would have measured, unless it has history already.
func backfillHistory(ctx context.Context, client *Client, node string, device *Device, now time.Time) error {
	settings := devices.Settings{}
	for _, s := range device.Settings {
		settings[s.Name] = model.String(s.Text)
		if number, err := strconv.ParseInt(s.Text, 10, 64); err == nil {
			settings[s.Name] = model.Int64(number)
		}
	}
	key := node + device.Path.String()
	times := historyTimes(now)
	past, err := plant.Past(settings, times, func(at time.Time) bool { return pastFaults[key].covers(now.Sub(at)) })
	if err != nil {
		return err
	}
	for name, values := range past {
		if err := awaitValue(ctx, client, device.Path, name); err != nil {
			return err
		}
		request := &apiv1.ImportHistoryRequest{Address: model.Address{Path: device.Path, Name: name}.String(), Hold: "3m"}
		before, err := callAPI(ctx, client, client.History.History, &apiv1.HistoryRequest{
			Address: request.GetAddress(), Until: model.TimeOf(now.Add(-time.Hour)).String(), Limit: 1,
		})
		if err != nil || before.GetPrevious() != nil {
			return err
		}
		for i, at := range times {
			if !pastOutages[key].covers(now.Sub(at)) {
				request.Samples = append(request.Samples, &apiv1.HistorySample{Time: model.TimeOf(at).String(), Value: toWire(values[i])})
			}
		}
		if _, err := callAPI(ctx, client, client.History.ImportHistory, request); err != nil {
			return fmt.Errorf("the past of %s: %w", key, err)
		}
	}
	return nil
}

// awaitValue waits for the first poll of a device: its variables exist only once it runs.
func awaitValue(ctx context.Context, client *Client, path model.Path, name string) error {
	for until := time.Now().Add(time.Minute); time.Now().Before(until); sleep(ctx, linkPollInterval) {
		if info, err := client.describe(ctx, path); err != nil || !variableOf(info, name).IsNone() {
			return err
		}
	}
	return model.Errorf(model.KindTimeout, "%s:%s has no value after a minute", path, name)
}

package topologies

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
)

// charts waits until a meter's history at hq has these readings, in this order.
func (c *clusterTrial) charts(meter, want string) {
	c.Helper()
	c.at("hq", "the chart of "+meter, func(client *Client) error {
		page, err := client.History.History(c.Context(), &apiv1.HistoryRequest{Address: meter + ":setpoint", Limit: 10_000})
		got := ""
		for _, s := range page.GetSamples() {
			if text := fmt.Sprint(" ", s.GetValue().AsInterface()); s.GetQuality() == "good" && text != " 0" && !strings.HasSuffix(got, text) {
				got += text
			}
		}
		if err == nil && got != " "+want {
			err = fmt.Errorf("it has%s, want %s", got, want)
		}
		return err
	})
}

func (c *clusterTrial) has(node, path string) (there bool) {
	c.Helper()
	c.at(node, "looking for "+path, func(client *Client) error {
		_, err := callAPI(c.Context(), client, client.Tree.Describe, &apiv1.DescribeRequest{Path: path})
		if there = err == nil; model.KindOf(err) == model.KindNotFound {
			return nil
		}
		return err
	})
	return there
}

// TestHeavyClusterHandsOverAndRetires kills the leader of hq at several steps of a handover, repairs
// that as the manual says, and then retires the old site.
func TestHeavyClusterHandsOverAndRetires(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, `
network: handover
nodes: {hq: {members: 3}, berlin: {}, kiel: {}}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/berlin}
  - {provider: kiel, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/kiel}
`)
	setpoint := func(node, path string, value float64) {
		c.at(node, "setting "+path, func(client *Client) error {
			return client.set(t.Context(), model.MustPath(path), "setpoint", model.Float64(value))
		})
	}
	sites := func(client *Client) apiv1connect.SiteServiceClient {
		return apiv1connect.NewSiteServiceClient(client.http, client.url)
	}
	c.create("hq", "/history/sites", "history-copy", map[string]model.Value{"paths": model.String("/sites/**"), "every": model.Duration(time.Second)})

	for step, reached := range []func(device string) bool{
		func(device string) bool { return c.has("kiel", device) },
		func(device string) bool {
			return strings.Contains(valueOf(c.get("hq", "/alerts/high:watch")).Text(), "kiel"+device)
		},
		func(device string) bool { return !c.has("berlin", device) },
	} {
		device := fmt.Sprint("/devices/m", step)
		q := &apiv1.HandOverRequest{Path: "/sites/berlin" + device, To: "/sites/kiel" + device}
		c.create("berlin", device, "simulator", map[string]model.Value{"poll_interval": model.Duration(time.Second), "points": model.Int64(1)})
		c.create("hq", "/alerts/high", "alert", map[string]model.Value{"watch": model.String(q.GetPath() + ":setpoint"), "when": model.String("value > 900")})
		setpoint("berlin", device, 100)
		c.charts(q.GetPath(), "100")

		leader, client := c.whole("hq"), c.clientAt("hq", -1)
		ctx, stop := context.WithTimeout(t.Context(), time.Minute)
		answer := make(chan error, 1)
		go func() {
			_, err := sites(client).HandOver(ctx, q)
			answer <- err
		}()
		for !reached(device) && ctx.Err() == nil {
			time.Sleep(time.Millisecond)
		}
		c.kill("hq", leader)
		t.Logf("step %d: the handover ended with %v", step, <-answer)
		stop()
		client.Close()

		c.whole("hq")
		c.reads("hq", "/links/berlin:state", containing("up"))
		c.at("hq", "handing over again", func(client *Client) error {
			// The killed leader may have queued the old device's removal, which the next one then sends.
			queued, err := client.Tree.Requests(t.Context(), &apiv1.RequestsRequest{})
			if err != nil {
				return err
			}
			if open := queued.GetRequests(); len(open) > 0 {
				return fmt.Errorf("requests are still queued: %v", open)
			}
			if !c.has("berlin", device) {
				return nil
			}
			_, _ = client.Tree.Remove(t.Context(), &apiv1.RemoveRequest{Path: q.GetTo(), Below: true}) // if it exists
			_, err = sites(client).HandOver(t.Context(), q)
			return err
		})
		setpoint("kiel", device, 125)
		c.charts(q.GetTo(), "100 125")
		c.reads("hq", "/alerts/high:watch", containing(q.GetTo()))
		c.at("hq", "removing the definition", func(client *Client) error {
			_, err := client.Tree.Remove(t.Context(), &apiv1.RemoveRequest{Path: "/alerts/high"})
			return err
		})
	}

	c.at("hq", "retiring", func(client *Client) error {
		_, err := sites(client).Retire(t.Context(), &apiv1.RetireRequest{Path: "/sites/berlin"})
		return err
	})
	c.kill("hq", c.whole("hq"))
	if c.has("hq", "/links/berlin") || c.has("hq", "/sites/berlin/devices") {
		t.Error("the next leader has the retired site")
	}
	c.charts("/sites/kiel/devices/m0", "100 125")
}

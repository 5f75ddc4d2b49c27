package topologies

import (
	"context"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
)

// TestOutageKeepsItsBeginningOverARestart: a site whose contexts have not changed for long is
// unreachable since its last heartbeat, not since its last change.
func TestOutageKeepsItsBeginningOverARestart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for name, wait := range map[string]time.Duration{"the site stops first": time.Minute, "both stop together": 0} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inAlertNetwork(t, "", func(n *alertNetwork) {
				time.Sleep(3 * time.Minute)
				n.Cut("north", "hq")
				cut := time.Now()
				time.Sleep(wait)
				n.restart("hq")
				info, err := n.at("hq").Tree.Describe(context.Background(), &apiv1.DescribeRequest{Path: berlinAtHQ + "/devices/sim"})
				n.must(err)
				since, err := time.Parse(time.RFC3339Nano, info.GetStale())
				n.must(err)
				if since.After(cut) || cut.Sub(since) > 10*time.Second { // in fake time
					n.Errorf("cut at %v, but unreachable since %v", cut, since)
				}
			})
		})
	}
}

// outageAtHQ returns the beginning of berlin's outage from each place where hq shows it.
func (n *alertNetwork) outageAtHQ() map[string]string {
	n.Helper()
	ctx, hq, device := context.Background(), n.at("hq"), berlinAtHQ+"/devices/sim"
	info, err := hq.Tree.Describe(ctx, &apiv1.DescribeRequest{Path: device})
	n.must(err)
	shown := map[string]string{"context": info.GetStale()}
	for _, v := range info.GetVariables() {
		shown["variable "+v.GetReading().GetName()] = v.GetReading().GetSince()
	}

	list, err := hq.Tree.List(ctx, &apiv1.ListRequest{Path: berlinAtHQ + "/devices"})
	n.must(err)
	shown["listing"] = list.GetEntries()[0].GetStale()

	status, err := apiv1connect.NewStatusServiceClient(hq.http, hq.url).Status(ctx, &apiv1.StatusRequest{})
	n.must(err)
	for _, site := range status.GetSites() {
		if site.GetName() == "berlin" {
			shown["status"] = site.GetStale()
		}
	}
	return shown
}

func (n *alertNetwork) expectSince(want time.Time, shown map[string]string) {
	n.Helper()
	for place, text := range shown {
		if since, err := time.Parse(time.RFC3339Nano, text); err != nil || want.Sub(since).Abs() > 10*time.Second {
			n.Errorf("%s: since %q, want %v", place, text, want.UTC())
		}
	}
}

// TestOutageBehindARegionKeepsItsBeginning over a restart of hq, which only the region has told of it.
func TestOutageBehindARegionKeepsItsBeginning(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for name, c := range map[string]struct {
		restartedBefore string // its marker is older than the outage
		regionDown      bool
	}{
		"the region answers":             {},
		"the region is down":             {regionDown: true},
		"the site was restarted earlier": {restartedBefore: "berlin"},
		"so was the region":              {restartedBefore: "north"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inAlertNetwork(t, "", func(n *alertNetwork) {
				if c.restartedBefore != "" {
					n.restart(c.restartedBefore)
				}
				time.Sleep(time.Minute)
				n.must(n.Kill("berlin"))
				down := time.Now()
				time.Sleep(2 * time.Minute)
				if c.regionDown {
					n.Cut("north", "hq")
				}

				for range 2 {
					n.restart("hq")
					n.expectSince(down, n.outageAtHQ())
					time.Sleep(time.Minute)
					n.expectSince(down, n.outageAtHQ())
				}

				// An outage that has ended does not come back.
				n.Heal("north", "hq")
				n.must(n.Restart("berlin"))
				time.Sleep(2 * time.Minute)
				n.Cut("north", "hq")
				down = time.Now()
				n.restart("hq")
				n.expectSince(down, n.outageAtHQ())
			})
		})
	}
}

// TestLinkStaysDownSinceItWasLost when the node above it restarts.
func TestLinkStaysDownSinceItWasLost(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.must(n.Kill("berlin"))
		down := time.Now()
		time.Sleep(2 * time.Minute)
		n.restart("north")
		time.Sleep(time.Minute)

		info, err := n.at("hq").Tree.Describe(context.Background(), &apiv1.DescribeRequest{Path: berlinAtHQ + "/devices/sim"})
		n.must(err)
		shown := n.outageAtHQ()
		shown["hop"] = info.GetFreshness().GetHops()[1].GetSince()
		shown["last confirmed"] = info.GetFreshness().GetAsOf()
		shown["link"], _ = n.get("hq", "/regions/north/links/berlin:since").(string)
		shown["mount"], _ = n.get("hq", "/regions/north/mounts/berlin:since").(string)
		n.expectSince(down, shown)
	})
}

package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
)

const (
	linkUpsMetric      = "banyan_link_connects_total"
	linkFailuresMetric = "banyan_link_failures_total"
	// hqDowntime lets the backoff of the sites reach its maximum.
	hqDowntime = 20 * time.Second
)

// restartsResult is the restarts of P18 without its baseline.
type restartsResult struct{ hqResult }

func measureRestartsAlone(ctx context.Context, o *options) (*restartsResult, error) {
	r := &restartsResult{}
	r.hqs = []*hqRun{&r.ours}
	return r, r.run(ctx, o, r.settle, r.measureDrops, r.measureRestarts)
}

func (r *restartsResult) report() {
	fmt.Printf("RESTARTS %d sites of %d switches restart at once, and then HQ: it answers after %.1f s, and all ports are current after %.0f s\n",
		r.sites, r.switches, r.ours.answers.Seconds(), r.ours.complete.Seconds())
	fmt.Printf("RESTARTS links dropped %.0f times and were stale %.0f times, with %d link-down alerts after HQ's start (target: none): %s\n",
		r.ours.drops, r.ours.outages, r.ours.linkDownAlerts, verdictOf(r.ours.drops == 0 && r.ours.outages == 0 && r.ours.linkDownAlerts == 0))
}

// countLinks adds the HQ's link counters to the result, or subtracts them if sign is -1.
func (hq *hqRun) countLinks(ctx context.Context, sign float64) error {
	ups, upsErr := metricOf(ctx, hq.node, linkUpsMetric)
	failures, err := metricOf(ctx, hq.node, linkFailuresMetric)
	hq.outages += sign * ups
	hq.drops += sign * failures
	return errors.Join(upsErr, err)
}

// measureDrops restarts all probes at once.
func (r *hqResult) measureDrops(ctx context.Context) error {
	for _, probe := range r.probes {
		probe.kill()
	}
	if err := pause(ctx, 5*time.Second); err != nil { // until the kills are counted
		return err
	}
	for _, hq := range r.hqs {
		if err := hq.countLinks(ctx, -1); err != nil {
			return err
		}
	}

	for _, probe := range r.probes {
		if err := probe.launch(); err != nil {
			return err
		}
	}
	// Rates need two polls. Any that look current before are from before the restart.
	if err := errors.Join(pause(ctx, r.every), r.settle(ctx)); err != nil {
		return err
	}

	for _, hq := range r.hqs {
		if err := hq.node.awaitPorts(ctx, r.sites*r.switches, hqTimeout); err != nil {
			return err
		}
		if err := hq.countLinks(ctx, 1); err != nil {
			return err
		}
		hq.outages -= float64(r.sites)
		r.printProblems(ctx, hq, "the restart of all sites")
	}
	return nil
}

// measureRestarts starts each HQ while the other one is down. All sites reconnect at once here too.
func (r *hqResult) measureRestarts(ctx context.Context) error {
	for _, hq := range r.hqs {
		hq.node.kill()
	}
	if err := pause(ctx, hqDowntime); err != nil {
		return err
	}

	for _, hq := range r.hqs {
		began := time.Now()
		err := hq.node.launch()
		if err != nil {
			return err
		}
		if hq.answers, err = hq.node.awaitValue(ctx, "/system:name", hqTimeout); err != nil {
			return err
		}
		if err := hq.node.awaitPorts(ctx, r.sites*r.switches, hqTimeout); err != nil {
			return err
		}
		hq.complete = time.Since(began)

		if err := hq.countLinks(ctx, 1); err != nil {
			return err
		}
		hq.outages -= float64(r.sites)
		if hq.linkDownAlerts, err = hq.node.alertsSince(ctx, began, "/alerts/link-down"); err != nil {
			return err
		}
		r.printProblems(ctx, hq, "its own restart")
		hq.node.kill()
	}
	return nil
}

// printProblems prints how often each error was a link's last, to explain the count of drops.
func (r *hqResult) printProblems(ctx context.Context, hq *hqRun, after string) {
	counts := map[string]int{}
	for _, probe := range r.probes {
		if problem, err := hq.node.variable(ctx, "/links/"+probe.name+":last_problem"); err == nil && problem != "" {
			counts[problem]++
		}
	}

	for _, problem := range slices.Sorted(maps.Keys(counts)) {
		fmt.Printf("P18 %s after %s: the last problem of %d links is %q\n", hq.node.name, after, counts[problem], problem)
	}
}

// alertsSince counts the alerts that some definitions have raised since a time. They stay open,
// since nobody acknowledges them.
func (n *node) alertsSince(ctx context.Context, since time.Time, definitions ...string) (count int, err error) {
	s, err := storeOf(n)
	if err != nil {
		return 0, err
	}
	defer s.client.CloseIdleConnections()

	client := apiv1connect.NewAlertServiceClient(s.client, s.url, bearerOf(s.token))
	var alerts []*apiv1.Alert
	for _, definition := range definitions {
		listed, err := client.ListAlerts(ctx, &apiv1.ListAlertsRequest{Path: definition})
		if err != nil {
			return 0, err
		}
		alerts = append(alerts, listed.GetAlerts()...)
	}

	for _, alert := range alerts {
		raised, err := time.Parse(time.RFC3339Nano, alert.GetSince())
		if err != nil {
			return 0, err
		}
		if raised.After(since) {
			count++
		}
	}
	return count, nil
}

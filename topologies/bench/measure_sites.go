package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"banyan/proto/apiv1"
)

// Targets and sizes of P21.
const (
	manyProbes       = 200
	probesGrowth     = 10 // how many times the first probes there are in the end
	wantedAlertDelay = time.Second
	sitesWindow      = time.Minute
	sitesSettle      = 20 * time.Second // for writing new contexts, and for missed heartbeats to show
	sitesTimeout     = 3 * time.Minute
)

// sitesAssignment changes a definition that every node has, and adds a device with an alert.
const sitesAssignment = `contexts:
  /alerts/device-down:
    settings: {delay: 2m}
  /devices/pump:
    kind: simulator
  /alerts/pump-high:
    kind: alert
    settings: {watch: "/devices/pump:setpoint", when: "value > 90"}
`

// sitesSize is what HQ uses above one number of probes.
type sitesSize struct {
	probes       int
	join, steady phase
	resident     float64   // median, in MiB
	delays       []float64 // of alerts, in seconds and in order
}

type sitesResult struct {
	*probeNetwork
	alone               float64 // resident MiB without probes
	few, many           sitesSize
	assignment, restart phase
	drops, outages      float64
	linkAlerts          int // alerts on links after the restart
}

func measureSites(ctx context.Context, o *options) (*sitesResult, error) {
	if o.probes < probesGrowth || o.probes%probesGrowth != 0 {
		return nil, fmt.Errorf("-probes must be a positive multiple of %d", probesGrowth)
	}
	r := &sitesResult{few: sitesSize{probes: o.probes / probesGrowth}, many: sitesSize{probes: o.probes}}

	return r, inDirectory(func(dir string) (err error) {
		if r.probeNetwork, err = startProbeNetwork(ctx, dir, o); err != nil {
			return err
		}
		defer r.stop()
		return r.run(ctx)
	})
}

func (r *sitesResult) run(ctx context.Context) (err error) {
	// Signing in has hashed a password, whose memory the first probes would reuse.
	if _, _, err := r.hq.restartUntil(ctx, "/system:name"); err != nil {
		return err
	}
	if r.alone, err = r.hq.residentDuring(ctx, sitesSettle/2); err != nil {
		return err
	}
	for _, size := range []*sitesSize{&r.few, &r.many} {
		if err := r.measureSize(ctx, size); err != nil {
			return err
		}
	}

	if r.assignment, err = r.measurePhase(ctx, "assignment", r.assign); err != nil {
		return err
	}
	if err := r.countOutages(ctx); err != nil {
		return err
	}
	return r.measureRestart(ctx)
}

// measureSize adds probes up to a number, and then measures a window in which they raise alerts.
func (r *sitesResult) measureSize(ctx context.Context, size *sitesSize) (err error) {
	if err := r.startProbes(ctx, size.probes); err != nil {
		return err
	}
	if size.join, err = r.measurePhase(ctx, "join", r.join); err != nil {
		return err
	}
	if err := r.settle(ctx); err != nil {
		return err
	}

	size.steady, err = r.measurePhase(ctx, "steady", func(ctx context.Context) (err error) {
		raised := make(chan error, 1)
		go func() {
			var err error
			size.delays, err = r.alertDelays(ctx, sitesWindow)
			raised <- err
		}()
		size.resident, err = r.hq.residentDuring(ctx, sitesWindow)
		return errors.Join(err, <-raised)
	})
	return err
}

func (r *sitesResult) settle(ctx context.Context) error {
	if err := pause(ctx, sitesSettle); err != nil {
		return err
	}
	return r.hq.awaitPorts(ctx, len(r.probes), sitesTimeout)
}

// assign assigns a settings file to all probes, and waits until HQ reports them in sync.
func (r *sitesResult) assign(ctx context.Context) error {
	const path = "/fleet/base"
	_, err := r.hq.trees.Create(ctx, &apiv1.CreateRequest{Path: path, Kind: "fleet-assignment", Texts: map[string]string{
		"sites": "/sites/*, /tenants/*/sites/*", "file": sitesAssignment, "staged": "false",
	}})
	if err != nil {
		return err
	}

	return r.awaitAll(ctx, "in sync", func() (count float64, err error) {
		text, err := r.hq.variable(ctx, path+":in_sync")
		if err == nil {
			_, err = fmt.Sscan(text, &count)
		}
		return count, err
	})
}

// countOutages adds the counters of HQ's current process to the result. The first time that a link
// comes up is not an outage, and a link that is stale now is counted when it returns.
func (r *sitesResult) countOutages(ctx context.Context) error {
	if err := r.awaitLinks(ctx); err != nil {
		return err
	}
	counted := hqRun{node: r.hq}
	if err := counted.countLinks(ctx, 1); err != nil {
		return err
	}

	r.drops += counted.drops
	r.outages += counted.outages - float64(len(r.probes))
	return nil
}

func (r *sitesResult) measureRestart(ctx context.Context) error {
	r.hq.kill()
	if err := pause(ctx, hqDowntime); err != nil {
		return err
	}

	began := time.Now()
	if err := r.hq.launch(); err != nil {
		return err
	}
	err := r.profiled(ctx, "restart", r.awaitLinks, func() (err error) {
		r.restart, err = r.hq.usedSince(ctx, began)
		return err
	})
	if err != nil {
		return err
	}
	if err := r.settle(ctx); err != nil {
		return err
	}

	if r.linkAlerts, err = r.hq.alertsSince(ctx, began, r.linkDefinitions()...); err != nil {
		return err
	}
	return r.countOutages(ctx)
}

func (r *sitesResult) report() {
	fmt.Printf("P21 an HQ above %d probes, half of them tenants', that each poll a switch, a UPS and a server every %s\n", r.many.probes, r.every)
	fmt.Printf("P21 links were stale %.0f times and dropped %.0f times, with %d alerts on links after the restart (target: none): %s\n",
		r.outages, r.drops, r.linkAlerts, verdictOf(r.outages == 0 && r.drops == 0 && r.linkAlerts == 0))

	for _, size := range []*sitesSize{&r.few, &r.many} {
		p99 := size.delays[(len(size.delays)*99-1)/100]
		fmt.Printf("P21 %d alerts of %d probes are at HQ after %.0f ms at the median, %.0f ms at most, and %.0f ms at p99 (target: at most %s): %s\n",
			len(size.delays), size.probes, 1000*median(size.delays), 1000*slices.Max(size.delays), 1000*p99,
			wantedAlertDelay, verdictOf(p99 <= wantedAlertDelay.Seconds()))
	}

	few, many := r.few.resident-r.alone, r.many.resident-r.alone
	fmt.Printf("P21 memory: %.0f MiB alone; %d probes add %.0f MiB, and %d add %.0f MiB, %.1f times (target: at most %d): %s\n",
		r.alone, r.few.probes, few, r.many.probes, many, many/few, probesGrowth, verdictOf(many <= probesGrowth*few))

	fmt.Printf("P21 steady with %d probes: %s\n", r.few.probes, r.few.steady)
	fmt.Printf("P21 steady with %d probes: %s\n", r.many.probes, r.many.steady)
	fmt.Printf("P21 until the first %d have joined: %s\n", r.few.probes, r.few.join)
	fmt.Printf("P21 until the other %d have joined: %s\n", r.many.probes-r.few.probes, r.many.join)
	fmt.Printf("P21 until an assignment has reached all: %s\n", r.assignment)
	fmt.Printf("P21 until all are back after HQ's start: %s\n", r.restart)
}

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"banyan/proto/apiv1"
)

// The workload of STATUS. Quiet and busy phases alternate, so that other work on the machine slows both.
const (
	statusRate     = 1000 // requests a second, each on a new connection as from a reverse proxy
	statusVisitors = 250  // addresses, so that each stays within its rate limit
	statusServices = 50
	statusRounds   = 10
	statusPhase    = 2 * time.Second
)

type statusResult struct {
	visits
	isBusy atomic.Bool
	cpu    time.Duration // of the node, in the busy phases

	mu          sync.Mutex // guards the delays
	quiet, busy []float64  // from a sample to its alert's arrival at a webhook, in ms
}

// measureStatus compares the delay of alerts with and without visitors on a status page.
func measureStatus(ctx context.Context, o *options) (*statusResult, error) {
	r := &statusResult{}
	return r, inDirectory(func(dir string) error {
		address, err := freeAddress()
		if err != nil {
			return err
		}
		n, err := startNode(ctx, dir, "hq", o.profile, "-status", address)
		if err != nil {
			return err
		}
		defer n.stop()
		webhook := httptest.NewServer(r)
		defer webhook.Close()
		if err := prepareStatus(ctx, n, webhook.URL); err != nil {
			return err
		}

		visitors, err := startVisitors("http://" + address + "/status/main")
		if err != nil {
			return err
		}
		defer visitors.stop()
		for range statusRounds {
			if err := r.round(ctx, n, visitors); err != nil {
				return err
			}
		}
		return nil
	})
}

// round runs a quiet phase and a busy one.
func (r *statusResult) round(ctx context.Context, n *node, visitors *process) error {
	if err := pause(ctx, statusPhase); err != nil {
		return err
	}
	before, err := cpu(n.pid())
	if err != nil {
		return err
	}

	r.isBusy.Store(true)
	if err := visitors.writeLine("visit"); err != nil {
		return err
	}
	if err := visitors.readJSON(&r.visits); err != nil {
		return err
	}
	r.isBusy.Store(false)

	after, err := cpu(n.pid())
	r.cpu += after - before
	return err
}

// prepareStatus publishes a page, and has the node raise 20 alerts a second.
func prepareStatus(ctx context.Context, n *node, webhook string) error {
	var edits []*apiv1.Edit
	services := "name,device"
	for i := range statusServices {
		device := fmt.Sprintf("/devices/service-%d", i)
		edits = append(edits, createEdit(device, "simulator", nil))
		services += fmt.Sprintf("\nService %d,%s", i, device)
	}
	edits = append(edits,
		createEdit("/status-pages/main", "status-page", map[string]string{"services": services}),
		createEdit("/channels/clock", "webhook", map[string]string{"url": webhook}),
		createEdit("/routes/clock", "route", map[string]string{"channel": "/channels/clock", "definitions": "/alerts/odd", "group_by": "alert", "group_wait": "0s", "gather": "0s"}),
		createEdit("/devices/clock", "simulator", map[string]string{"points": "20", "rate": "40", "poll_interval": "1h"}),
		createEdit("/alerts/odd", "alert", map[string]string{"watch": "/devices/clock/*:p*", "when": "int(value) % 2 == 1"}),
	)
	if _, err := n.trees.Apply(ctx, &apiv1.ApplyRequest{Edits: edits}); err != nil {
		return err
	}
	if _, err := n.call(ctx, "/status-pages/main", "publish", nil); err != nil {
		return err
	}
	return waitWatching(ctx, n, "/alerts/odd")
}

// ServeHTTP is the webhook.
func (r *statusResult) ServeHTTP(_ http.ResponseWriter, q *http.Request) {
	var sent struct {
		Event  string
		Alerts []struct{ Since time.Time }
	}
	if err := json.NewDecoder(q.Body).Decode(&sent); err != nil || sent.Event != "raised" {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	delays := &r.quiet
	if r.isBusy.Load() {
		delays = &r.busy
	}
	for _, alert := range sent.Alerts {
		*delays = append(*delays, time.Since(alert.Since).Seconds()*1000)
	}
}

func (r *statusResult) report() {
	if min(len(r.quiet), len(r.busy)) == 0 {
		fmt.Printf("STATUS %d alerts arrived without visitors, and %d with them: %s\n", len(r.quiet), len(r.busy), verdictOf(false))
		return
	}
	p95 := func(delays []float64) float64 { return slices.Sorted(slices.Values(delays))[len(delays)*95/100] }
	rate := float64(r.Served) / r.Took.Seconds()
	sustained := r.Failed == 0 && rate >= 0.98*statusRate
	fmt.Printf("STATUS %.0f requests a second for a page of %d services: %d served, %d failed; the node used %.2f of a CPU\n",
		rate, statusServices, r.Served, r.Failed, r.cpu.Seconds()/r.Took.Seconds())
	fmt.Printf("STATUS %d alerts took %.2f ms at the median and %.2f ms at p95; %d without visitors took %.2f ms and %.2f ms (%.2f of the median; target: 1.1): %s\n",
		len(r.busy), median(r.busy), p95(r.busy), len(r.quiet), median(r.quiet), p95(r.quiet), median(r.busy)/median(r.quiet),
		verdictOf(noSlower(r.busy, r.quiet) && sustained))
}

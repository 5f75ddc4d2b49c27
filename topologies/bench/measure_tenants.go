package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"banyan/proto/apiv1"
)

// TENANTS: tenants with simulated devices on three workers behind one front node. It measures
// memory, CPU time, and the requests with which the console opens for a tenant's user.
const (
	tenantWorkers = 3
	tenantDevices = 100
	tenantPoll    = "1m"
	tenantPages   = 200 // loads of the first page, spread over the tenants
	tenantVisited = 50
)

// firstPage is what the console requests after signing in: the steps in order, each in parallel.
var firstPage = [][]string{
	{"node"}, {"session"},
	{"status", "alerts", "find?kind=node&limit=1000", "find?positioned=true&limit=1000", "count?by=severity&every=1m", "search?newest=true&severity=warning&limit=20"},
}

type tenantsResult struct {
	tenants      int
	setUp        time.Duration
	resident     []int64   // of the front node, then of each worker
	busy         []float64 // their shares of one CPU without users
	pages, lists []time.Duration
}

func measureTenants(ctx context.Context, o *options) (*tenantsResult, error) {
	dir, err := os.MkdirTemp("", "banyan-bench-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	var nodes []*node
	for i := range 1 + tenantWorkers {
		name := "front"
		if i > 0 {
			name = fmt.Sprint("w", i)
		}
		n, err := startNode(ctx, dir, name, o.profile)
		if err != nil {
			return nil, err
		}
		defer n.stop()
		nodes = append(nodes, n)
	}
	front := nodes[0]
	r := &tenantsResult{tenants: cmp.Or(o.tenants, 1000)}
	began := time.Now()
	if err := linkWorkers(ctx, front, nodes[1:]); err != nil {
		return nil, err
	}
	tokens, err := addTenants(ctx, front, r.tenants)
	if err != nil {
		return nil, err
	}
	if err := awaitDevices(ctx, front, r.tenants*tenantDevices); err != nil {
		return nil, err
	}
	r.setUp = time.Since(began)
	if err := r.measureIdle(nodes, 5*o.lasts); err != nil {
		return nil, err
	}
	if err := r.measurePages(ctx, front, tokens); err != nil {
		return nil, err
	}
	for _, n := range nodes {
		resident, _, err := memory(n.pid())
		if err != nil {
			return nil, err
		}
		r.resident = append(r.resident, resident)
		if o.profile != "" {
			n.signalMemoryProfile()
		}
	}
	return r, nil
}

func linkWorkers(ctx context.Context, front *node, workers []*node) error {
	if _, err := front.trees.Set(ctx, &apiv1.SetRequest{Address: "/system:api_rate", Text: "0"}); err != nil {
		return err
	}
	for _, w := range workers {
		if _, err := w.trees.Set(ctx, &apiv1.SetRequest{Address: "/system:tenant_worker", Text: "true"}); err != nil {
			return err
		}
		invitation, err := front.call(ctx, "/links", "invite", map[string]string{"name": w.name, "role": "consumer", "mount": "/workers/" + w.name})
		if err != nil {
			return err
		}
		if _, err := w.call(ctx, "/links", "join", map[string]string{"token": invitation["token"], "right": "configure", "secrets": "true"}); err != nil {
			return err
		}
		if _, err := front.awaitValue(ctx, "/workers/"+w.name+"/system:name", time.Minute); err != nil {
			return err
		}
	}
	return nil
}

// addTenants adds tenants with an administrator and devices, and returns the tokens of some.
func addTenants(ctx context.Context, front *node, count int) (tokens []string, err error) {
	path := func(i int) string { return fmt.Sprintf("/tenants/t%05d", i) }
	for i := range count {
		if _, err := front.trees.Create(ctx, &apiv1.CreateRequest{Path: path(i), Kind: "tenant"}); err != nil {
			return nil, err
		}
		if _, err := front.call(ctx, path(i)+"/users", "add", map[string]string{"name": "admin", "right": "administer"}); err != nil {
			return nil, err
		}
		if i%max(count/tenantVisited, 1) == 0 {
			result, err := front.call(ctx, path(i)+"/users", "create_token", map[string]string{"name": "admin"})
			if err != nil {
				return nil, err
			}
			tokens = append(tokens, result["token"])
		}
	}
	fmt.Fprintf(os.Stderr, "  %d tenants are placed\n", count)
	// A simulator holds a schema for a whole group even without points: 60 KiB at the default size.
	settings := map[string]string{"poll_interval": tenantPoll, "group_size": "1"}
	for i := range count {
		worker, err := front.trees.Get(ctx, &apiv1.GetRequest{Address: path(i) + ":worker"})
		if err != nil {
			return nil, err
		}
		batch := &apiv1.ApplyRequest{}
		for d := range tenantDevices {
			batch.Edits = append(batch.Edits, &apiv1.Edit{
				Path:      fmt.Sprintf("/workers/%s%s/devices/d%03d", worker.GetValue().GetStringValue(), path(i), d),
				Operation: &apiv1.Edit_Create{Create: &apiv1.CreateEdit{Kind: "simulator", Texts: settings}},
			})
		}
		if _, err := front.trees.Apply(ctx, batch); err != nil {
			return nil, err
		}
	}
	return tokens, nil
}

// restGet reads a REST resource of a node.
func restGet(ctx context.Context, client *http.Client, n *node, token, resource string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+n.addresses.API+"/api/v1/"+resource, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+token)
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", resource, response.Status, body)
	}
	return body, err
}

// awaitDevices waits until the front node shows all devices as working.
func awaitDevices(ctx context.Context, front *node, want int) error {
	client, err := httpClient(filepath.Join(front.dir, "ca.pem"))
	token, readErr := os.ReadFile(filepath.Join(front.dir, "token"))
	if err = errors.Join(err, readErr); err != nil {
		return err
	}
	for began := time.Now(); ; time.Sleep(time.Second) {
		body, err := restGet(ctx, client, front, string(token), "status?limit=1")
		var status struct {
			Sites []struct{ Devices, Down, Unknown int }
		}
		if err != nil || json.Unmarshal(body, &status) != nil {
			return fmt.Errorf("reading the status: %w", err)
		}
		working := 0
		for _, site := range status.Sites {
			working += site.Devices - site.Down - site.Unknown
		}
		if working == want {
			return nil
		}
		if time.Since(began) > 10*time.Minute {
			return fmt.Errorf("only %d of %d devices work", working, want)
		}
	}
}

func (r *tenantsResult) measureIdle(nodes []*node, duration time.Duration) error {
	r.busy = make([]float64, len(nodes))
	for _, sign := range []float64{-1, 1} {
		for i, n := range nodes {
			used, err := cpu(n.pid())
			if err != nil {
				return err
			}
			r.busy[i] += sign * used.Seconds() / duration.Seconds()
		}
		if sign < 0 {
			time.Sleep(duration)
		}
	}
	return nil
}

// measurePages loads first pages, each over a new connection, and lists of devices.
func (r *tenantsResult) measurePages(ctx context.Context, front *node, tokens []string) error {
	for i := range tenantPages {
		client, err := httpClient(filepath.Join(front.dir, "ca.pem"))
		if err != nil {
			return err
		}
		token, began := tokens[i%len(tokens)], time.Now()
		for _, step := range firstPage {
			var loading sync.WaitGroup
			failed := make([]error, len(step))
			for j, resource := range step {
				loading.Go(func() { _, failed[j] = restGet(ctx, client, front, token, resource) })
			}
			loading.Wait()
			if errors.Join(failed...) != nil {
				return errors.Join(failed...)
			}
		}
		r.pages = append(r.pages, time.Since(began))
		began = time.Now()
		body, err := restGet(ctx, client, front, token, "find?kind=device&limit=1000")
		if err != nil {
			return err
		}
		r.lists = append(r.lists, time.Since(began))
		var list struct{ Total int }
		if json.Unmarshal(body, &list) != nil || list.Total != tenantDevices {
			return fmt.Errorf("a tenant sees %d devices, and has %d", list.Total, tenantDevices)
		}
		client.CloseIdleConnections()
	}
	return nil
}

func (r *tenantsResult) report() {
	spread := func(took []time.Duration) string {
		slices.Sort(took)
		return fmt.Sprintf("%.1f ms at the median, %.1f ms at p99", took[len(took)/2].Seconds()*1000, took[len(took)*99/100].Seconds()*1000)
	}
	fmt.Printf("TENANTS %d tenants with %d devices, polled every %s, on %d workers; set up in %.0f s\n",
		r.tenants, r.tenants*tenantDevices, tenantPoll, tenantWorkers, r.setUp.Seconds())
	for i := range r.resident {
		name := "front node"
		if i > 0 {
			name = fmt.Sprint("worker ", i)
		}
		fmt.Printf("TENANTS %s: %.0f MiB resident, %.1f %% of a CPU without users\n", name, mebibytes(r.resident[i]), 100*r.busy[i])
	}
	fmt.Printf("TENANTS a tenant's first page: %s; its list of devices: %s\n", spread(r.pages), spread(r.lists))
}

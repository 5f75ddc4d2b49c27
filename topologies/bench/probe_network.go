package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"time"

	"banyan/proto/apiv1"
	"banyan/topologies/internal/refsite"

	"golang.org/x/sync/errgroup"
)

const (
	// sharedAgents is how many agents of each kind the probes share. An agent serves one request at a time.
	sharedAgents = 10
	// probesAtOnce is how many probes are started or joined at a time.
	probesAtOnce = 4
	// probesPoll is longer than the default of a device, at which 200 probes would need both of two CPUs.
	probesPoll = 30 * time.Second
)

// probeNetwork is an HQ and its probes, each a process of the banyan program. Every second probe
// belongs to a tenant of its own.
type probeNetwork struct {
	dir     string
	profile string // the directory for HQ's profiles, or empty
	every   time.Duration
	site    *refsite.Site
	hq      *node
	probes  []*node
	joined  int // how many of probes
}

func startProbeNetwork(ctx context.Context, dir string, o *options) (*probeNetwork, error) {
	program, err := buildCurrent(ctx, dir)
	if err != nil {
		return nil, err
	}
	n := &probeNetwork{dir: dir, profile: o.profile, every: cmp.Or(o.poll, probesPoll)}
	if n.site, err = refsite.Start(refsite.Config{Switches: sharedAgents, UPSs: sharedAgents, Servers: sharedAgents}); err != nil {
		return nil, err
	}

	if n.hq, err = startProduct(ctx, dir, "hq", program); err != nil {
		n.site.Close()
		return nil, err
	}
	return n, nil
}

func (n *probeNetwork) stop() {
	n.hq.kill()
	for _, probe := range n.probes {
		if probe != nil {
			probe.kill()
		}
	}
	n.site.Close()
}

// tenantOf returns the path of a probe's tenant, or "" for one of HQ's own probes.
func tenantOf(probe int) string {
	if probe%2 == 0 {
		return ""
	}
	return fmt.Sprintf("/tenants/t%03d", probe)
}

// linkDefinitions lists the alert definitions of HQ that watch the probes' links.
func (n *probeNetwork) linkDefinitions() []string {
	all := []string{"/alerts/link-down"}
	for i := range n.probes {
		if tenant := tenantOf(i); tenant != "" {
			all = append(all, tenant+"/alerts/probe-down")
		}
	}
	return all
}

// eachNew calls do for the number of each probe that has not joined, a few at a time.
func (n *probeNetwork) eachNew(ctx context.Context, do func(context.Context, int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(probesAtOnce)
	for i := n.joined; i < len(n.probes); i++ {
		group.Go(func() error { return do(ctx, i) })
	}
	return group.Wait()
}

// startProbes starts probes until there are count. They poll, but have no link yet.
func (n *probeNetwork) startProbes(ctx context.Context, count int) error {
	n.probes = append(n.probes, make([]*node, count-len(n.probes))...)
	return n.eachNew(ctx, n.startProbe)
}

func (n *probeNetwork) startProbe(ctx context.Context, i int) (err error) {
	// Each probe would warn of HQ's restart.
	if n.probes[i], err = startLogging(ctx, n.dir, fmt.Sprintf("site-%03d", i), n.hq.program, "error"); err != nil {
		return err
	}
	if _, err := n.probes[i].trees.Set(ctx, &apiv1.SetRequest{Address: "/system:accept_fleet", Text: "true"}); err != nil {
		return err
	}

	agents := map[refsite.Kind][]*refsite.Device{}
	for _, d := range n.site.Devices() {
		agents[d.Kind] = append(agents[d.Kind], d)
	}
	edits := triggerEdits()
	for _, kind := range []refsite.Kind{refsite.Switch, refsite.UPS, refsite.Linux} {
		settings := map[string]string{"address": agents[kind][i%sharedAgents].Address(), "poll_interval": n.every.String()}
		edits = append(edits, createEdit("/devices/"+string(kind), "snmp", settings))
	}
	_, err = n.probes[i].trees.Apply(ctx, &apiv1.ApplyRequest{Edits: edits})
	return err
}

// join links the new probes to HQ, and waits until all links are up.
func (n *probeNetwork) join(ctx context.Context) error {
	err := n.eachNew(ctx, func(ctx context.Context, i int) error {
		invitation, err := n.invite(ctx, i)
		if err != nil {
			return err
		}
		_, err = n.probes[i].call(ctx, "/links", "join", map[string]string{"token": invitation["token"], "right": "configure"})
		return err
	})
	if err != nil {
		return err
	}

	n.joined = len(n.probes)
	return n.awaitLinks(ctx)
}

func (n *probeNetwork) invite(ctx context.Context, i int) (map[string]string, error) {
	name, tenant := n.probes[i].name, tenantOf(i)
	if tenant == "" {
		return n.hq.call(ctx, "/links", "invite", map[string]string{"name": name, "role": "consumer", "mount": "/sites/" + name})
	}

	if _, err := n.hq.trees.Create(ctx, &apiv1.CreateRequest{Path: tenant, Kind: "tenant"}); err != nil {
		return nil, err
	}
	if _, err := n.hq.awaitValue(ctx, tenant+"/alerts/device-down:enabled", sitesTimeout); err != nil {
		return nil, err
	}
	probe := path.Join(tenant, "probes", name)
	if _, err := n.hq.trees.Create(ctx, &apiv1.CreateRequest{Path: probe, Kind: "tenant-probe"}); err != nil {
		return nil, err
	}
	return n.hq.call(ctx, probe, "invite", nil)
}

func (n *probeNetwork) awaitLinks(ctx context.Context) error {
	return n.awaitAll(ctx, "linked", func() (float64, error) { return metricOf(ctx, n.hq, `banyan_links{state="up"}`) })
}

// awaitAll waits until count returns the number of probes. Its errors count only at the timeout.
func (n *probeNetwork) awaitAll(ctx context.Context, state string, count func() (float64, error)) error {
	for began := time.Now(); ; {
		got, err := count()
		switch {
		case int(got) == len(n.probes):
			return nil
		case time.Since(began) > sitesTimeout:
			return errors.Join(fmt.Errorf("after %s, %.0f of %d probes are %s", sitesTimeout, got, len(n.probes), state), err)
		}

		if err := pause(ctx, 500*time.Millisecond); err != nil {
			return err
		}
	}
}

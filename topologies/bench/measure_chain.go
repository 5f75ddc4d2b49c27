package main

import (
	"context"
	"fmt"
	"time"

	"banyan/proto/apiv1"
)

// chain is a line of linked nodes, from the edge to the centre.
type chain struct {
	nodes []*node
	path  string // of the edge's root at the centre

	profile string // directory for profiles, of the watcher too
}

const (
	loadDevice = "/devices/load"
	loadGroup  = 1000
	edgeMount  = "/edge"
)

func (c *chain) edge() *node   { return c.nodes[0] }
func (c *chain) centre() *node { return c.nodes[len(c.nodes)-1] }

func (c *chain) stop() {
	for _, n := range c.nodes {
		n.stop()
	}
}

// startChain starts a chain of nodes, with a simulated device at the edge.
func startChain(ctx context.Context, dir string, hops, variables, group int, profile string) (*chain, error) {
	return startChainOf(ctx, "", dir, hops, variables, group, profile)
}

// startChainOf is startChain with nodes that a banyan program runs, if one is named.
func startChainOf(ctx context.Context, program, dir string, hops, variables, group int, profile string) (*chain, error) {
	c := &chain{profile: profile}
	begin := func(name string) (*node, error) {
		if program != "" {
			return startProduct(ctx, dir, name, program)
		}
		return startNode(ctx, dir, name, profile)
	}
	for _, name := range []string{"edge", "region", "centre"} {
		if name == "region" && hops == 1 {
			continue
		}
		n, err := begin(name)
		if err != nil {
			c.stop()
			return nil, err
		}
		c.nodes = append(c.nodes, n)
	}
	if err := c.link(ctx, variables, group); err != nil {
		c.stop()
		return nil, err
	}
	return c, nil
}

// link links each node to the next one, and creates the device at the edge.
func (c *chain) link(ctx context.Context, variables, group int) error {
	if err := c.join(ctx); err != nil {
		return err
	}
	_, err := c.edge().trees.Create(ctx, &apiv1.CreateRequest{Path: loadDevice, Kind: "simulator", Texts: map[string]string{
		"points": fmt.Sprint(variables), "group_size": fmt.Sprint(group), "poll_interval": "1h",
	}})
	if err != nil {
		return err
	}
	last := fmt.Sprintf("%s%s/group-%03d:p000", c.path, loadDevice, (variables-1)/group)
	for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		if _, err := c.centre().trees.Get(ctx, &apiv1.GetRequest{Address: last}); err == nil {
			return nil
		} else if time.Since(began) > 60*time.Second {
			return fmt.Errorf("the centre does not have %s: %w", last, err)
		}
	}
}

// join links each node to the next one.
func (c *chain) join(ctx context.Context) error {
	c.path = ""
	for i, below := range c.nodes[:len(c.nodes)-1] {
		mount := edgeMount
		if i > 0 {
			mount = "/" + below.name
		}
		c.path = mount + c.path
		if err := joinNodes(ctx, below, c.nodes[i+1], mount); err != nil {
			return err
		}
	}
	return nil
}

// joinNodes mounts a node at another one.
func joinNodes(ctx context.Context, below, above *node, mount string) error {
	terms := map[string]string{"name": below.name, "role": "consumer", "mount": mount}
	if above.invitesTo != "" {
		terms["addresses"] = above.invitesTo
	}
	invitation, err := above.call(ctx, "/links", "invite", terms)
	if err != nil {
		return err
	}
	_, err = below.call(ctx, "/links", "join", map[string]string{"token": invitation["token"]})
	return err
}

// trial publishes at a rate at the edge, and counts updates through the centre's API.
func (c *chain) trial(ctx context.Context, rate int, duration time.Duration, latency bool) (arrivalStats, time.Duration, error) {
	var seen arrivalStats
	watcher, err := start("watcher", "-address", c.centre().addresses.API, "-dir", c.centre().dir, "-path", c.path+loadDevice, fmt.Sprintf("-latency=%v", latency), "-for", duration.String(),
		"-profile", c.profile)
	if err != nil {
		return seen, 0, err
	}
	defer watcher.stop()
	if _, err := watcher.readLine(); err != nil {
		return seen, 0, err
	}
	processes := []int{watcher.pid()}
	for _, n := range c.nodes {
		processes = append(processes, n.pid())
	}
	before, err := cpuOf(processes...)
	if err != nil {
		return seen, 0, err
	}
	for _, r := range []int{rate, 0} {
		if _, err := c.edge().trees.Set(ctx, &apiv1.SetRequest{Address: loadDevice + ":rate", Text: fmt.Sprint(r)}); err != nil {
			return seen, 0, err
		}
		if r != 0 {
			time.Sleep(duration)
		}
	}
	if err := watcher.readJSON(&seen); err != nil {
		return seen, 0, err
	}
	after, err := cpuOf(processes...)
	return seen, after - before, err
}

// measureChain measures a chain of nodes. from is the first rate to try.
func measureChain(ctx context.Context, want map[string]bool, o *options, hops, variables int, from float64) (r result, err error) {
	err = inDirectory(func(dir string) error {
		c, err := startChainOf(ctx, o.program, dir, hops, variables, loadGroup, o.profile)
		if err != nil {
			return err
		}
		defer c.stop()
		if want["P1"] || want["P3"] {
			if r, err = c.highest(ctx, o.lasts, from); err != nil {
				return err
			}
		}
		if !want["P2"] {
			return nil
		}
		r.p50, r.p99, err = c.trials(ctx).latency()
		return err
	})
	return r, err
}

// measureAt runs one hop at a fixed rate, even if updates are missed. It is used for profiling, or
// to compare two builds.
func measureAt(ctx context.Context, o *options) error {
	return inDirectory(func(dir string) error {
		c, err := startChain(ctx, dir, 1, o.variables, loadGroup, o.profile)
		if err != nil {
			return err
		}
		defer c.stop()
		seen, used, err := c.trial(ctx, int(o.rate), o.lasts, false)
		if err != nil {
			return err
		}
		fmt.Printf("one hop, %.0f/s: %d missed, %d ns processor time each\n", seen.Rate, seen.Missed, used.Nanoseconds()/int64(max(1, seen.Count)))
		return nil
	})
}

// highest returns the highest rate that the chain sustains.
func (c *chain) highest(ctx context.Context, duration time.Duration, from float64) (result, error) {
	return c.trials(ctx).highestSustained(from, duration)
}

func (c *chain) trials(ctx context.Context) trialFunc {
	return func(rate float64, duration time.Duration, latency bool) (arrivalStats, time.Duration, error) {
		return c.trial(ctx, int(rate), duration, latency)
	}
}

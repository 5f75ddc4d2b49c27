package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"banyan/proto/apiv1"
)

// P10: the start time of a node with 100,000 contexts, and the memory of an idle node. The contexts
// are devices at one node, where they are settings, and a mirror with values at the other. Both run
// the banyan binary, since this program links more code.
const (
	startContexts      = 100_000
	startPoints        = 10    // of each context
	startDevice        = 2_000 // contexts per device; a single device could not create all within one poll on a busy machine
	startRounds        = 5
	createStallTimeout = 3 * time.Minute  // without one more device
	saveTime           = 35 * time.Second // until last values are saved
	responseTimeout    = time.Minute
	idleSettle         = 30 * time.Second
	allowedIdleNode    = 80 << 20
)

// startResult is what was measured.
type startResult struct {
	contexts     int
	mounted, own []float64    // seconds
	release      *startResult // the baseline
	begun        int64        // resident memory of an idle node just after its start
	idle, after  int64        // once it has settled, and after a login
	peak         int64
}

func measureStart(ctx context.Context, o *options) (*startResult, error) {
	contexts := cmp.Or(o.contexts, startContexts)
	r := &startResult{contexts: contexts, release: &startResult{contexts: contexts}}
	return r, inDirectory(func(dir string) error {
		current, release, err := buildPrograms(ctx, dir, o)
		if err != nil {
			return err
		}
		if err := r.measureIdle(ctx, dir, current); err != nil {
			return err
		}
		if err := r.measureStarts(ctx, dir, current, o.profile); err != nil {
			return err
		}
		fmt.Fprintf(os.Stderr, "  the same with release %s:\n", o.release)
		return inDirectory(func(dir string) error { return r.release.measureStarts(ctx, dir, release, "") })
	})
}

// measureIdle measures the memory of an idle node.
func (r *startResult) measureIdle(ctx context.Context, dir, program string) error {
	n, err := startProduct(ctx, dir, "idle", program)
	if err != nil {
		return err
	}
	defer n.stop()
	if _, _, err := n.restartUntil(ctx, "/system:name"); err != nil {
		return err
	}
	if r.begun, _, err = memory(n.pid()); err != nil {
		return err
	}
	time.Sleep(idleSettle)
	if r.idle, _, err = memory(n.pid()); err != nil {
		return err
	}
	if err := n.login(ctx); err != nil { // hashing a password takes 19 MiB for a moment
		return err
	}
	time.Sleep(idleSettle)
	r.after, r.peak, err = memory(n.pid())
	fmt.Fprintf(os.Stderr, "  idle node: %.0f MiB right after its start, %.0f MiB later, %.0f MiB after a login, %.0f MiB at its greatest\n",
		mebibytes(r.begun), mebibytes(r.idle), mebibytes(r.after), mebibytes(r.peak))
	return err
}

// measureStarts measures how long nodes with contexts take to respond.
func (r *startResult) measureStarts(ctx context.Context, dir, program, profile string) error {
	c := &chain{}
	defer c.stop()
	for _, name := range []string{"edge", "centre"} {
		n, err := startProduct(ctx, dir, name, program)
		if err != nil {
			return err
		}
		c.nodes = append(c.nodes, n)
	}
	if err := c.join(ctx); err != nil {
		return err
	}
	began := time.Now()
	last, err := c.populate(ctx, r.contexts)
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "  %d contexts made and mounted in %.0f s\n", r.contexts, time.Since(began).Seconds())
	time.Sleep(saveTime)
	for range startRounds {
		own, usedOwn, err := c.edge().restartUntil(ctx, last)
		if err != nil {
			return err
		}
		mounted, used, err := c.centre().restartUntil(ctx, c.path+last)
		if err != nil {
			return err
		}
		fmt.Fprintf(os.Stderr, "  %d own contexts: answers after %.2f s (%.2f s of processor time); as many mounted: after %.2f s (%.2f s)\n",
			r.contexts, own.Seconds(), usedOwn.Seconds(), mounted.Seconds(), used.Seconds())
		r.own = append(r.own, own.Seconds())
		r.mounted = append(r.mounted, mounted.Seconds())
	}
	if profile == "" {
		return nil
	}
	if err := c.centre().profileStart(ctx, c.path+last, profile); err != nil {
		return err
	}
	return c.edge().profileStart(ctx, last, profile)
}

// profileStart restarts the node inside this program, which can profile itself, and stops it once it
// serves a value.
func (n *node) profileStart(ctx context.Context, address, profile string) error {
	defer n.stop()
	n.program = ""
	_, _, err := n.restartUntil(ctx, address, "-address", n.addresses.API, "-links", n.addresses.Links, "-profile", profile)
	return err
}

// startProduct initializes a node and runs it with the given banyan binary.
func startProduct(ctx context.Context, parent, name, program string) (*node, error) {
	return startLogging(ctx, parent, name, program, "warn")
}

// startLogging is startProduct with a log level.
func startLogging(ctx context.Context, parent, name, program, level string) (*node, error) {
	n := &node{name: name, dir: filepath.Join(parent, name), program: program}
	// The program makes the directory itself: a release cannot open one of a later version.
	initialise := exec.CommandContext(ctx, program, "init", "--dir", n.dir, "--name", name, "--json")
	initialise.Stderr = os.Stderr
	out, err := initialise.Output()
	if err != nil {
		return nil, fmt.Errorf("%s init: %w", program, err)
	}
	var admin struct{ User, Password string }
	if err := json.Unmarshal(out, &admin); err != nil {
		return nil, err
	}
	n.user, n.password = admin.User, admin.Password
	for _, address := range []*string{&n.addresses.API, &n.addresses.Links} {
		if *address, err = freeAddress(); err != nil {
			return nil, err
		}
	}
	config := fmt.Sprintf("name: %s\ndata: .\nlisteners: {api: %q, links: %q}\nlog: {level: %s}\n", name, n.addresses.API, n.addresses.Links, level)
	if err := os.WriteFile(filepath.Join(n.dir, "node.yaml"), []byte(config), 0o600); err != nil {
		return nil, err
	}
	if err := n.launch(); err != nil {
		return nil, err
	}
	if err := n.awaitServing(); err != nil {
		return nil, err
	}
	if err := n.login(ctx); err != nil {
		return nil, err
	}
	// Sessions are lost in a restart, but a token is valid as soon as the node responds again.
	result, err := n.call(ctx, "/users/"+n.user, "create_token", map[string]string{"name": "bench"})
	if err != nil {
		return nil, err
	}
	return n, n.useToken(result["token"])
}

// populate creates devices at the edge, one by one, until the centre has a number of contexts. It
// returns an address at the edge from the last device.
func (c *chain) populate(ctx context.Context, contexts int) (last string, err error) {
	for created := 0; created < contexts; created += startDevice {
		device := fmt.Sprintf("/devices/load-%03d", created/startDevice)
		groups := min(startDevice, contexts-created)
		_, err := c.edge().trees.Create(ctx, &apiv1.CreateRequest{Path: device, Kind: "simulator", Texts: map[string]string{
			"points": fmt.Sprint(groups * startPoints), "group_size": fmt.Sprint(startPoints), "poll_interval": "1h", "timeout": "1m",
		}})
		if err != nil {
			return "", err
		}
		last = fmt.Sprintf("%s/group-%03d:p%03d", device, groups-1, startPoints-1)
		if _, err := c.centre().awaitValue(ctx, c.path+last, createStallTimeout); err != nil {
			return "", err
		}
	}
	return last, nil
}

// awaitValue waits until the node serves the value at an address.
func (n *node) awaitValue(ctx context.Context, address string, timeout time.Duration) (time.Duration, error) {
	for began := time.Now(); ; time.Sleep(5 * time.Millisecond) {
		attemptCtx, cancel := context.WithTimeout(ctx, 10*time.Second)
		_, err := n.trees.Get(attemptCtx, &apiv1.GetRequest{Address: address})
		cancel()
		switch {
		case err == nil:
			return time.Since(began), nil
		case time.Since(began) > timeout:
			return 0, fmt.Errorf("%s does not say after %s what %s is: %w", n.name, timeout, address, err)
		}
	}
}

// restartUntil kills and restarts the node, and returns the elapsed and CPU time until it serves the
// value at an address.
func (n *node) restartUntil(ctx context.Context, address string, arguments ...string) (took, used time.Duration, err error) {
	n.kill()
	began := time.Now()
	if err := n.launch(arguments...); err != nil {
		return 0, 0, err
	}
	if _, err := n.awaitValue(ctx, address, responseTimeout); err != nil {
		return 0, 0, err
	}
	took = time.Since(began)
	used, err = cpuOf(n.pid())
	return took, used, err
}

func (r *startResult) report() {
	compare := func(what string, ours, release []float64) {
		fmt.Printf("P10 start with %d %s contexts, median of %d: %.2f s, the release %.2f s, %.2f times (target: no slower, within 10 %%): %s\n",
			r.contexts, what, len(ours), median(ours), median(release), median(ours)/median(release), verdictOf(noSlower(ours, release)))
	}
	compare("own", r.own, r.release.own)
	compare("mounted", r.mounted, r.release.mounted)
	idle := max(r.begun, r.idle)
	fmt.Printf("P10 idle node: %.0f MiB after a login, %.0f MiB at its peak, %.0f MiB resident (target: at most %.0f): %s\n",
		mebibytes(r.after), mebibytes(r.peak), mebibytes(idle), mebibytes(allowedIdleNode), verdictOf(idle <= allowedIdleNode))
}

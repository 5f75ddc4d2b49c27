package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"banyan/proto/apiv1"
	"banyan/server"
	"banyan/topologies"

	"google.golang.org/protobuf/types/known/structpb"
)

// Sizes and targets of P8.
const (
	clusterWriters     = 64
	clusterConnections = 8
	clusterContexts    = 100_000
	smallKills         = 20
	largeKills         = 5
	wantedFailover     = time.Second     // median
	wantedWorst        = 3 * time.Second // maximum, and the median with clusterContexts
)

type clusterResult struct {
	ours, etcd   writeLoad
	writesOnly   bool
	small, large []float64 // seconds from a kill to the first confirmed write
	contexts     int
}

// runMember runs the node or member whose configuration file is o.path.
func runMember(o *options) error {
	file, err := server.LoadFile(o.path)
	if err != nil {
		return err
	}
	// Only a member's first run is profiled: it has the writes, and ends without a kill.
	name := filepath.Base(filepath.Dir(o.path))
	if _, err := os.Stat(filepath.Join(o.profile, name+".pprof")); err != nil {
		stop, err := profileTo(o.profile, name)
		if err != nil {
			return err
		}
		defer stop()
	}
	file.Ceilings.KeepMemory()
	server.KeepAnswering()
	s, err := server.NewServer(server.Config{File: file, Logger: server.NewLogger(file.Log, file.Name)})
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	go server.KeepThrift(ctx)
	return s.Run(ctx)
}

func measureCluster(ctx context.Context, o *options) (*clusterResult, error) {
	r := &clusterResult{contexts: cmp.Or(o.contexts, clusterContexts)}
	return r, r.compare(ctx, o)
}

func measureClusterWrites(ctx context.Context, o *options) (*clusterResult, error) {
	r := &clusterResult{writesOnly: true}
	return r, r.compare(ctx, o)
}

func (r *clusterResult) compare(ctx context.Context, o *options) error {
	err := inDirectory(func(dir string) (err error) {
		r.etcd, err = measureEtcd(ctx, dir, 3*o.lasts)
		return err
	})
	if err != nil {
		return err
	}
	return inDirectory(func(dir string) error { return r.measure(ctx, dir, o) })
}

func (r *clusterResult) measure(ctx context.Context, dir string, o *options) error {
	self, err := os.Executable()
	file := filepath.Join(dir, "cluster.yaml")
	if err = errors.Join(err, os.WriteFile(file, []byte("network: p8\nnodes:\n  hq: {members: 3}\n"), 0o600)); err != nil {
		return err
	}
	profile := o.profile
	if profile != "" {
		if profile, err = filepath.Abs(profile); err != nil {
			return err
		}
	}
	n, err := topologies.Up(ctx, topologies.Config{
		Dir: filepath.Join(dir, "net"), Command: func(config string) []string {
			return []string{self, "-role", "member", "-path", config, "-profile", profile}
		},
	}, file)
	if err != nil {
		return err
	}
	defer n.Close()
	defer n.Down(ctx, false) //nolint:errcheck // the processes end with this one in any case
	clients := make([]*topologies.Client, clusterConnections)
	for i := range clients {
		if clients[i], err = n.Client(ctx, "hq", server.AdminName); err != nil {
			return err
		}
	}
	if _, err := clients[0].Tree.Set(ctx, &apiv1.SetRequest{Address: "/system:api_rate", Value: structpb.NewStringValue("0")}); err != nil {
		return err
	}
	err = createMany(ctx, clients[0], clusterWriters, func(i int) *apiv1.Edit {
		return createEdit(fmt.Sprint("/devices/w", i), "simulator", map[string]string{"group_size": "1", "poll_interval": "1h"})
	})
	if err != nil {
		return err
	}
	var values atomic.Int64
	set := func(ctx context.Context, writer int) error {
		value := structpb.NewStringValue((time.Hour + time.Duration(values.Add(1))*time.Millisecond).String())
		_, err := clients[writer%len(clients)].Tree.Set(ctx, &apiv1.SetRequest{Address: fmt.Sprint("/devices/w", writer, ":poll_interval"), Value: value})
		return err
	}
	members, err := processesOf(ctx, n)
	if err != nil {
		return err
	}
	if r.ours, err = measureWrites(ctx, 3*o.lasts, members, set); err != nil || r.writesOnly {
		return err
	}
	if err := n.Restart(ctx, "hq"); err != nil { // writes the profiles
		return err
	}
	fmt.Fprintf(os.Stderr, "%.0f writes/s, etcd %.0f/s; killing leaders ...\n", r.ours.rate, r.etcd.rate)
	if r.small, err = killLeaders(ctx, n, smallKills, set); err != nil {
		return err
	}
	err = createMany(ctx, clients[0], r.contexts, func(i int) *apiv1.Edit { return createEdit(fmt.Sprint("/many/g", i/1000, "/c", i), "folder", nil) })
	if err == nil {
		r.large, err = killLeaders(ctx, n, largeKills, set)
	}
	return err
}

func processesOf(ctx context.Context, n *topologies.Network) (pids []int, err error) {
	status, err := n.Status(ctx)
	if err != nil {
		return nil, err
	}
	for _, row := range status.Rows {
		pids = append(pids, row.PID)
	}
	return pids, nil
}

func createMany(ctx context.Context, c *topologies.Client, count int, edit func(int) *apiv1.Edit) error {
	for first := 0; first < count; first += 1000 {
		q := &apiv1.ApplyRequest{}
		for i := first; i < min(count, first+1000); i++ {
			q.Edits = append(q.Edits, edit(i))
		}
		if _, err := c.Tree.Apply(ctx, q); err != nil {
			return err
		}
	}
	return nil
}

// retry repeats something until it succeeds, for a minute at most.
func retry(ctx context.Context, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for ; ; time.Sleep(10 * time.Millisecond) {
		if err := try(ctx); err == nil || ctx.Err() != nil {
			return err
		}
	}
}

// killLeaders returns the seconds from each kill to the first confirmed write.
func killLeaders(ctx context.Context, n *topologies.Network, kills int, write func(context.Context, int) error) (took []float64, err error) {
	for range kills {
		time.Sleep(time.Second) // the member that was killed before catches up
		var leader topologies.Row
		err := retry(ctx, func(ctx context.Context) error {
			status, err := n.Status(ctx)
			at := slices.IndexFunc(status.Rows, func(r topologies.Row) bool { return r.Leader != nil && *r.Leader && r.PID > 0 })
			if at < 0 {
				return cmp.Or(err, errors.New("there is no leader"))
			}
			leader = status.Rows[at]
			return write(ctx, 0)
		})
		if err != nil {
			return nil, err
		}
		killed := time.Now()
		if err := syscall.Kill(leader.PID, syscall.SIGKILL); err != nil {
			return nil, err
		}
		if err := retry(ctx, func(ctx context.Context) error { return write(ctx, 0) }); err != nil {
			return nil, err
		}
		took = append(took, time.Since(killed).Seconds())
		if err := n.Start(ctx, "hq"); err != nil {
			return nil, err
		}
	}
	return took, nil
}

func (r *clusterResult) report() {
	if !r.writesOnly {
		r.reportFailover()
	}
	fmt.Printf("P8 settings written by %d clients to 3 members: %.0f/s; etcd without TLS and users: %.0f/s (%.2f times; target: 1): %s\n",
		clusterWriters, r.ours.rate, r.etcd.rate, r.ours.rate/r.etcd.rate, verdictOf(r.ours.rate >= r.etcd.rate))
	fmt.Printf("P8 CPU time per write: %s; etcd: %s\n", r.ours.cost(), r.etcd.cost())
}

func (r *clusterResult) reportFailover() {
	fmt.Printf("P8 first write after each of %d leader kills: median %.2f s, maximum %.2f s (target: %s and %s): %s\n",
		len(r.small), median(r.small), slices.Max(r.small), wantedFailover, wantedWorst,
		verdictOf(median(r.small) <= wantedFailover.Seconds() && slices.Max(r.small) <= wantedWorst.Seconds()))
	fmt.Printf("P8 the same with %d contexts, %d kills: median %.2f s, maximum %.2f s (target: a median of %s): %s\n",
		r.contexts, len(r.large), median(r.large), slices.Max(r.large), wantedWorst, verdictOf(median(r.large) <= wantedWorst.Seconds()))
}

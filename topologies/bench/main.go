// Command bench measures the product's targets on this machine, beside comparable systems in the same
// run: absolute figures vary between machines, ratios less so. Every participant is a separate
// process, whose CPU time is read from outside.
//
// It owns the measuring and the table. It does not own what is measured: nodes are banyan/server,
// and the system for comparison is the NATS server as a Go module.
//
// IDs such as P4, R3 and SEARCH name targets. targets.go lists them.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"time"

	"banyan/topologies"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// options are the flags: what to measure, or which role a child process plays.
type options struct {
	only      string
	lasts     time.Duration
	profile   string
	variables int
	release   string // the commit that is the baseline of P6 and P10
	compare   string
	hops      int
	program   string // runs the nodes of a chain in place of this one
	logs      string
	minutes   float64
	switches  int // negative for the default of each target
	sites     int
	probes    int
	poll      time.Duration
	alone     bool

	dir, name, path string
	address, links  string
	http, status    string
	leaf, remote    string
	rate            float64
	latency         bool
	consumers       int
	contexts        int
	events          int
	tenants         int
	data            string
}

func (o *options) switchesOr(fallback int) int {
	if o.switches < 0 {
		return fallback
	}
	return o.switches
}

// roles are the entry points of child processes.
var roles = map[string]func(*options) error{
	"node":               runNode,
	"member":             runMember,
	"watcher":            runWatcher,
	"reader":             func(o *options) error { return runReader(o.address, o.dir, o.path) },
	"sharer":             func(o *options) error { return runProvider(o.dir, o.consumers, o.lasts, o.profile) },
	"drain":              func(o *options) error { return runDrain(o.dir, o.address, o.consumers) },
	"prober":             func(o *options) error { return runProber(o.address, o.dir, o.path, o.lasts) },
	"probes":             runProbes,
	"flood":              func(o *options) error { return topologies.SendFlood(o.address) },
	"visitors":           runVisitors,
	"gauge":              runGauge,
	"nats-server":        runNATSServer,
	"events-producer":    runEventsProducer,
	"jetstream-producer": runJetStreamProducer,
	"synced-jetstream":   runSyncedJetStream,
	"nats-publisher":     func(o *options) error { return runNATSPublisher(o.address, o.rate, o.lasts) },
	"mqtt-publisher":     runMQTTPublisher,
	"mqtt-subscriber":    runMQTTSubscriber,
	"nats-subscriber":    func(o *options) error { return runNATSSubscriber(o.address, o.latency, o.lasts) },
}

func run() error {
	var o options
	flag.StringVar(&o.only, "only", "", "targets to measure, separated by commas, like P1,P3; all when empty")
	list := flag.Bool("list", false, "list the targets, and measure nothing")
	flag.StringVar(&o.release, "release", "", "released commit that P10 compares with")
	flag.StringVar(&o.compare, "compare", "", "banyan programs, separated by commas: measure only P1 to P4 of each, without peers")
	flag.IntVar(&o.hops, "hops", 1, "over how many links -compare measures P1 to P3: 1 or 2")
	flag.StringVar(&o.logs, "logs", "", "pattern of log files whose lines P6 stores, in place of built-in samples")
	flag.DurationVar(&o.lasts, "for", 3*time.Second, "how long each rate is held")
	flag.StringVar(&o.profile, "profile", "", "directory for a CPU profile of each process")
	flag.IntVar(&o.variables, "variables", 100_000, "how many variables there are")
	flag.Float64Var(&o.minutes, "minutes", 10, "the window of P16 to P19 and OPTIONS, a multiple of 10; how long P15 runs each node, at least 2.5; 0 leaves the nodes of P15 and P16 out; how long SMALL runs (20)")
	flag.IntVar(&o.switches, "switches", -1, "how many switches a site of P16 and P19 (10), P18 (50) or SMALL (25) has; how many P15 records for 24 days of virtual time (1), or 0 to leave that out")
	flag.IntVar(&o.sites, "sites", hqSites, "how many sites P18 has")
	flag.IntVar(&o.probes, "probes", manyProbes, "how many probes P21 has, a multiple of 10")
	flag.DurationVar(&o.poll, "poll", 0, "the poll interval of P16 and P19 (10s), P18 (1m) and P21 (30s)")
	flag.BoolVar(&o.alone, "alone", false, "measure P16 without the release and Prometheus, for sizing")
	flag.StringVar(&o.dir, "dir", "", "directory, of a role")
	flag.StringVar(&o.name, "name", "", "name of the node, of a role; without one, part of the names of the noises of R3 that are made, or of some OPTIONS, separated by commas")
	flag.StringVar(&o.path, "path", "", "what to follow, of a role")
	flag.StringVar(&o.address, "address", "127.0.0.1:0", "where to listen or to connect, of a role")
	flag.StringVar(&o.links, "links", "127.0.0.1:0", "where to listen for links, of a role")
	flag.StringVar(&o.http, "http", "", "where to listen for a reverse proxy on this machine, of a role")
	flag.StringVar(&o.status, "status", "", "where to serve status pages to a reverse proxy on this machine, of a role")
	flag.StringVar(&o.leaf, "leaf", "", "where the NATS server takes leaf nodes, of a role")
	flag.StringVar(&o.remote, "remote", "", "where the NATS leaf node connects, of a role")
	flag.Float64Var(&o.rate, "rate", 0, "updates a second, of one hop in place of the highest, and of a role; 0 is as fast as it can; records a second of FLOWS")
	flag.BoolVar(&o.latency, "latency", false, "measure latency, of a role")
	flag.IntVar(&o.consumers, "consumers", 1, "how many there are, of a role")
	flag.IntVar(&o.contexts, "contexts", 0, "how many contexts each has, of a role")
	flag.IntVar(&o.events, "events", 0, "how many there are, of P6, SEARCH and a role")
	flag.IntVar(&o.tenants, "tenants", 1000, "how many tenants TENANTS has, each with 100 devices")
	flag.StringVar(&o.data, "data", "", "directory of the nodes that SEARCH searches, where they were made before with -make and -events")
	making := flag.Bool("make", false, "make what -data says, and measure nothing")
	role := flag.String("role", "", "what this process does for the one that measures")
	cpu := flag.Int("cpu", -1, "processor to run on, of a role")
	real := flag.Bool("real", false, "real-time priority, of a role")
	flag.Parse()
	if flag.NArg() > 0 {
		return errors.New("unexpected argument " + flag.Arg(0) + "; choose targets with -only")
	}
	if *list {
		listTargets()
		return nil
	}
	if err := (placement{*cpu, *real}).applyToSelf(); err != nil {
		return err
	}
	if *role == "" {
		clean, err := useTempRoot()
		if err != nil {
			return err
		}
		defer clean()
		if *making {
			return makeEvents(context.Background(), &o)
		}
		return measure(context.Background(), &o)
	}
	do := roles[*role]
	if do == nil {
		return errors.New("no such role: " + *role)
	}
	return do(&o)
}

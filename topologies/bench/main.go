// Command bench measures the bars of the product on this machine, beside the peers that a user would take instead, in one run: absolute figures
// drift from machine to machine, ratios do less. Every participant is a process of its own; processor time is read from outside.
//
// It owns the measuring and the table. It does not own what is measured: nodes are banyan/server, the peer is the NATS server as a Go module.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	"banyan/topologies"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// options are what the program is told: by people what to measure, by itself what a process does for the one that measures.
type options struct {
	only      string
	lasts     time.Duration
	profile   string
	variables int

	dir, name, path string
	address, links  string
	leaf, remote    string
	rate            float64
	latency         bool
	consumers       int
	contexts        int
	events          int
	data            string
}

// roles are what a process does for the one that measures.
var roles = map[string]func(*options) error{
	"node":               runNode,
	"watcher":            runWatcher,
	"reader":             func(o *options) error { return runReader(o.address, o.dir, o.path) },
	"sharer":             func(o *options) error { return runSharer(o.dir, o.consumers, o.lasts, o.profile) },
	"drain":              func(o *options) error { return runDrain(o.dir, o.address, o.consumers) },
	"prober":             func(o *options) error { return runProber(o.address, o.dir, o.path, o.lasts) },
	"probes":             runProbes,
	"flood":              func(o *options) error { return topologies.SendFlood(o.address) },
	"gauge":              runGauge,
	"nats-server":        runNATSServer,
	"events-producer":    runEventsProducer,
	"jetstream-producer": runJetStreamProducer,
	"nats-publisher":     func(o *options) error { return runNATSPublisher(o.address, o.rate, o.lasts) },
	"mqtt-publisher":     runMQTTPublisher,
	"mqtt-subscriber":    runMQTTSubscriber,
	"nats-subscriber":    func(o *options) error { return runNATSSubscriber(o.address, o.latency, o.lasts) },
}

func run() error {
	var o options
	flag.StringVar(&o.only, "only", "", "bars to measure, separated by commas, like P1,P3; all when empty")
	flag.DurationVar(&o.lasts, "for", 3*time.Second, "how long each rate is held")
	flag.StringVar(&o.profile, "profile", "", "directory for a processor profile of each process, and a flame graph of it")
	flag.IntVar(&o.variables, "variables", 100_000, "how many variables there are")
	flag.StringVar(&o.dir, "dir", "", "directory, of a role")
	flag.StringVar(&o.name, "name", "", "name of the node, of a role; without one, part of the names of the noises of R3 that are made")
	flag.StringVar(&o.path, "path", "", "what to follow, of a role")
	flag.StringVar(&o.address, "address", "127.0.0.1:0", "where to listen or to connect, of a role")
	flag.StringVar(&o.links, "links", "127.0.0.1:0", "where to listen for links, of a role")
	flag.StringVar(&o.leaf, "leaf", "", "where the NATS server takes leaf nodes, of a role")
	flag.StringVar(&o.remote, "remote", "", "where the NATS leaf node connects, of a role")
	flag.Float64Var(&o.rate, "rate", 0, "updates a second, of one hop in place of the highest, and of a role; 0 is as fast as it can")
	flag.BoolVar(&o.latency, "latency", false, "measure latency, of a role")
	flag.IntVar(&o.consumers, "consumers", 1, "how many there are, of a role")
	flag.IntVar(&o.contexts, "contexts", 0, "how many contexts each has, of a role")
	flag.IntVar(&o.events, "events", 0, "how many there are, of P6 and of a role")
	flag.StringVar(&o.data, "data", "", "directory of the nodes that P6 searches, where they were made before with -make and -events")
	making := flag.Bool("make", false, "make what -data says, and measure nothing")
	role := flag.String("role", "", "what this process does for the one that measures")
	cpu := flag.Int("cpu", -1, "processor to run on, of a role")
	real := flag.Bool("real", false, "real-time priority, of a role")
	flag.Parse()
	if err := (place{*cpu, *real}).take(); err != nil {
		return err
	}
	if *role == "" {
		clean, err := tidily()
		if err != nil {
			return err
		}
		defer clean()
		if *making {
			return makeEvents(context.Background(), &o)
		}
		if err = measure(context.Background(), wanted(o.only), &o); o.profile != "" {
			err = errors.Join(err, drawFlames(o.profile))
		}
		return err
	}
	do := roles[*role]
	if do == nil {
		return errors.New("no such role: " + *role)
	}
	return do(&o)
}

// bars are what is measured, by their IDs.
var bars = []string{"P1", "P2", "P3", "P4", "P5", "P6", "P7", "P10", "E12", "R3", "R8", "X50"}

func wanted(only string) map[string]bool {
	want := make(map[string]bool)
	for _, bar := range bars {
		if only == "" || strings.Contains(","+only+",", ","+bar+",") {
			want[bar] = true
		}
	}
	return want
}

// reporter is what was measured. It is printed when all has been, so that the lines of a run stand together.
type reporter interface{ report() }

// measurements are those of all bars but P1 to P3, which share theirs.
var measurements = []struct {
	bar, of string
	measure func(context.Context, *options) (reporter, error)
}{
	{"P4", "events that pour in", func(ctx context.Context, o *options) (reporter, error) {
		return measureEvents(ctx, 20*o.lasts, o.profile)
	}},
	{"P6", "searches", func(ctx context.Context, o *options) (reporter, error) { return measureSearch(ctx, o) }},
	{"P6", "rules", func(ctx context.Context, _ *options) (reporter, error) { return measureRules(ctx) }},
	{"P5", "a million contexts at one consumer", func(ctx context.Context, o *options) (reporter, error) {
		return measureMillion(ctx, cmp.Or(o.contexts, millionContexts), o.profile)
	}},
	{"P7", "a thousand linked probes", func(ctx context.Context, o *options) (reporter, error) {
		if o.consumers > 1 {
			return measureLinked(ctx, o.consumers, o.profile)
		}
		return measureLinked(ctx, linkedProbes, o.profile)
	}},
	{"P10", "the start of a node", func(ctx context.Context, o *options) (reporter, error) {
		return measureStart(ctx, o.contexts, o.profile)
	}},
	{"E12", "updates beside a flood of events", func(ctx context.Context, o *options) (reporter, error) { return measureFlood(ctx, o) }},
	{"R3", "what a neighbour feels of a noisy one", func(ctx context.Context, o *options) (reporter, error) { return measureNoise(ctx, o) }},
	{"R8", "a monitoring server behind a reporting one", func(ctx context.Context, o *options) (reporter, error) { return measureRoles(ctx, o.lasts, o.profile) }},
	{"X50", "one export shown to one consumer, and to fifty", func(_ context.Context, o *options) (reporter, error) { return measureFifty(o.profile) }},
}

func measure(ctx context.Context, want map[string]bool, o *options) error {
	if len(want) == 0 {
		return fmt.Errorf("none of these bars is measured yet; there are %s", strings.Join(bars, ", "))
	}
	for _, m := range measurements {
		if !want[m.bar] {
			continue
		}
		fmt.Fprintf(os.Stderr, "measuring %s ...\n", m.of)
		measured, err := m.measure(ctx, o)
		if err != nil {
			return fmt.Errorf("%s: %w", m.of, err)
		}
		defer measured.report()
	}
	if !want["P1"] && !want["P2"] && !want["P3"] {
		return nil
	}
	if o.rate > 0 {
		return measureAt(ctx, o)
	}
	forms, err := measureRates(ctx, want, o)
	if err != nil {
		return err
	}
	forms.report(want)
	return nil
}

func verdictOf(holds bool) string {
	if holds {
		return "met"
	}
	return "not met"
}

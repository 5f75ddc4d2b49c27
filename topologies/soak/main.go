// Command soak runs a network of real processes, generated from a seed, under load and injected
// faults for a given time. It continuously checks the product's guarantees, and at the end reports
// the growth of memory, files and goroutines.
//
// It owns the network, the faults, its own record of what happened, and the checks. It does not own
// the system under test: nodes are banyan/server, used only through the public API.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"
)

func main() {
	if len(os.Args) == 3 && os.Args[1] == "serve" {
		if err := serve(os.Args[2]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	var cfg config
	flag.DurationVar(&cfg.duration, "for", 10*time.Minute, "how long")
	flag.Uint64Var(&cfg.seed, "seed", 0, "what the network and its fate are made from; drawn when 0")
	flag.StringVar(&cfg.dir, "dir", "", "where the network lies; a temporary directory when empty, which stays where something is wrong")
	flag.DurationVar(&cfg.certLifetime, "leaf", 10*time.Minute, "how long certificates of links live")
	flag.BoolVar(&cfg.noFaults, "still", false, "load without faults, so that each node keeps one process whose heap profiles can be compared")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	cfg.out = os.Stdout
	o, err := soak(ctx, cfg)
	if err != nil {
		fmt.Fprintln(os.Stderr, "soak:", err)
		os.Exit(1)
	}
	if !o.passed() {
		os.Exit(1)
	}
}

// config holds the options of a soak test.
type config struct {
	duration     time.Duration
	seed         uint64
	dir          string
	certLifetime time.Duration
	out          io.Writer
	// program runs a node, when called with serve and its configuration file; this program when empty.
	program string
	// environment returns extra environment variables for a node. It may be nil.
	environment func(node int) []string
	// faultPeriod is the duration of each fault period, default 90 s. noFaults disables all faults.
	faultPeriod time.Duration
	noFaults    bool
	// disturbanceLength is the duration of each disturbance; random if 0.
	disturbanceLength time.Duration
	// only lists the disturbances to use; all if empty.
	only []string
}

func (c *config) validate() error {
	if c.duration < 5*time.Second {
		return errors.New("-for is at least 5s")
	}
	for c.seed == 0 {
		c.seed = uint64(time.Now().UnixNano()) % 1_000_000
	}
	if c.faultPeriod == 0 {
		c.faultPeriod = min(90*time.Second, max(c.duration/3, 5*time.Second))
	}
	if c.certLifetime < time.Minute {
		c.certLifetime = 10 * time.Minute
	}
	if c.environment == nil {
		c.environment = func(int) []string { return nil }
	}
	if c.program == "" {
		self, err := os.Executable()
		if err != nil {
			return err
		}
		c.program = self
	}
	return nil
}

func soak(ctx context.Context, cfg config) (*outcome, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	w, err := build(ctx, cfg)
	if err != nil {
		return nil, err
	}
	w.run(ctx)
	o := w.report()
	return o, w.shutDown(!o.passed())
}

// passed reports whether there were no violations and no growing metrics.
func (o *outcome) passed() bool { return len(o.violations) == 0 && len(o.grows) == 0 }

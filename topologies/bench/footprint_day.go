package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

// virtualDay holds the long-term disk writes, in GB a day, which a run of minutes cannot show. History
// runs for over a week of virtual time on modelled ports, and the result is scaled to the variables
// that the probe records.
type virtualDay struct {
	rounded bool // the probe records rounded rates

	probe  float64 // all that a week-old, full history writes beyond the flushes of a new one
	growth float64 // of history
	hq     float64 // saves of the recent copy, which a probe's policy does not change

	// The GB of history before and after retention is lowered to a day, and the minutes until that space
	// is freed.
	before, after float64
	freeing       float64 // negative if they never are
}

func (d *virtualDay) measure(ctx context.Context, variables float64, every time.Duration) error {
	site := fmt.Sprintf("BANYAN_SITE=%.0f %.0f", variables, every.Seconds())
	variant := "exact"
	if d.rounded {
		variant = "rounded"
	}
	if err := runModel(ctx, site, "archive", "/"+variant, &d.probe, &d.growth, &d.before, &d.after, &d.freeing); err != nil {
		return err
	}
	for _, bytes := range []*float64{&d.probe, &d.growth, &d.before, &d.after} {
		*bytes /= 1e9
	}
	if d.rounded {
		return nil
	}

	err := runModel(ctx, site, "recent", "", &d.hq)
	d.hq *= variables / 1e9
	return err
}

// runModel runs a test of a package of history, and reads the figures that it prints. The kernel counts
// writes by process, so each model has its own.
func runModel(ctx context.Context, site, name, subtest string, figures ...any) error {
	test := exec.CommandContext(ctx, "go", "test", "-count=1", "-vet=off", "-timeout=2h", "-v", "-run", "^TestWritesOfASite$"+subtest, "banyan/server/internal/timeseries/history/"+name)
	test.Env = append(os.Environ(), site)
	out, err := test.CombinedOutput()
	if err == nil {
		_, line, _ := strings.Cut(string(out), "daily: ")
		_, err = fmt.Sscan(line, figures...)
	}
	if err != nil {
		return fmt.Errorf("history in virtual time: %w: %s", err, out)
	}
	return nil
}

// measureDays runs the models with exact and with rounded rates at the same time.
func (r *footprintResult) measureDays(ctx context.Context, variables float64) error {
	r.roundedDay.rounded = true
	both, ctx := errgroup.WithContext(ctx)
	both.Go(func() error { return r.day.measure(ctx, variables, r.every) })
	both.Go(func() error { return r.roundedDay.measure(ctx, variables, r.every) })
	return both.Wait()
}

func (d *virtualDay) report(rates string) {
	fmt.Printf("P16 %s rates, in virtual time with a week-old history and a full budget: the probe writes %.3f GB a day beyond its flushes; history grows by %.3f\n",
		rates, d.probe, d.growth)

	free := fmt.Sprintf("free after %.0f min", d.freeing)
	if d.freeing < 0 {
		free = "not free after 4 h"
	}
	fmt.Printf("P16 %s rates, lowering retention from seven days to one: from %.2f GB to %.2f, %s (target: %d min): %s\n",
		rates, d.before, d.after, free, wantedFreeingMinutes, verdictOf(d.freeing >= 0 && d.freeing <= wantedFreeingMinutes))
}

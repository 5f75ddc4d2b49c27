package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"
)

// virtualDay is what no window of minutes shows, in GB a day. History runs for a day of virtual time
// on modelled ports, and the result is scaled to the variables that the probe records.
type virtualDay struct {
	probe  float64 // all that history writes beyond its flushes
	growth float64 // of history
	hq     float64 // saves of the recent copy
}

func (d *virtualDay) measure(ctx context.Context, variables float64, every time.Duration) error {
	for name, figures := range map[string][]*float64{"archive": {&d.probe, &d.growth}, "recent": {&d.hq}} {
		test := exec.CommandContext(ctx, "go", "test", "-count=1", "-vet=off", "-timeout=2h", "-v", "-run", "^TestWritesOfASite$", "banyan/server/internal/timeseries/history/"+name)
		test.Env = append(os.Environ(), fmt.Sprintf("BANYAN_SITE=%.0f %.0f", variables, every.Seconds()))
		out, err := test.CombinedOutput()

		_, line, _ := strings.Cut(string(out), "daily: ")
		in := strings.NewReader(line)
		for i := 0; i < len(figures) && err == nil; i++ {
			_, err = fmt.Fscan(in, figures[i])
			*figures[i] *= variables / 1e9
		}
		if err != nil {
			return fmt.Errorf("a day of history in virtual time: %w: %s", err, out)
		}
	}
	return nil
}

package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"time"

	"banyan/topologies/internal/refsite"
)

// Targets of P15.
const (
	wantedSiteMemory = 1536 << 20
	wantedSiteRatio  = 10
	wantedSampleDays = 14
	wantedHourlyDays = 396 // 13 months
	wantedStop       = 10 * time.Second
	// switchVariables is the minimum number of variables of a switch: 48 for each port.
	switchVariables = 48 * 48
)

// siteRun is what was measured of a node that polls a site.
type siteRun struct {
	switches                 int
	series, gaps             float64
	resident, peak           int64
	load                     float64 // share of one CPU in the second half
	query                    float64 // milliseconds, for the traffic of all ports
	stop, started, restarted time.Duration
}

type siteResult struct {
	runs []siteRun // the reference site, and a tenth of it
	// Bytes a day of samples and of hourly rollups, and the days that each reaches back.
	samples, hours, sampleDays, hourDays float64
}

// measureSite runs the two nodes one after the other, since the agents of one keep a CPU busy at first.
func measureSite(ctx context.Context, o *options) (*siteResult, error) {
	r := &siteResult{}
	for _, switches := range []int{refsite.Reference, refsite.Tenth} {
		if o.minutes <= 0 {
			break
		}
		run := siteRun{switches: switches}
		if err := inDirectory(func(dir string) error { return run.measure(ctx, dir, o) }); err != nil {
			return nil, fmt.Errorf("%d switches: %w", switches, err)
		}
		r.runs = append(r.runs, run)
	}
	if o.switches == 0 {
		return r, nil
	}
	test := exec.CommandContext(ctx, "go", "test", "-count=1", "-timeout=2h", "-v", "-run", "^TestGrowthOfASite$", "banyan/server/internal/timeseries/history/archive")
	test.Env = append(os.Environ(), fmt.Sprint("BANYAN_SITE_SWITCHES=", o.switchesOr(1)))
	test.Stderr = os.Stderr
	out, err := test.Output()
	if _, line, _ := strings.Cut(string(out), "growth: "); err == nil {
		_, err = fmt.Sscan(line, &r.samples, &r.hours, &r.sampleDays, &r.hourDays)
	}
	if err != nil {
		return nil, fmt.Errorf("24 days in virtual time, which need the sources around: %w: %s", err, out)
	}
	return r, nil
}

func (r *siteRun) measure(ctx context.Context, dir string, o *options) error {
	site, err := refsite.Start(refsite.Config{Switches: r.switches})
	if err != nil {
		return err
	}
	defer site.Close()
	n, err := startNode(ctx, dir, fmt.Sprint("site-", r.switches), o.profile)
	if err != nil {
		return err
	}
	defer n.stop()
	if err := n.poll(ctx, site, time.Minute); err != nil {
		return err
	}
	half := time.Duration(o.minutes * float64(time.Minute) / 2)
	time.Sleep(half)
	before, err := cpu(n.pid())
	time.Sleep(half)
	after, _ := cpu(n.pid())
	r.load = float64(after-before) / float64(half)
	if err != nil {
		return err
	}
	if r.resident, r.peak, err = memory(n.pid()); err != nil {
		return err
	}
	if err := r.inspect(ctx, n); err != nil {
		return err
	}
	began := time.Now()
	n.stop()
	r.stop = time.Since(began)
	if r.started, err = n.untilHistory(ctx); err == nil {
		r.restarted, err = n.untilHistory(ctx)
	}
	return err
}

// inspect reads the node's series and gap counts, and times a query.
func (r *siteRun) inspect(ctx context.Context, n *node) (err error) {
	if r.series, err = recordedSeries(ctx, n); err != nil {
		return err
	}
	if r.gaps, err = metricOf(ctx, n, "banyan_history_gaps_total"); err != nil {
		return err
	}
	s, err := storeOf(n)
	if err != nil {
		return err
	}
	now := time.Now().Unix()
	took, err := s.timed(ctx, "/prometheus/api/v1/query_range?"+url.Values{
		"query": {"sum(rate(in_bytes[5m]))"}, "start": {fmt.Sprint(now - 60)}, "end": {fmt.Sprint(now)}, "step": {"1"},
	}.Encode())
	if err == nil {
		r.query = median(took)
	}
	return err
}

// untilHistory kills a node if it runs, starts it, and returns the time until it answers from history.
func (n *node) untilHistory(ctx context.Context) (time.Duration, error) {
	began := time.Now()
	_, err := n.restart(ctx, "")
	s, failure := storeOf(n)
	if err = errors.Join(err, failure); err == nil {
		_, err = s.do(ctx, "/api/v1/history/devices/core-1:state", nil)
	}
	return time.Since(began), err
}

func (r *siteResult) report() {
	for _, run := range r.runs {
		fmt.Printf("P15 %d switches: %.0f variables recorded, with %.0f gaps: %s\n", run.switches, run.series, run.gaps,
			verdictOf(run.series >= float64(run.switches*switchVariables) && run.gaps == 0))
		fmt.Printf("P15 %d switches: %d MiB, at most %d MiB (target: %d), and %.0f %% of a CPU; the traffic of all ports is summed in %.0f ms: %s\n",
			run.switches, run.resident>>20, run.peak>>20, wantedSiteMemory>>20, 100*run.load, run.query, verdictOf(run.peak <= wantedSiteMemory))
		fmt.Printf("P15 %d switches: stops in %.1f s (target: %.0f); answers from history %.1f s after a start, and %.1f s after a kill: %s\n",
			run.switches, run.stop.Seconds(), wantedStop.Seconds(), run.started.Seconds(), run.restarted.Seconds(), verdictOf(run.stop < wantedStop))
	}
	if len(r.runs) > 0 {
		ratio := float64(r.runs[0].peak) / float64(r.runs[1].peak)
		fmt.Printf("P15 the site takes %.1f times the memory of a tenth (target: %d): %s\n", ratio, wantedSiteRatio, verdictOf(ratio <= wantedSiteRatio))
	}
	if r.samples > 0 {
		fmt.Printf("P15 the site adds %.0f MB of samples and %.0f MB of hourly rollups a day; 50 GB hold %.0f days of samples (target: %d) and %.0f of rollups (target: %d): %s\n",
			r.samples/1e6, r.hours/1e6, r.sampleDays, wantedSampleDays, r.hourDays, wantedHourlyDays, verdictOf(r.sampleDays >= wantedSampleDays && r.hourDays >= wantedHourlyDays))
	}
}

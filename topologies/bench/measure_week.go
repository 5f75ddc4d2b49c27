package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/url"
	"strings"
	"time"

	"github.com/prometheus/prometheus/prompb"
)

// Targets and sizes of P20.
const (
	wantedWeekShare = 0.5
	wantedWeekScale = 12

	week          = 7 * 24 * time.Hour
	weekHosts     = 70
	manyWeekHosts = 700
	weekSteps     = 1000
	// weekPart is the time in one request. Prometheus refuses samples that are an hour behind its newest.
	weekPart = 30 * time.Minute
)

// Only the first query is compared with the target. The second reads every sample.
var weekQueries = []string{`1 - free_bytes{%[1]s} / size_bytes{%[1]s}`, `avg_over_time(free_bytes{%[1]s}[10m])`}

type weekResult struct {
	ours, prometheus, atHQ, manyAtHQ []weekTimes // for each of weekQueries
}

type weekTimes struct {
	took []float64     // milliseconds
	used time.Duration // CPU time of the server that was asked, for all of them
}

// meanCPU is in milliseconds. The kernel counts in steps of ten, so a median would be coarse.
func (t weekTimes) meanCPU() float64 { return t.used.Seconds() * 1000 / float64(len(t.took)) }

func measureWeek(ctx context.Context, o *options) (*weekResult, error) {
	r := &weekResult{}
	end := time.Now().Add(-time.Minute).Truncate(scrapeEvery)
	return r, inDirectory(func(dir string) error {
		if err := r.measureNodes(ctx, dir, o, end); err != nil {
			return err
		}
		return withPrometheus(ctx, dir, func(s metricsStore) error {
			if err := s.writeWeek(ctx, 0, end); err != nil {
				return err
			}
			if err := s.settle(); err != nil {
				return err
			}
			return timeInterleaved(ctx, end, weekChart{s, "", weekHosts, &r.prometheus})
		})
	})
}

func (r *weekResult) measureNodes(ctx context.Context, dir string, o *options, end time.Time) error {
	var nodes [2]*node
	var stores [2]metricsStore
	for i, name := range []string{"site", "hq"} {
		n, err := startNode(ctx, dir, name, o.profile)
		if err != nil {
			return err
		}
		defer n.stop()
		if stores[i], err = receiverOf(ctx, n); err != nil {
			return err
		}
		nodes[i] = n
	}
	site, hq := stores[0], stores[1]
	if err := joinNodes(ctx, nodes[0], nodes[1], "/site"); err != nil {
		return err
	}

	for first := 0; first < manyWeekHosts; first += weekHosts {
		if err := site.writeWeek(ctx, first, end); err != nil {
			return err
		}
	}
	if err := site.settle(); err != nil {
		return err
	}
	const hall = `job="hall0"`
	return timeInterleaved(ctx, end,
		weekChart{site, hall, weekHosts, &r.ours}, weekChart{hq, hall, weekHosts, &r.atHQ}, weekChart{hq, "", manyWeekHosts, &r.manyAtHQ})
}

// settle waits until the process has been nearly idle for a while, which means that compaction has
// finished.
func (s metricsStore) settle() error {
	_, err := s.quietFor(15 * time.Second)
	return err
}

// quietFor waits until the process has been nearly idle for the duration, and returns its CPU time.
func (s metricsStore) quietFor(quiet time.Duration) (time.Duration, error) {
	for before := -quiet; ; time.Sleep(quiet) {
		used, err := cpu(s.pid)
		if err != nil || used-before < quiet/30 {
			return used, err
		}
		before = used
	}
}

// writeWeek writes a week of memory metrics for weekHosts hosts. Free memory changes in whole pages,
// and one scrape in five is slightly late.
func (s metricsStore) writeWeek(ctx context.Context, firstHost int, end time.Time) error {
	rng := rand.New(rand.NewPCG(1, uint64(firstHost)))
	free := make([]int, weekHosts)
	for from := end.Add(-week); from.Before(end); from = from.Add(weekPart) {
		var series []prompb.TimeSeries
		for i := range free {
			var frees, sizes []prompb.Sample
			for at := from; at.Before(from.Add(weekPart)); at = at.Add(scrapeEvery) {
				free[i] += 4096 * (rng.IntN(201) - 100)
				scraped := at.UnixMilli() + int64(rng.IntN(5)/4*rng.IntN(10))
				frees = append(frees, prompb.Sample{Timestamp: scraped, Value: float64(4<<30 + free[i])})
				sizes = append(sizes, prompb.Sample{Timestamp: scraped, Value: 16 << 30})
			}
			series = append(series, hostSeries("free_bytes", firstHost+i, frees), hostSeries("size_bytes", firstHost+i, sizes))
		}

		if err := s.write(ctx, series); err != nil {
			return err
		}
	}
	return nil
}

func hostSeries(name string, host int, samples []prompb.Sample) prompb.TimeSeries {
	return prompb.TimeSeries{Samples: samples, Labels: []prompb.Label{
		{Name: "__name__", Value: name}, {Name: "instance", Value: fmt.Sprint("host", host)}, {Name: "job", Value: fmt.Sprint("hall", host/weekHosts)},
	}}
}

// weekChart is the hosts that a matcher selects at a server.
type weekChart struct {
	store   metricsStore
	matcher string
	hosts   int
	times   *[]weekTimes // for each of weekQueries
}

// timeInterleaved times each of weekQueries for some charts. They take turns, because the speed of a
// shared machine changes from one minute to the next. The first round is not counted.
func timeInterleaved(ctx context.Context, end time.Time, charts ...weekChart) error {
	for i, text := range weekQueries {
		for round := range 1 + historyRepeats {
			for _, c := range charts {
				into := &weekTimes{}
				if round == 0 {
					*c.times = append(*c.times, weekTimes{})
				} else {
					into = &(*c.times)[i]
				}
				if err := c.time(ctx, text, end, into); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (c weekChart) time(ctx context.Context, text string, end time.Time, into *weekTimes) error {
	path := "/api/v1/query_range?" + url.Values{
		"query": {fmt.Sprintf(text, c.matcher)}, "start": {fmt.Sprint(end.Add(-week).Unix())}, "end": {fmt.Sprint(end.Unix())},
		"step": {fmt.Sprint(week.Seconds() / weekSteps)},
	}.Encode()

	before, err := cpu(c.store.pid)
	if err != nil {
		return err
	}

	const pointBytes = 25 // at least
	began := time.Now()
	size, err := c.store.do(ctx, path, nil)
	if err == nil && size < c.hosts*weekSteps*pointBytes {
		err = fmt.Errorf("%s: the answer has only %d bytes", text, size)
	}
	into.took = append(into.took, time.Since(began).Seconds()*1000)

	after, failure := cpu(c.store.pid)
	into.used += after - before
	return errors.Join(err, failure)
}

func (r *weekResult) report() {
	for i, text := range weekQueries {
		ours := median(r.ours[i].took)
		theirs := median(r.prometheus[i].took)
		few := median(r.atHQ[i].took)
		many := median(r.manyAtHQ[i].took)
		text = strings.ReplaceAll(text, "{%[1]s}", "")
		share, scale := "", ""
		if i == 0 {
			share = fmt.Sprintf("; target: %.1f: %s", wantedWeekShare, verdictOf(ours <= wantedWeekShare*theirs))
			scale = fmt.Sprintf("; target: %d: %s", wantedWeekScale, verdictOf(many <= wantedWeekScale*few))
		}
		fmt.Printf("P20 a week of %s for %d hosts: %.0f ms, Prometheus %.0f ms, %.2f times%s\n", text, weekHosts, ours, theirs, ours/theirs, share)
		ourCPU := r.ours[i].meanCPU()
		theirCPU := r.prometheus[i].meanCPU()
		fmt.Printf("P20 its CPU time: %.0f ms, Prometheus %.0f ms, %.2f times\n", ourCPU, theirCPU, ourCPU/theirCPU)
		fmt.Printf("P20 the same at HQ: %.0f ms, and for %d hosts %.0f ms, %.1f times%s\n", few, manyWeekHosts, many, many/few, scale)
	}
}

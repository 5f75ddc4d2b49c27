package main

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/prompb"
)

// Prometheus compacts by the times of its samples, so a replay with old timestamps makes it do days of
// work in a minute. With its default retention, it writes blocks of 2 h, and joins them to 6 h and 18 h.
const (
	headBlock       = 2 * time.Hour
	compactionCycle = 18 * time.Hour
	replayLead      = 24 * time.Hour // until the first block of 18 h is written
	replayedSeries  = 2000
	walPageBytes    = 32 << 10
)

// scrapedSeries is a series as Prometheus has scraped it in the window.
type scrapedSeries struct {
	labels []prompb.Label
	values []float64
	jitter []int64 // milliseconds by which each sample is off the schedule, which costs bits in a chunk
}

// at returns the value at any scrape, by repeating the series. A counter repeats its increments.
func (s *scrapedSeries) at(scrape int, isCounter bool) float64 {
	period := len(s.values) - 1
	v := s.values[scrape%period]
	if isCounter {
		v += float64(scrape/period) * (s.values[period] - s.values[0])
	}
	return v
}

// querySeries returns the series with at least two samples that a range selector finds.
func querySeries(ctx context.Context, address, selector string, every time.Duration) (all []scrapedSeries, err error) {
	text, err := fetch(ctx, http.DefaultClient, "http://"+address+"/api/v1/query?query="+url.QueryEscape(selector), http.Header{})
	if err != nil {
		return nil, err
	}
	var answer struct {
		Data struct {
			Result []struct {
				Metric map[string]string
				Values [][2]any // seconds as a number, and the value as text
			}
		}
	}
	if err := json.Unmarshal([]byte(text), &answer); err != nil {
		return nil, err
	}

	for _, found := range answer.Data.Result {
		var s scrapedSeries
		for _, name := range slices.Sorted(maps.Keys(found.Metric)) {
			s.labels = append(s.labels, prompb.Label{Name: name, Value: found.Metric[name]})
		}
		for _, sample := range found.Values {
			first, _ := found.Values[0][0].(float64)
			at, _ := sample[0].(float64)
			s.jitter = append(s.jitter, int64(math.Round(1000*math.Remainder(at-first, every.Seconds()))))

			v, err := strconv.ParseFloat(fmt.Sprint(sample[1]), 64)
			if err != nil {
				return nil, err
			}
			s.values = append(s.values, v)
		}
		if len(s.values) > 1 {
			all = append(all, s)
		}
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("no samples of %s were scraped", selector)
	}
	return all, nil
}

// replay sends scraped series to a Prometheus again and again.
type replay struct {
	metricsStore
	series  []scrapedSeries
	every   time.Duration
	began   time.Time
	scrapes int // sent so far
}

// compactionWrites returns the bytes a day that Prometheus writes for some series besides its
// write-ahead log: the chunks of its head, checkpoints of the log, and blocks at all levels.
func compactionWrites(ctx context.Context, dir string, series []scrapedSeries, every time.Duration) (daily float64, err error) {
	err = withPrometheus(ctx, dir, func(s metricsStore) error {
		cycle := int64(compactionCycle.Seconds())
		r := replay{metricsStore: s, series: series, every: every, began: time.Unix((time.Now().Unix()/cycle-4)*cycle, 0)}
		before, err := r.runUntil(ctx, replayLead)
		if err != nil {
			return err
		}
		after, err := r.runUntil(ctx, replayLead+compactionCycle)
		daily = (after - before) * 24 / compactionCycle.Hours()
		return err
	})
	return daily, err
}

// runUntil replays up to an age, and returns the bytes that Prometheus has written by then besides its
// write-ahead log.
func (r *replay) runUntil(ctx context.Context, age time.Duration) (float64, error) {
	const perRequest = 10 * time.Minute
	for time.Duration(r.scrapes)*r.every < age {
		if err := r.send(ctx, max(int(perRequest/r.every), 1)); err != nil {
			return 0, err
		}
		if err := r.awaitHead(ctx); err != nil {
			return 0, err
		}
	}

	written, err := r.awaitIdle(ctx)
	if err != nil {
		return 0, err
	}
	pages, err := r.metric(ctx, "prometheus_tsdb_wal_completed_pages_total")
	return written - pages*walPageBytes, err
}

func (r *replay) send(ctx context.Context, scrapes int) error {
	var request prompb.WriteRequest
	for _, s := range r.series {
		samples := make([]prompb.Sample, scrapes)
		isCounter := slices.IsSorted(s.values)
		for i := range samples {
			scrape := r.scrapes + i
			due := r.began.Add(time.Duration(scrape) * r.every).UnixMilli()
			samples[i] = prompb.Sample{Timestamp: due + s.jitter[scrape%len(s.jitter)], Value: s.at(scrape, isCounter)}
		}
		request.Timeseries = append(request.Timeseries, prompb.TimeSeries{Labels: s.labels, Samples: samples})
	}
	r.scrapes += scrapes

	encoded, err := request.Marshal()
	if err != nil {
		return err
	}
	_, err = r.do(ctx, "/api/v1/write", snappy.Encode(nil, encoded))
	return err
}

// awaitHead waits while the head is due for compaction, so that the replay does not outrun it.
func (r *replay) awaitHead(ctx context.Context) error {
	newest := r.began.Add(time.Duration(r.scrapes-1) * r.every)
	for range 1200 {
		oldest, err := r.metric(ctx, "prometheus_tsdb_head_min_time_seconds")
		if err != nil || newest.Sub(time.Unix(int64(oldest), 0)) <= headBlock*3/2 {
			return err
		}
		if err := pause(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}
	return fmt.Errorf("the head of Prometheus was not compacted at %s", newest)
}

// awaitIdle waits until Prometheus has stopped writing, and returns how much it has written.
func (r *replay) awaitIdle(ctx context.Context) (float64, error) {
	for before := 0.0; ; {
		written, err := writtenBy(r.pid)
		if err != nil || written == before {
			return written, err
		}
		before = written
		if err := pause(ctx, 3*time.Second); err != nil {
			return 0, err
		}
	}
}

func (r *replay) metric(ctx context.Context, name string) (number float64, err error) {
	text, err := fetch(ctx, r.client, r.url+"/metrics", http.Header{})
	if err == nil {
		_, value, _ := strings.Cut(text, "\n"+name+" ")
		_, err = fmt.Sscan(value, &number)
	}
	return number, err
}

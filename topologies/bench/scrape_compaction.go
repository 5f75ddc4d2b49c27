package main

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"banyan/devices"
	"banyan/proto/apiv1"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/prompb"
	"golang.org/x/sync/errgroup"
)

// Neither side of P17 compacts within minutes, so each is given the samples of a whole period at once.
const (
	// nodePeriod is the shortest period of a node's compactions. With the series of P17 they are rarer,
	// so their fixed cost is overstated.
	nodePeriod = 15 * time.Minute

	// prometheusPeriod is the default of --storage.tsdb.min-block-duration. The head is compacted when
	// it spans more than one and a half of it, and a fourth block has the first three merged.
	prometheusPeriod = 2 * time.Hour
	prometheusBlocks = 4
	compactedHosts   = 10 // of mockHosts; the cost is scaled to all

	compactionTimeout = 10 * time.Minute
)

// compactionCost is what compacting the samples of a period takes.
type compactionCost struct {
	used, period time.Duration
}

func (c compactionCost) String() string {
	return fmt.Sprintf("%.2f s of CPU time for %.0f minutes of samples", c.used.Seconds(), c.period.Minutes())
}

// nodeCompaction has a node poll a period's samples and compact them. It goes on scraping meanwhile,
// which takes a known share of a CPU.
func nodeCompaction(ctx context.Context, n *node, scraping float64) (cost compactionCost, err error) {
	cost.period = nodePeriod
	if _, err := n.trees.Set(ctx, &apiv1.SetRequest{Address: "/system:api_rate", Text: "0"}); err != nil {
		return cost, err
	}
	for range nodePeriod / scrapeEvery {
		if err := pollMockHosts(ctx, n); err != nil {
			return cost, err
		}
	}
	time.Sleep(scrapeEvery) // the last of them are flushed

	before, err := cpu(n.pid())
	if err != nil {
		return cost, err
	}
	// Any change of history's settings starts a compaction, at the next flush.
	if _, err := n.trees.Apply(ctx, &apiv1.ApplyRequest{Edits: []*apiv1.Edit{createEdit("/history/storage", "history-storage", nil)}}); err != nil {
		return cost, err
	}

	usual := time.Duration(scraping * float64(scrapeEvery))
	for round := range compactionTimeout / scrapeEvery {
		time.Sleep(scrapeEvery)
		after, err := cpu(n.pid())
		if err != nil {
			return cost, err
		}
		extra := after - before - usual
		cost.used, before = cost.used+extra, after
		if round > 0 && extra < usual {
			return cost, nil
		}
	}
	return cost, fmt.Errorf("the node is still compacting after %s", compactionTimeout)
}

func pollMockHosts(ctx context.Context, n *node) error {
	var polls errgroup.Group
	polls.SetLimit(4)
	for i := range mockHosts {
		polls.Go(func() error {
			_, err := n.call(ctx, mockDevice(i), devices.FunctionPollNow, nil)
			return err
		})
	}
	return polls.Wait()
}

// prometheusCompaction sends past samples to a Prometheus with its default flags, and measures the
// compactions that they start, with the truncation of the head and one merge of blocks.
func prometheusCompaction(ctx context.Context, dir string) (cost compactionCost, err error) {
	cost.period = prometheusBlocks * prometheusPeriod
	var hosts []*mockHost
	for i := range compactedHosts {
		hosts = append(hosts, newMockHost(i))
	}

	err = withPrometheus(ctx, dir, func(s metricsStore) error {
		start := time.Now().Add(-2 * cost.period).Truncate(3 * prometheusPeriod) // blocks are aligned
		from := start
		for block := 1; block <= prometheusBlocks; block++ {
			full := start.Add(time.Duration(block)*prometheusPeriod + prometheusPeriod/2)
			for ; from.Before(full); from = from.Add(weekPart) {
				for i, h := range hosts {
					if err := s.write(ctx, h.past(i, from)); err != nil {
						return err
					}
				}
			}

			used, err := s.compactHead(ctx, full, block+block/prometheusBlocks)
			if err != nil {
				return err
			}
			cost.used += used * mockHosts / compactedHosts
		}
		return nil
	})
	return cost, err
}

// past returns the samples of a host for the weekPart that begins at a time.
func (h *mockHost) past(number int, from time.Time) (all []prompb.TimeSeries) {
	for i := range h.series {
		s := &h.series[i]
		samples := make([]prompb.Sample, weekPart/scrapeEvery)
		for j := range samples {
			s.value += h.rng.Int64N(s.step + 1)
			samples[j] = prompb.Sample{Timestamp: from.Add(time.Duration(j) * scrapeEvery).UnixMilli(), Value: float64(s.value)}
		}

		series := hostSeries(s.metric, number, samples)
		series.Labels = append(series.Labels, prompb.Label{Name: "part", Value: fmt.Sprint(i)})
		all = append(all, series)
	}
	return all
}

// write sends series by remote write.
func (s metricsStore) write(ctx context.Context, series []prompb.TimeSeries) error {
	encoded, err := (&prompb.WriteRequest{Timeseries: series}).Marshal()
	if err != nil {
		return err
	}
	_, err = s.do(ctx, "/api/v1/write", snappy.Encode(nil, encoded))
	return err
}

// compactHead sends one sample that is later than the time at which the head is full. It returns the
// CPU time that Prometheus uses until its total number of compactions reaches the given count.
func (s metricsStore) compactHead(ctx context.Context, full time.Time, compactions int) (time.Duration, error) {
	before, err := s.quietFor(time.Second)
	if err != nil {
		return 0, err
	}
	late := hostSeries("late", 0, []prompb.Sample{{Timestamp: full.UnixMilli() + 1}})
	if err := s.write(ctx, []prompb.TimeSeries{late}); err != nil {
		return 0, err
	}

	done := fmt.Sprintf("\nprometheus_tsdb_compactions_total %d\n", compactions)
	for began := time.Now(); time.Since(began) < compactionTimeout; {
		after, err := s.quietFor(time.Second)
		if err != nil {
			return 0, err
		}
		metrics, err := fetch(ctx, s.client, s.url+"/metrics", http.Header{})
		if err != nil || strings.Contains(metrics, done) {
			return after - before, err
		}
	}
	return 0, fmt.Errorf("after %s, Prometheus has not made %d compactions", compactionTimeout, compactions)
}

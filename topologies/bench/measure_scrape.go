package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/proto/apiv1"
)

// The targets and the sizes of P17.
const (
	wantedScrapeCPU    = 2.0 // times that of Prometheus
	wantedScrapeMemory = 2.0
	wantedSeriesBytes  = 2000 // written for a new series
	mockHosts          = 100
	mockHostSeries     = 1000
	scrapeWarmUp       = time.Minute      // after the last series has arrived
	afterRestart       = 45 * time.Second // in which the peak of a start is expected
)

// scraper is a node or Prometheus, and what was measured of it.
type scraper struct {
	metricsStore
	used           time.Duration
	compaction     compactionCost
	written        float64   // bytes, during the measurement
	writtenAtFirst float64   // bytes, from before the first scrape until the measurement
	resident       []float64 // MiB, each second
	peak           int64
	samples, wrong float64 // samples stored during the measurement, and metrics with a wrong last value
}

type scrapeResult struct {
	ours, prometheus scraper
	lasted           time.Duration
	startPeak        int64 // of the node's resident memory after a kill
	unverified       error // why the values could not be checked
}

func measureScrape(ctx context.Context, o *options) (*scrapeResult, error) {
	var hosts []*mockHost
	var addresses []string
	var edits []*apiv1.Edit
	for i := range mockHosts {
		hosts = append(hosts, newMockHost(i))
		target := httptest.NewServer(hosts[i])
		defer target.Close()
		addresses = append(addresses, strconv.Quote(target.Listener.Addr().String()))
		edits = append(edits, createEdit(mockDevice(i), "prometheus",
			map[string]string{"url": target.URL + "/metrics", "job": "node", "poll_interval": scrapeEvery.String()}))
	}

	r := &scrapeResult{lasted: time.Duration(max(o.minutes, 1) * float64(time.Minute)).Truncate(scrapeEvery)}
	return r, inDirectory(func(dir string) error {
		p, err := r.startPrometheus(dir, addresses)
		if err != nil {
			return err
		}
		defer p.stop()

		n, err := startNode(ctx, dir, "scraper", o.profile)
		if err != nil {
			return err
		}
		defer n.stop()
		if err := r.warmUp(ctx, n, edits); err != nil {
			return err
		}
		if err := r.measure(ctx, n, hosts, o.profile != ""); err != nil {
			return err
		}
		p.stop()

		if err := r.measureStart(ctx, n, o.profile); err != nil {
			return err
		}
		if r.ours.compaction, err = nodeCompaction(ctx, n, r.ours.used.Seconds()/r.lasted.Seconds()); err != nil {
			return err
		}
		n.stop()

		r.prometheus.compaction, err = prometheusCompaction(ctx, filepath.Join(dir, "compaction"))
		return err
	})
}

func mockDevice(number int) string { return fmt.Sprint("/devices/host-", number) }

func (r *scrapeResult) startPrometheus(dir string, targets []string) (*process, error) {
	file := filepath.Join(dir, "prometheus.yml")
	config := fmt.Sprintf("scrape_configs: [{job_name: node, scrape_interval: %s, static_configs: [{targets: [%s]}]}]", scrapeEvery, strings.Join(targets, ", "))
	address, err := freeAddress()
	if err := errors.Join(err, os.WriteFile(file, []byte(config), 0o600)); err != nil {
		return nil, err
	}

	p, err := startProgram(io.Discard, "prometheus", "--config.file", file, "--storage.tsdb.path", filepath.Join(dir, "prometheus"), "--web.listen-address", address)
	if err == nil {
		r.prometheus.metricsStore = metricsStore{client: http.DefaultClient, url: "http://" + address, pid: p.pid()}
	}
	return p, err
}

// warmUp adds the targets to the node, and counts what both scrapers write until they are steady.
func (r *scrapeResult) warmUp(ctx context.Context, n *node, targets []*apiv1.Edit) (err error) {
	if r.ours.metricsStore, err = storeOf(n); err != nil {
		return err
	}
	r.ours.url += "/prometheus"

	idle, _ := writtenBy(n.pid()) // It fails if nothing was written. Prometheus is counted from its start.
	if _, err := n.trees.Apply(ctx, &apiv1.ApplyRequest{Edits: targets}); err != nil {
		return err
	}

	complete := fmt.Sprintf("count(left_out == 0 and series == %d) or vector(0)", mockHostSeries)
	for began := time.Now(); ; time.Sleep(5 * time.Second) {
		ready, err := r.ours.number(ctx, complete, time.Now())
		if ready == mockHosts {
			break
		}
		if time.Since(began) > 15*time.Minute {
			return errors.Join(err, fmt.Errorf("only %.0f targets have all their series", ready))
		}
	}
	time.Sleep(scrapeWarmUp)

	ours, err := writtenBy(n.pid())
	theirs, failure := writtenBy(r.prometheus.pid)
	r.ours.writtenAtFirst, r.prometheus.writtenAtFirst = ours-idle, theirs
	return errors.Join(err, failure)
}

func (r *scrapeResult) measure(ctx context.Context, n *node, hosts []*mockHost, profile bool) error {
	if profile {
		n.signalIdle()
	}
	end := time.Now().Add(r.lasted)
	theirs := make(chan error)
	go func() { theirs <- r.prometheus.observe(end) }()
	if err := errors.Join(r.ours.observe(end), <-theirs); err != nil {
		return err
	}
	if profile {
		n.signalMemoryProfile()
	}

	sums := map[string]float64{}
	for _, h := range hosts {
		h.freeze(sums)
	}
	time.Sleep(2 * scrapeEvery)
	r.unverified = errors.Join(r.ours.verify(ctx, sums, end, r.lasted), r.prometheus.verify(ctx, sums, end, r.lasted))
	for _, h := range hosts {
		h.thaw()
	}
	return nil
}

// measureStart kills the node, and notes the peak of its memory until it has scraped for a while again.
func (r *scrapeResult) measureStart(ctx context.Context, n *node, profile string) (err error) {
	n.kill()
	if _, err := n.restart(ctx, profile); err != nil {
		return err
	}

	time.Sleep(afterRestart)
	_, r.startPeak, err = memory(n.pid())
	if profile != "" {
		n.signalMemoryProfile()
	}
	return err
}

// observe measures CPU time, memory and writes until end.
func (s *scraper) observe(end time.Time) error {
	writtenBefore, err := writtenBy(s.pid)
	if err != nil {
		return err
	}

	before, err := cpu(s.pid)
	for ; err == nil && time.Now().Before(end); time.Sleep(min(time.Second, time.Until(end))) {
		var resident int64
		resident, s.peak, err = memory(s.pid)
		s.resident = append(s.resident, float64(resident>>20))
	}

	after, failure := cpu(s.pid)
	written, writtenErr := writtenBy(s.pid)
	s.used, s.written = after-before, written-writtenBefore
	return errors.Join(err, failure, writtenErr)
}

// verify counts the stored samples of the measurement, and compares the last values with those served.
func (s *scraper) verify(ctx context.Context, sums map[string]float64, end time.Time, lasted time.Duration) error {
	for metric, want := range sums {
		samples, err := s.number(ctx, fmt.Sprintf("sum(count_over_time(%s[%.0fs]))", metric, lasted.Seconds()), end)
		got, failure := s.number(ctx, "sum("+metric+")", time.Now())
		if err := errors.Join(err, failure); err != nil {
			return err
		}

		s.samples += samples
		if got != want {
			s.wrong++
		}
	}
	return nil
}

// number evaluates a query that has one result.
func (s *scraper) number(ctx context.Context, query string, at time.Time) (float64, error) {
	parameters := url.Values{"query": {query}, "time": {fmt.Sprint(at.Unix())}}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url+"/api/v1/query?"+parameters.Encode(), http.NoBody)
	if err != nil {
		return 0, err
	}
	request.Header.Set("Authorization", "Bearer "+s.token)
	response, err := s.client.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()

	var answer struct {
		Error string
		Data  struct {
			Result []struct{ Value [2]json.Number }
		}
	}
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil || len(answer.Data.Result) != 1 {
		return 0, errors.Join(err, fmt.Errorf("%s: %s with %d results from %s: %s", query, response.Status, len(answer.Data.Result), s.url, answer.Error))
	}
	return answer.Data.Result[0].Value[1].Float64()
}

func (r *scrapeResult) report() {
	ours, theirs := &r.ours, &r.prometheus
	due := float64(r.lasted/scrapeEvery) * mockHosts * mockHostSeries
	arrived := min(ours.samples, theirs.samples) >= 0.99*due && ours.wrong+theirs.wrong == 0
	if r.unverified != nil {
		arrived = false
		fmt.Println("P17 the values could not be checked:", r.unverified)
	}
	fmt.Printf("P17 %d series of %d targets every %s for %s: %.1f %% of the samples stored and %.0f metrics wrong, Prometheus %.1f %% and %.0f: %s\n",
		mockHosts*mockHostSeries, mockHosts, scrapeEvery, r.lasted, 100*ours.samples/due, ours.wrong, 100*theirs.samples/due, theirs.wrong, verdictOf(arrived))

	fmt.Printf("P17 CPU time without compaction: %.2f s, Prometheus %.2f s\n", ours.used.Seconds(), theirs.used.Seconds())
	fmt.Printf("P17 compaction: %s; Prometheus %s\n", ours.compaction, theirs.compaction)
	ourShare, theirShare := r.share(ours), r.share(theirs)
	ratio := ourShare / theirShare
	fmt.Printf("P17 CPU time with compaction: %.2f %% of a CPU, Prometheus %.2f %% (%.2f times; target: %.1f): %s\n",
		100*ourShare, 100*theirShare, ratio, wantedScrapeCPU, verdictOf(arrived && ratio <= wantedScrapeCPU))

	ratio = median(ours.resident) / median(theirs.resident)
	fmt.Printf("P17 memory: %.0f MiB and at most %d, Prometheus %.0f MiB and at most %d (%.2f times; target: %.1f): %s\n",
		median(ours.resident), ours.peak>>20, median(theirs.resident), theirs.peak>>20, ratio, wantedScrapeMemory, verdictOf(arrived && ratio <= wantedScrapeMemory))

	running := slices.Max(ours.resident)
	start := float64(r.startPeak >> 20)
	fmt.Printf("P17 a start after a kill: at most %.0f MiB, and %.0f while running (%.2f times; target: 1.0): %s\n",
		start, running, start/running, verdictOf(start <= running))
	fmt.Printf("P17 written for a new series: %.0f bytes, Prometheus %.0f (target: %d): %s\n",
		r.perNewSeries(ours), r.perNewSeries(theirs), wantedSeriesBytes, verdictOf(r.perNewSeries(ours) <= wantedSeriesBytes))
}

// share returns the part of a CPU that a scraper uses in the long run.
func (r *scrapeResult) share(s *scraper) float64 {
	return s.used.Seconds()/r.lasted.Seconds() + s.compaction.used.Seconds()/s.compaction.period.Seconds()
}

// perNewSeries returns the bytes written per series before the measurement, minus the bytes of the
// samples scraped during the warm-up.
func (r *scrapeResult) perNewSeries(s *scraper) float64 {
	samples := s.written * scrapeWarmUp.Seconds() / r.lasted.Seconds()
	return (s.writtenAtFirst - samples) / (mockHosts * mockHostSeries)
}

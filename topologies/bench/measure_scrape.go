package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"banyan/proto/apiv1"

	"github.com/klauspost/compress/gzip"
)

// The targets and the sizes of P17.
const (
	wantedScrapeCPU    = 1.0 // times that of Prometheus
	wantedScrapeMemory = 1.5
	mockHosts          = 100
	mockHostSeries     = 1000
	scrapeWarmUp       = time.Minute // after the last series has arrived
)

// mockCollectors have the proportions of node_exporter on a server with 32 CPUs.
var mockCollectors = []struct {
	name, kind      string
	labels          string // a format for the numbers of the series and of the host
	metrics, series int
	changing        float64 // share of the series that change between scrapes
}{
	{"node_cpu_%d_seconds_total", "counter", `{cpu="%[1]d",mode="system"}`, 1, 256, 0.7},
	{"node_softnet_%d_processed_total", "counter", `{cpu="%[1]d"}`, 6, 32, 0.5},
	{"node_disk_%d_written_bytes_total", "counter", `{device="nvme%[1]dn1"}`, 18, 4, 0.6},
	{"node_network_%d_receive_bytes_total", "counter", `{device="veth%[2]x%[1]d"}`, 18, 6, 0.3},
	{"node_network_%d_mtu_bytes", "gauge", `{device="veth%[2]x%[1]d"}`, 16, 6, 0},
	{"node_filesystem_%d_avail_bytes", "gauge", `{device="/dev/mapper/host%[2]d-lv%[1]d",fstype="ext4",mountpoint="/srv/volume%[1]d"}`, 7, 4, 0.3},
	{"node_scrape_%d_collector_success", "gauge", `{collector="collector%[1]d"}`, 2, 44, 0.5},
	{"node_memory_%d_Active_bytes", "gauge", "", 100, 1, 0.4},
	{"node_netstat_%d_Tcp_InSegs", "untyped", "", 60, 1, 0.4},
}

// mockSeries is a line of a mock host. Values are whole numbers, so that their sums are exact.
type mockSeries struct {
	metric, text string // text is what comes before the value, including any HELP and TYPE
	value, step  int64
}

// mockHost serves metrics that grow by a random amount at each request, until it is frozen.
type mockHost struct {
	mu     sync.Mutex // guards the rest
	series []mockSeries
	rng    *rand.Rand
	zipper *gzip.Writer
	frozen bool
}

func newMockHost(number int) *mockHost {
	h := &mockHost{rng: rand.New(rand.NewPCG(17, uint64(number))), zipper: gzip.NewWriter(io.Discard)}
	for _, c := range mockCollectors {
		for i := range c.metrics * c.series {
			name := fmt.Sprintf(c.name, i/c.series)
			s := mockSeries{metric: name, text: name, value: h.rng.Int64N(1 << h.rng.IntN(34))}
			if i%c.series == 0 {
				s.text = fmt.Sprintf("# HELP %s A statistic that the kernel reports in /proc.\n# TYPE %[1]s %s\n%[1]s", name, c.kind)
			}
			if c.labels != "" {
				s.text += fmt.Sprintf(c.labels, i%c.series, number)
			}
			if h.rng.Float64() < c.changing {
				s.step = 16 << h.rng.IntN(16)
			}
			h.series = append(h.series, s)
		}
	}
	return h
}

// ServeHTTP answers with gzip, as node_exporter does to both scrapers.
func (h *mockHost) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	h.mu.Lock()
	defer h.mu.Unlock()

	var body []byte
	for i := range h.series {
		s := &h.series[i]
		if !h.frozen {
			s.value += h.rng.Int64N(s.step + 1)
		}
		body = fmt.Appendf(body, "%s %g\n", s.text, float64(s.value))
	}

	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	w.Header().Set("Content-Encoding", "gzip")
	h.zipper.Reset(w)
	_, _ = h.zipper.Write(body) // a failure shows as missing samples
	_ = h.zipper.Close()
}

// freeze stops the values, and adds them to the sum of each metric.
func (h *mockHost) freeze(sums map[string]float64) {
	h.mu.Lock()
	defer h.mu.Unlock()

	h.frozen = true
	for _, s := range h.series {
		sums[s.metric] += float64(s.value)
	}
}

// scraper is a node or Prometheus, and what was measured of it.
type scraper struct {
	metricsStore
	used           time.Duration
	resident       []float64 // MiB, each second
	peak           int64
	samples, wrong float64 // samples stored during the measurement, and metrics with a wrong last value
}

type scrapeResult struct {
	ours, prometheus scraper
	lasted           time.Duration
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
		edits = append(edits, creation(fmt.Sprint("/devices/host-", i), "prometheus",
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
		if r.ours.metricsStore, err = storeOf(n); err != nil {
			return err
		}
		r.ours.url += "/prometheus"
		if _, err := n.trees.Apply(ctx, &apiv1.ApplyRequest{Edits: edits}); err != nil {
			return err
		}
		return r.measure(ctx, n, hosts, o.profile != "")
	})
}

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

func (r *scrapeResult) measure(ctx context.Context, n *node, hosts []*mockHost, profile bool) error {
	complete := fmt.Sprintf("count(left_out == 0 and series == %d) or vector(0)", mockHostSeries)
	for began := time.Now(); ; time.Sleep(scrapeEvery) {
		ready, err := r.ours.number(ctx, complete, time.Now())
		if ready == mockHosts {
			break
		}
		if time.Since(began) > 15*time.Minute {
			return errors.Join(err, fmt.Errorf("only %.0f targets have all their series", ready))
		}
	}
	time.Sleep(scrapeWarmUp)

	if profile {
		n.idles()
	}
	end := time.Now().Add(r.lasted)
	theirs := make(chan error)
	go func() { theirs <- r.prometheus.observe(end) }()
	if err := errors.Join(r.ours.observe(end), <-theirs); err != nil {
		return err
	}
	if profile {
		n.stands()
	}

	sums := map[string]float64{}
	for _, h := range hosts {
		h.freeze(sums)
	}
	time.Sleep(2 * scrapeEvery)
	r.unverified = errors.Join(r.ours.verify(ctx, sums, end, r.lasted), r.prometheus.verify(ctx, sums, end, r.lasted))
	return nil
}

// observe measures CPU time and memory until end.
func (s *scraper) observe(end time.Time) error {
	before, err := cpu(s.pid)
	for ; err == nil && time.Now().Before(end); time.Sleep(min(time.Second, time.Until(end))) {
		var resident int64
		resident, s.peak, err = memory(s.pid)
		s.resident = append(s.resident, float64(resident>>20))
	}

	after, failure := cpu(s.pid)
	s.used = after - before
	return errors.Join(err, failure)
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

	ratio := ours.used.Seconds() / theirs.used.Seconds()
	fmt.Printf("P17 CPU time: %.2f s, Prometheus %.2f s (%.2f times; target: %.1f): %s\n",
		ours.used.Seconds(), theirs.used.Seconds(), ratio, wantedScrapeCPU, verdictOf(arrived && ratio <= wantedScrapeCPU))

	ratio = median(ours.resident) / median(theirs.resident)
	fmt.Printf("P17 memory: %.0f MiB and at most %d, Prometheus %.0f MiB and at most %d (%.2f times; target: %.1f): %s\n",
		median(ours.resident), ours.peak>>20, median(theirs.resident), theirs.peak>>20, ratio, wantedScrapeMemory, verdictOf(arrived && ratio <= wantedScrapeMemory))
}

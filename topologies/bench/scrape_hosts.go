package main

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"sync"

	"github.com/klauspost/compress/gzip"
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

// thaw undoes freeze.
func (h *mockHost) thaw() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.frozen = false
}

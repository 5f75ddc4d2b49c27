package topologies

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// scrapedPod is a target that observes more at each scrape, in ever new buckets.
type scrapedPod struct {
	address string
	orders  prometheus.Counter
	down    atomic.Bool
}

func startScrapedPod(t *testing.T, factor, typical float64) *scrapedPod {
	p := &scrapedPod{orders: prometheus.NewCounter(prometheus.CounterOpts{Name: "orders_total"})}
	wait := prometheus.NewHistogram(prometheus.HistogramOpts{Name: "wait_seconds", NativeHistogramBucketFactor: factor})
	registry := prometheus.NewRegistry()
	registry.MustRegister(p.orders, wait)

	var scrapes atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if p.down.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		shift := float64(scrapes.Add(1))
		for i := range 41 {
			wait.Observe(typical * (shift + float64(i)))
		}
		wait.Observe(0)
		wait.Observe(-typical)
		promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	p.address = server.Listener.Addr().String()
	return p
}

// scraperTrial is a program that scrapes two pods, and sends to the site.
type scraperTrial struct {
	*senderTrial
	dir, recipeInFile string
	pods              []*scrapedPod
	program           *exec.Cmd
}

func upScraper(t *testing.T) *scraperTrial {
	return &scraperTrial{senderTrial: upSenders(t), dir: t.TempDir(), pods: []*scrapedPod{startScrapedPod(t, 1.1, 0.01), startScrapedPod(t, 1.2, 0.07)}}
}

func (s *scraperTrial) configure(pods []*scrapedPod) {
	var targets []string
	for _, p := range pods {
		targets = append(targets, strconv.Quote(p.address))
	}
	const text = "scrape_configs: [{job_name: shop, scrape_interval: 1s, static_configs: [{targets: [%s]}]}]\n%s"
	s.must(os.WriteFile(filepath.Join(s.dir, "prometheus.yml"), fmt.Appendf(nil, text, strings.Join(targets, ","), s.recipeInFile), 0o600))
}

func (s *scraperTrial) countOverRestart(command ...string) {
	s.configure(s.pods)
	stop := func() {}
	for _, want := range []string{"14", "28"} {
		stop()
		for _, p := range s.pods {
			p.orders.Add(7)
		}
		s.program = exec.Command(command[0], command[1:]...) //nolint:noctx // start stops it
		s.program.Dir = s.dir
		stop = s.start(s.program)
		s.valueAtHQ("sum(orders_total)", want)
	}
}

// removePod checks that HQ warns of a pod that is down, and no longer once it is removed.
func (s *scraperTrial) removePod(histogram string) {
	expect := func(warned bool) {
		for _, query := range []string{"count(orders_total)", "count(" + histogram + ")"} {
			s.at("hq", query, func(c *Client) error {
				v, warnings, err := promValue(c.http, c.url+"/prometheus", query, time.Now())
				if err == nil && (v != 1 || len(warnings) > 0 != warned) {
					err = fmt.Errorf("got %v, %q", v, warnings)
				}
				return err
			})
		}
	}
	s.pods[1].down.Store(true)
	expect(true)

	s.configure(s.pods[:1])
	s.must(s.program.Process.Signal(syscall.SIGHUP))
	expect(false)
}

func promValue(client *http.Client, base, query string, at time.Time) (v float64, warnings []string, err error) {
	response, err := client.PostForm(base+"/api/v1/query", url.Values{"query": {query}, "time": {at.Format(time.RFC3339Nano)}})
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	var answer struct {
		Error    string
		Warnings []string
		Data     struct{ Result []struct{ Value [2]any } }
	}
	if json.NewDecoder(response.Body).Decode(&answer) != nil || len(answer.Data.Result) != 1 {
		return 0, nil, fmt.Errorf("%s: %+v", response.Status, answer)
	}
	v, err = strconv.ParseFloat(fmt.Sprint(answer.Data.Result[0].Value[1]), 64)
	return v, answer.Warnings, err
}

func TestHeavySenderPrometheus(t *testing.T) {
	needs.Time(t)
	s, address := upScraper(t), porttest.Reserve(t)
	s.recipeInFile = s.recipe("Prometheus")
	s.countOverRestart("prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data", "--web.listen-address="+address, "--enable-feature=native-histograms")

	// Only Prometheus 2 has the start of a range in it, so no sample may be there.
	last, _, err := promValue(http.DefaultClient, "http://"+address, "max(timestamp(up))", time.Now())
	s.must(err)
	at := time.UnixMilli(int64(last*1000) + 6123)
	other, _, err := promValue(http.DefaultClient, "http://"+address, "min(timestamp(up))", time.UnixMilli(int64(last*1000)+1))
	s.must(err)
	if last-other > 0.5 {
		at = at.Add(700 * time.Millisecond)
	}
	s.valueAtHQ(fmt.Sprintf("min(timestamp(wait_seconds_count)) > bool %d", at.Unix()+1), "1")
	compare := func(factor float64, native, classic string) {
		want, _, err := promValue(http.DefaultClient, "http://"+address, native, at)
		s.must(err)
		for _, query := range []string{native, classic} {
			s.at("hq", query, func(c *Client) error {
				got, warnings, err := promValue(c.http, c.url+"/prometheus", query, at)
				if near := math.Abs(math.Log(got/want)) <= math.Log(factor); err == nil && (!near || warnings != nil) {
					return fmt.Errorf("got %v, %q; want %v", got, warnings, want)
				}
				t.Logf("%s is %v, and %v in Prometheus", query, got, want)
				return err
			})
		}
	}
	const exact, oneBucket = 1 + 1e-9, 1.19
	for _, part := range []string{"count", "sum"} {
		compare(exact, "histogram_"+part+"(sum(wait_seconds))", "sum(wait_seconds_"+part+")")
		compare(exact, "histogram_"+part+"(sum(rate(wait_seconds[5s])))", "sum(rate(wait_seconds_"+part+"[5s]))")
	}
	for _, q := range []string{"0.005", "0.25", "0.5", "0.9", "0.99"} {
		compare(oneBucket, "histogram_quantile("+q+", sum(rate(wait_seconds[5s])))", "histogram_quantile("+q+", sum by (le) (rate(wait_seconds_bucket[5s])))")
	}
	s.removePod("wait_seconds")
}

func TestHeavySenderVmagent(t *testing.T) {
	needs.Time(t)
	s := upScraper(t)
	s.countOverRestart(append(strings.Fields(s.recipe("vmagent", "\\\n", "")), "-httpListenAddr=127.0.0.1:0", "-remoteWrite.tmpDataPath=data")...)
	s.removePod("wait_seconds_count")
}

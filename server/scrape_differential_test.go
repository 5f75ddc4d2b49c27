package server

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
)

const differentialRules = `[
  {source_labels: [__name__], regex: "unwanted|wait_count|pause_sum", action: drop},
  {source_labels: [__name__, le], regex: "wait_bucket;1", action: drop},
  {source_labels: [__name__], regex: "(wait.*)", target_label: __name__, replacement: "app_$1"},
  {source_labels: [__name__], regex: pause_count, target_label: __name__, replacement: pauses},
  {source_labels: [job, rack], target_label: both},
  {source_labels: [host], regex: "(.+)", target_label: instance},
  {source_labels: [__name__], regex: jobless, target_label: job, replacement: ""},
  {regex: "rack|id", action: labeldrop}]`

// oddSamples has a value that changes, and timestamps that do not.
func oddSamples(value int, at time.Time) string {
	ago := func(minutes time.Duration) int64 { return at.Add(-minutes * time.Minute).UnixMilli() }
	return fmt.Sprintf(`# TYPE wait histogram
wait_bucket{le="1"} 1
wait_bucket{le="2"} 2
wait_bucket{le="+Inf"} 3
wait_sum 4
wait_count 3
# TYPE pause summary
pause{quantile="0.5"} NaN
pause_sum NaN
pause_count 0
unknown NaN
unwanted 1
jobless 1
moved{host="db"} 1
twice{id="2"} 2
twice{id="1"} 1
pushed{job="batch",instance=""} 1
conflict{job="a",exported_job="b",rack="c"} 1
round %d
recent %[1]d %d
delayed %[1]d %[3]d
ahead %[1]d %[4]d
`, value, ago(2), ago(10), ago(-3))
}

func TestHeavyScrapesAgreeWithPrometheus(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, dir, began := startNode(t), t.TempDir(), time.Now()
	r := &promRig{t: t, prometheus: porttest.Reserve(t), nodes: map[string]*running{"scraped": n}}
	address, replace := exposing(t, oddSamples(1, began))

	config := "global: {scrape_interval: 1s}\nscrape_configs:\n"
	for job, setting := range map[string]string{"plain": "honor_labels=false", "honoring": "honor_labels=true", "relabeled": "metric_relabel_configs=" + differentialRules} {
		createFromText(t, n.Node, "/devices/"+job, "prometheus", address, setting, "labels=rack=7", "poll_interval=500ms", "timeout=1m")
		config += fmt.Sprintf("- {job_name: %s, static_configs: [{targets: [%q], labels: {rack: '7'}}], %s}\n",
			job, strings.TrimPrefix(address, "url=http://"), strings.Replace(setting, "=", ": ", 1))
	}
	if err := os.WriteFile(filepath.Join(dir, "config.yml"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	runPeer(t, "prometheus", "--config.file", filepath.Join(dir, "config.yml"), "--storage.tsdb.path", dir, "--web.listen-address", r.prometheus)

	r.await(`sum({__name__="round"})`, 3)
	replace(oddSamples(2, began))
	r.await(`sum({__name__="round"})`, 6)
	for _, text := range []string{
		`{instance!="",__name__!="scrape_duration_seconds"}`, `pushed`,
		`recent[1h]`, `delayed[1h]`, `timestamp(recent)`, `timestamp(delayed offset 8m)`, `timestamp(ahead offset -4m)`,
		`max_over_time(scrape_series_added{job!="relabeled"}[1h])`,
	} {
		request := "query?query=" + url.QueryEscape(text)
		want, said := r.ask(nil, request)
		if got, answered := r.ask(n, request); len(want) == 0 || !got.agrees(want) {
			t.Errorf("%s:\n got %s\nwant %s", text, answered, said)
		}
	}
}

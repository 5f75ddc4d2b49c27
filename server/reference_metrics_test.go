package server

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/server/internal/core/cluster"
	"banyan/server/internal/serving/acme"

	"github.com/prometheus/client_golang/prometheus"
)

const nodeMetricsIntroduction = "# Metrics of a node\n\n" +
	"A node serves these Prometheus metrics about itself at [`/metrics`](operations.md#metrics), besides the standard\n" +
	"Go and process metrics. A metric with labels may be absent until there is something to count.\n"

func nodeMetricsPage(t *testing.T, n *Node) string {
	t.Helper()
	var always []prometheus.Collector
	for _, m := range n.modules {
		always = append(always, m.Metrics...)
	}
	withACME := acme.Config{Env: n.env()}
	withACME.Options.Directory = "unused" // the module is never started

	return nodeMetricsIntroduction +
		"\n## Every node\n" + metricsTable(t, always...) +
		"\n## Clusters\n\nOnly a [cluster](failover.md#when-something-is-wrong) has these.\n" +
		metricsTable(t, cluster.Metrics(nil)) +
		"\n## ACME\n\nOnly a node that gets its [certificate](sign-in.md) by ACME has this one.\n" +
		metricsTable(t, acme.New(withACME).Module().Metrics...)
}

// A prometheus.Desc shows its fields only as text.
var (
	descFields = regexp.MustCompile(`^Desc{fqName: "(\w+)", help: (".*"), unit: ".*", constLabels: {(.*)}, variableLabels: {(.*)}}$`)
	descLabel  = regexp.MustCompile(`(\w+)(?:="[^"]*")?`)
)

// metricsTable lists what collectors describe, which includes the metrics that have no sample yet.
func metricsTable(t *testing.T, collectors ...prometheus.Collector) string {
	t.Helper()
	var rows []string
	for _, c := range collectors {
		for _, desc := range describedBy(c) {
			fields := descFields.FindStringSubmatch(desc.String())
			if fields == nil {
				t.Fatalf("cannot parse %s", desc)
			}
			name := fields[1]
			if !strings.HasPrefix(name, "banyan_") {
				continue
			}

			help, err := strconv.Unquote(fields[2])
			if err != nil {
				t.Fatal(err)
			}
			var labels []string
			for _, label := range descLabel.FindAllStringSubmatch(fields[3]+","+fields[4], -1) {
				labels = append(labels, "`"+label[1]+"`")
			}
			rows = append(rows, markdownRow("`"+name+"`", metricType(c, name), strings.Join(labels, ", "), markdownText.Replace(help)))
		}
	}

	slices.Sort(rows)
	rows = slices.Compact(rows) // each value of a constant label has its own description
	return markdownTable("Metric | Type | Labels | Meaning", rows)
}

func describedBy(c prometheus.Collector) (all []*prometheus.Desc) {
	descs := make(chan *prometheus.Desc)
	go func() {
		defer close(descs)
		c.Describe(descs)
	}()
	for desc := range descs {
		all = append(all, desc)
	}
	return all
}

// metricType follows Prometheus's naming rules, because a description has no type.
// TestReferenceHasServedMetrics compares the result with what a node serves.
func metricType(c prometheus.Collector, name string) string {
	switch c.(type) {
	case prometheus.Histogram, *prometheus.HistogramVec:
		return "histogram"
	}
	if strings.HasSuffix(name, "_total") {
		return "counter"
	}
	return "gauge"
}

func committedMetricsPage(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile("../docs/reference/node-metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

func TestReferenceHasServedMetrics(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.simulator("/devices/sim")
	n.json("/banyan.api.v1.TreeService/Get", `{"address":"/system:name"}`)

	served := regexp.MustCompile(`# TYPE (banyan_\w+) (\w+)`).FindAllStringSubmatch(string(n.metrics()), -1)
	if len(served) == 0 {
		t.Fatal("the node serves no metrics")
	}
	page := committedMetricsPage(t)
	for _, m := range served {
		if !strings.Contains(page, "| `"+m[1]+"` | "+m[2]+" |") {
			t.Errorf("node-metrics.md does not list %s as a %s", m[1], m[2])
		}
	}
}

// TestReferenceHasOptionalMetrics searches the source for the metrics of modules that register them
// only in some configurations, and that nodeMetricsPage therefore has to name.
func TestReferenceHasOptionalMetrics(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	declaration := regexp.MustCompile(`(?:controller\.Describe\(\s*"|(?:NewDesc\(|Name:)\s*"banyan_|Namespace:\s*"banyan",\s*Name:\s*")(\w+)"`)
	page := committedMetricsPage(t)
	found := 0
	err := fs.WalkDir(os.DirFS("."), ".", func(file string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(file) != ".go" || strings.HasSuffix(file, "_test.go") {
			return err
		}
		source, err := os.ReadFile(file)
		for _, m := range declaration.FindAllStringSubmatch(string(source), -1) {
			found++
			if !strings.Contains(page, "| `banyan_"+m[1]+"` |") {
				t.Errorf("%s declares banyan_%s: run 'make gen', or add its collector to nodeMetricsPage", file, m[1])
			}
		}
		return err
	})
	if err != nil || found == 0 {
		t.Errorf("%d declarations, %v", found, err)
	}
}

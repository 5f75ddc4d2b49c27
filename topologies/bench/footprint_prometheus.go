package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"

	"banyan/topologies/internal/refsite"
)

const footprintConfig = `global: {scrape_interval: %dms}
remote_write: [{url: %q}]
scrape_configs:
- job_name: snmp
  metrics_path: /snmp
  static_configs: [{targets: [%s]}]
  relabel_configs:
  - {source_labels: [__address__], target_label: __param_target}
  - {source_labels: [__address__], target_label: instance}
  - {target_label: __address__, replacement: %q}
`

// startConfigured starts a program of the Prometheus project with the text of its configuration.
func startConfigured(dir, program, config string, arguments ...string) (p *process, address string, err error) {
	file := filepath.Join(dir, program+".yml")
	address, err = freeAddress()
	if err := errors.Join(err, os.WriteFile(file, []byte(config), 0o600)); err != nil {
		return nil, "", err
	}

	if p, err = startProgram(io.Discard, program, append(arguments, "--config.file", file, "--web.listen-address", address)...); err != nil {
		return nil, "", fmt.Errorf("install Debian's package %s, which is the peer: %w", program, err)
	}
	if err := awaitListening(address); err != nil {
		p.stop()
		return nil, "", err
	}
	return p, address, nil
}

func (r *footprintResult) measurePrometheus(ctx context.Context, dir string, site *refsite.Site) error {
	var sent atomic.Int64
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		size, _ := io.Copy(io.Discard, request.Body) // a broken request counts as far as it got
		sent.Add(size)
		w.WriteHeader(http.StatusNoContent)
	}))
	defer receiver.Close()

	// Remote write repeats the labels with every sample, so a frugal user keeps only the port's name.
	exporter, exporterAddress, err := startConfigured(dir, "prometheus-snmp-exporter", interfacesModule("ifName"))
	if err != nil {
		return err
	}
	defer exporter.stop()

	var agents []string
	for _, d := range site.Devices() {
		agents = append(agents, strconv.Quote(d.Address()))
	}
	config := fmt.Sprintf(footprintConfig, r.every.Milliseconds(), receiver.URL, strings.Join(agents, ", "), exporterAddress)
	server, address, err := startConfigured(dir, "prometheus", config, "--storage.tsdb.path", filepath.Join(dir, "tsdb"))
	if err != nil {
		return err
	}
	defer server.stop()

	if err := r.countPrometheus(ctx, server, exporter, &sent); err != nil {
		return err
	}
	if r.scrapes, err = queryNumber(ctx, address, fmt.Sprintf("sum(sum_over_time(up[%dms]))", r.Milliseconds())); err != nil {
		return err
	}
	return r.countCompactions(ctx, dir, address)
}

// countCompactions replays the window of a sample of the series, and scales its compactions to all.
func (r *footprintResult) countCompactions(ctx context.Context, dir, address string) error {
	all, err := querySeries(ctx, address, fmt.Sprintf(`{job="snmp"}[%dms]`, r.Milliseconds()), r.every)
	if err != nil {
		return err
	}
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	sample := all[:min(len(all), replayedSeries)]

	daily, err := compactionWrites(ctx, dir, sample, r.every)
	r.compactions = daily / 1e9 * float64(len(all)) / float64(len(sample))
	return err
}

func (r *footprintResult) countPrometheus(ctx context.Context, server, exporter *process, sent *atomic.Int64) error {
	if err := pause(ctx, footprintWarmUp); err != nil {
		return err
	}
	sent.Store(0)
	before, err := usageOf(server.pid())
	if err != nil {
		return err
	}

	if err := pause(ctx, r.Duration); err != nil {
		return err
	}
	after, err := usageOf(server.pid())
	_, peak, exporterErr := memory(exporter.pid())
	after.sent = float64(sent.Load())
	after.peak += peak
	r.prometheus = after.since(before)
	return errors.Join(err, exporterErr)
}

// queryNumber returns the result of a query that counts something. It fails if the count is zero.
func queryNumber(ctx context.Context, address, query string) (float64, error) {
	text, err := fetch(ctx, http.DefaultClient, "http://"+address+"/api/v1/query?query="+url.QueryEscape(query), http.Header{})
	if err != nil {
		return 0, err
	}

	count := regexp.MustCompile(`"([1-9]\d*)"]`).FindStringSubmatch(text)
	if count == nil {
		return 0, fmt.Errorf("no scrape by Prometheus has succeeded: %.200s", text)
	}
	return strconv.ParseFloat(count[1], 64)
}

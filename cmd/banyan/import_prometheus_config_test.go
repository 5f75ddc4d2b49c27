package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"banyan/devices/prometheus"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"

	"github.com/google/go-cmp/cmp"
)

const comparedConfig = `
global: {scrape_interval: 5s}
scrape_configs:
  - job_name: static
    scrape_timeout: 4s
    basic_auth: {username: user, password: ` + canary + `}
    metrics_path: /private
    params: {"collect[]": [cpu, disk]}
    static_configs:
      - targets: [APP, APP, CLOSED]
        labels: {rack: 01, empty: ""}
      - targets: [APP]
        labels: {job: renamed, __scrape_interval__: 6s}
    metric_relabel_configs:
      - {source_labels: [__name__], regex: noise, action: drop}
      - {source_labels: [rack, disk], separator: /, target_label: place}
  - job_name: discovered
    honor_labels: true
    static_configs: [{targets: [APP]}]
    file_sd_configs: [{files: ["targets-*.json"]}]
    http_sd_configs: [{url: "http://APP/targets"}]
    relabel_configs:
      - {source_labels: [stage], regex: test, action: drop}
      - {source_labels: [__meta_filepath], regex: '.*-(\w+)\.json', target_label: file, replacement: "${1}_list"}
      - {source_labels: [__meta_url], target_label: origin}
      - {regex: __meta_tag_(.+), action: labelmap}
      - {source_labels: [__address__], modulus: 8, target_label: shard, action: hashmod}
      - {source_labels: [job, __scheme__, __scrape_timeout__], target_label: seen, action: uppercase}
      - {regex: stage, action: labeldrop}
  - job_name: blackbox
    metrics_path: /probe
    params: {module: [http_2xx]}
    static_configs: [{targets: ["http://APP/?a=b&c", "http://APP/private"]}]
    relabel_configs:
      - {source_labels: [__address__], target_label: __param_target}
      - {source_labels: [__param_target], target_label: instance}
      - {target_label: __address__, replacement: BLACKBOX}
`

func serveComparedApp(w http.ResponseWriter, r *http.Request) {
	switch _, password, _ := r.BasicAuth(); {
	case r.URL.Path == "/targets":
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `[{"targets": [%q], "labels": {"instance": "listed", "__param_x": "y"}}]`, r.Host)
	case r.URL.Path == "/private" && password != canary:
		w.WriteHeader(http.StatusUnauthorized)
	default:
		fmt.Fprint(w, "free_bytes{disk=\"a\",rack=\"own\"} 2\nnoise 1\n")
	}
}

// promAPI is the HTTP API of a Prometheus or a node.
type promAPI struct {
	client     *http.Client
	url, token string
}

// describe returns a line for each target, and for the label set of each scraped series.
func (p promAPI) describe(t *testing.T) (lines []string) {
	var answer struct {
		Data struct {
			ActiveTargets []struct {
				ScrapePool, ScrapeURL, ScrapeInterval, ScrapeTimeout, Health string
				Labels                                                       map[string]string
			}
			Result []struct{ Metric map[string]string }
		}
	}
	for _, path := range []string{"targets", "query?query=" + url.QueryEscape(`{job!="", __name__=~"up|free_bytes|noise|probe_.+"}`)} {
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, p.url+"/api/v1/"+path, nil)
		request.Header.Set("Authorization", "Bearer "+p.token)
		response, err := p.client.Do(request)
		if err == nil {
			err = json.NewDecoder(response.Body).Decode(&answer)
			_ = response.Body.Close()
		}
		if err != nil {
			return []string{err.Error()}
		}
	}

	for _, target := range answer.Data.ActiveTargets {
		lines = append(lines, fmt.Sprintf("%+v", target))
	}
	for _, series := range answer.Data.Result {
		lines = append(lines, fmt.Sprint(series.Metric))
	}
	slices.Sort(lines)
	return lines
}

func (n *fileNode) promAPI() promAPI {
	ca, _ := os.ReadFile(filepath.Join(n.dir, "ca.pem"))
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}
	return promAPI{client, "https://" + n.APIAddress() + "/prometheus", strings.Fields(n.banyan(0, "tokens", "add", "test"))[0]}
}

func startPeer(t *testing.T, program string, arguments ...string) {
	cmd := exec.CommandContext(t.Context(), needs.Program(t, program), arguments...)
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: tools/peers installs it", err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
}

func TestHeavyImportedConfigScrapesAsPrometheus(t *testing.T) {
	needs.Time(t)
	t.Setenv("BANYAN_CONFIG", t.TempDir())
	n := startFileNode(t, "site", prometheus.Driver{})
	app := httptest.NewServer(http.HandlerFunc(serveComparedApp))
	t.Cleanup(app.Close)
	blackbox, reference := porttest.Reserve(t), porttest.Reserve(t)
	fill := strings.NewReplacer("APP", app.Listener.Addr().String(), "BLACKBOX", blackbox, "CLOSED", porttest.Reserve(t)).Replace
	config := n.write("prometheus.yml", fill(comparedConfig))
	n.write("targets-web.json", fill(`[
		{"targets": ["APP", "http://invalid/"], "labels": {"stage": "live", "rack": "7", "__meta_tag_team": "shop"}},
		{"targets": ["APP"], "labels": {"stage": "test"}}]`))

	startPeer(t, "prometheus-blackbox-exporter", "--config.file", n.write("blackbox.yml", "modules: {http_2xx: {prober: http}}"), "--web.listen-address", blackbox)
	startPeer(t, "prometheus", "--config.file", config, "--storage.tsdb.path", t.TempDir(), "--web.listen-address", reference, "--log.level", "warn")

	var jobs bytes.Buffer
	secrets := filepath.Join(n.dir, "secrets.yaml")
	if code := run(t.Context(), []string{"import", "prometheus-config", config, "--write-secrets", secrets}, strings.NewReader(""), &jobs, t.Output()); code != 0 {
		t.Fatalf("exit code %d", code)
	}
	n.banyan(0, "apply", n.write("jobs.yaml", jobs.String()), "--secrets", secrets)

	theirs, ours := promAPI{client: app.Client(), url: "http://" + reference}, n.promAPI()
	waittest.Eventually(t, func() error {
		want := theirs.describe(t)
		if all := strings.Join(want, "\n"); strings.Count(all, "Health:up") != 7 || strings.Count(all, "Health:down") != 1 {
			return fmt.Errorf("not all targets are scraped by Prometheus:\n%s", all)
		}
		if diff := cmp.Diff(want, ours.describe(t)); diff != "" {
			return fmt.Errorf("-Prometheus +node:\n%s", diff)
		}
		return nil
	})
}

func TestImportOfAMalformedConfigWritesNothing(t *testing.T) {
	const good = "scrape_configs:\n- {job_name: a, bearer_token: b, static_configs: [{targets: [c]}]}\n"
	secrets := filepath.Join(t.TempDir(), "secrets.yaml")
	args := []string{"import", "prometheus-config", "-", "--write-secrets", secrets}

	var out, errs bytes.Buffer
	if code := runIn(t, args, good+"- jobname: d", &out, &errs); code == 0 || out.Len() > 0 || !strings.Contains(errs.String(), "-:3:3:") {
		t.Errorf("exit code %d: %s%s", code, &out, &errs)
	}
	if first, second := runIn(t, args, good, &out, &errs), runIn(t, args, good, &out, &errs); first != 0 || second == 0 {
		t.Errorf("the file of secrets is not created exactly once: %s", &errs)
	}
	if info, err := os.Stat(secrets); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the file of secrets is %v, %v", info, err)
	}
}

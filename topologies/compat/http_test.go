package compat

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"

	"banyan/internal/testing/needs"

	"github.com/prometheus/common/expfmt"
	prommodel "github.com/prometheus/common/model"
)

// plainRoutes are the routes that the release's OpenAPI document does not describe, with a request body.
var plainRoutes = map[string]string{
	"GET /healthz":             "",
	"GET /backup":              "",
	"GET /api/v1/openapi.yaml": "",
	"POST /v1/events":          `{"message": "hello"}`,
	"POST /v1/logs":            `{"resourceLogs": []}`,
}

// TestRoutes compares the OpenAPI documents that the two versions serve, and requests the routes
// outside them.
func TestRoutes(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	read := func(v version) openAPI {
		request := newNode(t, v, "hq").httpClient()
		var document map[string]any
		if _, body := request("GET /api/v1/openapi.json", ""); json.Unmarshal([]byte(body), &document) != nil {
			t.Fatalf("%s serves no OpenAPI document: %s", v.name, body)
		}
		api := readOpenAPI(document)
		for route, body := range plainRoutes {
			status, answer := request(route, body)
			if status >= http.StatusMultipleChoices {
				t.Errorf("%s (%s): status %d: %s", route, v.name, status, answer)
			}
			api.add("%s answers %d", route, status)
		}
		return api
	}
	released, now := read(release), read(current)
	requireKept(t, released.surface, now.surface, 500)
	for _, input := range now.newlyRequired(released) {
		t.Errorf("required now, but not in the release: %s", input)
	}
}

// TestMetrics compares the names, types and label names that two linked nodes expose.
func TestMetrics(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	scraper := func(v version) func() surface {
		hq, site := newPair(t, v, v)
		requests := []requester{hq.httpClient(), site.httpClient()}
		// The counter of refused commits appears with the first one. Otherwise it would depend on chance.
		_, refusal := v.run(site.home, "", "create", "/devices/hall", "folder", "--label", "no\ttabs")
		if _, body := requests[1]("GET /metrics", ""); !strings.Contains(body, "banyan_commits_refused_total") {
			t.Errorf("%s has no metric banyan_commits_refused_total after %v", v.name, refusal)
		}
		return func() surface {
			s := surface{}
			for _, request := range requests {
				_, body := request("GET /metrics", "")
				parser := expfmt.NewTextParser(prommodel.UTF8Validation)
				families, err := parser.TextToMetricFamilies(strings.NewReader(body))
				if err != nil {
					t.Fatalf("metrics of %s: %v", v.name, err)
				}
				for name, family := range families {
					s.add("%s is a %s", name, family.GetType())
					for _, label := range family.GetMetric()[0].GetLabel() {
						s.add("%s has the label %s", name, label.GetName())
					}
				}
			}
			return s
		}
	}
	released, scrape := scraper(release)(), scraper(current)
	eventually(t, func() error { // some series appear only after their first observation
		if missing := released.missingFrom(scrape()); len(missing) > 0 {
			return fmt.Errorf("removed or changed since the release:\n%s", strings.Join(missing, "\n"))
		}
		return nil
	})
	requireKept(t, released, scrape(), 100)
}

// requester sends a request such as "GET /healthz" and returns the response.
type requester func(route, body string) (status int, answer string)

// httpClient returns a requester that acts as the node's administrator.
func (n *node) httpClient() requester {
	n.t.Helper()
	token := n.cli("tokens", "add", "compat")
	pem, err := os.ReadFile(n.file("data/ca.pem"))
	if err != nil {
		n.t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	client := &http.Client{Timeout: timeout, Transport: &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}, DisableKeepAlives: true,
	}}
	return func(route, body string) (int, string) {
		n.t.Helper()
		method, path, _ := strings.Cut(route, " ")
		request, err := http.NewRequestWithContext(n.t.Context(), method, "https://"+n.api+path, strings.NewReader(body))
		if err != nil {
			n.t.Fatal(err)
		}
		request.Header.Set("Authorization", "Bearer "+token)
		request.Header.Set("Content-Type", "application/json")
		response, err := client.Do(request)
		if err != nil {
			n.t.Fatal(err)
		}
		defer response.Body.Close()
		answer, err := io.ReadAll(response.Body)
		if err != nil {
			n.t.Fatal(err)
		}
		return response.StatusCode, string(answer)
	}
}

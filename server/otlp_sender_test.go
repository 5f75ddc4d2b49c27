package server

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"banyan/model"
)

// otlpSite is a node with a receiver. Its samples and queries have times in seconds from a minute ago,
// so that no test waits.
type otlpSite struct {
	*running
	test *testing.T
	zero time.Time
}

func startOTLPSite(t *testing.T, settings ...string) *otlpSite {
	s := &otlpSite{startNode(t), t, time.Now().Add(-time.Minute).Truncate(time.Second)}
	createFromText(t, s.Node, "/metrics/default", "metrics-receiver", settings...)
	return s
}

func (s *otlpSite) second(n int) time.Time { return s.zero.Add(time.Duration(n) * time.Second) }

func (s *otlpSite) standardNames(on bool) {
	(&linkedNode{Node: s.Node, t: s.test}).set("/metrics/default", "standard_names", model.Bool(on))
}

func (s *otlpSite) restart() {
	if err := s.stop(); err != nil {
		s.test.Fatal(err)
	}
	s.running = runNode(s.test, s.dir, s.password)
}

func otlpAttributes(pairs string) string {
	var all []string
	for pair := range strings.FieldsSeq(pairs) {
		name, value, _ := strings.Cut(pair, "=")
		all = append(all, fmt.Sprintf(`{"key":%q,"value":{"stringValue":%q}}`, name, value))
	}
	return `"attributes":[` + strings.Join(all, ",") + "]"
}

func otlpScope(nameAtVersion string, metrics ...string) string {
	name, version, _ := strings.Cut(nameAtVersion, "@")
	return fmt.Sprintf(`{"scope":{"name":%q,"version":%q},"metrics":[%s]}`, name, version, strings.Join(metrics, ","))
}

func otlpGauge(name, unit string, value int, attributes string) string {
	return fmt.Sprintf(`{"name":%q,"unit":%q,"gauge":{"dataPoints":[{TIME,"asInt":%d,%s}]}}`, name, unit, value, otlpAttributes(attributes))
}

func otlpHistogram(name, unit string, bound int) string {
	return fmt.Sprintf(`{"name":%q,"unit":%q,"description":"How long.","histogram":{"aggregationTemporality":2,
		"dataPoints":[{TIME,"count":4,"sum":2,"explicitBounds":[%d],"bucketCounts":[4,0]}]}}`, name, unit, bound)
}

func (s *otlpSite) counter(name string, start, value int) string {
	return fmt.Sprintf(`{"name":%q,"sum":{"aggregationTemporality":2,"isMonotonic":true,"dataPoints":[{TIME,"startTimeUnixNano":"%d","asInt":%d}]}}`,
		name, s.second(start).UnixNano(), value)
}

func (s *otlpSite) tryExport(at int, resource string, scopes ...string) string {
	s.test.Helper()
	body := fmt.Sprintf(`{"resourceMetrics":[{"resource":{%s},"scopeMetrics":[%s]}]}`, otlpAttributes(resource), strings.Join(scopes, ","))
	body = strings.ReplaceAll(body, "TIME", fmt.Sprintf(`"timeUnixNano":"%d"`, s.second(at).UnixNano()))
	request, _ := http.NewRequestWithContext(s.test.Context(), http.MethodPost, s.url()+"/v1/metrics", strings.NewReader(body))
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Authorization", "Bearer "+s.token)
	response, err := s.client.Do(request)
	if err != nil {
		s.test.Fatal(err)
	}
	defer response.Body.Close()
	answer, _ := io.ReadAll(response.Body)
	return string(answer)
}

func (s *otlpSite) export(at int, resource string, scopes ...string) {
	s.test.Helper()
	if answer := s.tryExport(at, resource, scopes...); answer != "{}" {
		s.test.Errorf("second %d: %s", at, answer)
	}
}

// gives checks queries, each of which is followed by its result.
func (s *otlpSite) gives(at int, pairs ...string) {
	s.test.Helper()
	for i := 0; i < len(pairs); i += 2 {
		if got := promResult(s.test, s.Node, pairs[i], s.second(at)); got != pairs[i+1] {
			s.test.Errorf("second %d: %s\n got %s\nwant %s", at, pairs[i], got, pairs[i+1])
		}
	}
}

func (s *otlpSite) lists(path, want string) {
	s.test.Helper()
	if got := s.promAPI(http.MethodGet, path, nil); !strings.Contains(got, want) {
		s.test.Errorf("%s\n got %s\nwant %s", path, got, want)
	}
}

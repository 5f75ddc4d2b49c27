package topologies

import (
	"fmt"
	"io"
	"os/exec"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

func TestHeavySenderOfDeltasAndExponentialHistograms(t *testing.T) {
	needs.Time(t)
	s := upSenders(t)
	for _, want := range []string{"300", "600"} {
		service := exec.CommandContext(t.Context(), needs.Program(t, "node"), "testdata/senders/deltas.cjs")
		service.Env = strings.Fields(s.recipe("OpenTelemetry SDK for Node", "export ", "", "$(hostname)", "web-1"))
		service.Env = append(service.Env, "OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE=delta")
		if output, err := service.CombinedOutput(); err != nil || len(output) > 0 {
			t.Fatalf("%v\n%s", err, output)
		}

		s.valueAtHQ("sum(orders_total)", want)
		s.valueAtHQ(`size_bucket{le="+Inf"}`, want)
		s.valueAtHQ("histogram_count(wait_seconds)", want)
		s.valueAtHQ("abs(histogram_quantile(0.9, wait_seconds) - 270) < bool 2", "1")
	}
}

// TestHeavySenderOfDeltasOutlastsLeaders: a total continues after a handover. After a crash it may
// begin at 0, but once the histories are merged it has risen by exactly what was sent.
func TestHeavySenderOfDeltasOutlastsLeaders(t *testing.T) {
	needs.Time(t)
	s := &senderTrial{clusterTrial: upClusters(t, threeMembers)}
	s.create("hq", "/metrics/default", "metrics-receiver", nil)
	times := []time.Time{time.Now()}
	send := func(interval, delta int) {
		if len(times) <= interval {
			times = append(times, time.Now().Add(5*time.Millisecond))
		}
		body := fmt.Sprintf(`{"resourceMetrics": [{"scopeMetrics": [{"metrics": [{"name": "a", "sum": {"aggregationTemporality": 1,
			"dataPoints": [{"startTimeUnixNano": "%d", "timeUnixNano": "%d", "asInt": %d}]}}]}]}]}`, times[interval-1].UnixNano(), times[interval].UnixNano(), delta)
		s.at("hq", "sending", func(c *Client) error {
			response, err := c.http.Post(c.url+"/v1/metrics", "application/json", strings.NewReader(body))
			if err != nil {
				return err
			}
			defer response.Body.Close()
			if answer, _ := io.ReadAll(response.Body); string(answer) != "{}" {
				return fmt.Errorf("got %s", answer)
			}
			return nil
		})
	}

	send(1, 100)
	s.transfer("hq", (s.whole("hq")+1)%3)
	send(2, 20)
	send(1, 100)
	s.valueAtHQ("a", "120")

	leader := s.whole("hq")
	send(3, 5)
	s.kill("hq", leader)
	send(4, 1)
	s.whole("hq")
	s.valueAtHQ("a == 126 or (a == 1) + max_over_time(a[1h])", "126")
}

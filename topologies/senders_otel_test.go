package topologies

import (
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

func TestHeavySenderOpenTelemetryNode(t *testing.T) {
	needs.Time(t)
	upSenders(t).runService("OpenTelemetry SDK for Node", needs.Program(t, "node"), "testdata/senders/otel.cjs")
}

func TestHeavySenderOpenTelemetryGo(t *testing.T) {
	needs.Time(t)
	program := filepath.Join(t.TempDir(), "otelgo")
	if output, err := exec.CommandContext(t.Context(), "go", "build", "-C", "testdata/senders/otelgo", "-o", program, ".").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	upSenders(t).runService("OpenTelemetry SDK for Go", program)
}

// runService runs a service twice, with the environment of a recipe, and no other.
func (s *senderTrial) runService(recipe, program string, arguments ...string) {
	environment := strings.Fields(s.recipe(recipe, "export ", "", "$(hostname)", "web-1"))
	for _, orders := range []string{"7", "5"} {
		service := exec.CommandContext(s.Context(), program, append(arguments, orders)...)
		service.Env = append([]string{"OTEL_NODE_RESOURCE_DETECTORS=env,process"}, environment...)
		output, err := service.CombinedOutput()
		if err != nil || !strings.Contains(string(output), "not store") {
			s.Fatalf("the service must shut down cleanly, and learn that traces are not stored: %v\n%s", err, output)
		}

		s.valueAtHQ(`shop_orders_total{job="shop"}`, orders)
		s.valueAtHQ(`http_server_request_duration_seconds_count * on (job, instance) group_left target_info`, orders)
		s.valueAtHQ(`sum by (service_name) (http_server_request_duration_count)`, orders)
		s.valueAtHQ(`sum({__name__=~"http_server_.*_count", "service.name"="shop"})`, orders)
	}

	s.eventsAtHQ(&apiv1.EventFilter{Text: "ordered"}, 12)
	s.at("hq", "metadata", func(c *Client) error {
		response, err := c.http.Get(c.url + "/prometheus/api/v1/metadata?metric=http_server_request_duration_seconds")
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if answer, _ := io.ReadAll(response.Body); !strings.Contains(string(answer), `"help":"Duration of requests.","type":"histogram"`) {
			return fmt.Errorf("got %s", answer)
		}
		return nil
	})
}

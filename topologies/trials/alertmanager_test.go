package trials

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// TestHeavyAlertmanager connects a node and a real Alertmanager in both directions at once, which
// must not make a loop.
func TestHeavyAlertmanager(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	reserved, err := net.Listen("tcp", "127.0.0.1:0") // held until Alertmanager starts
	if err != nil {
		t.Fatal(err)
	}
	defer reserved.Close()
	address := reserved.Addr().String()
	tr := start(t, `network: alertmanager
nodes:
  hq:
    devices: {/devices/sim: {kind: simulator, points: 1}}
    contexts:
      /alerts/cold: {kind: alert, watch: "/devices/*:setpoint", when: value < 80, severity: critical, message: "{path} is at {value}"}
      /channels/am: {kind: alertmanager, url: "http://`+address+`", timeout: 1s}
      /routes/cold: {kind: route, channel: /channels/am, definitions: "/alerts/cold,/alerts/external", group_wait: 0s, group_interval: 0s}
`, nil)
	tr.deliveryLog("/channels/am", "raised retrying")
	tr.kill(tr.pid("hq"))
	tr.restart("hq")

	tr.at("hq") // logs in, which leaves a token in the session file
	listening, err := tr.network.Listening("hq")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	config := fmt.Sprintf(`
route: {receiver: banyan, group_wait: 0s, group_interval: 1s}
receivers:
  - name: banyan
    webhook_configs:
      - url: https://%s/v1/alertmanager
        http_config:
          authorization: {credentials_file: %[2]s/secrets/hq.admin.session}
          tls_config: {ca_file: %[2]s/nodes/hq/ca.pem}
`, listening.API, tr.network.Dir())
	if err := os.WriteFile(filepath.Join(dir, "config.yml"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	reserved.Close()
	server := exec.CommandContext(t.Context(), "prometheus-alertmanager",
		"--config.file="+filepath.Join(dir, "config.yml"), "--storage.path="+dir, "--web.listen-address="+address, "--cluster.listen-address=")
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })

	api := "http://" + address + "/api/v2/alerts"
	there := func(want ...string) {
		t.Helper()
		tr.until(fmt.Sprintf("Alertmanager has %q", want), time.Minute, func() bool {
			response, err := http.Get(api)
			if err != nil {
				return false
			}
			defer response.Body.Close()
			var all []struct{ Labels, Annotations map[string]string }
			err = json.NewDecoder(response.Body).Decode(&all)
			var got []string
			for _, a := range all {
				got = append(got, a.Labels["alertname"]+" "+a.Labels["severity"]+" "+a.Annotations["summary"])
			}
			slices.Sort(got)
			return err == nil && slices.Equal(got, want)
		})
	}
	here := func(want ...string) {
		t.Helper()
		tr.until(fmt.Sprintf("the node has %q", want), time.Minute, func() bool {
			list, err := tr.at("hq").Alerts.ListAlerts(t.Context(), &apiv1.ListAlertsRequest{Path: "/alerts/external"})
			var got []string
			for _, a := range list.GetAlerts() {
				got = append(got, fmt.Sprint(a.GetLabels()["instance"], " ", a.GetSeverity(), " ", a.GetMessage(), " ", a.GetActive()))
			}
			return err == nil && slices.Equal(got, want)
		})
	}
	post := func(ends time.Time) {
		t.Helper()
		response, err := http.Post(api, "application/json", strings.NewReader(`[{"labels": {"alertname": "Slow", "severity": "page", "instance": "db1"},
			"annotations": {"summary": "<b>slow</b>"}, "endsAt": "`+ends.Format(time.RFC3339Nano)+`"}]`))
		if err != nil || response.Body.Close() != nil || response.StatusCode != http.StatusOK {
			t.Fatal(response, err)
		}
	}

	const cold = "cold critical /devices/sim is at 0"
	there(cold)
	post(time.Now().Add(time.Hour))
	here("db1 critical <b>slow</b> true") // and no copy of cold, which came in the same webhook
	there("Slow page <b>slow</b>", cold)
	post(time.Now())
	here()
	tr.setText("hq", "/devices/sim:setpoint", "91")
	there()
	tr.deliveryLog("/channels/am", "raised delivered", "resolved delivered")
}

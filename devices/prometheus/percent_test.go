package prometheus

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestAFullShareIsExactly100(t *testing.T) {
	const rate = "1.38" // 100 * rate / rate is above 100 in floating point
	for profile, scrape := range map[string]string{
		"node-exporter": `node_cpu_seconds_total{mode="idle"} 0
node_cpu_seconds_total{mode="iowait"} 0
node_cpu_seconds_total{mode="user"} $
node_network_receive_packets_total{device="a"} 0
node_network_receive_errs_total{device="a"} $
node_network_transmit_packets_total{device="a"} 0
node_network_transmit_errs_total{device="a"} $
`,
		"windows-exporter": `windows_cpu_time_total{mode="idle"} 0
windows_cpu_time_total{mode="privileged"} 0
windows_cpu_time_total{mode="user"} $
windows_net_packets_received_total{nic="a"} 0
windows_net_packets_received_errors_total{nic="a"} $
windows_net_packets_sent_total{nic="a"} 0
windows_net_packets_outbound_errors_total{nic="a"} $
`,
	} {
		t.Run(profile, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d, record := exporter(t, profile, "http://mock/")
				for _, value := range []string{"0", rate} {
					d.client = &http.Client{Transport: &transcript{body: strings.ReplaceAll(scrape, "$", value)}}
					if err := d.Poll(t.Context(), record); err != nil {
						t.Fatal(err)
					}
					time.Sleep(time.Second)
				}
				hasReadings(t, record, "cpu_percent 100 good", "interfaces/a:in_error_percent 100 good", "interfaces/a:out_error_percent 100 good")
			})
		})
	}
}

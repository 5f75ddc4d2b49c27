package prometheus

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/profiles"
)

const linuxHost = `node_exporter_build_info{version="1.8.0"} 1
node_load1 0.5
node_filesystem_size_bytes{mountpoint="/"} 100
`

// TestKnownExporterIsDetected compares each device with one of a driver that has no profiles.
func TestKnownExporterIsDetected(t *testing.T) {
	source, err := os.ReadFile("../profiles/shipped/node-exporter.yaml")
	if err != nil {
		t.Fatal(err)
	}
	shipped := devicetest.Profile(t, Check, string(source))
	profile, _ := shipped.Profile(Kind, "")
	profile.Name = "node-exporter"

	for name, c := range map[string]struct {
		body, setting string
		want          bool
	}{
		"by its URL alone":        {linuxHost, "metrics=*", true},
		"with relabeling":         {linuxHost, "metric_relabel_configs=[{action: drop, source_labels: [__name__], regex: node_load1}]", true},
		"another program":         {"jobs 1\n", "metrics=*", false},
		"switched off":            {linuxHost, "metrics=!node_exporter_build_info", false},
		"a gateway":               {linuxHost + "node_exporter_build_info{instance=\"b\"} 1\n", "metrics=*", false},
		"a metric named as table": {linuxHost + "storage 1\n", "metrics=*", false},
	} {
		t.Run(name, func(t *testing.T) {
			var scrapes atomic.Int64
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				scrapes.Add(1)
				_, _ = io.WriteString(w, c.body)
			}))
			defer server.Close()
			run := func(driver Driver) (map[string]devices.Update, []profiles.DeviceCheck) {
				scrapes.Store(0)
				d := devicetest.Start(t, driver, "url="+server.URL, "poll_interval=1h", c.setting)
				defer d.Stop()
				results, err := d.Manager.Call(t.Context(), d.ID, devices.FunctionPollNow, nil)
				if polls := devices.Argument(results, "polls").Int64(); err != nil || polls != scrapes.Load() {
					t.Fatalf("%d polls made %d scrapes: %v", polls, scrapes.Load(), err)
				}
				checks, _ := d.Manager.Checks(d.ID)
				return d.All(), checks
			}
			before, _ := run(Driver{})
			after, checks := run(Driver{Profiles: shipped})

			for address, was := range before {
				if is, there := after[address]; !there || strings.HasSuffix(address, ":value") && !is.Value.Equal(was.Value) {
					t.Errorf("%s was %v, and is %v", address, was.Value, is.Value)
				}
			}
			if q := after["swap_total"].Quality; c.want && q != devices.QualityAbsent {
				t.Errorf("a metric that the exporter lacks is %v", q)
			}
			watched := slices.ContainsFunc(checks, func(c profiles.DeviceCheck) bool { return c.Name == "filesystem" })
			if load := after["load1"].Value; watched != c.want || load.IsNone() == c.want {
				t.Errorf("file systems are watched: %v, and load1 is %v", watched, load)
			}
		})
	}
}

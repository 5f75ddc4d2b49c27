package topologies

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/topologies/internal/refsite"
)

// healthyHosts are a website and two exporters. Each night a service restarts and a backup runs, and
// now and then a request fails.
type healthyHosts struct {
	now, requests atomic.Int64 // now is the virtual time, in seconds
	kills         atomic.Int64 // for lack of memory
	overloaded    atomic.Bool  // every request fails
	crashing      atomic.Bool  // the Windows service restarts every minute
}

// atNight is 1 in the first seconds of a day, and otherwise 0.
func (h *healthyHosts) atNight(seconds int64) int64 {
	return map[bool]int64{true: 1}[h.now.Load()%86400 < seconds]
}

func (h *healthyHosts) serve(t *testing.T, handle http.HandlerFunc) string {
	return serveWithoutKeepAlive(t, func(w http.ResponseWriter, r *http.Request) {
		if h.requests.Add(1)%211 == 0 || h.overloaded.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		handle(w, r)
	})
}

func (h *healthyHosts) website(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/" {
		http.Redirect(w, r, "/start", http.StatusFound)
	} else if h.atNight(60) == 1 {
		w.WriteHeader(http.StatusBadGateway)
	}
}

func (h *healthyHosts) linux(w http.ResponseWriter, _ *http.Request) {
	at, starting, backup := h.now.Load(), h.atNight(120), h.atNight(600)
	fmt.Fprintf(w, `node_time_seconds %[1]d
node_boot_time_seconds 1
node_cpu_seconds_total{cpu="0",mode="idle"} %[1]d
node_cpu_seconds_total{cpu="0",mode="iowait"} 0
node_load5 %[2]d
node_vmstat_oom_kill %[3]d
node_filefd_allocated 2000
node_filefd_maximum 9.223372036854776e+18
node_systemd_unit_state{name="shop.service",state="activating",type="notify"} %[4]d
node_systemd_unit_state{name="shop.service",state="active",type="notify"} %[5]d
node_systemd_service_restart_total{name="shop.service"} %[6]d
node_systemd_unit_state{name="backup.service",state="activating",type="oneshot"} %[7]d
node_systemd_unit_state{name="backup.service",state="active",type="oneshot"} 0
node_network_receive_bytes_total{device="eth0"} %[1]d
node_network_receive_packets_total{device="eth0"} %[1]d
node_network_receive_errs_total{device="eth0"} %[8]d
node_disk_read_bytes_total{device="sda"} %[1]d
node_disk_io_time_weighted_seconds_total{device="sda"} %[9]d
`, at, 9*backup, 2+h.kills.Load(), starting, 1-starting, at/86400, backup, at/3600, 30*(at/86400*600+min(at%86400, 600)))
}

func (h *healthyHosts) windows(w http.ResponseWriter, _ *http.Request) {
	at, stopped := h.now.Load(), h.atNight(60)
	started := at - at%86400
	if h.crashing.Load() {
		started = at - at%60
	}
	fmt.Fprintf(w, `windows_time_current_timestamp_seconds %d
windows_logical_disk_size_bytes{volume="C:"} 1000
windows_logical_disk_free_bytes{volume="C:"} 500
windows_logical_disk_requests_queued{volume="C:"} %d
windows_service_start_mode{service="W3SVC",start_mode="auto"} 1
windows_service_state{service="W3SVC",state="stopped"} %d
windows_service_state{service="W3SVC",state="running"} %d
`, at, 30*h.atNight(600), stopped, 1-stopped)
	if stopped == 0 {
		fmt.Fprintf(w, "windows_service_process{service=\"W3SVC\",process_id=\"%d\"} %d\n", started%65521, started)
	}
}

// TestHeavyQuietWeekOfHostsAndWebsites allows only the alerts of what is really down at night. The
// faults at its end show that the checks were running. QUIET_FOR sets another length.
func TestHeavyQuietWeekOfHostsAndWebsites(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	length := 7 * 24 * time.Hour
	if chosen, err := time.ParseDuration(os.Getenv("QUIET_FOR")); err == nil {
		length = chosen
	}
	h, clock := &healthyHosts{}, &refsite.Clock{}
	website, linux, windows := h.serve(t, h.website), h.serve(t, h.linux), h.serve(t, h.windows)
	clock.Set(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC))
	site, err := refsite.Start(refsite.Config{Switches: 1, Now: clock.Now})
	noError(t, err)
	defer site.Close()

	inNetworkOf(t, oneNode, func(n *alertNetwork) {
		pass := func(d time.Duration) {
			for range d / (10 * time.Second) {
				clock.Set(time.Now())
				wasNight := h.atNight(60)
				h.now.Store(time.Now().Unix())
				if night := h.atNight(60); night != wasNight {
					change := map[int64]func(string, refsite.Fault) error{0: site.Repair, 1: site.Inject}[night]
					n.must(change("linux-01", refsite.ProcessStopped))
					n.must(change("windows-01", refsite.ServiceStopped))
				}
				time.Sleep(10 * time.Second)
			}
			n.signOut("berlin")
		}
		pass(10 * time.Second)
		n.create("berlin", "/history/none", "history-policy", "record=false") // no check reads history
		n.create("berlin", "/devices/shop", "http", "url="+website, "poll_interval=1m")
		n.create("berlin", "/devices/app", "prometheus", "url="+linux, "profile=node-exporter", "poll_interval=1m", "metrics=none")
		n.create("berlin", "/devices/iis", "prometheus", "url="+windows, "profile=windows-exporter", "poll_interval=1m", "metrics=none")
		for _, name := range []string{"linux-01", "windows-01"} {
			n.create("berlin", "/devices/"+name, "snmp", "address="+site.Device(name).Address(), "poll_interval=1m", "timeout=30s")
		}

		pass(length)
		raised := map[string]int{}
		for _, e := range n.transitions("/alerts") {
			if e.GetName() == "alert_raised" {
				raised[e.GetMessage()]++
			}
		}
		for message, times := range raised {
			isDown := strings.HasPrefix(message, "shop is down") || strings.Contains(message, "is stopped") || strings.Contains(message, "is not running")
			t.Logf("%d times: %s", times, message)
			if !isDown || times > 7 {
				t.Errorf("a healthy device raised %q", message)
			}
		}

		h.overloaded.Store(true)
		pass(2 * time.Minute)
		h.kills.Add(1)
		h.overloaded.Store(false)
		pass(30 * time.Minute)
		n.same("after a kill during failed scrapes", n.activeAt("berlin", 0), "app: the kernel")
		h.crashing.Store(true)
		pass(40 * time.Minute)
		n.same("a service keeps crashing", n.activeAt("berlin", 0), "iis: the service")
		h.crashing.Store(false)
		pass(20 * time.Minute)
		n.same("it has stayed up", n.activeAt("berlin", 0), "")
	})
}

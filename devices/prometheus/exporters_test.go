package prometheus

import (
	"fmt"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	"banyan/internal/condition"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/model"
)

// exporter opens a device with a shipped profile.
func exporter(t *testing.T, profile, url string) (*device, *devicetest.Recorder) {
	t.Helper()
	source, err := os.ReadFile("../profiles/shipped/" + profile + ".yaml")
	if err != nil {
		t.Fatal(err)
	}
	driver := Driver{Profiles: devicetest.Profile(t, Check, string(source))}
	s, err := devices.Resolve(devices.Complete(driver.Schema()), devices.Settings{"url": model.String(url), "profile": model.String(profile)})
	if err != nil {
		t.Fatal(err)
	}
	d, err := driver.Open(s)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = d.Close() })
	return d.(*device), devicetest.NewRecorder(d.(*device).Shape())
}

// TestNodeExporterAgreesWithTheKernel scrapes the real exporter.
func TestNodeExporterAgreesWithTheKernel(t *testing.T) {
	address := porttest.Reserve(t)
	process := exec.CommandContext(t.Context(), needs.Program(t, "prometheus-node-exporter"),
		"--web.listen-address="+address, "--collector.disable-defaults", "--collector.cpu", "--collector.meminfo", "--collector.stat", "--collector.time",
		"--collector.uname", "--collector.loadavg", "--collector.netdev", "--collector.netclass", "--collector.filesystem",
		"--collector.filesystem.fs-types-exclude=^$", "--collector.filesystem.mount-points-exclude=^/.")
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = process.Wait() })
	d, record := exporter(t, "node-exporter", "http://"+address+"/metrics")
	devicetest.Eventually(t, func() error {
		if err := d.Poll(t.Context(), record); err != nil || record.Named("cpu_percent").Quality != model.QualityGood {
			return fmt.Errorf("cpu_percent is %+v: %w", record.Named("cpu_percent"), err)
		}
		return nil
	})
	first := func(file string, field int) float64 {
		text, _ := os.ReadFile(file)
		n, err := strconv.ParseFloat(strings.Fields(string(text))[field], 64)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	var root syscall.Statfs_t
	if err := syscall.Statfs("/", &root); err != nil {
		t.Fatal(err)
	}
	used := float64(root.Blocks - root.Bfree)
	all := record.All()
	for name, want := range map[string][2]float64{ // the value, and how far it may have moved
		"cpu_percent": {50, 50}, "memory_used_percent": {50, 50}, "memory_total": {1024 * first("/proc/meminfo", 1), 0},
		"storage/root:used_percent": {100 * used / (used + float64(root.Bavail)), 10},
	} {
		if u := all[name]; u.Quality != model.QualityGood || !(math.Abs(condition.NumberOf(u.Value)-want[0]) <= want[1]) {
			t.Errorf("%s is %v (%v), want %v", name, u.Value, u.Quality, want)
		}
	}
	host, _ := os.Hostname()
	hasReadings(t, record, "name "+host, "uptime "+all["uptime"].Value.String()+" good")
	if card, err := net.InterfaceByName("eth0"); err == nil && card.Flags&net.FlagUp != 0 {
		hasReadings(t, record, "interfaces/eth0:name eth0 good", "interfaces/eth0:admin_status up good", "interfaces/eth0:in_error_percent 0 good")
	}
	new(devicetest.Checker).Failing(t, d, record) // fails if a check cannot be evaluated
}

// In these scrapes A>B is A in the first and B in the second, ten seconds later.
const (
	linuxScrapes = `node_boot_time_seconds 1000>BOOT
node_time_seconds NOW
node_cpu_seconds_total{cpu="0",mode="idle"} 0>0.25
node_cpu_seconds_total{cpu="0",mode="iowait"} 0>0.25
node_cpu_seconds_total{cpu="0",mode="user"} 0>9.5
node_memory_MemTotal_bytes 1024
node_memory_MemAvailable_bytes 512>32
node_hwmon_temp_celsius{chip="a",sensor="1"} -5
node_hwmon_temp_celsius{chip="a",sensor="2"} 40>96
node_md_disks_required{device="md0"} 2
node_md_disks{device="md0",state="active"} 2>1
node_filesystem_device_error{fstype="ext4",mountpoint="/"} 0
node_filesystem_size_bytes{fstype="rootfs",mountpoint="/"} 7
node_filesystem_size_bytes{fstype="ext4",mountpoint="/"} 105
node_filesystem_free_bytes{fstype="ext4",mountpoint="/"} 55>9
node_filesystem_avail_bytes{fstype="ext4",mountpoint="/"} 50>4
node_filesystem_readonly{fstype="ext4",mountpoint="/"} 0
node_filesystem_device_error{fstype="nfs",mountpoint="/hung"} 1
node_network_info{device="eth0",operstate="up"} 1
node_network_speed_bytes{device="eth0"} 1000
node_network_receive_bytes_total{device="eth0"} 0>100
node_network_transmit_bytes_total{device="eth0"} 0>9500
node_network_receive_packets_total{device="eth0"} 0>980
node_network_receive_errs_total{device="eth0"} 0>20
node_network_receive_bytes_total{device="eth1"} 0
node_network_flags{device="eth1"} 4099
node_network_info{device="eth1",operstate="up"}>node_network_info{device="eth1",operstate="down"} 1
`
	windowsScrapes = `windows_cpu_time_total{core="0,0",mode="idle"} 0>2.5
windows_cpu_time_total{core="0,0",mode="user"} 0>5
windows_cpu_time_total{core="0,0",mode="privileged"} 0>2.5
windows_cpu_time_total{core="0,0",mode="dpc"} 0>2
windows_cs_physical_memory_bytes>windows_memory_physical_total_bytes 1024
windows_os_physical_memory_free_bytes>windows_memory_available_bytes 256
windows_system_boot_time_timestamp 1e9
windows_logical_disk_size_bytes{volume="C:"} 100
windows_logical_disk_free_bytes{volume="C:"} 50>8
windows_logical_disk_size_bytes{volume="HarddiskVolume1"} 100
windows_logical_disk_free_bytes{volume="HarddiskVolume1"} 0
windows_net_nic_operation_status{nic="Intel",status="up"} 1>0
windows_net_nic_operation_status{nic="Intel",status="down"} 0>1
windows_service_state{name="DNS",state="running"} 1>0
windows_service_state{name="DNS",state="stopped"} 0>1
windows_service_start_mode{name="DNS",start_mode="auto"} 1
windows_service_state{name="sppsvc",state="stopped"} 1
windows_service_start_mode{name="sppsvc",start_mode="auto"} 1
`
)

// In these, the host works, but not as it should.
const (
	linuxDegraded = `node_vmstat_oom_kill 2>3
node_cpu_seconds_total{cpu="0",mode="idle"} 0>10
node_cpu_seconds_total{cpu="1",mode="idle"} 0>10
node_load5 1>12
node_bonding_slaves{master="bond0"} 2
node_bonding_active{master="bond0"} 2>1
node_disk_read_bytes_total{device="sda"} 0
node_disk_io_time_weighted_seconds_total{device="sda"} 0>150
node_disk_read_bytes_total{device="dm-0"} 0
node_disk_io_time_weighted_seconds_total{device="dm-0"} 0>150
node_network_info{device="eth0",operstate="up"} 1
node_network_speed_bytes{device="eth0"} 125e6>125e5
node_network_receive_bytes_total{device="eth0"} 0
node_network_receive_packets_total{device="eth0"} 0>20000
node_network_receive_errs_total{device="eth0"} 0>100
`
	windowsDegraded = `windows_net_bytes_received_total{nic="Member"} 0
windows_net_current_bandwidth_bytes{nic="Member"} 125e6>0
windows_net_bytes_received_total{nic="Spare"} 0
windows_net_current_bandwidth_bytes{nic="Spare"} 0
windows_net_bytes_received_total{nic="PRO_1000"} 0
windows_net_current_bandwidth_bytes{nic="PRO_1000"} 125e6>0
windows_net_nic_operation_status{nic="PRO/1000",status="up"} 1>0
windows_net_nic_operation_status{nic="PRO/1000",status="down"} 0>1
windows_time_current_timestamp_seconds NOW>1e9
`
)

// In these, the host declares faults that no threshold shows.
const (
	linuxFaults = `node_dmi_info{product_name="PowerEdge R650",product_serial=""} 1
node_os_info{pretty_name="Debian 12"} 1
node_scrape_collector_success{collector="filesystem"} 1>0
node_scrape_collector_success{collector="hwmon"} 1>0
node_scrape_collector_success{collector="mdadm"} 0
node_scrape_collector_success{collector="nfs"} 0
node_edac_uncorrectable_errors_total{controller="0"} 0>1
node_md_state{device="md0",state="active"} 1>0
node_md_state{device="md0",state="inactive"} 0>1
node_md_state{device="md127",state="inactive"} 1
node_md_disks_required{device="md1"} 2
node_md_disks{device="md1",state="active"} 2
node_md_disks{device="md1",state="failed"} 0>1
node_zfs_zpool_state{zpool="tank",state="online"} 1>0
node_zfs_zpool_state{zpool="tank",state="degraded"} 0>1
node_filesystem_device_error{fstype="ext4",mountpoint="/data"} 0
node_filesystem_readonly{fstype="ext4",mountpoint="/data"} 0>1
node_filesystem_device_error{fstype="ext4",mountpoint="/image"} 0
node_filesystem_readonly{fstype="ext4",mountpoint="/image"} 1
node_filesystem_device_error{fstype="nfs",mountpoint="/hung"} 0>1
node_network_flags{device="eth1"} 4099>4098
node_network_info{device="eth1",operstate="up"}>node_network_info{device="eth1",operstate="down"} 1
`
	windowsFaults = `windows_os_info{product="Windows",version="10.0.20348"} 1
windows_exporter_collector_success{collector="logical_disk"} 1>0
windows_service_state{name="DNS",state="running"} 1>0
windows_service_state{name="DNS",state="unknown"} 0>1
windows_service_start_mode{name="DNS",start_mode="auto"} 1
`
)

func TestExporterProfilesFireTheirChecks(t *testing.T) {
	for _, c := range []struct {
		profile, scrapes, failing string
		readings                  []string
	}{
		{"node-exporter", linuxScrapes, "/ filesystem critical; a,2 temperature critical; cpu_percent cpu warning; eth0 port-errors warning; " +
			"eth0 port-utilization warning; eth1 port-down warning; md0 raid critical; memory_used_percent memory warning; uptime reboot warning",
			[]string{"cpu_percent 95 good", "memory_used_percent 96.875 good", "uptime 1m0s good", "node_memory_MemTotal_bytes/value:value 1024 good", "temperature 96 good", "storage/root:used_percent 96 good",
				"storage/hung:used_percent - bad", "interfaces/eth0:speed 8000 good", "interfaces/eth0:out_utilization 95 good", "failed_units - bad/not-supported"}},
		{"windows-exporter", windowsScrapes, "C: filesystem warning; DNS windows-service critical; Intel port-down warning",
			[]string{"cpu_percent 75 good", "memory_used_percent 75 good", "storage/C:used 92 good", "services/DNS:state stopped good"}},
		{"node-exporter", linuxFaults, "/data filesystem critical; /hung filesystem warning; filesystem exporter-collector warning; hwmon exporter-collector warning; " +
			"md0 raid critical; md1 raid warning; memory_errors hardware critical; tank raid critical",
			[]string{"model PowerEdge R650 good", "serial_number - bad/not-supported", "software_version Debian 12 good"}},
		{"windows-exporter", windowsFaults, "DNS windows-service warning; logical_disk exporter-collector warning", []string{"software_version 10.0.20348 good"}},
		{"node-exporter", linuxDegraded, "bond_members_down redundancy warning; eth0 port-errors warning; eth0 port-speed warning; load5 load-per-core warning; " +
			"oom_kills out-of-memory warning; sda disk-queue warning", []string{"cores 2 good"}},
		{"node-exporter", "node_filefd_allocated 100>900\nnode_filefd_maximum 1000\n", "open_files file-descriptors warning", nil},
		{"windows-exporter", strings.ReplaceAll(windowsFaults, "name=", "service="), "DNS windows-service warning; logical_disk exporter-collector warning", nil},
		{"windows-exporter", windowsDegraded, "Member port-down warning; PRO_1000 port-down warning; clock_offset host-clock warning",
			[]string{"interfaces/PRO_1000:oper_status down good", "interfaces/PRO_1000:in_bytes 0 good"}},
	} {
		var round atomic.Int64
		began := time.Now().UnixMilli()
		clock := strings.NewReplacer("NOW", fmt.Sprint(began/1000), "BOOT", fmt.Sprint(began/1000-60))
		target := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			n := round.Add(1) - 1
			for line := range strings.Lines(clock.Replace(c.scrapes)) {
				for field := range strings.FieldsSeq(line) {
					both := strings.Split(field, ">")
					fmt.Fprint(w, both[min(int(n), len(both)-1)], " ")
				}
				fmt.Fprintln(w, began+(n-1)*10_000)
			}
		}))
		t.Cleanup(target.Close)
		d, record := exporter(t, c.profile, target.URL)
		var checker devicetest.Checker
		for _, want := range []string{"", c.failing} {
			if err := d.Poll(t.Context(), record); err != nil {
				t.Fatal(err)
			}
			if got := checker.Failing(t, d, record); got != want {
				t.Errorf("%s fails %q, want %q", c.profile, got, want)
			}
			if u := record.Named("cpu_percent"); want == "" && !u.Value.IsNone() {
				t.Errorf("%s: the first scrape gives the CPU as %v", c.profile, u.Value)
			}
		}
		hasReadings(t, record, c.readings...)
	}
}

// hasReadings compares readings, each written as the start of "NAME VALUE QUALITY", with - for no value.
func hasReadings(t *testing.T, record *devicetest.Recorder, readings ...string) {
	t.Helper()
	all := record.All()
	for _, reading := range readings {
		name, want, _ := strings.Cut(reading, " ")
		got := "- " + all[name].Quality.String()
		if !all[name].Value.IsNone() {
			got = all[name].Value.String() + got[1:]
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s is %s, want %s", name, got, want)
		}
	}
}

func TestComputeNamesOnlyEarlierPoints(t *testing.T) {
	const source = "kind: prometheus\npoints:\n  a: {metric: a, compute: vars.b}\n  b: {metric: b}\n"
	if _, err := profiles.Parse("p.yaml", "p", []byte(source), map[string]profiles.Check{Kind: Check}); err == nil || !strings.Contains(err.Error(), "p.yaml:3") {
		t.Error(err)
	}
}

func TestRestartingUnits(t *testing.T) {
	var round atomic.Int64
	began := time.Now().Add(-4 * time.Minute) // older samples would be stale
	target := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		n := round.Add(1)
		at := began.Add(time.Duration(n) * 30 * time.Second).UnixMilli()
		for _, u := range []struct {
			name, kind, state string
			restarts          int64
		}{{"dies", "simple", "activating", n}, {"crashes", "simple", "active", n}, {"once", "simple", "active", min(n, 2)}, {"backup", "oneshot", "activating", 0}, {"fine", "simple", "active", 7}} {
			for _, state := range []string{"active", "activating"} {
				fmt.Fprintf(w, "node_systemd_unit_state{name=%q,type=%q,state=%q} %d %d\n", u.name, u.kind, state, map[bool]int{true: 1}[state == u.state], at)
			}
			fmt.Fprintf(w, "node_systemd_service_restart_total{name=%q} %d %d\n", u.name, u.restarts, at)
		}
	}))
	defer target.Close()

	d, record := exporter(t, "node-exporter", target.URL)
	var checker devicetest.Checker
	var got string
	for range 14 {
		if err := d.Poll(t.Context(), record); err != nil {
			t.Fatal(err)
		}
		got = checker.Failing(t, d, record)
	}
	if rows := record.At("systemd_units").Children(); got != "crashes restart-loop warning; dies restart-loop critical" || len(rows) != 3 {
		t.Errorf("of the units %v, these fail: %s", rows, got)
	}
}

func TestRestartingWindowsServices(t *testing.T) {
	var round atomic.Int64
	target := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		n := round.Add(1)
		// The first is never seen stopped, the second has no visible process, and the third restarts once.
		for name, s := range map[string]struct{ running, started int64 }{"DNS": {1, n}, "W3SVC": {n % 2, 0}, "Spooler": {1, min(n, 2)}} {
			fmt.Fprintf(w, "windows_service_start_mode{service=%q,start_mode=\"auto\"} 1\n", name)
			fmt.Fprintf(w, "windows_service_state{service=%q,state=\"running\"} %d\n", name, s.running)
			fmt.Fprintf(w, "windows_service_state{service=%q,state=\"stopped\"} %d\n", name, 1-s.running)
			if s.started > 0 {
				fmt.Fprintf(w, "windows_service_process{service=%q,process_id=\"%d\"} %[2]d\n", name, s.started)
			}
		}
	}))
	defer target.Close()

	d, record := exporter(t, "windows-exporter", target.URL)
	var checker devicetest.Checker
	var got string
	for range 9 {
		if err := d.Poll(t.Context(), record); err != nil {
			t.Fatal(err)
		}
		got = checker.Failing(t, d, record)
	}
	if got != "DNS restart-loop warning; W3SVC restart-loop warning" {
		t.Errorf("these fail: %s", got)
	}
}

package snmp

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	cel "banyan/internal/condition"
	"banyan/internal/testing/needs"
	"banyan/model"
)

// watched is a device whose checks a test follows from poll to poll.
type watched struct {
	*world
	devicetest.Checker
	library  Profiles
	settings devices.Settings
}

func newWatched(t *testing.T, library Profiles, objects string, settings ...string) *watched {
	t.Helper()
	w := &watched{library: library, world: &world{wall: time.Unix(1_800_000_000, 0), uptime: 500_000}}
	w.agent = newAgent(t, system("any", "1.3.6.1.4.1.99999.1", 500_000)...)
	w.put(objectsOf(objects)...)
	w.settings = devices.Settings{"address": model.String(w.address())}
	for pair := range slices.Chunk(settings, 2) {
		w.settings[pair[0]] = model.String(pair[1])
	}
	w.reopen(t)
	return w
}

// reopen is a restart of the node: the contexts stay, and the driver forgets everything.
func (w *watched) reopen(t *testing.T) {
	t.Helper()
	w.d = open(t, Driver{Profiles: w.library}, w.settings)
	w.d.session.now = func() time.Time { return w.wall }
	if w.record == nil {
		w.settle(t)
		return
	}
	_ = pollWithin(t, w.d, w.record, 10*time.Second) // it detects the profiles that it had
	w.poll(t)
}

// after changes objects, polls a minute later, and compares the failing checks.
func (w *watched) after(t *testing.T, objects, want string) {
	t.Helper()
	if objects != "" {
		w.put(objectsOf(objects)...)
	}
	w.pass(time.Minute)
	w.poll(t)
	if got := w.Failing(t, w.d, w.record); got != want {
		t.Errorf("after %q: got %q, expected %q", objects, got, want)
	}
}

const (
	isCisco = "M.1.2.0=.1.3.6.1.4.1.9.1.617; "
	isLinux = "M.25.1.6.0=9; E.2021.4.5.0=1000; "
	onMains = "M.33.1.2.1.0=2; M.33.1.2.3.0=60; M.33.1.2.4.0=100; M.33.1.4.1.0=3"

	onLineAPC = "E.318.1.1.1.2.2.4.0=1; E.318.1.1.1.4.1.1.0=2; E.318.1.1.1.7.2.3.0=1; E.318.1.1.1.3.2.5.0=1"
)

// storageRow is a row of hrStorageTable.
func storageRow(index, kind int, name string, size, used int) string {
	return fmt.Sprintf("M.25.2.3.1.2.%[1]d=.1.3.6.1.2.1.25.2.1.%d; M.25.2.3.1.3.%[1]d=%[3]s; M.25.2.3.1.4.%[1]d=4096; M.25.2.3.1.5.%[1]d=%[4]d; M.25.2.3.1.6.%[1]d=%[5]d; ", index, kind, name, size, used)
}

// TestOneFaultFailsOneCheck: a healthy device fails no check, each fault fails one, and repair ends it.
func TestOneFaultFailsOneCheck(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	library := shippedProfiles(t)
	const threshold = "E.9.9.91.1.2.1.1."
	for name, c := range map[string]struct{ healthy, fault, want string }{
		"a fan in two tables, and an empty slot": {isCisco + "E.9.9.13.1.4.1.3.1=1; E.9.9.13.1.4.1.3.2=5; E.9.9.117.1.4.1.1.1.7=2", "E.9.9.13.1.4.1.3.1=3; E.9.9.117.1.4.1.1.1.7=3", "1 fan critical"},
		"a supply":                               {isCisco + "E.9.9.13.1.5.1.3.1=1; E.9.9.13.1.5.1.3.2=5", "E.9.9.13.1.5.1.3.1=2", "1 power-supply warning"},
		"a supply with three sensors":            {"E.12356.101.4.3.2.1.2.1=PS1 VIN; E.12356.101.4.3.2.1.4.1=0; E.12356.101.4.3.2.1.2.2=PS1 Status; E.12356.101.4.3.2.1.4.2=0", "E.12356.101.4.3.2.1.4.1=1; E.12356.101.4.3.2.1.4.2=1", "PS1 Status power-supply critical"},
		"a fan as a point":                       {"E.6574.1.4.1.0=1; E.6574.1.4.2.0=1", "E.6574.1.4.2.0=2", "cpu_fan fan critical"},
		"the device's own limit":                 {isCisco + "E.9.9.13.1.3.1.3.1=90; E.9.9.13.1.3.1.4.1=120; E.9.9.13.1.3.1.6.1=1", "E.9.9.13.1.3.1.3.1=116", "1 temperature warning"},
		"a sensor without a reading":             {isCisco + "E.9.9.13.1.3.1.3.1=0; E.9.9.13.1.3.1.6.1=1", "E.9.9.13.1.3.1.6.1=3", "1 temperature critical"},
		"a limit from the threshold table": {
			isCisco + "E.9.9.91.1.1.1.1.1.5=8; E.9.9.91.1.1.1.1.2.5=9; E.9.9.91.1.1.1.1.3.5=1; E.9.9.91.1.1.1.1.4.5=410; " +
				threshold + "2.5.1=10; " + threshold + "3.5.1=4; " + threshold + "4.5.1=580; " + threshold + "2.5.2=20; " + threshold + "3.5.2=4; " + threshold + "4.5.2=670",
			"E.9.9.91.1.1.1.1.4.5=600", "5 temperature warning",
		},
		"fading light": {
			isCisco + "E.9.9.91.1.1.1.1.1.5=14; E.9.9.91.1.1.1.1.2.5=9; E.9.9.91.1.1.1.1.3.5=1; E.9.9.91.1.1.1.1.4.5=-50; " + threshold + "2.5.1=20; " + threshold + "3.5.1=1; " + threshold + "4.5.1=-180",
			"E.9.9.91.1.1.1.1.4.5=-200", "5 sensor critical",
		},
		"no light is no fault of the sensor": {
			isCisco + "E.9.9.91.1.1.1.1.1.5=14; E.9.9.91.1.1.1.1.2.5=9; E.9.9.91.1.1.1.1.3.5=1; E.9.9.91.1.1.1.1.4.5=-50; " + threshold + "2.5.1=20; " + threshold + "3.5.1=1; " + threshold + "4.5.1=-180",
			"E.9.9.91.1.1.1.1.4.5=-400", "",
		},
		"Fahrenheit":                 {"E.21239.5.1.1.7.0=0; E.21239.5.1.2.1.5.1=770", "E.21239.5.1.2.1.5.1=1000", "1 temperature warning"},
		"a point behind the summary": {"E.1916.1.1.1.8.0=50", "E.1916.1.1.1.8.0=99", "temperature temperature critical"},
		"on battery":                 {onMains, "M.33.1.4.1.0=5", "on_battery ups-on-battery warning"},
		"on a low battery":           {onMains, "M.33.1.4.1.0=5; M.33.1.2.1.0=3; M.33.1.2.4.0=8", "on_battery ups-on-battery critical"},
		"the low-battery time":       {onMains + "; M.33.1.9.7.0=30", "M.33.1.4.1.0=5; M.33.1.2.3.0=25", "on_battery ups-on-battery critical"},
		"on battery, with an unknown run time and state": {
			"E.476.1.42.3.5.1.18.0=65535; E.476.1.42.3.5.1.26.0=9; E.476.1.42.3.5.3.55.0=3", "E.476.1.42.3.5.3.55.0=5", "on_battery ups-on-battery warning",
		},
		"a worn battery":            {"E.318.1.1.1.2.2.4.0=1; E.318.1.1.1.4.1.1.0=2", "E.318.1.1.1.2.2.4.0=2", "battery_health battery warning"},
		"a self-test":               {onMains + "; M.33.1.7.3.0=1", "M.33.1.4.1.0=5; M.33.1.7.3.0=5", ""},
		"a self-test by APC":        {onLineAPC, "E.318.1.1.1.4.1.1.0=3; E.318.1.1.1.7.2.3.0=4; E.318.1.1.1.3.2.5.0=9", ""},
		"a blackout in a self-test": {onLineAPC, "E.318.1.1.1.4.1.1.0=3; E.318.1.1.1.7.2.3.0=4; E.318.1.1.1.3.2.5.0=4", "on_battery ups-on-battery warning"},
		"a failed self-test":        {onMains + "; M.33.1.7.3.0=1; M.33.1.6.2.1.2.1=.1.3.6.1.2.1.33.1.6.3.24", "M.33.1.7.3.0=3; M.33.1.6.2.1.2.1=.1.3.6.1.2.1.33.1.6.3.19", "battery_health battery warning"},
		"a failed self-test by APC": {onLineAPC, "E.318.1.1.1.7.2.3.0=2", "battery_health battery warning"},
		"a card without its UPS":    {onLineAPC, "E.318.1.1.1.4.1.1.0=1", "output_status ups-output warning"},
		"a supply that is pulled":   {isCisco + "E.9.9.13.1.5.1.3.1=1; E.9.9.13.1.5.1.3.2=5", "E.9.9.13.1.5.1.3.1=5", "1 power-supply critical"},
		"a port in an odd state":    {"M.2.2.1.8.1=1", "M.2.2.1.8.1=4", "if1 port-down warning"},
		"bypass in two MIBs":        {onMains + "; E.318.1.1.1.2.2.4.0=1; E.318.1.1.1.4.1.1.0=2", "M.33.1.4.1.0=4; E.318.1.1.1.4.1.1.0=6", "output_status ups-output warning"},
		"a UPS alarm":               {onMains + "; M.33.1.6.2.1.2.1=.1.3.6.1.2.1.33.1.6.3.24", "M.33.1.6.2.1.2.1=.1.3.6.1.2.1.33.1.6.3.13", "1 hardware warning"},
		"overload":                  {"E.2254.2.4.7.8.0=100; E.2254.2.4.5.7.0=40", "E.2254.2.4.5.7.0=104", "output_load ups-load critical"},
		"a degraded array":          {"E.6574.1.1.0=1; E.6574.3.1.1.3.0=1", "E.6574.3.1.1.3.0=11", "0 raid critical"},
		"iDRAC memory":              {"E.674.10892.5.4.1100.50.1.5.1.1=3; E.674.10892.5.2.1.0=3", "E.674.10892.5.4.1100.50.1.5.1.1=5; E.674.10892.5.2.1.0=5", "1.1 hardware critical"},
		"a disk behind OpenManage":  {"E.674.10893.1.20.130.4.1.4.1=3; E.674.10893.1.20.130.4.1.31.1=1", "E.674.10893.1.20.130.4.1.31.1=2", "1 disk warning"},
		"iDRAC fan":                 {"E.674.10892.5.4.700.12.1.5.1.1=3", "E.674.10892.5.4.700.12.1.5.1.1=7", "1.1 fan warning"},
		"iLO disk":                  {"E.232.6.2.14.4.0=2; E.232.6.2.9.3.1.3.0.2=2; E.232.6.2.9.3.1.4.0.2=4; E.232.3.2.5.1.1.6.0.1=2", "E.232.3.2.5.1.1.6.0.1=4", "0/1 disk warning"},
		"a chassis alarm for a fan": {"E.2636.3.1.13.1.6.4.1.0.0=2; E.2636.3.4.2.3.2.0=0", "E.2636.3.1.13.1.6.4.1.0.0=6; E.2636.3.4.2.3.2.0=1", "4/1/0/0 fan critical"},
		"another chassis alarm":     {"E.2636.3.1.13.1.6.4.1.0.0=2; E.2636.3.4.2.3.2.0=0", "E.2636.3.4.2.3.2.0=1", "red_alarms hardware critical"},
		"a file system mounted twice, among others that are always full": {
			storageRow(1, 3, "Swap space", 9, 9) + storageRow(2, 4, "/", 100, 50) + storageRow(3, 4, "/srv", 100, 50) + storageRow(4, 4, "/dev", 1, 1) + storageRow(5, 4, "/snap/core/1", 2, 2) +
				storageRow(6, 4, "/dev/md0, mounted on: /packages/mnt/jbase", 3, 3) + storageRow(7, 7, "D:", 4, 4) + storageRow(8, 4, "/image", 5, 5) + "M.25.3.8.1.7.1=8; M.25.3.8.1.5.1=2",
			"M.25.2.3.1.6.2=96; M.25.2.3.1.6.3=96", "/ filesystem critical",
		},
		"a file system that snmpd watches": {
			isLinux + storageRow(2, 4, "/", 100, 50) + "E.2021.9.1.2.1=/; E.2021.9.1.5.1=3; E.2021.9.1.9.1=50; E.2021.9.1.100.1=0", "M.25.2.3.1.6.2=96; E.2021.9.1.9.1=96", "/ filesystem warning",
		},
		"cpu":       {"M.25.3.3.1.2.1=100; M.25.3.3.1.2.2=0", "M.25.3.3.1.2.2=90", "cpu_percent cpu warning"},
		"a process": {isLinux + "E.2021.2.1.2.1=billingd; E.2021.2.1.100.1=0", "E.2021.2.1.100.1=1", "billingd process critical"},
		"a BGP peer, and one that is shut down": {
			"M.15.3.1.2.192.0.2.7=6; M.15.3.1.3.192.0.2.7=2; M.15.3.1.2.192.0.2.8=1; M.15.3.1.3.192.0.2.8=1", "M.15.3.1.2.192.0.2.7=3", "192.0.2.7 bgp-peer critical",
		},
		"an OSPF neighbour, and a two-way one": {"M.14.10.1.6.192.0.2.7.0=8; M.14.10.1.6.192.0.2.8.0=4", "M.14.10.1.6.192.0.2.7.0=5", "192.0.2.7 ospf-neighbour critical"},
		"toner, beside unknown levels and waste": {
			"M.43.5.1.1.16.1=p; M.43.11.1.1.8.1.1=200; M.43.11.1.1.9.1.1=80; M.43.11.1.1.8.1.2=100; M.43.11.1.1.9.1.2=-3; M.43.11.1.1.8.1.3=-2; M.43.11.1.1.9.1.3=0; " +
				"M.43.11.1.1.4.1.4=4; M.43.11.1.1.8.1.4=100; M.43.11.1.1.9.1.4=0", "M.43.11.1.1.9.1.1=10", "1/1 printer-supply warning",
		},
		"a port with its VLAN, and an unused port": {
			"M.2.2.1.8.1=1; M.2.2.1.3.1=6; M.2.2.1.8.2=2; M.2.2.1.8.3=1; M.2.2.1.3.3=53", "M.2.2.1.8.1=2; M.2.2.1.8.3=2", "if1 port-down warning",
		},
		"a port that is shut down": {"M.2.2.1.8.1=1; M.2.2.1.7.1=1", "M.2.2.1.8.1=2; M.2.2.1.7.1=2", ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWatched(t, library, c.healthy)
			w.after(t, "", "")
			for range confirmPolls + 1 {
				w.after(t, c.fault, c.want)
			}
			w.after(t, c.healthy, "")
		})
	}
}

// TestAFaultThatOnlyAFallbackShows: a second table is not ignored for good.
func TestAFaultThatOnlyAFallbackShows(t *testing.T) {
	needs.Time(t)
	w := newWatched(t, shippedProfiles(t), isCisco+"E.9.9.13.1.4.1.3.1=1; E.9.9.117.1.4.1.1.1.7=2")
	before, _ := w.d.Checks()
	w.after(t, "E.9.9.117.1.4.1.1.1.7=3", "")
	if same, _ := w.d.Checks(); &same[0] != &before[0] {
		t.Error("the checks are made anew although nothing has changed")
	}
	w.after(t, "", "7 fan critical")
	w.reopen(t)
	if w.Failing(t, w.d, w.record) != "7 fan critical" {
		t.Error("after a restart of the node, the check is missing for a poll")
	}
	w.after(t, "E.9.9.117.1.4.1.1.1.7=2", "")
	if during, _ := w.d.Checks(); len(during) != len(before)+1 {
		t.Error("the check is gone before its alert can clear")
	}
}

func TestUsageOfAnOverflowedFileSystemIsNotGood(t *testing.T) {
	needs.Time(t)
	w := newWatched(t, shippedProfiles(t), storageRow(1, 4, "big", 1000, 1410)+storageRow(2, 4, "full", 1000, 1080)+"M.25.1.1.0=5")
	w.after(t, "", "full filesystem critical")
	if got := w.record.At("storage", "big").Named("used_percent"); got.Quality != qualityRange {
		t.Errorf("the usage is %s, %s", got.Value, got.Quality)
	}
}

func TestOverflowedVolumeStaysUncertainWhenItsUsageWraps(t *testing.T) {
	needs.Time(t)
	const size, used = "1.3.6.1.2.1.25.2.3.1.5.1", "1.3.6.1.2.1.25.2.3.1.6.1"
	w := newWatched(t, shippedProfiles(t), storageRow(1, 4, "big", 1e9, 1e8)+"M.25.1.1.0=5")
	for _, c := range []struct {
		size, used int
		want       model.Quality
	}{
		{1e9, 12e8, qualityRange}, {1e9, 1e8, model.QualityGood}, // a passing excess proves nothing
		{1e9, -5e6, qualityRange}, {1e9, 1e8, qualityRange}, {11e8, 1e8, model.QualityGood},
	} {
		w.put(number(size, c.size), number(used, c.used))
		w.after(t, "", "")
		if got := w.record.At("storage", "big").Named("used_percent"); got.Quality != c.want {
			t.Errorf("%+v: the usage is %s, %s", c, got.Value, got.Quality)
		}
	}
}

func TestPortFlapping(t *testing.T) {
	needs.Time(t)
	w := newWatched(t, shippedProfiles(t), "M.2.2.1.8.1=1")
	w.after(t, "", "")
	for range 2 { // between two polls
		w.put(timeticks("1.3.6.1.2.1.2.2.1.9.1", uint32(w.uptime+3000)))
		w.d.tables[0].requestAllColumns()
		w.after(t, "", "")
	}
	w.after(t, "M.2.2.1.8.1=2", "if1 port-down warning")
	w.after(t, "M.2.2.1.8.1=1", "if1 port-flapping warning")
	w.after(t, "M.2.2.1.8.1=2", "if1 port-flapping warning")
	w.pass(flapWindow)
	w.after(t, "", "if1 port-down warning")
}

func TestPortTraffic(t *testing.T) {
	needs.Time(t)
	const entry = "1.3.6.1.2.1.2.2.1."
	w := newWatched(t, shippedProfiles(t), "M.2.2.1.8.1=1")
	var octets, packets, failed uint32
	send := func(o, p, e uint32) {
		octets, packets, failed = octets+o, packets+p, failed+e
		w.put(gauge(entry+"5.1", 8000), count32(entry+"10.1", 1), count32(entry+"16.1", octets), count32(entry+"11.1", packets), count32(entry+"14.1", failed))
		w.d.tables[0].requestAllColumns()
	}
	for _, c := range []struct {
		octets, packets, errors uint32
		want                    string
	}{
		{1, 1, 1, ""}, {30_000, 2, 1, ""}, {57_000, 600, 0, "if1 port-utilization warning"}, {0, 600, 30, "if1 port-errors warning"}, {0, 600, 0, ""},
		{0, 6000, 30, "if1 port-errors warning"},
	} {
		send(c.octets, c.packets, c.errors)
		w.after(t, "", c.want)
	}
}

func TestReboot(t *testing.T) {
	needs.Time(t)
	w := newWatched(t, shippedProfiles(t), "M.25.1.6.0=9")
	w.pass(time.Duration(tickWrap-w.uptime-100) * 10 * time.Millisecond)
	w.poll(t)
	w.after(t, "", "") // sysUpTime wraps
	w.put(timeticks("1.3.6.1.2.1.25.1.1.0", 9_000_000))
	w.restartedFor(0)
	w.pass(time.Second)
	w.wall = w.wall.Add(time.Hour)
	w.after(t, "", "") // only the agent has restarted
	if restarts := w.record.Named("restarts").Value.Int64(); restarts != 1 {
		t.Errorf("%d restarts", restarts)
	}
	w.put(timeticks("1.3.6.1.2.1.25.1.1.0", 9000))
	w.after(t, "", "uptime reboot warning")
	w.pass(15 * time.Minute)
	w.after(t, "", "")
}

// TestRowsThatVanish: a dead neighbour and a stopped service stay, also over a restart of the node.
func TestRowsThatVanish(t *testing.T) {
	needs.Time(t)
	service := func(name string) string {
		index, _ := encodePart(indexString, reading{form: octets, text: name})
		return "1.3.6.1.4.1.77.1.2.3.1.3." + index
	}
	healthy := "M.14.1.2.0=1; M.14.10.1.6.192.0.2.7.0=8; " + service("DNS Server") + "=1; " + service("Windows Update") + "=1; " + service("Billing") + "=1; " + service("SNMP") + "=1"
	w := newWatched(t, shippedProfiles(t), healthy, "watch_services", "billing")
	w.after(t, "", "")
	w.drop(".1.3.6.1.2.1.14.10")
	w.drop(".1.3.6.1.4.1.77")
	const gone = "192.0.2.7 ospf-neighbour critical; DNS Server windows-service critical; billing windows-service critical"
	w.after(t, service("SNMP")+"=1", gone)
	w.reopen(t)
	w.after(t, "", gone)
	w.after(t, healthy, "")
	w.drop(".1.3.6.1.2.1.14.10")
	w.pass(vanishedFor)
	w.after(t, "", "")
}

func TestWatchedProcesses(t *testing.T) {
	needs.Time(t)
	w := newWatched(t, shippedProfiles(t), "M.25.4.2.1.2.1=snmpd; M.25.4.2.1.2.2=SQLSERVR.EXE; M.25.4.2.1.2.3=a-very-long-pro", "watch_processes", "sqlservr, a-very-long-program")
	w.after(t, "", "")
	w.after(t, "M.25.4.2.1.2.2=other", "sqlservr process critical")
	w.drop(".1.3.6.1.2.1.25.4")
	w.after(t, "", "")
	if u := w.record.At("watched_processes", "sqlservr").Named("count"); u.Quality != qualityFailed {
		t.Errorf("without the table the count is %s, %s", u.Value, u.Quality)
	}
}

func TestRestartLoops(t *testing.T) {
	needs.Time(t)
	index, _ := encodePart(indexString, reading{form: octets, text: "DNS Server"})
	service, library := "M.25.1.6.0=9; E.77.1.2.3.1.3."+index, shippedProfiles(t)
	for _, c := range []struct{ running, stopped, part, check string }{
		{service + "=1", service + "=4", "DNS Server", "windows-service warning"},
		{"M.25.4.2.1.2.1=shop", "M.25.4.2.1.2.1=other", "shop", "process critical"},
	} {
		w := newWatched(t, library, c.running, "watch_processes", map[string]string{"shop": "shop"}[c.part])
		for range 4 {
			w.after(t, c.running, "")
			w.after(t, c.stopped, c.part+" "+c.check)
		}
		w.after(t, c.running, c.part+" restart-loop warning")
		w.pass(15 * time.Minute)
		w.after(t, "", "")
	}
}

func TestHostClock(t *testing.T) {
	needs.Time(t)
	const off = "system_time host-clock warning"
	w := newWatched(t, shippedProfiles(t), "M.25.1.6.0=9; M.25.1.2.0=2001-1-1,0:0:0.0")
	w.after(t, "", "") // it has never been set
	for _, c := range []struct {
		ahead time.Duration
		want  string
	}{{0, ""}, {-2 * time.Minute, off}, {345 * time.Minute, ""}, {-8*time.Hour + 20*time.Second, ""}, {62 * time.Minute, off}, {-48 * time.Hour, off}} {
		w.after(t, "M.25.1.2.0="+w.wall.Add(time.Minute+c.ahead).UTC().Format("2006-1-2,15:4:5.0"), c.want)
	}
}

func TestHealthNote(t *testing.T) {
	needs.Time(t)
	library := shippedProfiles(t)
	for objects, want := range map[string]string{"M.2.2.1.8.1=1": noHealth, isCisco + "M.15.3.1.2.192.0.2.7=6": noHealth, onMains: "", "M.43.5.1.1.16.1=p; M.43.11.1.1.8.1.1=9; M.43.11.1.1.9.1.1=8": ""} {
		if u := newWatched(t, library, objects).record.Named("health_note"); u.Value.Text() != want || u.Quality != model.QualityGood {
			t.Errorf("%s: the note is %q, %s", objects, u.Value, u.Quality)
		}
	}
}

// TestShippedChecksCompile covers the expressions that are made from health sources, which are not
// checked when a profile is read.
func TestShippedChecksCompile(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	library, seen := shippedProfiles(t), map[string]bool{"": true}
	for _, p := range library.All(Kind) {
		d := open(t, Driver{Profiles: library}, devices.Settings{"address": model.String("192.0.2.1"), "profile": model.String(p.Name)})
		d.listChecksForTest(func(c profiles.DeviceCheck) {
			for i, text := range []string{c.Where, c.Unless, c.Transient, c.Learn, c.Warning.When, c.Critical.When, c.Measure, c.Warning.Limit, c.Critical.Limit} {
				parse := cel.ParseCheck
				if i >= 6 {
					parse = cel.ParseCheckMeasure
				}
				if !seen[text] {
					if _, err := parse(text); err != nil {
						t.Errorf("%s: %s: %s: %v", p.Name, c.Name, text, err)
					}
				}
				seen[text] = true
			}
		})
	}
}

func (d *device) listChecksForTest(each func(profiles.DeviceCheck)) {
	none := func(ref) (model.Value, model.Quality) { return model.Value{}, qualityUnsupported }
	for _, c := range d.listChecks(d.plan, slices.Repeat([]bool{true}, len(d.plan.candidates)), none) {
		each(c)
	}
}

func TestMistakesInChecksOfSources(t *testing.T) {
	const table = "tables: {x: {index: [i], columns: {s: {oid: 1.3.3, values: {1: ok}}, "
	for text, want := range map[string]string{
		"health: {cpu_percent: {value: n, fallback: true}}":               "only temperatures, fans and power supplies",
		"health: {temperature: {value: n, check: {warning: 99}}}":         "is reached before warning",
		"health: {temperature: {value: n, check: {critical_limit: 1 +}}}": "the condition is wrong",
		table + "c: {same_as: z}}}}":                                      `no column "z"`,
		table + "c: {oid: 1.3.4, limit: top, decimals: s}}}}":             "is not a limit",
		table + "}, vanished: {s: ok}}}":                                  "rows that vanish cannot be shown",
	} {
		source := "kind: snmp\npoints: {n: {oid: 1.3.1, type: int64}}\n" + text + "\n"
		if _, err := profiles.Parse("p.yaml", "p", []byte(source), map[string]profiles.Check{Kind: Check}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, expected %q", text, err, want)
		}
	}
}

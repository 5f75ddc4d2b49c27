package snmp

import (
	"fmt"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
)

// under puts a prefix before each of the objects, which are separated by "; ".
func under(prefix, objects string) string {
	return prefix + "." + strings.ReplaceAll(objects, "; ", "; "+prefix+".")
}

func idrac(objects string) string {
	return under("E.674.10892.5", "4.600.12.1.5.1.1=3; 2.1.0=3; "+objects)
}
func ilo(objects string) string  { return under("E.232", "6.2.14.4.0=2; "+objects) }
func qnap(objects string) string { return under("E.24681.1.4.1.1.1", objects) }

// diskLine is a disk line of snmpd.conf, with sizes in KiB.
func diskLine(percent, used, available int) string {
	return isLinux + under("E.2021.9.1", fmt.Sprintf("2.1=/; 3.1=/dev/sda1; 9.1=%d; 15.1=%d; 16.1=0; 13.1=%d; 14.1=0", percent, used, available))
}

const (
	isAPC     = "M.1.2.0=.1.3.6.1.4.1.318.1.3.27; "
	isLiebert = "M.1.2.0=.1.3.6.1.4.1.476.1.42; "
	isESXi    = "M.1.2.0=.1.3.6.1.4.1.6876.4.1; "
	isPrinter = "M.43.5.1.1.16.1=p; M.25.3.2.1.5.1=2; M.25.3.5.1.2.1=\x00"
)

// apcFlags is upsBasicStateOutputState with these flags set.
func apcFlags(flags ...int) string {
	text := []byte(strings.Repeat("0", 64))
	for _, flag := range append(flags, 4, 6, 19) {
		text[flag-1] = '1'
	}
	return "E.318.1.1.1.11.1.1.0=" + string(text)
}

// TestFaultsOfServersStorageAndPower is TestOneFaultFailsOneCheck for the equipment of a server room.
func TestFaultsOfServersStorageAndPower(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	library := shippedProfiles(t)
	const pool, probe = "E.50536.1.1.1.1", "E.318.1.1.25.1.2.1"
	for name, c := range map[string]struct{ healthy, fault, want string }{
		"iDRAC: only the summary":         {idrac("2.3.0=3"), idrac("2.1.0=5; 2.3.0=5"), "global_status overall-status critical"},
		"iDRAC: an unnamed summary":       {idrac("2.3.0=3"), idrac("2.1.0=9"), "global_status overall-status warning"},
		"iDRAC: only the storage":         {idrac("2.3.0=3"), idrac("2.3.0=4"), "storage_status overall-status warning"},
		"iDRAC: a cache battery":          {idrac("5.1.20.130.15.1.4.1=2"), idrac("2.1.0=5; 5.1.20.130.15.1.4.1=3"), "1 battery critical"},
		"iDRAC: a controller":             {idrac("5.1.20.130.1.1.38.1=3"), idrac("2.1.0=5; 5.1.20.130.1.1.38.1=5"), "1 hardware critical"},
		"iDRAC: a supply":                 {idrac("4.600.10.1.5.1.1=3"), idrac("2.1.0=5; 4.600.10.1.5.1.1=5; 4.600.12.1.5.1.1=5"), "1.1 power-supply critical"},
		"iDRAC: only redundancy":          {idrac("4.600.10.1.5.1.1=3"), idrac("4.600.10.1.5.1.1=5"), "power_redundancy redundancy warning"},
		"iDRAC: a fan with only a speed":  {idrac("4.700.12.1.6.1.1=4080"), idrac("4.700.12.1.6.1.1=0"), "1.1 fan critical"},
		"iDRAC: a fan that says so too":   {idrac("4.700.12.1.6.1.1=4080; 4.700.12.1.5.1.1=3"), idrac("4.700.12.1.6.1.1=0; 4.700.12.1.5.1.1=8"), "1.1 fan critical"},
		"iDRAC: a stopped fan that is ok": {idrac("4.700.12.1.6.1.1=4080; 4.700.12.1.5.1.1=3"), idrac("4.700.12.1.6.1.1=0"), "1.1 fan critical"},
		"iDRAC: a worn SSD":               {idrac("5.1.20.130.4.1.4.1=3; 5.1.20.130.4.1.24.1=3"), idrac("5.1.20.130.4.1.24.1=4"), "1 disk warning"},
		"CMC: fans":                       {under("E.674.10892.2", "2.1.0=3; 3.1.6.0=3"), under("E.674.10892.2", "2.1.0=5; 3.1.6.0=5"), "chassis_cooling fan critical"},
		"MX7000: a supply":                {"M.1.2.0=.1.3.6.1.4.1.674.10892.6; " + under("E.674.10892.6", "2.1.0=3; 3.1.3.0=3"), under("E.674.10892.6", "2.1.0=5; 3.1.3.0=5"), "chassis_supplies power-supply critical"},
		"OpenManage: the summary":         {"E.674.10892.1.200.10.1.2.1=3", "E.674.10892.1.200.10.1.2.1=4", "global_status overall-status warning"},
		"OpenManage: a disk not ready":    {"E.674.10893.1.20.130.4.1.4.1=3", "E.674.10893.1.20.130.4.1.4.1=14", "1 disk warning"},
		"iLO: three summaries":            {ilo("11.2.10.7.0=\x02\x02; 6.1.3.0=2; 3.1.3.0=2"), ilo("11.2.10.7.0=\x04\x04; 6.1.3.0=3; 3.1.3.0=4"), "system_health overall-status critical"},
		"iLO: an inaccessible array":      {ilo("3.2.3.1.1.4.0.1=2; 3.1.3.0=2"), ilo("3.2.3.1.1.4.0.1=20; 3.1.3.0=4"), "0/1 raid critical"},
		"iLO: an unnamed state":           {ilo("3.2.3.1.1.4.0.1=18"), ilo("3.2.3.1.1.4.0.1=99"), "0/1 raid warning"},
		"iLO: a disk in two columns":      {ilo("3.2.5.1.1.6.0.1=2; 3.2.5.1.1.37.0.1=2"), ilo("3.2.5.1.1.6.0.1=3; 3.2.5.1.1.37.0.1=4"), "0/1 disk critical"},
		"iLO: memory":                     {ilo("6.2.14.13.1.20.1=2; 6.2.14.13.1.20.2=1"), ilo("6.2.14.13.1.20.1=3; 6.2.14.4.0=3"), "memory_condition hardware warning"},
		"iLO: the system battery":         {ilo("6.2.17.2.1.4.0.1=2"), ilo("6.2.17.2.1.4.0.1=4"), "0/1 battery critical"},
		"Synology: the system":            {"E.6574.1.1.0=1", "E.6574.1.1.0=2", "system_status overall-status critical"},
		"Synology: a repair":              {"E.6574.1.1.0=1; E.6574.3.1.1.3.0=13", "E.6574.3.1.1.3.0=2", "0 raid warning"},
		"Synology: a failing disk":        {"E.6574.1.1.0=1; E.6574.2.1.1.5.0=1; E.6574.2.1.1.13.0=1", "E.6574.2.1.1.13.0=4", "0 disk critical"},
		"QNAP: a fan with only a speed":   {"E.24681.1.2.15.1.3.1=900 RPM; E.24681.1.2.15.1.3.2=0 RPM", "E.24681.1.2.15.1.3.1=0 RPM", "1 fan critical"},
		"QNAP: a fan in two tables": {
			"E.24681.1.2.15.1.3.1=900 RPM; " + qnap("1.2.2.1.4.1=0; 1.2.2.1.5.1=900"), "E.24681.1.2.15.1.3.1=0 RPM; " + qnap("1.2.2.1.4.1=-1; 1.2.2.1.5.1=0"), "1 fan critical",
		},
		"QNAP: a disk in two tables": {
			"E.24681.1.2.11.1.4.1=0; E.24681.1.2.11.1.7.1=GOOD; " + qnap("1.5.2.1.2.7=1; 1.5.2.1.3.7=0; 1.5.2.1.5.7=0"), "E.24681.1.2.11.1.7.1=Warning; " + qnap("1.5.2.1.5.7=1"), "1 disk warning",
		},
		"QNAP: a disk of an expansion":   {qnap("1.5.2.1.2.7=1; 1.5.2.1.3.7=1; 1.5.2.1.5.7=0"), qnap("1.5.2.1.5.7=2"), "7 disk critical"},
		"QNAP: a supply":                 {qnap("1.3.2.1.4.1=0"), qnap("1.3.2.1.4.1=-1"), "1 power-supply critical"},
		"QNAP: a RAID group":             {qnap("2.1.2.1.5.1=Ready"), qnap("2.1.2.1.5.1=Degraded"), "1 raid critical"},
		"TrueNAS CORE":                   {under(pool, "2.1=data; 3.1=4096; 7.1=0"), pool + ".7.1=1", "data raid critical"},
		"TrueNAS SCALE":                  {under(pool, "2.1=data; 3.1=ONLINE; 7.1=1"), pool + ".3.1=DEGRADED", "data raid critical"},
		"TrueNAS: a pool without a name": {pool + ".3.1=ONLINE", pool + ".3.1=FAULTED", "1 raid critical"},
		"TrueNAS: an unnamed state":      {under(pool, "2.1=data; 3.1=ONLINE"), pool + ".3.1=SPLIT", "data raid warning"},
		"ESXi: a supply":                 {isESXi + under("M.25.3.2.1", "3.1=POWER Power Supply 1; 5.1=2; 3.2=UNKNOWN Power Meter; 5.2=3"), "M.25.3.2.1.5.1=5", "POWER Power Supply 1 power-supply critical"},
		"ESXi: a LUN":                    {isESXi + under("M.25.3.2.1", "3.1=LUN 1; 5.1=2"), "M.25.3.2.1.5.1=3", "LUN 1 hardware warning"},
		"NetApp: the summary":            {"E.789.1.2.2.4.0=3", "E.789.1.2.2.4.0=4", "global_status overall-status warning"},
		"NetApp: failover":               {under("E.789.1.2", "2.4.0=3; 3.1.0=2; 3.2.0=2"), under("E.789.1.2", "2.4.0=4; 3.2.0=3"), "failover_state redundancy warning"},
		"NetApp: an aggregate":           {"E.789.1.2.2.4.0=3; E.789.1.5.11.1.6.1=raid_dp, aggr, normal", "E.789.1.5.11.1.6.1=raid_dp, needs check", "1 raid warning"},
		"NetApp: a shelf":                {"E.789.1.2.2.4.0=3; E.789.1.21.1.2.1.2.1=3; E.789.1.21.1.2.1.18.1=", "E.789.1.21.1.2.1.18.1=1, 2", "1 hardware critical"},
		"Brocade: offline":               {"E.1588.2.1.1.1.1.7.0=1", "E.1588.2.1.1.1.1.7.0=2", "switch_status hardware warning"},

		"a UPS alarm of its maker":      {onMains + "; M.33.1.6.1.0=0", "M.33.1.6.1.0=1", "alarms overall-status warning"},
		"a UPS alarm that is explained": {onMains + "; M.33.1.6.1.0=0", "M.33.1.6.1.0=2; M.33.1.4.1.0=5", "on_battery ups-on-battery warning"},
		"APC: emergency bypass":         {onLineAPC + "; E.318.1.1.1.4.1.1.0=13", "E.318.1.1.1.4.1.1.0=16", "output_status ups-output critical"},
		"APC: a failed charger":         {onLineAPC + "; " + apcFlags(7, 29, 51), apcFlags(25), "state_flags overall-status warning"},
		"APC: a hardware fault":         {onLineAPC + "; " + apcFlags(), apcFlags(50), "state_flags overall-status critical"},
		"APC: a warm room":              {isAPC + under(probe, "6.1.1=21; 7.1.1=-1; 10.1.1=2"), probe + ".6.1.1=38", "1/1 temperature warning"},
		"APC: a lost probe":             {isAPC + under(probe, "6.1.1=21; 9.1.1=1; 10.1.1=2"), under(probe, "9.1.1=3; 10.1.1=3"), "1/1 sensor warning"},
		"APC: a transfer switch":        {under("E.318.1.1.8.5.1", "3.0=2; 13.0=2"), under("E.318.1.1.8.5.1", "3.0=1; 13.0=1"), "source_b power-supply critical"},
		"APC: the supply of a PDU":      {"E.318.1.1.12.1.1.0=p; E.318.1.1.26.4.3.1.12.1=1", "E.318.1.1.26.4.3.1.12.1=2", "1 power-supply critical"},
		"a hot battery beside a probe":  {under("E.3808.1.1", "1.2.2.3.0=30; 4.2.1.0=700"), "E.3808.1.1.1.2.2.3.0=50", "battery_temperature temperature warning"},
		"CyberPower: a hot room":        {under("E.3808.1.1", "1.2.2.3.0=30; 4.2.1.0=700"), "E.3808.1.1.4.2.1.0=1150", "probe_temperature temperature critical"},
		"CyberPower: a PDU":             {under("E.3808.1.1.3", "1.5.0=p; 2.3.1.1.3.1=1"), "E.3808.1.1.3.2.3.1.1.3.1=4", "1 sensor critical"},
		"Delta: a fan":                  {"E.2254.2.4.9.23.0=0", "E.2254.2.4.9.23.0=1", "fan_fault hardware warning"},
		"Eaton: a failed battery":       {under("E.534.1", "2.7.0=2; 7.1.0=0"), under("E.534.1", "2.7.0=1; 7.1.0=1"), "battery_health battery critical"},
		"Eaton: a damp room":            {"E.534.1.6.6.0=40", "E.534.1.6.6.0=75", "probe_humidity humidity warning"},
		"Eaton: a probe in two MIBs":    {under("E.534", "1.6.5.0=21; 6.8.1.2.3.1.3.1.1=210"), under("E.534", "1.6.5.0=38; 6.8.1.2.3.1.3.1.1=380"), "probe_temperature temperature warning"},
		"Eaton: a breaker":              {under("E.534.6.6.7", "1.2.1.31.0=0; 5.1.1.5.0.1=1; 5.1.1.5.0.2=0"), "E.534.6.6.7.5.1.1.5.0.1=2", "0/1 hardware critical"},
		"MGE: the charger":              {"E.705.1.5.15.0=2", "E.705.1.5.15.0=1", "charger_fault hardware warning"},
		"Liebert: the summary":          {isLiebert + "E.476.1.42.3.7.2.2.0=1", "E.476.1.42.3.7.2.2.0=4", "system_state overall-status critical"},
		"Liebert: a PDU":                {isLiebert + "E.476.1.42.3.8.20.1.25.1=1", "E.476.1.42.3.8.20.1.25.1=8", "1 overall-status warning"},
		"Vertiv ITA2":                   {"M.1.2.0=.1.3.6.1.4.1.13400.2.54; " + under("E.13400.2.54.2.1", "1.0=0; 2.0=1"), under("E.13400.2.54.2.1", "1.0=1; 2.0=3"), "power_source ups-output warning"},
		"a Dell PDU":                    {"M.1.2.0=.1.3.6.1.4.1.674.10903.200.3.1; E.674.10903.200.2.200.120.2.1.3.1=2", "E.674.10903.200.2.200.120.2.1.3.1=3", "1 sensor warning"},
		"a Dell UPS":                    {"M.1.2.0=.1.3.6.1.4.1.674.10902.2; E.674.10902.2.110.1.0=3", "E.674.10902.2.110.1.0=5", "global_status overall-status critical"},
		"NetAgent: water":               {under("E.935.1.1.1", "2.1.1.0=2; 9.1.3.0=1; 9.1.4.0=0"), "E.935.1.1.1.9.1.3.0=2", "water sensor critical"},
		"Raritan: a breaker":            {under("E.13742.6", "3.2.1.1.3.1=PX3; 5.3.3.1.3.1.1.15=1"), "E.13742.6.5.3.3.1.3.1.1.15=0", "1/1/15 sensor critical"},
		"Sentry: a breaker":             {under("E.1718.4.1", "6.3.1.1.1.1.1=0; 7.3.1.4.1.1.1=0"), under("E.1718.4.1", "6.3.1.1.1.1.1=12; 7.3.1.4.1.1.1=12"), "1.1.1 hardware critical"},
		"Geist: a lost sensor":          {under("E.21239.5.1", "1.7.0=1; 4.1.4.1=1; 4.1.5.1=210"), "E.21239.5.1.4.1.4.1=0", "1 sensor warning"},
		"Geist: a PDU":                  {"E.21239.5.2.1.13.0=0", "E.21239.5.2.1.13.0=1", "alarms overall-status critical"},

		"a jammed printer":         {isPrinter, "M.25.3.2.1.5.1=5; M.25.3.5.1.2.1=\x04", "device_status overall-status critical"},
		"a printer low on paper":   {isPrinter, "M.25.3.2.1.5.1=3; M.25.3.5.1.2.1=\x80", ""},
		"a fan in lm-sensors":      {isLinux + "E.2021.13.16.3.1.3.1=1200; E.2021.13.16.3.1.3.2=0", "E.2021.13.16.3.1.3.1=0", "1 fan critical"},
		"ext4, full for its users": {storageRow(1, 4, "/", 1000, 500) + "M.25.3.8.1.4.1=.1.3.6.1.2.1.25.3.9.23; M.25.3.8.1.7.1=1", "M.25.2.3.1.6.1=946", "/ filesystem critical"},
		"the same in a disk line":  {diskLine(50, 500, 446), diskLine(94, 946, 0), "/ filesystem critical"},
		"a disk at /mnt/ext":       {storageRow(1, 4, "/mnt/ext", 1000000, 5) + "M.25.1.1.0=5", "M.25.2.3.1.6.1=930000", "/mnt/ext filesystem warning"},
		"appliances that are always full": {
			storageRow(1, 4, "re0:/dev/sda5, mounted on /var", 100, 5) + storageRow(2, 4, "re0:/dev/loop1, mounted on /image", 2, 2) + storageRow(3, 4, "/dev/md0.uzip, mounted on: /", 3, 3) +
				storageRow(4, 4, "junosprocfs, mounted on: /.mount/junosproc", 4, 4) + storageRow(5, 4, "/mnt/ext", 1000, 930) + isLinux + under("E.2021.9.1", "2.1=/var; 3.1=; 9.1=0; 100.1=1"),
			"M.25.2.3.1.6.1=99", "re0:/dev/sda5, mounted on /var filesystem critical",
		},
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

func TestNameplatesOfServersStorageAndPower(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	library := shippedProfiles(t)
	const host, none = "; M.25.1.1.0=5", "not-supported, not-supported, "
	for name, c := range map[string]struct{ objects, want string }{
		"iDRAC":        {idrac("1.3.12.0=PowerEdge R640; 1.3.2.0=1234ABC") + "; E.674.10892.2.1.2.1.0=v5; E.674.10892.2.1.1.2.0=iDRAC", "PowerEdge R640, 1234ABC, v5"},
		"iLO":          {"M.1.1.0=Integrated Lights-Out 5 2.71 Jul 04 2022; " + ilo("2.2.4.2.0=DL360; 2.2.2.1.0=CZ1"), "DL360, CZ1, 2.71"},
		"TrueNAS":      {"M.1.1.0=TrueNAS-SCALE-24.04.2. Hardware: x86_64; E.50536.1.1.1.1.2.1=tank", none + "24.04.2"},
		"an APC PDU":   {isAPC + "M.1.1.0=Card (AF1:v6.8.0 AN1:x MN:AP8853 HR:02 SN: ZA1 MD:1)", "AP8853, ZA1, v6.8.0"},
		"an APC card":  {isAPC + "M.1.1.0=Card (AF1:v7.0.8 AN1:x MN:AP9631 HR:02 SN: ZA1 MD:1)", none + "v7.0.8"},
		"Linux":        {"M.1.1.0=Linux db1 6.1.0-18-amd64 #1 SMP x86_64" + host, none + "Linux 6.1.0-18-amd64"},
		"Windows":      {"M.1.1.0=Hardware: Intel64 - Software: Windows Version 6.3 (Build 17763 Multiprocessor Free)" + host, none + "Windows Build 17763"},
		"an appliance": {withEntities(entity("1", "0", "3", "A", "S1", "v9") + "M.1.1.0=Linux box 4.2.2" + host), "A, S1, v9"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := nameplateOf(automatic(t, library, c.objects).record); got != c.want {
				t.Errorf("got %q, expected %q", got, c.want)
			}
		})
	}
}

func TestAStateThatIsSentAsText(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	w := newWatched(t, shippedProfiles(t), "E.6574.1.1.0=1")
	w.put(text("1.3.6.1.4.1.6574.1.1.0", "1"))
	w.after(t, "", "")
	w.put(text("1.3.6.1.4.1.6574.1.1.0", "2"))
	w.after(t, "", "system_status overall-status critical")
}

func TestNumbersThatAreNoValues(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	w := newWatched(t, shippedProfiles(t), storageRow(1, 4, "wrapped", 1000, 1410)+storageRow(2, 4, "clamped", 1<<31-1, 5)+diskLine(1, 1, 1)+"; E.2021.9.1.16.1=5; "+onLineAPC)
	w.put(timeticks("1.3.6.1.4.1.318.1.1.1.2.2.3.0", 1<<32-1))
	w.poll(t)
	for address, want := range map[string]model.Quality{
		"time_left": qualityUnsupported, "battery_runtime": qualityUnsupported,
		"storage/wrapped:size": qualityRange, "storage/wrapped:used": qualityRange,
		"storage/clamped:size": qualityRange, "storage/clamped:used_percent": qualityRange,
	} {
		if got := w.record.All()[address]; got.Quality != want {
			t.Errorf("%s is %s, %s, expected %s", address, got.Value, got.Quality, want)
		}
	}
	disks := w.record.At("watched_disks")
	if got := disks.At(disks.Children()[0]).Named("used"); got.Value.Float64() != 20<<40+1024 {
		t.Errorf("20 TiB in use are shown as %s", got.Value)
	}
}

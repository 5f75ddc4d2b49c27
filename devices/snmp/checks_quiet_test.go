package snmp

import (
	"fmt"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
)

// TestWhatIsNormalRaisesNothing starts from what only looks like a fault, and then adds a real one.
func TestWhatIsNormalRaisesNothing(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	library := shippedProfiles(t)
	bays := isCisco + "M.47.1.1.1.1.7.15=A; M.47.1.1.1.1.7.16=B; " + under("E.9.9", "13.1.5.1.3.15=1; 13.1.5.1.3.16=5; 117.1.1.2.1.2.15=2; 117.1.1.2.1.2.16=1")
	const supplyFails, onBattery = "E.9.9.13.1.5.1.3.15=3", "on_battery ups-on-battery "
	crossed := isCisco + under("E.9.9.91.1", "1.1.1.1.1=4; 1.1.1.2.1=8; 1.1.1.3.1=0; 1.1.1.4.1=2499; "+
		"2.1.1.2.1.1=10; 2.1.1.3.1.1=4; 2.1.1.4.1.1=2725; 2.1.1.2.1.2=20; 2.1.1.3.1.2=4; 2.1.1.4.1.2=2337")
	calibrating := under("E.318.1.1.1", "4.1.1.0=3; 7.2.6.0=3; 2.2.1.0=15; 2.1.1.0=3; 3.2.1.0=230; 3.2.5.0=9")
	for name, c := range map[string]struct{ normal, fault, want string }{
		"an empty supply bay":               {bays + "; M.47.1.1.1.1.5.15=6; M.47.1.1.1.1.5.16=6", supplyFails, "15 power-supply critical"},
		"an empty bay without a class":      {bays, supplyFails, "15 power-supply critical"},
		"APC: a calibration, a blackout":    {calibrating, "E.318.1.1.1.3.2.5.0=4", onBattery + "critical"},
		"APC: a calibration, no input":      {calibrating, "E.318.1.1.1.3.2.1.0=0", onBattery + "critical"},
		"APC: a calibration, a bad block":   {calibrating, "E.318.1.1.1.2.1.1.0=4", onBattery + "critical"},
		"UPS-MIB: a calibration":            {under("M.33.1", "2.1.0=2; 2.3.0=5; 4.1.0=5; 7.3.0=5; 7.1.0=.1.3.6.1.2.1.33.1.7.7.5"), "M.33.1.7.3.0=4", onBattery + "critical"},
		"CyberPower: a calibration":         {under("E.3808.1.1.1", "2.1.1.0=2; 4.1.1.0=3; 7.2.7.0=3"), "E.3808.1.1.1.7.2.7.0=1", onBattery + "warning"},
		"Eaton: a self-test":                {under("E.534.1", "4.5.0=5; 8.2.0=4"), "E.534.1.8.2.0=2", onBattery + "warning"},
		"limits that contradict each other": {crossed, "E.9.9.91.1.1.1.1.4.1=2800", "1 sensor critical"},
		"a SquashFS image":                  {isLinux + storageRow(1, 4, "/", 300, 300) + storageRow(2, 4, "/data", 200, 5) + "M.25.2.3.1.4.1=131072; M.25.2.3.1.4.2=131072", "M.25.2.3.1.6.2=200", "/data filesystem critical"},
		"an image and flash in disk lines": {
			isLinux + under("E.2021.9.1", "2.1=/; 9.1=100; 10.1=100; 2.2=/jffs; 3.2=/dev/mtdblock6; 9.2=29; 10.2=100"), "E.2021.9.1.9.2=100", "/jffs filesystem critical",
		},
		"a printer's memory": {storageRow(1, 2, "RAM", 512, 512) + isPrinter + "; M.25.3.5.1.1.1=3", "M.25.2.3.1.6.1=500", "memory_used_percent memory warning"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWatched(t, library, c.normal)
			for range confirmPolls + 2 {
				w.after(t, "", "")
			}
			w.after(t, c.fault, c.want)
		})
	}
}

func TestFaultsOfCoolingRoomsAndDCPower(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	library := shippedProfiles(t)
	const (
		cooling = "M.1.2.0=.1.3.6.1.4.1.318.1.3.14.5; "
		netBotz = "M.1.2.0=.1.3.6.1.4.1.52674.500; "
		sc300   = "M.1.2.0=.1.3.6.1.4.1.1918.2.14; "
	)
	rectifiers := sc300 + under("E.1918.2.14.10.60.30.1", "120.1=2; 120.2=0; 130.1=0; 130.2=0")
	for name, c := range map[string]struct{ healthy, fault, want string }{
		"InRow: a leak":    {cooling + "E.318.1.1.13.3.2.2.2.27.0=1", "E.318.1.1.13.3.2.2.2.27.0=2", "leak_state sensor critical"},
		"InRow: an alarm":  {cooling + "E.318.1.1.13.3.1.1.0=0", "E.318.1.1.13.3.1.1.0=1", "alarms overall-status warning"},
		"Uniflair: smoke":  {cooling + under("E.318.1.1.27.1.6.2.2.1", "2.1.6=Smoke/Fire Detected; 4.1.6=0; 5.1.6=No(0),Yes(1)"), "E.318.1.1.27.1.6.2.2.1.4.1.6=1", "Smoke/Fire Detected sensor critical"},
		"Uniflair: warmth": {cooling + under("E.318.1.1.27.1.4.1.2.1", "2.1.1=Room Temperature; 3.1.1=214; 4.1.1=C; 5.1.1=10"), "E.318.1.1.27.1.4.1.2.1.3.1.1=360", "Room Temperature temperature warning"},
		"NetBotz: smoke":   {netBotz + under("E.52674.500.4.2.12.1", "2.1=0; 3.1=0"), under("E.52674.500.4.2.12.1", "2.1=1; 3.1=4"), "1 sensor critical"},
		"an older NetBotz": {"M.1.2.0=.1.3.6.1.4.1.5528.100.20.10.2014; E.5528.100.4.2.2.1.3.1=0", "E.5528.100.4.2.2.1.3.1=3", "1 sensor warning"},

		"SC300: a failed rectifier": {rectifiers, "E.1918.2.14.10.60.30.1.130.1=2", "1 power-supply critical"},
		"SC300: a lost rectifier":   {rectifiers, under("E.1918.2.14.10.60.30.1", "120.1=3; 130.1=1"), "1 power-supply critical"},
		"SC300: a major alarm":      {sc300 + under("E.1918.2.14.10.110.5", "20.0=0; 30.0=0"), "E.1918.2.14.10.110.5.20.0=1", "minor_alarm overall-status critical"},
		"Eaton: a transfer switch":  {"E.534.10.2.3.2.1.3.1=2", "E.534.10.2.3.2.1.3.1=1", "1 power-supply critical"},
		"Matrix: an inverter":       {"M.1.2.0=.1.3.6.1.4.1.935.10.2; E.935.10.2.1.2.2.1.26.1=2", "E.935.10.2.1.2.2.1.26.1=1", "1 hardware warning"},
		"APC: an Advanced PDU":      {"M.1.2.0=.1.3.6.1.4.1.318.1.1.32.1; E.318.1.1.32.2.4.1.3.1=5", "E.318.1.1.32.2.4.1.3.1=1", "1 sensor critical"},

		"Synology: a crash in two columns": {"E.6574.1.1.0=1; E.6574.2.1.1.5.0=1; E.6574.2.1.1.13.0=1", "E.6574.2.1.1.5.0=5; E.6574.2.1.1.13.0=4", "0 disk critical"},
		"iDRAC: a predicted failure":       {idrac(under("5.1.20.130.4.1", "4.1=3; 24.1=3; 31.1=0")), idrac(under("5.1.20.130.4.1", "24.1=4; 31.1=1")), "1 disk warning"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWatched(t, library, c.healthy)
			w.after(t, "", "")
			w.after(t, c.fault, c.want)
			w.after(t, c.healthy, "")
		})
	}
}

func TestAFallbackKeepsItsAlertAcrossARestart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	w := newWatched(t, shippedProfiles(t), "M.1.2.0=.1.3.6.1.4.1.14988.1; "+under("E.14988.1.1.3", "15.0=1; 100.1.2.2=psu2-state; 100.1.3.2=1; 100.1.4.2=6"))
	const want = "psu2-state power-supply critical"
	w.after(t, "", want)

	w.d = open(t, Driver{Profiles: w.library}, w.settings)
	for range 3 {
		_ = pollWithin(t, w.d, w.record, 10*time.Second) // the first may only detect the profiles
		if _, known := w.d.Checks(); known && w.Failing(t, w.d, w.record) != want {
			t.Fatalf("after the restart: got %q", w.Failing(t, w.d, w.record))
		}
	}
	w.after(t, "", want)
}

func TestASensorsStateDoesNotReplaceItsThresholds(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	fan := under("E.11.2.14.11.1.2.6.1", "2.1=.1.3.6.1.4.1.11.2.3.7.8.3.2; 4.1=4")
	w := newWatched(t, shippedProfiles(t), "M.1.2.0=.1.3.6.1.4.1.11.2.3.7.8.5.2; "+fan+"; "+under("M.99.1.1.1", "1.25=8; 2.25=9; 3.25=0; 4.25=20"))
	w.after(t, "", "")
	w.after(t, "M.99.1.1.1.4.25=95", "25 temperature critical")
}

func TestAWrappedSizeIsNotGood(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	library := shippedProfiles(t)
	const tebibyte = 1 << 40
	volume := isLinux + storageRow(1, 4, "/volume1", 4*tebibyte/4096, 1000)
	disk := func(size int) string {
		return fmt.Sprintf("E.2021.9.1.2.1=/volume1; E.2021.9.1.11.1=0; E.2021.9.1.12.1=%d", size/4)
	}
	for name, c := range map[string]struct {
		objects string
		want    model.Quality
	}{
		"a disk line of 20 TiB":        {disk(20), qualityRange},
		"a disk line of 4 TiB":         {disk(4), model.QualityGood},
		"an agent that enlarges units": {disk(20) + "; M.25.2.3.1.4.1=20480", model.QualityGood},
		"a Synology volume of 20 TiB":  {fmt.Sprintf("E.6574.1.1.0=1; E.6574.3.1.1.2.0=Volume 1; E.6574.3.1.1.5.0=%d B", 20*tebibyte), qualityRange},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWatched(t, library, volume+c.objects)
			for _, column := range []string{"size", "used", "used_percent"} {
				if got := w.record.All()["storage/volume1:"+column]; got.Quality != c.want || got.Value.IsNone() {
					t.Errorf("%s is %v %v, expected %v", column, got.Value, got.Quality, c.want)
				}
			}
		})
	}
}

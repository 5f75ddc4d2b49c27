package trials

import (
	"compress/bzip2"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/devices/profiles"
	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/topologies/internal/refsite"
)

// recordedFaults are the alerts that follow from the objects in each known recording, worked out
// from the MIBs without the driver. Each is a severity, and a part of the path or the message.
var recordedFaults = map[string][]string{
	"apc-8932": nil,
	// entStateOper is disabled only for ports and their transceivers, which have no link.
	"arista-dcs-7150s-52-cl": nil,
	// ciscoEnvMonTemperatureState.1005 is warning(2), at 61 °C of 66.
	"cisco-c3560":              {"warning /temperatures/"},
	"dlink-des3038":            nil,
	"eaton-9px-partial":        nil,
	"fortinet-xcu":             nil,
	"geist-temperature-sensor": nil,
	// hpSwitchCpuStat is 97.
	"hpe-procurve-516733-b21": {"warning CPU"},
	"huawei-s5720":            nil,
	// The file systems that are full are devfs, procfs and the images below /packages/mnt.
	"juniper-mx960-13-3r9-13": nil,
	// hrStorageUsed of /export is 94 % of its size. It is an ext2 file system, which keeps 5 % for root.
	"slackware": {"critical /storage/export"},
	// Two of four cores are busy, and the hottest is at 69 °C.
	"vyatta-unknown": nil,
}

// TestRealDataChecks has a node watch each recording with the shipped checks, without their delays.
// It compares the alerts of a known recording, and prints those of any other.
func TestRealDataChecks(t *testing.T) {
	needs.Time(t)
	data := os.Getenv("BANYAN_REALDATA")
	if data == "" {
		t.Skip("it is run by make realdata DATA=folder")
	}
	files, _ := filepath.Glob(filepath.Join(data, "snmp*", "*.snmprec*"))
	if len(files) == 0 {
		files, _ = filepath.Glob(filepath.Join(data, "*.snmprec*"))
	}
	var names []string
	network := "network: recordings\nnodes:\n  solo:\n    devices:\n"
	for _, file := range files {
		name, _, _ := strings.Cut(filepath.Base(file), ".snmprec")
		names = append(names, name)
		network += fmt.Sprintf("      /devices/%s: {kind: snmp, address: %q, poll_interval: 1h, timeout: 1m, max_rows: 5000}\n", name, serveRecording(t, file))
	}
	tr := start(t, network, nil)
	call := func(path, function string, texts map[string]string) {
		if _, err := tr.at("solo").Tree.Call(t.Context(), &apiv1.CallRequest{Path: path, Function: function, Texts: texts}); err != nil {
			t.Errorf("%s:%s: %v", path, function, err)
		}
	}
	for _, check := range profiles.StandardChecks() {
		call("/checks", "set", map[string]string{"path": "/devices", "check": check.Name, "delay": "0s"})
	}
	for range 3 { // a fault that only a fallback shows needs two polls, after the one that detects profiles
		for _, name := range names {
			call("/devices/"+name, "poll_now", nil)
		}
		<-time.After(time.Second) // no rate is computed from readings that are closer
	}
	raised, changed := map[string][]string{}, time.Now()
	tr.until("no more alerts are raised", 5*time.Minute, func() bool {
		if now := tr.alertsByDevice("solo"); fmt.Sprint(now) != fmt.Sprint(raised) {
			raised, changed = now, time.Now()
		}
		return time.Since(changed) > 15*time.Second
	})
	for _, name := range names {
		got := raised[name]
		t.Logf("%s: %d alerts\n%s", name, len(got), strings.Join(got, "\n"))
		if want, known := recordedFaults[name]; known && !slices.EqualFunc(got, want, alertFits) {
			t.Errorf("%s: expected %q", name, want)
		}
	}
	if others := raised[""]; len(others) > 0 {
		t.Errorf("alerts that are not about a device: %q", others)
	}
	answer, err := tr.at("solo").Tree.Call(t.Context(), &apiv1.CallRequest{Path: "/checks", Function: "list", Texts: map[string]string{"problems": "true"}})
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range answer.GetResults()[0].GetValue().GetStructValue().GetFields()["rows"].GetListValue().GetValues() {
		// A 32-bit counter may have wrapped unseen, and the utilization is then rightly unknown.
		if cells := row.GetListValue().AsSlice(); slices.Contains(cells, "unknown") && !slices.Contains(cells, "port-utilization") {
			t.Errorf("a check cannot tell: %v", cells[:len(cells)-1])
		}
	}
}

func alertFits(alert, want string) bool {
	severity, part, _ := strings.Cut(want, " ")
	return strings.HasPrefix(alert, severity+" ") && strings.Contains(alert, part)
}

// alertsByDevice lists the open alerts of a node as "SEVERITY PATH MESSAGE", by the name of their device.
func (t *trial) alertsByDevice(node string) map[string][]string {
	t.Helper()
	page, err := t.at(node).Alerts.ListAlerts(t.Context(), &apiv1.ListAlertsRequest{})
	if err != nil {
		t.Fatal(err)
	}
	all := map[string][]string{}
	for _, a := range page.GetAlerts() {
		device, _, _ := strings.Cut(strings.TrimPrefix(a.GetPath(), "/devices/"), "/")
		all[device] = append(all[device], a.GetSeverity()+" "+a.GetPath()+" "+a.GetMessage())
		slices.Sort(all[device])
	}
	return all
}

func serveRecording(t *testing.T, file string) (address string) {
	t.Helper()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	var text io.Reader = f
	if strings.HasSuffix(file, ".bz2") {
		text = bzip2.NewReader(f)
	}
	objects, _, err := refsite.ReadRecording(text)
	if err != nil {
		t.Fatal(err)
	}
	agent, err := refsite.NewAgent(refsite.AgentConfig{Objects: objects})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(agent.Close)
	return agent.Address()
}

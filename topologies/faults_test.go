package topologies

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/server"
	"banyan/topologies/internal/refsite"
)

// defaultFault is a fault that must be noticed without any configuration. It happens to a generated
// device in virtual time, or, if it has none of their faults, to a real server in real time.
type defaultFault struct {
	check, device string
	generated     refsite.Fault
	part          string // as the alert must name it; by default that of the generated fault
}

var defaultFaults = []defaultFault{
	{"fan", "access-001", refsite.FanFailed, ""},
	{"power-supply", "access-001", refsite.PowerSupplyFailed, ""},
	{"temperature", "access-001", refsite.Overheated, ""},
	{"sensor", "router-1", refsite.SensorFailed, ""},
	{"ups-on-battery", "ups-01", refsite.OnBattery, "on battery (45 min left, 90 % charge)"},
	{"battery", "ups-02", refsite.BatteryLow, "battery"},
	{"raid", "nas-01", refsite.RAIDDegraded, ""},
	{"disk", "nas-01", refsite.DiskFailed, ""},
	{"filesystem", "linux-01", refsite.FileSystemFull, ""},
	{"filesystem", "snmpd", "", "spool"},
	{"cpu", "router-1", refsite.CPUBusy, "CPU"},
	{"cpu", "windows-01", refsite.CPUBusy, "CPU"},
	{"memory", "router-1", refsite.MemoryFull, "memory"},
	{"memory", "linux-01", refsite.MemoryFull, "memory"},
	{"reboot", "core-1", refsite.Reboot, "start"},
	{"port-down", "access-001", refsite.PortDown, ""},
	{"port-flapping", "access-001", refsite.PortFlapping, ""},
	{"port-utilization", "access-001", refsite.PortSaturated, ""},
	{"port-errors", "access-001", refsite.PortErrors, ""},
	{"bgp-peer", "router-1", refsite.BGPDown, ""},
	{"ospf-neighbour", "router-1", refsite.OSPFDown, ""},
	{"ospf-neighbour", "router-1", refsite.OSPFGone, ""},
	{"process", "linux-01", refsite.ProcessStopped, ""},
	{"process", "snmpd", "", "billingd"},
	{"windows-service", "windows-01", refsite.ServiceStopped, ""},
	{"systemd-unit", "local", "", "billing.service"},
	{"packet-loss", "gateway", "", "loss"},
	{"certificate", "portal", "", "certificate"},
	{"printer-supply", "printer-1", refsite.TonerLow, ""},
}

// TestHeavyDefaultFaults: a site has nothing but addresses, and HQ one mail route. Each fault raises
// one alert and one mail at HQ, which name the site, the device and the part. Each clears on repair.
// In real time the delays of the checks are overridden, and nothing else.
func TestHeavyDefaultFaults(t *testing.T) {
	needs.Time(t)
	needs.Root(t)
	t.Parallel()
	t.Run("generated devices", func(t *testing.T) {
		t.Parallel()
		began, clock := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), &refsite.Clock{}
		clock.Set(began)
		site, err := refsite.Start(refsite.Config{Switches: 2, UPSs: 2, Now: clock.Now})
		if err != nil {
			t.Fatal(err)
		}
		defer site.Close()
		devices, mail := map[string]string{}, startMailbox(t)
		for _, d := range site.Devices() {
			devices[d.Name] = fmt.Sprintf("{kind: snmp, address: %q}", d.Address())
		}
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(time.Until(began))
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			go clock.Follow(ctx)
			w := newFaultWatch(t, devices, mail, 10*time.Second, time.Minute, 20*time.Minute)
			defer w.close()
			w.run(true, func(f defaultFault, on bool) {
				if on {
					w.must(site.Inject(f.device, f.generated))
				} else {
					w.must(site.Repair(f.device, f.generated))
				}
			})
		})
	})
	t.Run("real servers", func(t *testing.T) {
		t.Parallel()
		if !devicetest.InNamespace(t) {
			return
		}
		devices, faults := startRealServers(t)
		w := newFaultWatch(t, devices, startMailbox(t), 250*time.Millisecond, 2*time.Second, time.Minute)
		defer w.close()
		for _, f := range defaultFaults {
			if f.generated == "" {
				_, err := w.at("berlin").Tree.Call(t.Context(), &apiv1.CallRequest{
					Path: "/checks", Function: "set", Texts: map[string]string{"path": "/devices/" + f.device, "check": f.check, "delay": "0s"},
				})
				w.must(err)
			}
		}
		w.run(false, func(f defaultFault, on bool) { faults[f.check](on) })
	})
}

// faultWatch is a site below HQ, and all that HQ has shown of it.
type faultWatch struct {
	*alertNetwork
	devices []string
	mail    *mailbox
	// HQ is looked at every step. What is awaited must come within limit, and is watched for linger.
	step, linger, limit time.Duration

	alerts map[string]*apiv1.Alert // by ID, as first seen
	active map[string]bool
}

func newFaultWatch(t *testing.T, devices map[string]string, mail *mailbox, step, linger, limit time.Duration) *faultWatch {
	source := fmt.Sprintf(`
network: faults
links:
  - {provider: berlin, consumer: hq, dials: provider, mount: /sites/berlin}
nodes:
  hq:
    contexts:
      /channels/mail: {kind: email, server: %q, tls: none, from: hq@example.com, to: ops@example.com}
      /routes/all: {kind: route, channel: /channels/mail}
  berlin:
    devices:
`, mail.address)
	for name, device := range devices {
		source += fmt.Sprintf("      /devices/%s: %s\n", name, device)
	}
	all, err := server.CheckingDrivers()
	if err != nil {
		t.Fatal(err)
	}
	topology, err := Check("faults.yaml", []byte(source), all)
	if err != nil {
		t.Fatal(err)
	}
	s, err := Start(t.Context(), topology, Options{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	return &faultWatch{
		alertNetwork: &alertNetwork{t, s, map[string]*Client{}}, devices: slices.Collect(maps.Keys(devices)), mail: mail,
		step: step, linger: linger, limit: limit, alerts: map[string]*apiv1.Alert{},
	}
}

func (w *faultWatch) close() {
	for _, c := range w.clients {
		c.Close()
	}
	if err := w.Close(); err != nil {
		w.Error(err)
	}
}

// await watches HQ until a condition holds, and a while longer. The caller reports what is missing.
func (w *faultWatch) await(done func() bool) {
	for until, held := time.Now().Add(w.limit), false; time.Now().Before(until); time.Sleep(w.step) {
		page, err := w.at("hq").Alerts.ListAlerts(w.Context(), &apiv1.ListAlertsRequest{Limit: 1000})
		w.must(err)
		w.active = map[string]bool{}
		for _, a := range page.GetAlerts() {
			if w.alerts[a.GetId()] == nil {
				w.alerts[a.GetId()] = a
			}
			if a.GetActive() {
				w.active[a.GetId()] = true
			}
		}
		if !held && done() {
			until, held = time.Now().Add(w.linger), true
		}
	}
}

// run injects the faults of generated devices or the others, all at once, and repairs them.
func (w *faultWatch) run(generated bool, set func(f defaultFault, on bool)) {
	faults := slices.DeleteFunc(slices.Clone(defaultFaults), func(f defaultFault) bool { return (f.generated != "") != generated })
	mailed := func(cards int) bool {
		return !slices.ContainsFunc(faults, func(f defaultFault) bool {
			raised := w.raisedBy(f)
			return len(raised) == 0 || len(w.mail.about(raised[0].GetId())) < min(cards, f.mails())
		})
	}
	w.await(func() bool {
		return !slices.ContainsFunc(w.devices, func(name string) bool { return w.get("berlin", "/devices/"+name+":state") != "ok" })
	})
	for _, a := range w.alerts {
		w.Errorf("a healthy site raises %q", a.GetMessage())
	}
	for _, f := range faults {
		set(f, true)
	}
	w.await(func() bool { return mailed(1) })
	lasted := w.active
	for _, f := range faults {
		set(f, false)
	}
	w.await(func() bool { return len(w.active) == 0 && mailed(2) })

	unexplained := maps.Clone(w.alerts)
	for _, f := range faults {
		raised := w.raisedBy(f)
		if len(raised) != 1 {
			w.Errorf("%v raises %d alerts: %v", f, len(raised), raised)
			continue
		}
		a := raised[0]
		delete(unexplained, a.GetId())
		if !lasted[a.GetId()] && f.generated != refsite.Reboot {
			w.Errorf("%q clears before the repair", a.GetMessage())
		}
		w.checkAlert(f, a)
	}
	for _, a := range unexplained {
		w.Errorf("no fault explains %q of %s %v", a.GetMessage(), a.GetPath(), a.GetLabels())
	}
}

func (w *faultWatch) raisedBy(f defaultFault) (raised []*apiv1.Alert) {
	for _, a := range w.alerts {
		if a.GetLabels()["check"] == f.check && strings.HasPrefix(a.GetPath()+"/", "/sites/berlin/devices/"+f.device+"/") && f.namedIn(a.GetMessage()) {
			raised = append(raised, a)
		}
	}
	return raised
}

func (f defaultFault) mails() int {
	if f.generated == refsite.Reboot {
		return 1
	}
	return 2
}

func (f defaultFault) namedIn(text string) bool {
	return strings.Contains(text, f.device) && strings.Contains(strings.ToLower(text), strings.ToLower(cmp.Or(f.part, f.generated.Part())))
}

func (w *faultWatch) checkAlert(f defaultFault, a *apiv1.Alert) {
	w.Logf("%s: %s", a.GetSeverity(), a.GetMessage())
	if a.GetNode() != "berlin" || a.GetSuppressed() != "" || w.active[a.GetId()] {
		w.Errorf("%q is from %q, suppressed by %q, and active after the repair: %v", a.GetMessage(), a.GetNode(), a.GetSuppressed(), w.active[a.GetId()])
	}
	cards := w.mail.about(a.GetId())
	if len(cards) != f.mails() || !strings.HasPrefix(cards[0], a.GetSeverity()+": ") || f.mails() > 1 && !strings.HasPrefix(cards[1], "resolved ") {
		w.Errorf("%q must be mailed once as raised and, unless it is a restart, once as resolved:\n%s", a.GetMessage(), strings.Join(cards, "\n"))
	} else if !f.namedIn(cards[0]) || !strings.Contains(cards[0], "berlin") {
		w.Errorf("the mail does not name the site, the device and the part:\n%s", cards[0])
	}
	if all := strings.Join(cards, "\n"); strings.Contains(all, "Value: true") || strings.Contains(all, "Value: false") {
		w.Errorf("a mail has a bare flag as its value:\n%s", all)
	}
}

// mailbox is a real mail server. A mail has one paragraph, or card, for each of its alerts.
type mailbox struct {
	address string

	mu    sync.Mutex // guards the rest
	cards []string
	mails []receivedMail
}

type receivedMail struct {
	Headers    struct{ Subject, Date string }
	Text, HTML string
}

func (m *mailbox) about(alert string) []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(m.cards), func(card string) bool { return !strings.Contains(card, alert) })
}

package devices_test

import (
	"crypto/x509"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/dns"
	"banyan/devices/host"
	"banyan/devices/http"
	"banyan/devices/modbus"
	"banyan/devices/ping"
	"banyan/devices/profiles"
	"banyan/devices/prometheus"
	"banyan/devices/snmp"
	"banyan/devices/sql"
	"banyan/devices/tcp"
	"banyan/internal/testing/needs"
	"banyan/model"
)

var updateChecks = flag.Bool("update-checks", false, "rewrite the table in docs/reference/shipped-checks.md")

var profileKinds = map[string]profiles.Check{snmp.Kind: snmp.Check, modbus.Kind: modbus.Check, prometheus.Kind: prometheus.Check, sql.Kind: sql.Check}

func shippedProfiles(t *testing.T) *profiles.Registry {
	registry, err := profiles.NewRegistry(profiles.Config{Checks: profileKinds})
	if err != nil {
		t.Fatal(err)
	}
	return registry
}

// TestTableOfShippedChecks compares the manual's table with what drivers and profiles declare.
func TestTableOfShippedChecks(t *testing.T) {
	needs.Time(t)
	const page, begin, end = "../docs/reference/shipped-checks.md", "-update-checks -->\n", "<!-- end of the table -->"
	registry := shippedProfiles(t)
	from := map[string][]string{}
	add := func(source string, checks []profiles.DeviceCheck) {
		for _, c := range checks {
			if !slices.Contains(from[c.Name], source) {
				from[c.Name] = append(from[c.Name], source)
			}
		}
	}
	for _, driver := range []interface {
		Schema() *model.Schema
		Checks() []profiles.DeviceCheck
	}{snmp.Driver{}, host.Driver{}, ping.Driver{}, http.Driver{}, tcp.Driver{}, dns.Driver{}} {
		add("**"+driver.Schema().Kind+"**", driver.Checks())
	}
	for _, p := range slices.Concat(registry.All(snmp.Kind), registry.All(modbus.Kind), registry.All(prometheus.Kind)) {
		add(p.Name, p.Checks)
	}
	table := "\n| Check | Warning | Critical | Hysteresis | Delay | Meaning | From |\n| --- | --- | --- | --- | --- | --- | --- |\n"
	for _, c := range profiles.StandardChecks() {
		if len(from[c.Name]) == 0 {
			t.Errorf("nothing has the check %s", c.Name)
		}
		hysteresis, delay := "", ""
		if c.Hysteresis > 0 {
			hysteresis = fmt.Sprint(c.Hysteresis)
		}
		if c.Delay > 0 {
			delay = strings.Replace(c.Delay.String(), "m0s", "m", 1)
		}
		table += fmt.Sprintf("| `%s` | %s | %s | %s | %s | %s | %s |\n", c.Name, threshold(&c, c.Warning), threshold(&c, c.Critical), hysteresis, delay, c.Description, strings.Join(from[c.Name], ", "))
		delete(from, c.Name)
	}
	delete(from, "unreadable") // each driver has its own, which the page describes below the table
	if len(from) > 0 {
		t.Errorf("these checks have no standard name: %v", from)
	}
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	head, rest, _ := strings.Cut(string(text), begin)
	_, tail, _ := strings.Cut(rest, end)
	switch fresh := head + begin + table + "\n" + end + tail; {
	case *updateChecks:
		if err := os.WriteFile(page, []byte(fresh), 0o644); err != nil {
			t.Fatal(err)
		}
	case fresh != string(text):
		t.Errorf("%s is out of date; run go test ./devices -run TestTableOfShippedChecks -update-checks", page)
	}
}

func threshold(c *profiles.DeviceCheck, l profiles.Level) string {
	if l.Threshold == nil {
		return ""
	}
	return strings.TrimSpace(fmt.Sprintf("%s %g %s", map[bool]string{false: "≥", true: "≤"}[c.Below], *l.Threshold, c.Unit))
}

// checked is a device that has nothing but checks.
type checked struct {
	devices.Device
	devices.FixedChecks
}

func TestCertificateCheck(t *testing.T) {
	record := devicetest.NewRecorder(&model.Schema{Variables: devices.CertificateVariables()})
	for days, want := range map[int]string{15: "", 13: "certificate_not_after certificate warning", -1: "certificate_not_after certificate critical"} {
		leaf := &x509.Certificate{NotAfter: time.Now().AddDate(0, 0, days)}
		record.Publish(devices.CertificateUpdates(0, devices.Certificate{Leaf: leaf, Check: devices.CertificateVerified}, model.TimeOf(time.Now())))
		if got := new(devicetest.Checker).Failing(t, checked{FixedChecks: devices.CertificateChecks}, record); got != want {
			t.Errorf("with %d days left: got %q", days, got)
		}
	}
}

func TestOneCertificateFailsOneCheck(t *testing.T) {
	const chain = "certificate_first_expiry certificate-chain critical"
	now := time.Now()
	soon, late := &x509.Certificate{NotAfter: now.AddDate(0, 0, 2)}, &x509.Certificate{NotAfter: now.AddDate(0, 0, 80)}
	for i, c := range []struct {
		leaf, first *x509.Certificate
		want        string
	}{{late, late, ""}, {nil, nil, ""}, {late, soon, chain}, {nil, soon, chain}, {soon, soon, "certificate_not_after certificate critical"}} {
		own := devices.CertificateVariables()
		record := devicetest.NewRecorder(&model.Schema{Variables: slices.Concat(own, devices.FirstExpiryVariables())})
		record.Publish(devices.CertificateUpdates(0, devices.Certificate{Leaf: c.leaf, Check: devices.CertificateVerified}, model.TimeOf(now)))
		record.Publish(devices.FirstExpiryUpdates(len(own), c.first, model.TimeOf(now)))
		if got := new(devicetest.Checker).Failing(t, checked{FixedChecks: devices.FirstExpiryChecks}, record); got != c.want {
			t.Errorf("case %d: got %q", i, got)
		}
	}
}

func TestPacketLossCheck(t *testing.T) {
	driver := ping.Driver{}
	record := devicetest.NewRecorder(driver.Schema())
	for loss, want := range map[float64]string{0: "", 20: "loss packet-loss warning", 80: "loss packet-loss critical", 100: ""} {
		record.Publish([]devices.Update{{Variable: driver.Schema().VariableIndex("loss"), Value: model.Float64(loss), Source: model.TimeOf(time.Now())}})
		if got := new(devicetest.Checker).Failing(t, checked{FixedChecks: driver.Checks()}, record); got != want {
			t.Errorf("with %g %% loss: got %q", loss, got)
		}
	}
}

func TestPingLatencyCheck(t *testing.T) {
	driver := ping.Driver{}
	record := devicetest.NewRecorder(driver.Schema())
	var checker devicetest.Checker
	for _, c := range []struct {
		milliseconds time.Duration
		want         string
	}{{600, ""}, {20, ""}, {600, "rtt_avg ping-latency warning"}, {90, ""}} {
		record.Publish([]devices.Update{{Variable: driver.Schema().VariableIndex("rtt_avg"), Value: model.Duration(c.milliseconds * time.Millisecond), Source: model.TimeOf(time.Now())}})
		if got := checker.Failing(t, checked{FixedChecks: driver.Checks()}, record); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

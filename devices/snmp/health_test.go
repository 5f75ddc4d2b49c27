package snmp

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gosnmp/gosnmp"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	"banyan/internal/testing/needs"
	"banyan/model"
)

// healthOf lists the health variables that a device supports, with the quality unless it is good.
func healthOf(record *devicetest.Recorder) string {
	var all []string
	published := record.All()
	for _, h := range healthVariables {
		switch u, there := published[h.Name]; {
		case !there || u.Quality == qualityUnsupported:
		case u.Quality == model.QualityGood:
			all = append(all, h.Name+"="+u.Value.String())
		default:
			all = append(all, fmt.Sprintf("%s=%s(%s)", h.Name, u.Value, u.Quality))
		}
	}
	return strings.Join(all, " ")
}

// objectsOf reads "OID=value; ...", where E stands for 1.3.6.1.4.1 and M for 1.3.6.1.2.1.
func objectsOf(list string) (objects []gosnmp.SnmpPDU) {
	for pair := range strings.SplitSeq(list, ";") {
		o, v, _ := strings.Cut(strings.TrimSpace(pair), "=")
		o = strings.NewReplacer("E", "1.3.6.1.4.1", "M", "1.3.6.1.2.1").Replace(o)
		n, err := strconv.Atoi(v)
		switch {
		case err == nil:
			objects = append(objects, number(o, n))
		case strings.HasPrefix(v, "."):
			objects = append(objects, identifier(o, v))
		default:
			objects = append(objects, text(o, v))
		}
	}
	return objects
}

func automatic(t *testing.T, library Profiles, objects string) *world {
	t.Helper()
	w := &world{agent: newAgent(t, append(system("any", "1.3.6.1.4.1.99999.1", 500_000), objectsOf(objects)...)...)}
	w.d = open(t, Driver{Profiles: library}, devices.Settings{"address": model.String(w.address())})
	w.settle(t)
	return w
}

func TestVendorHealth(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	library := shippedProfiles(t)
	for name, c := range map[string]struct{ objects, want string }{
		"juniper": {"E.2636.3.1.13.1.8.9.1.0.0=37; E.2636.3.1.13.1.8.7.1.0.0=90; E.2636.3.1.13.1.7.9.1.0.0=0; E.2636.3.1.13.1.6.4.1.0.0=6; E.2636.3.1.13.1.6.2.1.0.0=2",
			"cpu_percent=37 fan_status=failed power_supply_status=ok"},
		"huawei, idle": {"E.2011.5.25.31.1.1.1.1.5.9=0; E.2011.5.25.31.1.1.1.1.7.9=20; E.2011.5.25.31.1.1.10.1.6.0.1=2; E.2011.5.25.31.1.1.10.1.7.0.1=2",
			"cpu_percent=0 memory_used_percent=20"},
		"h3c":                          {"E.25506.2.6.1.1.1.1.6.9=37; E.25506.2.6.1.1.1.1.12.9=65535; E.25506.2.6.1.1.1.1.19.4=51; M.47.1.1.1.1.5.4=6", "cpu_percent=37 power_supply_status=failed"},
		"brocade":                      {"E.1991.1.1.2.1.52.0=37; E.1991.1.1.2.13.1.1.4.1.1=91", "cpu_percent=37 temperature=45.5"},
		"dlink":                        {"E.171.14.5.1.4.1.3.1.1=200; E.171.14.5.1.4.1.4.1.1=50; E.171.14.5.1.4.1.3.1.2=10; E.171.14.5.1.4.1.4.1.2=9", "memory_used_percent=25"},
		"fortigate":                    {"E.12356.101.4.1.3.0=37; E.12356.101.4.3.2.1.2.1=PS1 VIN; E.12356.101.4.3.2.1.3.1=118; E.12356.101.4.3.2.1.4.1=1", "cpu_percent=37 power_supply_status=failed"},
		"netapp":                       {"E.789.1.2.1.3.0=37; E.789.1.2.4.2.0=2; E.789.1.2.4.4.0=0", "cpu_percent=37 fan_status=failed power_supply_status=ok"},
		"eaton":                        {"E.534.1.2.4.0=37; E.534.1.2.1.0=90; E.534.1.4.5.0=5", "battery_charge=37 battery_runtime=1m30s on_battery=true"},
		"eaton with a partial UPS-MIB": {"M.33.1.2.1.0=3; E.534.1.2.4.0=37", "battery_charge=37 battery_health=warning"},
		"liebert, run time unknown":    {"E.476.1.42.3.5.1.18.0=65535", "battery_runtime=-(bad/out-of-range)"},
		"cisco-sb, not measured":       {"E.9.6.1.101.1.8.0=101", "cpu_percent=-(bad/out-of-range)"},
		"qnap":                         {"E.24681.1.2.1.0=6.30 %; E.24681.1.2.6.0=41 C/105 F", "cpu_percent=6.3 temperature=41"},
		"geist in Fahrenheit":          {"E.21239.5.1.1.7.0=0; E.21239.5.1.2.1.5.1=770", "temperature=25"},
		"raritan":                      {"E.13742.6.3.6.3.1.16.1.1=7; E.13742.6.3.6.3.1.17.1.1=1; E.13742.6.5.5.3.1.2.1.1=1; E.13742.6.5.5.3.1.4.1.1=235", "temperature=23.5"},
		"a fan in an unknown state":    {"E.2636.3.1.13.1.6.4.1.0.0=2; E.2636.3.1.13.1.6.4.2.0.0=1", "fan_status=ok(uncertain/device-error)"},
		"the same beside a failed one": {"E.2636.3.1.13.1.6.4.1.0.0=6; E.2636.3.1.13.1.6.4.2.0.0=1", "fan_status=failed"},
		"three standard MIBs": {"M.17.1.2.0=4; M.25.3.3.1.2.1=30; M.25.3.3.1.2.2=44; M.99.1.1.1.1.9=8; M.99.1.1.1.2.9=9; M.99.1.1.1.3.9=0; M.99.1.1.1.4.9=41",
			"cpu_percent=37 temperature=41"},
		"caches are free": {"M.25.2.3.1.2.1=.1.3.6.1.2.1.25.2.1.2; M.25.2.3.1.4.1=1024; M.25.2.3.1.5.1=100; M.25.2.3.1.6.1=90; M.25.2.3.1.3.7=Cached memory; M.25.2.3.1.4.7=1024; M.25.2.3.1.6.7=60",
			"memory_used_percent=30"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := healthOf(automatic(t, library, c.objects).record); got != c.want {
				t.Errorf("got %s, expected %s", got, c.want)
			}
		})
	}
}

// TestHealthOfAnUnreadableSensor: the highest of the other temperatures is not shown as good.
func TestHealthOfAnUnreadableSensor(t *testing.T) {
	w := automatic(t, shippedProfiles(t), "E.2636.3.1.13.1.7.7.1.0.0=30; E.2636.3.1.13.1.7.9.1.0.0=80")
	w.put(text("1.3.6.1.4.1.2636.3.1.13.1.7.9.1.0.0", "n/a"))
	w.poll(t)
	if got := healthOf(w.record); got != "temperature=30(uncertain/device-error)" {
		t.Errorf("got %s", got)
	}
}

func TestSensorScaling(t *testing.T) {
	library := shippedProfiles(t)
	for _, c := range []struct {
		scale, precision, value, status int
		want                            string
	}{
		{9, 1, 230, 1, "23 good"}, {8, 0, 12050, 1, "12.05 good"}, {10, 2, 150, 1, "1500 good"}, {9, -3, -35, 1, "-35 good"},
		{9, 0, 0, 2, "- bad/not-supported"}, {9, 0, 1_000_000_000, 1, "1000000000 uncertain/out-of-range"}, {0, 0, 5, 1, "- bad/device-error"},
	} {
		w := automatic(t, library, fmt.Sprintf("M.99.1.1.1.2.9=%d; M.99.1.1.1.3.9=%d; M.99.1.1.1.4.9=%d; M.99.1.1.1.5.9=%d", c.scale, c.precision, c.value, c.status))
		if u := w.record.At("sensors", "9").Named("reading"); fmt.Sprint(u.Value, u.Quality) != c.want {
			t.Errorf("%+v: got %s %s", c, u.Value, u.Quality)
		}
	}
}

// TestProfileFilesChange: a device that chooses by itself ignores an unrelated new profile, and
// takes one that fits. A point of that profile goes before the health variable of the same name.
func TestProfileFilesChange(t *testing.T) {
	needs.Time(t)
	library := &growing{Profiles: shippedProfiles(t)}
	w := automatic(t, library, "M.25.3.3.1.2.1=30; M.17.1.2.0=4; E.99999.1.0=7")
	library.add(t, "unrelated", "kind: snmp\nmatch: {has: 1.3.6.1.4.1.88888}\n")
	w.poll(t) // fails if the device is reshaped
	library.add(t, "own", "kind: snmp\nmatch: {has: 1.3.6.1.4.1.99999}\npoints: {cpu_percent: {oid: 1.3.6.1.4.1.99999.1.0, type: int64}}\n")
	w.uses(t, "generic-switch")
	if used, cpu := w.record.Named("profiles_used").Value.Text(), healthOf(w.record); used != "generic-switch,entity-sensors,lldp,host-resources,own" || cpu != "cpu_percent=7" {
		t.Errorf("it uses %s and shows %s", used, cpu)
	}
	named := open(t, Driver{Profiles: library}, devices.Settings{"address": model.String(w.address()), "profile": model.String("host-resources, generic-switch")})
	if record := polled(t, named); healthOf(record) != "cpu_percent=30" || record.Named("bridge_ports").Value.Int64() != 4 {
		t.Errorf("with two named profiles it shows %s and %s ports", healthOf(record), record.Named("bridge_ports").Value)
	}
}

// TestProfileAfterAFailure: a subtree at which the device failed when it was first asked is asked for again.
func TestProfileAfterAFailure(t *testing.T) {
	w := chooser(t, 500_000)
	w.put(number(lateAgent+".1.0", 40))
	w.behave(func(a *agent) { a.mangle = failWalks })
	w.pass(10 * time.Second)
	w.restartedFor(100_000)
	w.uses(t, fallbackProfile)
	w.behave(func(a *agent) { a.mangle = nil })
	for range redetectPolls {
		w.settle(t)
	}
	w.uses(t, "ups")
}

// growing is a set of profiles to which a test adds.
type growing struct {
	Profiles
	added []*profiles.Profile
}

func (g *growing) All(kind string) []*profiles.Profile {
	return append(g.Profiles.All(kind), g.added...)
}

func (g *growing) add(t *testing.T, name, source string) {
	t.Helper()
	p, err := profiles.Parse(name+".yaml", name, []byte(source), map[string]profiles.Check{Kind: Check})
	if err != nil {
		t.Fatal(err)
	}
	g.added = append(g.added, p)
}

func TestHealthMistakes(t *testing.T) {
	for health, want := range map[string]string{
		"temprature: {value: n}":                   "did you mean temperature",
		"temperature: {value: m}":                  `there is no "m"`,
		"temperature: {table: x, value: n}":        "there is no table",
		"temperature: {value: s}":                  "s is a string",
		"memory_used_percent: {used: n}":           "two of used, total and free",
		"fan_status: {value: s}":                   "not mapped",
		"fan_status: {value: s, ok: 'a)|(b'}":      "regular expression",
		"cpu_percent: {value: n, where: {x: one}}": `there is no "x"`,
	} {
		source := "kind: snmp\npoints: {n: {oid: 1.3.1, type: int64}, s: {oid: 1.3.2, as: text}}\nhealth: {" + health + "}\n"
		if _, err := profiles.Parse("p.yaml", "p", []byte(source), map[string]profiles.Check{Kind: Check}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, expected %q", health, err, want)
		}
	}
}

// FuzzProfile: a profile that passes the check can be planned and evaluated.
func FuzzProfile(f *testing.F) {
	for _, name := range []string{"juniper", "raritan", "host-resources", "eaton-mge"} {
		source, err := os.ReadFile(filepath.Join("..", "profiles", "shipped", name+".yaml"))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(source)
	}
	f.Fuzz(func(t *testing.T, source []byte) {
		p, err := profiles.Parse("p.yaml", "p", source, map[string]profiles.Check{Kind: Check})
		if err != nil {
			return
		}
		made, err := newPlan([]*profiles.Profile{p}, func(string) (*profiles.Profile, error) { return p, nil })
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range made.sources {
			tallies := []tally{{source: s}}
			tallies[0].add(func(ref) (model.Value, model.Quality) { return model.Int64(1), model.QualityGood })
			if v, _ := summarize(s.variable, tallies); !v.IsNone() && v.Type() != healthVariables[s.variable].Type {
				t.Errorf("%s is %s", healthVariables[s.variable].Name, v)
			}
		}
	})
}

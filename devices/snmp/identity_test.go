package snmp

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gosnmp/gosnmp"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

const (
	partEntry   = "1.3.6.1.4.1.99999.7.1"
	partProfile = `
kind: snmp
options: {interfaces: false}
tables:
  parts:
    label: name
    columns:
      name: {oid: ` + partEntry + `.1, as: text}
      serial: {oid: ` + partEntry + `.2, type: int64}
`
	sensorHealth = "health:\n  temperature: {table: parts, value: serial}\n"
)

// TestRowsKeepTheirIdentity gives each part a serial number, which the matching does not see, and
// checks that a part never changes its context and that no context changes its part.
func TestRowsKeepTheirIdentity(t *testing.T) {
	t.Parallel()
	// A step lists the rows as INDEX=SERIAL=NAME, or restarts the node or the device.
	for name, c := range map[string]struct {
		sensors bool
		steps   []string
	}{
		"state":                  {true, []string{"1=1=SW#1, Sensor#1, GREEN|2=2=SW#2, Sensor#1, GREEN", "1=1=SW#1, Sensor#1, RED|2=2=SW#2, Sensor#1, YELLOW"}},
		"state, node restart":    {true, []string{"1=1=Sensor#1, GREEN", "1=1=Sensor#1, YELLOW", "node", "1=1=Sensor#1, YELLOW", "node", "1=1=Sensor#1, RED"}},
		"state, renumbered":      {true, []string{"1=1=Sw1, PS1 Normal|2=2=Sw1, PS2 Normal", "device", "1=2=Sw1, PS2 Faulty|2=1=Sw1, PS1 Not Present"}},
		"both restart":           {false, []string{"1=1=PS1 Normal|2=2=PS2 Normal", "node", "device", "1=2=PS2 Faulty|2=1=PS1 Faulty"}},
		"swapped":                {false, []string{"1=1=red|2=2=green", "1=2=green|2=1=red"}},
		"shifted":                {true, []string{"1=1=Inlet|2=2=Outlet", "1=3=CPU|2=1=Inlet|3=2=Outlet"}},
		"shifted, one gone":      {true, []string{"1=1=Inlet|2=2=Outlet", "1=3=CPU|3=2=Outlet"}},
		"twins":                  {true, []string{"1=1=Fan OK|2=2=Fan OK", "1=1=Fan failed|2=2=Fan OK", "node", "1=1=Fan OK|2=2=Fan failed", "2=2=Fan OK"}},
		"sensor reworded":        {true, []string{"1=1=CPU", "1=1=Processor", "1=1=", "1=1=Processor"}},
		"volume relabelled":      {false, []string{`1=1=E:\ Label:old`, `1=1=E:\ Label:new`}},
		"index reused":           {false, []string{"1=1=/mnt/a|2=2=Disk 1", "1=3=/mnt/b|2=4=Disk 2"}},
		"replaced at reboot":     {true, []string{"1=1=Inlet", "device", "1=2=Outlet"}},
		"first label reused":     {true, []string{"1=1=CPU", "1=1=Processor", "1=1=Processor|2=2=CPU", "node", "1=1=Processor|2=2=CPU"}},
		"renamed while stopped":  {true, []string{"1=1=CPU|2=2=Inlet", "node", "1=1=Processor|2=2=Air"}},
		"replaced while stopped": {true, []string{"1=1=Inlet", "node", "device", "1=2=Outlet"}},
		"shifted while stopped":  {true, []string{"1=1=Inlet|2=2=Outlet", "node", "1=3=CPU|3=2=Outlet"}},
		"brackets":               {false, []string{"5=1=Bay (1)|6=2=Bay (2)", "node", "1=2=Bay (2)|2=1=Bay (1)"}},
	} {
		t.Run(name, func(t *testing.T) {
			profile := partProfile
			if c.sensors {
				profile += sensorHealth
			}
			a := newAgent(t, system("parts", "1.3.6.1.4.1.99999.2", 1e8)...)
			start := func() *device {
				return open(t, Driver{Profiles: library(t, map[string]string{"parts": profile})}, devices.Settings{
					"address": model.String(a.address()), "profile": model.String("parts"),
				})
			}
			d := start()
			record := devicetest.NewRecorder(d.Shape())
			contexts := map[int]*devicetest.Recorder{}
			for _, step := range c.steps {
				switch step {
				case "node":
					d = start()
				case "device":
					a.put(timeticks("1.3.6.1.2.1.1.3.0", 100))
				default:
					names := loadParts(a, step)
					if err := poll(t, d, record); err != nil {
						t.Fatal(err)
					}
					checkParts(t, step, record.At("parts"), names, contexts)
				}
			}
		})
	}
}

func loadParts(a *agent, step string) (names map[int]string) {
	names = map[int]string{}
	a.drop("." + partEntry)
	for row := range strings.SplitSeq(step, "|") {
		fields := strings.Split(row, "=")
		serial, _ := strconv.Atoi(fields[1])
		names[serial] = fields[2]
		a.put(text(partEntry+".1."+fields[0], fields[2]), number(partEntry+".2."+fields[0], serial))
	}
	return names
}

func checkParts(t *testing.T, step string, folder *devicetest.Recorder, names map[int]string, contexts map[int]*devicetest.Recorder) {
	t.Helper()
	if len(folder.Children()) != len(names) {
		t.Fatalf("%s: the rows are %v", step, folder.Children())
	}
	for _, segment := range folder.Children() {
		child := folder.At(segment)
		serial := int(child.Named("serial").Value.Int64())
		switch before := contexts[serial]; {
		case before != nil && before != child:
			t.Errorf("%s: part %d has moved to %s", step, serial, segment)
		case before == nil && slices.Contains(slices.Collect(maps.Values(contexts)), child):
			t.Errorf("%s: part %d has inherited %s", step, serial, segment)
		case !strings.HasPrefix(child.Label(), names[serial]):
			t.Errorf("%s: part %d has the label %s", step, serial, child.Label())
		}
		contexts[serial] = child
	}
}

// TestRowOutlivesItsName: an interface whose name cannot be read for a poll stays what it is.
func TestRowOutlivesItsName(t *testing.T) {
	a := newAgent(t, append(system("broken", "1.3.6.1.4.1.99999.2", 5), interfaces(3)...)...)
	d := generic(t, a, nil)
	record := polled(t, d)
	a.behave(func(a *agent) {
		a.mangle = func(q, r *gosnmp.SnmpPacket) bool {
			if i := slices.IndexFunc(q.Variables, func(v gosnmp.SnmpPDU) bool { return strings.HasPrefix(v.Name+".", "."+ifDescr+".") }); i >= 0 {
				r.Error, r.ErrorIndex, r.Variables = gosnmp.GenErr, uint8(i+1), q.Variables
			}
			return true
		}
	})
	if err := pollWithin(t, d, record, time.Minute); err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(record.At("interfaces").Children()); got != "[port1 port2 port3]" || record.Named("problems").Value.Text() == "" {
		t.Errorf("the interfaces are %s; problems: %s", got, record.Named("problems").Value)
	}
}

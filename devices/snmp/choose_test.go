package snmp

import (
	"errors"
	"testing"
	"time"

	"github.com/gosnmp/gosnmp"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

// lateAgent is the part of a device that a separate, late-starting agent serves.
const lateAgent = "1.3.6.1.4.1.99999.8"

// chooser is a device that has to find its profile, with the uptime in hundredths of a second.
func chooser(t *testing.T, uptime uint64, objects ...gosnmp.SnmpPDU) *world {
	t.Helper()
	w := &world{agent: newAgent(t, append(system("chosen", "1.3.6.1.4.1.8072.3.2.10", uint32(uptime)), objects...)...), wall: time.Unix(1_800_000_000, 0), uptime: uptime}
	w.d = open(t, Driver{Profiles: library(t, map[string]string{
		fallbackProfile: "kind: snmp\ntitle: Any\n",
		"ups":           "kind: snmp\ntitle: UPS\nmatch: {has: " + lateAgent + "}\npoints:\n  load: {oid: " + lateAgent + ".1.0, type: int64}\n",
		"other":         "kind: snmp\ntitle: Other\nmatch: {sys_object_id: 1.3.6.1.4.1.99999.9}\n",
	})}, devices.Settings{"address": model.String(w.address()), "retries": model.Int64(0)})
	w.d.session.now = func() time.Time { return w.wall }
	w.settle(t)
	return w
}

// settle polls until the device keeps its shape, and answers what its profile is then.
func (w *world) settle(t *testing.T) string {
	t.Helper()
	for range 5 {
		if w.d.Shape() != nil {
			w.record = devicetest.NewRecorder(w.d.Shape())
		}
		err := pollWithin(t, w.d, w.record, 10*time.Second)
		if err == nil {
			return w.record.Named("profile_used").Value.Text()
		}
		if !errors.Is(err, devices.ErrReshaped) {
			t.Fatal(err)
		}
	}
	t.Fatal("the device gets another shape with each poll")
	return ""
}

func (w *world) uses(t *testing.T, want string) {
	t.Helper()
	if got := w.settle(t); got != want {
		t.Errorf("%s after its start the device has the profile %q, expected %q", tickDuration(w.uptime), got, want)
	}
}

// TestProfileOutlivesARestart: it stays while a part of the device is not back yet, and goes when another device is there.
func TestProfileOutlivesARestart(t *testing.T) {
	w := chooser(t, 500_000, number(lateAgent+".1.0", 40))
	w.uses(t, "ups")
	w.pass(10 * time.Second)
	w.restartedFor(300)
	w.drop("." + lateAgent)
	w.uses(t, "ups")
	w.pass(20 * time.Minute)
	w.uses(t, "ups") // the part is down
	w.pass(10 * time.Second)
	w.restartedFor(300)
	w.put(identifier("1.3.6.1.2.1.1.2.0", ".1.3.6.1.4.1.99999.9.1"))
	w.uses(t, "other")
}

// TestProfileOfAPartThatIsLate: a device that was asked too soon after its start is asked once more.
func TestProfileOfAPartThatIsLate(t *testing.T) {
	w := chooser(t, 300)
	w.uses(t, fallbackProfile)
	w.put(number(lateAgent+".1.0", 40))
	w.pass(9 * time.Minute)
	w.uses(t, fallbackProfile)
	w.pass(time.Minute)
	w.uses(t, "ups")
	if w.d.detectedEarly {
		t.Error("it will be asked again, though it has been up for long enough")
	}
}

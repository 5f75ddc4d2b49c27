package snmp

import (
	"fmt"
	"testing"
	"time"

	cel "banyan/internal/condition"
	"banyan/internal/testing/needs"
	"banyan/model"
)

func TestAggregateThatGoesDownAlone(t *testing.T) {
	needs.Time(t)
	library := shippedProfiles(t)
	for _, c := range []struct {
		name   string
		ifType int
		alerts bool
	}{
		{"ae0", 161, true}, {"Po1", 53, true}, {"Trk2", 54, true}, {"1", 161, true},
		{"ae0.0", 161, false}, {"Po1.100", 53, false}, {"Vl10", 53, false},
	} {
		want := map[bool]string{true: c.name + " port-down warning"}[c.alerts]
		w := newWatched(t, library, fmt.Sprintf("M.2.2.1.8.1=1; M.2.2.1.3.1=6; M.2.2.1.3.2=%d; M.2.2.1.8.2=1", c.ifType))
		w.put(text("1.3.6.1.2.1.2.2.1.2.2", c.name))
		w.reopen(t)
		w.after(t, "", "")
		w.after(t, "M.2.2.1.8.2=7", want)
	}
}

func TestBridgeOfStoppedContainersRaisesNothing(t *testing.T) {
	needs.Time(t)
	library := shippedProfiles(t)
	for name, want := range map[string]string{"docker0": "", "virbr0": "", "br-0123456789ab": "", "veth3fa1c2": "", "br-lan": "br-lan port-down warning"} {
		w := newWatched(t, library, "M.2.2.1.8.1=1; M.2.2.1.3.1=6; M.2.2.1.2.1="+name)
		w.after(t, "", "")
		w.after(t, "M.2.2.1.8.1=2", want)
	}
}

// TestWhichPortsMayVanish: the driver keeps the ports of stack members, until other hardware brings
// as many new ones. The loss of any port counts unless it is virtual.
func TestWhichPortsMayVanish(t *testing.T) {
	transient, err := cel.ParseCheck(portChecks()[0].Transient)
	if err != nil {
		t.Fatal(err)
	}
	for want, names := range map[string][]string{
		"kept":    {"Gi2/0/1", "2:1", "10GE2/0/1", "2/A1", "xe-1/0/3:2", "2/g1", "Unit: 2 Slot: 0 Port: 1 Gigabit - Level"},
		"lost":    {"eth0", "eno1", "ether3", "igb0", "port12", "24"},
		"virtual": {"tun0", "enx00e04c680001", "ppp0", "<pppoe-user>", "Vi2"},
	} {
		for _, name := range names {
			got := "lost"
			if holds, err := transient.Holds(&cel.Input{Vars: map[string]model.Value{"name": model.String(name), "type": model.String("ethernetCsmacd")}}); holds && err == nil {
				got = "virtual"
			} else if slotAndPort.MatchString(name) {
				got = "kept"
			}
			if got != want {
				t.Errorf("%s is %s, expected %s", name, got, want)
			}
		}
	}
}

func TestPortDiscards(t *testing.T) {
	needs.Time(t)
	const entry = "1.3.6.1.2.1.2.2.1."
	w := newWatched(t, shippedProfiles(t), "M.2.2.1.8.1=1")
	var packets, inbound, outbound uint32
	for _, c := range []struct {
		packets, inbound, outbound uint32
		want                       string
	}{
		{1, 1, 1, ""}, {60, 60, 0, ""}, {600_000, 0, 1200, ""}, {60_000, 0, 1200, "if1 port-discards warning"}, {60_000, 1200, 0, "if1 port-discards warning"}, {60, 0, 0, ""},
	} {
		packets, inbound, outbound = packets+c.packets, inbound+c.inbound, outbound+c.outbound
		w.put(count32(entry+"11.1", packets), count32(entry+"17.1", packets), count32(entry+"13.1", inbound), count32(entry+"19.1", outbound))
		w.d.tables[0].requestAllColumns()
		w.after(t, "", c.want)
	}
}

// TestResetThatLooksLikeAWrap: a counter in the upper half of its range is cleared, on a port that is
// fast enough for the traffic that a wrap would mean.
func TestResetThatLooksLikeAWrap(t *testing.T) {
	for step, want := range map[uint32]model.Quality{5000: qualityRange, 400_000_000: model.QualityGood} {
		w := newWorld(t, 1000, port(3_600_000_000-step, 1_000_000_000)...)
		for _, count := range []uint32{3_600_000_000, 1000} {
			w.pass(10 * time.Second)
			w.put(count32(ifInOctets+".1", count))
			w.poll(t)
		}
		if got := w.record.At("interfaces", "port").Named("in_rate"); got.Quality != want {
			t.Errorf("after %d bytes in the poll before, the rate is %s, %s", step, got.Value, got.Quality)
		}
	}
}

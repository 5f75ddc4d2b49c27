package refsite

import (
	"slices"
	"testing"
	"time"

	"banyan/internal/testing/needs"

	"github.com/gosnmp/gosnmp"
)

func start(t *testing.T, switches int) (*Site, func(time.Duration)) {
	t.Helper()
	clock := &Clock{}
	clock.Set(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC))
	s := must(Start(Config{Switches: switches, Now: clock.Now}))
	t.Cleanup(s.Close)
	return s, func(d time.Duration) { clock.Set(clock.Now().Add(d)) }
}

func column(m *gosnmp.GoSNMP, oid string) (values []int64) {
	for _, v := range must(m.BulkWalkAll(oid)) {
		values = append(values, gosnmp.ToBigInt(v.Value).Int64())
	}
	return values
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

const operStatus, inOctets = "1.3.6.1.2.1.2.2.1.8", "1.3.6.1.2.1.31.1.1.1.6"

func TestCountersFollowTheClockAndTheFaults(t *testing.T) {
	s, pass := start(t, Office)
	m := manager(t, s.Device("access-001").Agent, gosnmp.Version2c)
	minute := func() []int64 {
		before := column(m, inOctets)
		pass(time.Minute)
		after := column(m, inOctets)
		for i := range after {
			after[i] -= before[i]
		}
		return after
	}
	for range 20 {
		pass(71 * time.Minute)
		states, busy := column(m, operStatus), 0
		for i, octets := range minute() {
			if octets < 0 || octets > 60*lineRate/2 || (octets > 0) != (states[i] == 1) {
				t.Fatalf("port %d in state %d received %d octets in a minute", i+1, states[i], octets)
			}
			busy += pick(octets > 0, 1, 0)
		}
		if busy != 24 {
			t.Fatalf("%d ports are busy", busy)
		}
	}
	before := column(m, inOctets)
	check(t, s.Inject("access-001", PortDown))
	check(t, s.Inject("access-001", PortSaturated))
	if after := column(m, inOctets); !slices.Equal(before, after) {
		t.Errorf("a fault moves counters from %v to %v", before, after)
	}
	if got := minute(); got[0] != 0 || got[2]/1e6 != 0.98*60*lineRate/1e6 && got[2]/1e6 != 0.98*60*lineRate/1e6-1 {
		t.Errorf("the dead port received %d, the saturated one %d", got[0], got[2])
	}
	check(t, s.Inject("access-001", Reboot))
	if got := slices.Max(column(m, inOctets)); got != 0 {
		t.Errorf("a counter is at %d after a reboot", got)
	}
}

func TestEachFaultShows(t *testing.T) {
	needs.Time(t)
	s, _ := start(t, 1)
	for _, d := range s.Devices() {
		state := func() (all []byte) {
			for _, o := range *d.objects.Load() {
				all = o.append(append(all, o.name...), s.cfg.Now().Add(time.Second))
			}
			return all
		}
		for _, f := range d.Kind.Faults()[2:] {
			before := state()
			check(t, s.Inject(d.Name, f))
			if slices.Equal(before, state()) {
				t.Errorf("%s hides %s", d.Name, f)
			}
			check(t, s.Repair(d.Name, f))
			if !slices.Equal(before, state()) && f != PortDown && f != PortFlapping { // these leave their ifLastChange
				t.Errorf("%s still shows %s", d.Name, f)
			}
		}
	}
	if s.Inject("ups-01", FanFailed) == nil || s.Inject("ups-02", Dead) == nil || s.Cut("ups-01", "nas-01") == nil {
		t.Error("an impossible fault is accepted")
	}
}

func TestCablesDecideWhoAnswers(t *testing.T) {
	needs.Time(t)
	s, _ := start(t, 14)
	expect := func(err error, want ...string) {
		t.Helper()
		check(t, err)
		var silent []string
		for _, d := range s.Devices() {
			if d.silent.Load() {
				silent = append(silent, d.Name)
			}
		}
		if !slices.Equal(silent, want) {
			t.Errorf("%v are silent, want %v", silent, want)
		}
	}
	m := manager(t, s.Device("access-001").Agent, gosnmp.Version2c)
	neighbours := func() int { return len(must(m.BulkWalkAll("1.0.8802.1.1.2.1.4.1.1.9"))) }
	before := neighbours()
	expect(s.Cut("dist-01", "access-001"))
	if after := neighbours(); before != 3 || after != 2 || column(m, operStatus)[47] != 2 {
		t.Errorf("%d neighbours before the cut and %d after it, with the ports %v", before, after, column(m, operStatus))
	}
	expect(s.Inject("dist-02", Dead), "dist-02", "access-001", "ups-01")
	expect(s.Heal("access-001", "dist-01"), "dist-02")
	expect(s.Inject("access-009", Dead), "dist-02", "access-009", "access-010")
	expect(s.Repair("access-009", Dead), "dist-02")
}

func TestEverySizeCanBeCabled(t *testing.T) {
	for _, switches := range []int{1, 2, 5, 6, 7, 24, 25, 46, 47, Reference, Largest} {
		s := &Site{cfg: Config{Switches: switches, UPSs: switches, Servers: switches, Poller: "probe"}}
		s.addEquipment(s.addNetwork())
		reached := map[*Device]bool{}
		s.cores[0].reach(reached)
		if want := 5*switches + len(s.cores) + 1; len(s.devices) != want || len(reached) != want {
			t.Errorf("%d switches: %d devices of which %d are reached, want %d", switches, len(s.devices), len(reached), want)
		}
	}
}

// Steady or proportional counters would compress far better than real ones.
func TestCountersGrowIrregularly(t *testing.T) {
	const inUnicasts = "1.3.6.1.2.1.31.1.1.1.7"
	for _, interval := range []time.Duration{10 * time.Second, time.Minute} {
		s, pass := start(t, 1)
		m := manager(t, s.Device("core-1").Agent, gosnmp.Version2c)

		var growth, sizes []int64
		for range 60 {
			octets := -column(m, inOctets)[0]
			packets := -column(m, inUnicasts)[0]
			pass(interval)
			octets += column(m, inOctets)[0]
			packets += column(m, inUnicasts)[0]
			if octets <= 0 || packets <= 0 {
				t.Fatalf("%d octets and %d packets in %s", octets, packets, interval)
			}
			growth = append(growth, octets)
			sizes = append(sizes, octets/packets)
		}

		if slices.Max(growth) < 3*slices.Min(growth) {
			t.Errorf("octets grow steadily every %s: %v", interval, growth)
		}
		if slices.Max(sizes) < 2*slices.Min(sizes) {
			t.Errorf("packets follow octets every %s, with sizes of %v", interval, sizes)
		}
	}
}

package flows

import (
	"encoding/binary"
	"math"
	"net/netip"
	"testing"
	"time"

	"banyan/model"
)

const usual = partSource | partDestination | partProtocol | partDestinationPort

// numbered are the addresses 10.0.0.0 and following.
func numbered(n int) netip.Addr {
	var a [4]byte
	binary.BigEndian.PutUint32(a[:], 10<<24+uint32(n))
	return netip.AddrFrom4(a)
}

func TestSequence(t *testing.T) {
	type datagram struct{ at, count uint32 }
	for _, c := range []struct {
		name   string
		comes  []datagram
		missed int64
	}{
		{"in order", []datagram{{10, 5}, {15, 5}, {20, 1}}, 0},
		{"one lost", []datagram{{10, 5}, {20, 5}}, 5},
		{"two lost", []datagram{{1, 1}, {3, 1}, {5, 1}}, 2},
		{"late", []datagram{{10, 5}, {20, 5}, {15, 5}, {25, 5}}, 0},
		{"one of two is late", []datagram{{1, 1}, {4, 1}, {3, 1}, {5, 1}}, 1},
		{"twice", []datagram{{10, 5}, {10, 5}, {15, 5}}, 0},
		{"begun anew", []datagram{{1000, 5}, {0, 5}, {5, 5}}, 0},
		{"wrapped", []datagram{{math.MaxUint32 - 4, 5}, {0, 5}, {10, 1}}, 5},
		{"numbered after", []datagram{{24, 25}, {56, 32}, {88, 32}, {108, 20}, {140, 32}}, 0},
		{"numbered after, one lost", []datagram{{24, 24}, {56, 32}, {120, 32}, {140, 20}}, 32},
		{"sizes change", []datagram{{0, 10}, {10, 20}, {30, 5}, {35, 20}, {60, 1}}, 5},
		{"another life far ahead", []datagram{{10, 5}, {1 << 30, 5}, {1<<30 + 5, 5}}, 0},
	} {
		var s sequence
		missed := int64(0)
		for _, d := range c.comes {
			missed += s.record(d.at, d.count)
		}
		if missed != c.missed {
			t.Errorf("%s: %d are missed, expected %d", c.name, missed, c.missed)
		}
	}
}

// TestMissed checks that gaps in an exporter's sequence numbers are counted, in the unit that it
// numbers.
func TestMissed(t *testing.T) {
	all := someFlows(seeded(t), 300, false)
	for _, c := range []struct {
		name      string
		datagrams [][]byte
		missed    int64
	}{
		{"NetFlow v5", netFlow5(all, 0), 30}, {"NetFlow v9", netFlow9(all), 1}, {"IPFIX", ipfix(all), 24}, {"sFlow", sFlow(all, 1), 1},
	} {
		collector := newCollector(usual, 10)
		for i, d := range c.datagrams {
			if i != 4 {
				collector.handle(router, d, model.TimeOf(now()))
			}
		}
		if collector.missed != c.missed || collector.exporters[router].missed != c.missed {
			t.Errorf("%s: %d are missed, expected %d", c.name, collector.missed, c.missed)
		}
	}
}

// TestTemplatesLate: records wait for their template, and are given up after a minute.
func TestTemplatesLate(t *testing.T) {
	for name, datagrams := range map[string][][]byte{"NetFlow v9": netFlow9(someFlows(seeded(t), 100, false)), "IPFIX": ipfix(someFlows(seeded(t), 100, false))} {
		at := model.TimeOf(now())
		c := newCollector(usual, 10)
		for _, d := range datagrams[1:] {
			c.handle(router, d, at)
		}
		if c.received != 0 || len(c.waiting) != 5 {
			t.Errorf("%s: without templates %d records were read, %d sets wait", name, c.received, len(c.waiting))
		}
		c.tick(at + model.Time(30*time.Second))
		c.handle(router, datagrams[0], at+model.Time(31*time.Second))
		if c.received != 100 || c.unparsed != 0 || len(c.waiting)+c.waitingSize+c.exporters[router].waiting != 0 {
			t.Errorf("%s: with templates: %+v", name, c.counts)
		}

		c = newCollector(usual, 10)
		c.handle(router, datagrams[1], at)
		c.tick(at + model.Time(61*time.Second))
		events := c.endWindow().events()
		if c.unparsed != 1 || len(events) != 1 || events[0].Name != eventUnparsed || events[0].Source != router.String() || len(events[0].Raw) == 0 {
			t.Errorf("%s: after a minute: %+v, %v", name, c.counts, events)
		}
	}
}

// TestWaitingIsBounded checks that an exporter that sends records without templates gets only a share
// of the buffer.
func TestWaitingIsBounded(t *testing.T) {
	data := netFlow9(someFlows(seeded(t), 1, false))[1]
	c := newCollector(usual, 10)
	for i := range 3000 {
		c.handle(numbered(i%3), data, 1)
		if len(c.waiting) > maxWaiting || c.exporters[numbered(0)].waiting > maxWaitingPerExporter {
			t.Fatalf("%d wait", len(c.waiting))
		}
	}
	if int(c.unparsed)+len(c.waiting) != 3000 {
		t.Errorf("%d wait, %+v", len(c.waiting), c.counts)
	}
}

// TestTemplatesAreBounded checks that an exporter's templates are limited, that its existing ones
// stay valid, and that old ones are evicted.
func TestTemplatesAreBounded(t *testing.T) {
	datagrams := netFlow9(someFlows(seeded(t), 10, false))
	c := newCollector(usual, 10)
	c.handle(router, datagrams[0], 1)
	one := func(id uint16, at model.Time) {
		c.handle(router, wire{}.u16(9, 1).u32(0, 0, 0, 9).u16(0, 12, id, 1, 1, 4), at)
	}
	for id := range uint16(5000) {
		one(256+id, 1)
	}
	if c.templates != maxTemplates || c.exporters[router].templates != maxTemplates || c.refused != 5000-maxTemplates+2 {
		t.Errorf("%d templates, %+v", c.templates, c.counts)
	}
	c.handle(router, datagrams[1], 1)
	if c.received != 10 {
		t.Errorf("%+v", c.counts)
	}
	one(9999, model.Time(2*time.Hour))
	if c.templates != 1 {
		t.Errorf("after two hours there are %d templates", c.templates)
	}
}

// TestExportersAreBounded checks that a flood from spoofed addresses does not displace real
// exporters.
func TestExportersAreBounded(t *testing.T) {
	good, bad := netFlow5(someFlows(seeded(t), 1, false), 0)[0], netFlow5(nil, 0)
	if len(bad) != 0 {
		t.Fatal("no records make a datagram")
	}
	empty := wire{}.u16(9, 0).u32(0, 0, 0, 0)
	c := newCollector(usual, 10)
	at := model.Time(time.Hour)
	for i := range 10 {
		c.handle(numbered(i), good, at)
	}
	for i := range 50_000 {
		at += model.Time(time.Millisecond)
		c.handle(numbered(1000+i), empty, at)
	}
	if len(c.exporters) != maxExporters || c.refused == 0 {
		t.Errorf("%d exporters, %+v", len(c.exporters), c.counts)
	}
	for i := range 10 {
		if c.exporters[numbered(i)] == nil {
			t.Errorf("exporter %d was forgotten", i)
		}
	}
	for i := range maxExporters {
		at += model.Time(20 * time.Millisecond)
		c.handle(numbered(100_000+i), good, at)
	}
	at += model.Time(20 * time.Millisecond)
	c.handle(numbered(999_999), good, at)
	if c.exporters[numbered(999_999)] != nil {
		t.Error("a new exporter took the place of one that sends")
	}
	at += model.Time(silentFor)
	c.handle(numbered(999_999), good, at)
	if c.exporters[numbered(999_999)] == nil || len(c.exporters) != maxExporters {
		t.Error("a new exporter got no place of one that is silent")
	}
}

// TestGroupsAreBounded checks that with too many groups the totals stay exact, and the largest groups
// stay separate.
func TestGroupsAreBounded(t *testing.T) {
	w := newWindow(usual, 10)
	const all = 3 * maxGroups
	for i := range all {
		f := flow{key: key{exporter: router.As16(), source: numbered(i).As16(), has: partSource}, bytes: 1, packets: 1, flows: 1, rate: 1}
		if i%(all/5) == 0 {
			f.bytes = 1000
		}
		w.add(&f)
	}
	events := w.events()
	count, bytes := uint64(0), uint64(0)
	for i := range events {
		count, bytes = count+events[i].Count, bytes+number64(&events[i], "bytes")
		if i < 5 && number64(&events[i], "bytes") != 1000 {
			t.Errorf("event %d is %s", i, events[i].Message)
		}
	}
	if count != all || bytes != all+5*999 || len(events) != 11 || events[10].Name != eventOther {
		t.Errorf("%d events stand for %d records with %d bytes", len(events), count, bytes)
	}
}

// TestGreatNumbers: sums stop at what an int64 can show.
func TestGreatNumbers(t *testing.T) {
	w := newWindow(usual, 10)
	for range 3 {
		w.add(&flow{bytes: math.MaxUint64, packets: 1 << 62, flows: math.MaxUint64, rate: math.MaxUint64})
	}
	e := w.events()[0]
	if err := e.Validate(); err != nil || number64(&e, "bytes") != math.MaxInt64 || number64(&e, "packets") != math.MaxInt64 || e.Count != 3 {
		t.Errorf("%v: %+v", err, e)
	}
	for n, want := range map[uint64]string{0: "0 B", 999: "999 B", 1000: "1.0 kB", 1_234_567: "1.2 MB", 999_949: "999.9 kB", 999_950: "1.0 MB", math.MaxInt64: "9.2 EB"} {
		if got := size(n); got != want {
			t.Errorf("%d bytes are %s, expected %s", n, got, want)
		}
	}
}

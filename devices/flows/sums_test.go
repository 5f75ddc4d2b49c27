package flows

import (
	"math/rand/v2"
	"net/netip"
	"testing"

	"banyan/internal/testing/seedtest"
	"banyan/model"
)

var router = netip.MustParseAddr("203.0.113.1")

// seeded returns a reproducible random source.
func seeded(t testing.TB) *rand.Rand {
	return seedtest.Rand(t)
}

func field(e *model.Event, name string) model.Value {
	for _, f := range e.Fields {
		if f.Name == name {
			return f.Value
		}
	}
	return model.Value{}
}

func number64(e *model.Event, name string) uint64 { return uint64(field(e, name).Int64()) }

// groupOf is what the records of an event have in common with the usual group_by.
type groupOf struct {
	source, destination, protocol string
	port                          int64
}

type total struct{ count, bytes, packets uint64 }

func (t *total) add(count, bytes, packets uint64) {
	t.count, t.bytes, t.packets = t.count+count, t.bytes+bytes, t.packets+packets
}

// TestSums: 1,000 records of each format come back exactly, each group for itself, and all together where only the greatest groups are shown.
func TestSums(t *testing.T) {
	random := seeded(t)
	plain, both := someFlows(random, 1000, false), someFlows(random, 1000, true)
	for _, c := range []struct {
		name      string
		records   []sent
		datagrams [][]byte
		rate      uint64
		sampled   bool // each record is one packet
	}{
		{"NetFlow v5", plain, netFlow5(plain, 0), 1, false},
		{"NetFlow v5 sampled", plain, netFlow5(plain, 100), 100, false},
		{"NetFlow v9", both, netFlow9(both), 1, false},
		{"IPFIX", both, ipfix(both), 1, false},
		{"sFlow", both, sFlow(both, 512), 512, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			want := map[groupOf]total{}
			var all total
			for _, s := range c.records {
				g := groupOf{s.source.String(), s.destination.String(), map[uint8]string{6: "tcp", 17: "udp"}[s.protocol], int64(s.destinationPort)}
				packets := uint64(s.packets)
				if c.sampled {
					packets = 1
				}
				one := want[g]
				one.add(1, uint64(s.bytes)*c.rate, packets*c.rate)
				want[g] = one
				all.add(1, uint64(s.bytes)*c.rate, packets*c.rate)
			}
			for _, top := range []int{maxTop, 10} {
				got, sum := collect(t, c.datagrams, top, c.rate)
				if sum != all {
					t.Errorf("with the top %d the sum is %+v, sent were %+v", top, sum, all)
				}
				for g, s := range got {
					if s != want[g] {
						t.Errorf("%+v is %+v, sent were %+v", g, s, want[g])
					}
				}
				if len(got) != min(top, len(want)) {
					t.Errorf("there are %d groups, expected %d", len(got), min(top, len(want)))
				}
			}
		})
	}
}

func collect(t *testing.T, datagrams [][]byte, top int, rate uint64) (groups map[groupOf]total, all total) {
	t.Helper()
	c := newCollector(partSource|partDestination|partProtocol|partDestinationPort, top)
	for _, d := range datagrams {
		c.handle(router, d, model.TimeOf(now()))
	}
	if c.unparsed+c.refused+c.missed != 0 {
		t.Errorf("%+v", c.counts)
	}
	groups = map[groupOf]total{}
	for _, e := range c.endWindow().events() {
		if err := e.Validate(); err != nil {
			t.Error(err)
		}
		if rate > 1 && (number64(&e, "sampled_bytes")*rate != number64(&e, "bytes") || number64(&e, "sampled_packets")*rate != number64(&e, "packets") || number64(&e, "sampling_rate") != rate) {
			t.Errorf("the event has the fields %v", e.Fields)
		}
		if e.Source != router.String() {
			t.Errorf("the source is %q", e.Source)
		}
		all.add(e.Count, number64(&e, "bytes"), number64(&e, "packets"))
		if e.Name == eventFlow {
			g := groupOf{field(&e, "source_address").Text(), field(&e, "destination_address").Text(), field(&e, "protocol").Text(), field(&e, "destination_port").Int64()}
			groups[g] = total{e.Count, number64(&e, "bytes"), number64(&e, "packets")}
		}
	}
	return groups, all
}

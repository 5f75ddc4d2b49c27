package flows

import (
	"math/rand/v2"
	"testing"

	"banyan/model"
)

// FuzzDatagram: whatever comes, nothing panics, no limit is passed, every event is valid, and each record is in exactly one.
func FuzzDatagram(f *testing.F) {
	some := someFlows(rand.New(rand.NewPCG(1, 2)), 3, true)
	plain := someFlows(rand.New(rand.NewPCG(1, 2)), 3, false)
	for _, all := range [][][]byte{netFlow5(plain, 10), netFlow9(some), ipfix(some), sFlow(some, 100)} {
		f.Add(all[0], all[len(all)-1])
	}
	f.Add([]byte{}, []byte{0, 0, 0, 5})
	f.Add([]byte(wire{}.u16(9, 1).u32(0, 0, 0, 0).u16(0, 12, 256, 1, 1, 0)), []byte(wire{}.u16(9, 1).u32(0, 0, 0, 0).u16(256, 8, 0, 0)))                          // records without bytes
	f.Add([]byte(wire{}.u16(10, 32).u32(0, 0, 0).u16(2, 16, 256, 1, 0x8001, 0xffff).u32(9)), []byte(wire{}.u16(10, 24).u32(0, 0, 0).u16(256, 8, 0xffff, 0xffff))) // lengths that lie
	f.Add([]byte(wire{}.u32(5, 1, 0, 0, 1, 0, 1, 3, 44, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 1<<32-1)), []byte{})                                                        // so many records that no memory has room for them
	f.Fuzz(func(t *testing.T, first, second []byte) {
		c := newCollector(usual, 2)
		at := model.TimeOf(now())
		for _, d := range [][]byte{first, second, first} {
			c.handle(router, d, at)
		}
		c.tick(at + 2*model.Time(maxWaitFor))
		if len(c.waiting)+c.waitingSize != 0 {
			t.Errorf("%d sets wait", len(c.waiting))
		}
		events := c.endWindow().events()
		for i := range events {
			if err := events[i].Validate(); err != nil {
				t.Error(err)
			}
		}
		if n := records(events); n != c.received {
			t.Errorf("%d records were read, events stand for %d", c.received, n)
		}
	})
}

// FuzzGroupBy checks that an accepted setting names something to group by.
func FuzzGroupBy(f *testing.F) {
	for _, seed := range []string{"source,destination", "exporter", " input , output", "", ",", "source,,"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if by, err := parseParts(text); (err == nil) != (by != 0) {
			t.Errorf("%q gives %b, %v", text, by, err)
		}
	})
}

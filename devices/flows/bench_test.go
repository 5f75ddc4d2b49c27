package flows

import (
	"syscall"
	"testing"

	"banyan/model"
)

// benchmark measures the path from a datagram to the sums. Besides wall time it reports CPU time,
// which includes garbage collection and is unaffected by other programs.
func benchmark(b *testing.B, datagrams [][]byte, records int) {
	c := newCollector(partSource|partDestination|partProtocol|partDestinationPort, 1000)
	at := model.TimeOf(now())
	b.ReportAllocs()
	before := processor(b)
	for b.Loop() {
		for _, d := range datagrams {
			c.handle(router, d, at)
		}
	}
	all := float64(b.N * records)
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/all, "ns/record")
	b.ReportMetric(float64(processor(b)-before)/all, "cpu-ns/record")
}

func processor(b *testing.B) int64 {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return u.Utime.Nano() + u.Stime.Nano()
}

func BenchmarkNetFlow5(b *testing.B) {
	benchmark(b, netFlow5(someFlows(seeded(b), 10_000, false), 0), 10_000)
}
func BenchmarkNetFlow9(b *testing.B) {
	benchmark(b, netFlow9(someFlows(seeded(b), 10_000, true)), 10_000)
}
func BenchmarkIPFIX(b *testing.B) { benchmark(b, ipfix(someFlows(seeded(b), 10_000, true)), 10_000) }
func BenchmarkSFlow(b *testing.B) {
	benchmark(b, sFlow(someFlows(seeded(b), 10_000, true), 512), 10_000)
}

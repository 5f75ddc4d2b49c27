package syslog

import (
	"context"
	"strings"
	"syscall"
	"testing"
	"time"

	"banyan/devices"
	"banyan/model"
)

// BenchmarkParse parses realistic messages in both formats, and BenchmarkLibrary does the same with
// another parser. cpu-ns/op is the CPU time of all threads, which depends less on other load than
// wall time does.
func BenchmarkParse(b *testing.B) {
	p := Parser{Zone: time.Local}
	take := func(m []byte) { p.Parse(m, sender, seen) }
	b.Run("rfc5424", func(b *testing.B) { benchmark(b, currentMessages, take) })
	b.Run("rfc3164", func(b *testing.B) { benchmark(b, legacyMessages, take) })
}

func BenchmarkLibrary(b *testing.B) {
	current, legacy := machines()
	b.Run("rfc5424", func(b *testing.B) { benchmark(b, currentMessages, func(m []byte) { _, _ = current.Parse(m) }) })
	b.Run("rfc3164", func(b *testing.B) { benchmark(b, legacyMessages, func(m []byte) { _, _ = legacy.Parse(m) }) })
}

func benchmark(b *testing.B, messages []real, take func([]byte)) {
	var sent [][]byte
	for _, m := range messages {
		sent = append(sent, []byte(m.sent))
	}
	b.ReportAllocs()
	began := processorTime(b)
	for i := 0; b.Loop(); i++ {
		take(sent[i%len(sent)])
	}
	b.ReportMetric(float64(processorTime(b)-began)/float64(b.N), "cpu-ns/op")
}

// nowhere keeps nothing.
type nowhere struct{ devices.Publisher }

func (nowhere) Record(context.Context, []model.Event, []byte) error { return nil }

// BenchmarkReceive sends messages of 150 bytes to a whole device, with a disk that takes no time. The sender's part is in it.
func BenchmarkReceive(b *testing.B) {
	line := "<30>Jan 10 12:00:00 web1 systemd[1]: " + strings.Repeat("x", 112) + "\n"
	for _, way := range []string{"tcp", "udp"} {
		b.Run(way, func(b *testing.B) {
			s := start(b, nil, func(to devices.Publisher) devices.Publisher { return nowhere{to} })
			to, lines := s.sockets.plain.Addr(), 400
			if way == "udp" {
				to, lines = s.sockets.datagrams.LocalAddr(), 1
			}
			conn, text := dial(b, way, to), []byte(strings.Repeat(line, lines))
			began, sent := processorTime(b), int64(0)
			b.ResetTimer()
			for ; sent < int64(b.N); sent += int64(lines) {
				if _, err := conn.Write(text); err != nil {
					b.Fatal(err)
				}
			}
			s.until(b, func() bool { return s.counts.stored.Load()+s.kernel.current() == sent })
			b.ReportMetric(float64(processorTime(b)-began)/float64(sent), "cpu-ns/op")
			b.ReportMetric(100*float64(s.kernel.current())/float64(sent), "%lost")
		})
	}
}

// processorTime returns the CPU time that this process has used.
func processorTime(b testing.TB) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

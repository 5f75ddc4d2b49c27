package snmptrap

import (
	"bytes"
	"testing"

	"github.com/gosnmp/gosnmp"
)

// BenchmarkEvent makes an event of a datagram: a linkDown of version 2c with five variables.
func BenchmarkEvent(b *testing.B) {
	r := receiverWith(b, "testdata", "any_community", true)
	s := samples(b)[2]
	d := from("198.51.100.1", s.datagram)
	b.ReportAllocs()
	for b.Loop() {
		copy(d.bytes, s.datagram)
		if got := r.handle(d); got.outcome != outcomeEvent {
			b.Fatal(got.event.Message)
		}
	}
}

// BenchmarkSecured does the same with a trap of version 3, authenticated with SHA-256 and encrypted with AES.
func BenchmarkSecured(b *testing.B) {
	r := receiverWith(b, "testdata", "users", "traps sha256 a-password aes a-secret")
	raw := securedTrap(b, "traps")
	d := from("198.51.100.1", raw)
	b.ReportAllocs()
	for b.Loop() {
		copy(d.bytes, raw)
		if got := r.handle(d); got.outcome != outcomeEvent {
			b.Fatal(got.refusal)
		}
	}
}

// BenchmarkGoSNMP only decodes the datagram of BenchmarkEvent, for comparison.
func BenchmarkGoSNMP(b *testing.B) {
	s, client := samples(b)[2], &gosnmp.GoSNMP{Version: gosnmp.Version2c}
	raw := bytes.Clone(s.datagram)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := client.UnmarshalTrap(raw, false); err != nil {
			b.Fatal(err)
		}
	}
}

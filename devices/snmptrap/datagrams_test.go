package snmptrap

import (
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"banyan/model"
)

// receiverWith is a receiver that knows the modules in a folder.
func receiverWith(t testing.TB, dir string, given ...any) *receiver {
	t.Helper()
	r := open(t, dir, settings(given...)).receiver
	f := folder{dir: dir, name: "mibs"}
	l := f.reload(t.Context())
	if len(l.problems) > 0 {
		t.Errorf("problems: %s", l.problems)
	}
	r.names = newNames(l.objects)
	return r
}

// sample is a datagram of testdata with what is expected of it.
type sample struct {
	datagram []byte
	event    string // trap OID, sysUpTime, severity, source
	message  string
}

func samples(t testing.TB) []sample {
	t.Helper()
	raw, err := os.ReadFile("testdata/datagrams.txt")
	if err != nil {
		t.Fatal(err)
	}
	var all []sample
	for block := range strings.SplitSeq(string(raw), "\n\n") {
		digits, said, found := strings.Cut(block, "\n= ")
		if !found {
			continue
		}
		event, message, _ := strings.Cut(said, "\n= ")
		all = append(all, sample{unhex(t, digits), event, strings.TrimSpace(message)})
	}
	return all
}

// from is a datagram of a sender, in memory of its own, since a receiver changes it.
func from(sender string, b []byte) *datagram {
	return &datagram{bytes: append([]byte(nil), b...), sender: netip.AddrPortFrom(netip.MustParseAddr(sender), 50000)}
}

// TestDatagrams: what agents of well-known MIBs send, against what was worked out by hand.
func TestDatagrams(t *testing.T) {
	r := receiverWith(t, "testdata", "any_community", true)
	all := samples(t)
	if len(all) < 30 {
		t.Fatalf("there are only %d datagrams", len(all))
	}
	for _, s := range all {
		got := r.handle(from("198.51.100.1", s.datagram))
		e := &got.event
		if got.outcome != outcomeEvent {
			t.Errorf("%s: it became %v, %s", s.message, got.outcome, e.Message)
			continue
		}
		told := fmt.Sprintf("%s %d %s %s", strings.Trim(field(e, "trap_oid"), `"`), duration(e, "uptime")/tick, e.Severity, e.Source)
		if e.Message != s.message || told != s.event {
			t.Errorf("got      %s\n         %s\nexpected %s\n         %s", told, e.Message, s.event, s.message)
		}
		if err := e.Validate(); err != nil {
			t.Error(err)
		}
		if strings.Contains(string(e.Raw), "public") || len(e.Raw) != len(s.datagram) {
			t.Errorf("the raw bytes are %x", e.Raw)
		}
	}
}

func duration(e *model.Event, name string) time.Duration {
	for _, f := range e.Fields {
		if f.Name == name {
			return f.Value.Duration()
		}
	}
	return -1
}

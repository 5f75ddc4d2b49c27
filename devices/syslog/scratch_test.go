package syslog

import (
	"context"
	"net/netip"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/model"
)

// keeper takes events as a function says.
type keeper struct {
	devices.Publisher
	keep func([]model.Event)
}

func (k keeper) Record(_ context.Context, events []model.Event, _ []byte) error {
	k.keep(events)
	return nil
}

func recordingFor(keep func([]model.Event)) *recorder {
	return &recorder{parser: Parser{Zone: time.UTC}, counts: &counts{}, publish: keeper{keep: keep}, report: func(devices.Publisher) {}}
}

// TestFloodMakesNoGarbage checks that the path from the socket to the log produces no garbage.
func TestFloodMakesNoGarbage(t *testing.T) {
	const each = 200
	kept := 0
	r, waiting := recordingFor(func(events []model.Event) { kept += len(events) }), newBacklog(maxDatagram)
	line := []byte(`<14>1 2026-01-10T12:00:00Z gate filter 7 DENY [flow@32473 src="198.51.100.7" dport="22"] denied`)
	made := testing.AllocsPerRun(9, func() {
		for range each {
			waiting.put(line, netip.IPv6Loopback())
		}
		r.add(t.Context(), waiting.take())
		r.flush(t.Context())
	})
	if made > 5 || kept != 10*each {
		t.Errorf("%d messages make %.0f objects; %d were kept in all", each, made, kept)
	}
}

// TestPiecesOutliveTheFirst checks that the header fields of a message's later pieces stay valid
// after the first piece's memory is reused.
func TestPiecesOutliveTheFirst(t *testing.T) {
	var last model.Event
	r := recordingFor(func(events []model.Event) { last = events[0].Clone() })
	memory, long := make([]byte, 0, 100), &split{}
	for _, m := range []message{
		{text: []byte("<14>1 - gate filter - - - begin"), split: long}, {text: []byte("<22>1 - mail sender - - - other")}, {text: []byte("end"), split: long},
	} {
		m.text = append(memory, m.text...)
		r.add(t.Context(), delivery{messages: []message{m}, done: func() {}})
		r.flush(t.Context())
	}
	if last.Source != "gate" || fieldOf(last, fieldAppName) != "filter" || last.Message != "end" {
		t.Errorf("the last piece is %+v", last)
	}
}

// TestScratchIsBounded: each parameter repeats the name of its element, which a sender can make as long as it likes.
func TestScratchIsBounded(t *testing.T) {
	var memory scratch
	line := []byte("<14>1 - - - - - [" + strings.Repeat("e", 200) + strings.Repeat(` a=""`, maxStructured) + "]")
	for range 500 {
		if e, _ := (Parser{Zone: time.UTC}).parse(line, "", time.Now(), &memory); len(e.Fields) != 2 || len(e.Fields[1].Name) != 202 {
			t.Fatalf("its fields are %v", e.Fields)
		}
	}
	if len(memory.fields) > scratchFields || len(memory.names) > scratchNames {
		t.Errorf("it holds %d fields and %d bytes of names", len(memory.fields), len(memory.names))
	}
}

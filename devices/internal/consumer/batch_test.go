package consumer_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/internal/consumer"
	"banyan/devices/internal/consumertest"
	"banyan/model"
)

// log refuses a write of more than limit events.
type log struct {
	devices.EventRecorder
	limit  int
	events []model.Event
}

func (l *log) Record(_ context.Context, events []model.Event, _ []byte) error {
	if len(events) > l.limit {
		return model.Errorf(model.KindInvalid, "too large")
	}
	l.events = append(l.events[:0], events...)
	return nil
}

func open(t *testing.T) *consumer.Device {
	d, err := consumer.Open(devices.Settings{"group": model.String("g"), "start": model.String("now"), "format": model.String("auto")}, consumertest.Formats)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func eventsOf(t *testing.T, r *consumer.Record) []model.Event {
	l := &log{limit: 1}
	b := open(t).NewBatch(l)
	if err := b.Add(r); err != nil {
		b.Quarantine("it", 1, r.Value, err)
	}
	if err := b.Store(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	return l.events
}

func TestFormatsAreDetected(t *testing.T) {
	for value, want := range map[string]string{
		"[INFO] up\r\n":      "message: [INFO] up",
		"{main} up":          "message: {main} up",
		"<html>":             "message: <html>",
		"caf\xe9 open":       "message: caf\uFFFD open",
		"\x1b[31mred\x1b[0m": "message: red",
		"<13>up":             "syslog: <13>up",
		"\uFEFF [ { \"a":     "quarantined: it cannot be decoded: bad JSON",
		"\x1f\x8b\x08":       "quarantined: it cannot be decoded: it is not text",
	} {
		e := eventsOf(t, &consumer.Record{Value: []byte(value)})[0]
		if got := fmt.Sprintf("%s: %s", e.Name, e.Message); got != want {
			t.Errorf("%q: got %s, want %s", value, got, want)
		}
	}
}

func TestBatchShrinksUntilItIsAccepted(t *testing.T) {
	d := open(t)
	for range 5 {
		b := d.NewBatch(&log{limit: 10})
		for !b.Full() {
			if err := b.Add(&consumer.Record{Value: []byte(strings.Repeat("x", 50_000))}); err != nil {
				t.Fatal(err)
			}
		}
		if b.Store(t.Context(), nil) == nil {
			return
		}
	}
	t.Error("the batch stays too large")
}

// FuzzRecord checks that no record makes an event that the log would refuse, which would block.
func FuzzRecord(f *testing.F) {
	f.Add([]byte("<1>\xff"), "\xff", int64(-1))
	f.Add([]byte(strings.Repeat("a\xe9", 200_000)), strings.Repeat("s", 300), int64(1)<<62)
	f.Fuzz(func(t *testing.T, value []byte, source string, at int64) {
		for _, e := range eventsOf(t, &consumer.Record{Value: value, Source: source, Time: time.UnixMilli(at)}) {
			if err := e.Validate(); err != nil || e.Time < 0 {
				t.Error(e.Time, err)
			}
		}
	})
}

package snmptrap

import (
	"context"
	"encoding/hex"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

// running is a device that listens.
type running struct {
	*device
	record *devicetest.Recorder
	end    func()
}

func settings(given ...any) devices.Settings {
	s := devices.Settings{"listen": model.String("127.0.0.1:0")}
	for i := 0; i < len(given); i += 2 {
		switch v := given[i+1].(type) {
		case string:
			s[given[i].(string)] = model.String(v)
		case bool:
			s[given[i].(string)] = model.Bool(v)
		}
	}
	return s
}

func open(t testing.TB, dir string, given devices.Settings) *device {
	t.Helper()
	resolved, err := devices.Resolve(devices.Complete(schema), given)
	if err != nil {
		t.Fatal(err)
	}
	d, err := Driver{Dir: dir}.Open(resolved)
	if err != nil {
		t.Fatal(err)
	}
	return d.(*device)
}

// start runs a device until the test ends, or until it is told to end.
func start(t testing.TB, dir string, given devices.Settings) *running {
	t.Helper()
	return resume(t, open(t, dir, given), devicetest.NewRecorder(devices.Complete(schema)))
}

// resume is start for an existing device.
func resume(t testing.TB, d *device, record *devicetest.Recorder) *running {
	t.Helper()
	before := goleak.IgnoreCurrent()
	r := &running{device: d, record: record}
	if err := r.Poll(t.Context(), r.record); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- r.Stream(ctx, r.record) }()
	over := false
	r.end = func() {
		cancel()
		if over {
			return
		}
		over = true
		if err := <-ended; err != nil {
			t.Error(err)
		}
		if err := r.Close(); err != nil {
			t.Error(err)
		}
		for _, c := range r.record.Complaints() {
			t.Error(c)
		}
		goleak.VerifyNone(t, before)
	}
	t.Cleanup(r.end)
	return r
}

func (r *running) at() string { return r.record.Named("address").Value.Text() }

// events waits until there are so many.
func (r *running) events(t testing.TB, count int) []model.Event {
	t.Helper()
	waittest.Until(t, "event that was sent", func() bool { return len(r.record.Events()) >= count })
	all := r.record.Events()
	if len(all) != count {
		t.Errorf("there are %d events, expected %d", len(all), count)
	}
	return all
}

// field is a field of an event as JSON; empty where there is none.
func field(e *model.Event, name string) string {
	if v := devices.Argument(e.Fields, name); !v.IsNone() {
		return string(v.JSON())
	}
	return ""
}

func hasFields(t testing.TB, e *model.Event, want map[string]string) {
	t.Helper()
	for name, value := range want {
		if got := field(e, name); got != value {
			t.Errorf("%s is %s, expected %s", name, got, value)
		}
	}
}

func unhex(t testing.TB, text string) []byte {
	t.Helper()
	b, err := hex.DecodeString(strings.Join(strings.Fields(text), ""))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

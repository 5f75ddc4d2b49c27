package prometheus

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

// watched tells how much time a poll has left whenever it creates a context.
type watched struct {
	Driver
	left chan time.Duration
}

func (w watched) Open(s devices.Settings) (devices.Device, error) {
	d, err := w.Driver.Open(s)
	if err != nil {
		return nil, err
	}
	return watchedDevice{d.(*device), w.left}, nil
}

type watchedDevice struct {
	*device
	left chan time.Duration
}

func (d watchedDevice) Poll(ctx context.Context, publish devices.Publisher) error {
	return d.device.Poll(ctx, watchedPublisher{publish, func() {
		deadline, _ := ctx.Deadline()
		select {
		case d.left <- time.Until(deadline):
		default:
		}
	}})
}

type watchedPublisher struct {
	devices.Publisher
	creates func()
}

func (p watchedPublisher) Child(segment, label string, schema *model.Schema) (devices.Publisher, error) {
	p.creates()
	return p.Publisher.Child(segment, label, schema)
}

// TestStoringSeriesIsNotTheTargetsTime: a target that has answered is not down because the node is busy.
func TestStoringSeriesIsNotTheTargetsTime(t *testing.T) {
	url, tell := told(t)
	tell("m 1\n")
	driver := watched{Driver{Profiles: registry(t)}, make(chan time.Duration, 1)}
	running := devicetest.Start(t, driver, "url="+url, "metrics=m", "timeout=30s")
	devicetest.Await(t, running.Recorder, "state ok")
	if left := <-driver.left; left <= 30*time.Second {
		t.Errorf("the poll ends in %s if the store is busy", left)
	}
}

// TestABusyStoreDoesNotStopScrapes: each poll stores new metrics for a limited time, and meanwhile
// updates those that it has, and removes none.
func TestABusyStoreDoesNotStopScrapes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v, record := showAll()
		busy := watchedPublisher{record, func() { time.Sleep(minStoreTime / 2) }}
		poll := func(value, wantLeftOut int, wants ...string) {
			t.Helper()
			e, _ := parse(fmt.Appendf(nil, "a %d\nb %[1]d\nc %[1]d\nd %[1]d\ne %[1]d\n", value), "")
			if _, leftOut, err := v.publishScrape(t.Context(), busy, grouped(t, e), model.TimeOf(time.Now())); err != nil || leftOut != wantLeftOut {
				t.Errorf("poll %d: %d are left out, %v", value, leftOut, err)
			}
			if omitted := v.(*device).series.omitted; omitted.Postponed() != (wantLeftOut > 0) {
				t.Errorf("poll %d: %q blames a limit", value, omitted)
			}
			expect(t, record, wants...)
		}
		poll(1, 3, "b/value:value 1 good")
		poll(2, 1, "a/value:value 2 good", "d/value:value 2 good")
		poll(3, 0, "a/value:value 3 good", "e/value:value 3 good")
		v, _ = showAll() // a restart
		e, _ := parse([]byte("a 4\nb 4\nc 4\nd 4\ne 4\n"), "")
		if _, leftOut, _ := v.publishScrape(t.Context(), busy, grouped(t, e), model.TimeOf(time.Now())); leftOut != 3 || len(record.Children()) != 5 {
			t.Errorf("%d are left out, and %v remain", leftOut, record.Children())
		}
	})
}

package devices_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/model"
)

func (d *fakeDevice) Repeatable() bool { return d.repeatable }

func TestOnlyAHarmlessPollIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := run(t, devices.Config{})
		n.driver.device("read").repeatable = true
		n.want(spec(1, "read", time.Minute), spec(2, "script", time.Minute))
		expect := func(device uint64, polls int64, unconfirmed bool) {
			t.Helper()
			if got := n.Unconfirmed(id(device)); n.polls(device) != polls || got != unconfirmed {
				t.Errorf("device %d: %d polls, unconfirmed: %v", device, n.polls(device), got)
			}
			if quality, _ := n.records[device].Failed(); quality.Level != model.Bad || n.state(device) != devices.StateFailed {
				t.Errorf("device %d is %s, with %s values", device, n.state(device), quality)
			}
		}

		pass(29 * time.Second)
		for _, name := range []string{"read", "script"} {
			n.driver.device(name).does(func(context.Context, devices.Publisher) error { return errors.New("broken") })
		}
		pass(2 * time.Second)
		expect(1, 2, true)
		pass(5 * time.Second)
		expect(1, 3, false)
		expect(2, 2, true)
		pass(70 * time.Second)
		expect(1, 4, false)
		expect(2, 3, false)
		if err := n.stop(); err != nil {
			t.Error(err)
		}
	})
}

func TestFailureWaitsOnlyForAPollThatIsDueSoon(t *testing.T) {
	for name, c := range map[string]struct {
		interval, changedTo time.Duration
		repeatable, waits   bool
	}{
		"every five minutes":  {interval: 5 * time.Minute, waits: true},
		"every six minutes":   {interval: 6 * time.Minute},
		"daily":               {interval: 24 * time.Hour},
		"a daily read":        {interval: 24 * time.Hour, repeatable: true, waits: true},
		"changed to be daily": {interval: time.Minute, changedTo: 24 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := run(t, devices.Config{})
				n.driver.device("check").repeatable = c.repeatable
				n.want(spec(1, "check", c.interval))
				pass(c.interval/2 - time.Second) // just before its first scheduled poll
				n.driver.device("check").does(func(context.Context, devices.Publisher) error { return errors.New("broken") })
				pass(2 * time.Second)
				if c.changedTo > 0 {
					n.want(spec(1, "check", c.changedTo))
				}
				if got := n.Unconfirmed(id(1)); got != c.waits || n.state(1) != devices.StateFailed {
					t.Errorf("the device is %s, and waits for a second poll: %t", n.state(1), got)
				}

				pass(4 * time.Minute)
				if !c.repeatable && (n.polls(1) != 2 || n.Unconfirmed(id(1)) != c.waits) {
					t.Errorf("four minutes later, it has had %d polls, and waits: %t", n.polls(1), n.Unconfirmed(id(1)))
				}
				if err := n.stop(); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

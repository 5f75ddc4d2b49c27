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

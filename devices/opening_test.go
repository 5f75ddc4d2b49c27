package devices_test

import (
	"fmt"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
)

// Devices open a few at a time, and a driver that hangs in Open delays the others only briefly.
func TestDevicesTakeTurnsToOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := run(t, devices.Config{})
		var begun atomic.Int32
		release := make(chan struct{})
		n.driver.onOpen = func() {
			begun.Add(1)
			<-release
		}

		turns := max(1, runtime.GOMAXPROCS(0)/2)
		var specs []devices.Spec
		for i := range 3 * turns {
			specs = append(specs, spec(uint64(i+1), fmt.Sprint("d", i), time.Minute))
		}
		n.want(specs...)
		if got := int(begun.Load()); got != turns {
			t.Errorf("%d devices open at once, want %d", got, turns)
		}
		pass(time.Second)
		if got := int(begun.Load()); got != len(specs) {
			t.Errorf("%d of %d devices have had their turn", got, len(specs))
		}

		close(release)
		if err := n.stop(); err != nil {
			t.Error(err)
		}
	})
}

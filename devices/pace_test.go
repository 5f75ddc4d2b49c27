package devices_test

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

// pacedDriver is a fake whose devices are paced, and all at one address.
type pacedDriver struct{ *fake }

type pacedDevice struct{ devices.Device }

var pacedAddress = netip.MustParseAddr("192.0.2.1")

func (pacedDevice) Paces()              {}
func (pacedDevice) Address() netip.Addr { return pacedAddress }

func (p pacedDriver) Open(s devices.Settings) (devices.Device, error) {
	d, err := p.fake.Open(s)
	return pacedDevice{d}, err
}

func runPaced(t *testing.T) *node {
	t.Helper()
	n := &node{t: t, driver: &fake{}, records: map[uint64]*devicetest.Recorder{}, ended: make(chan error, 1)}
	for id := range uint64(3) {
		n.records[id] = devicetest.NewRecorder(devices.Complete(fakeSchema))
	}
	var err error
	n.Manager, err = devices.New(devices.Config{
		Drivers: []devices.Driver{pacedDriver{n.driver}}, Random: func() float64 { return 0.5 },
		Sink: func(id model.ContextID) devices.Sink { return n.records[id.Number] },
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	n.cancel = cancel
	go func() { n.ended <- n.Run(ctx) }()
	t.Cleanup(func() { _ = n.stop() })
	return n
}

// answers is a poll that gets so many answers, half a second apart, and then does what follows.
func answers(count int, then func(context.Context, devices.Publisher) error) func(context.Context, devices.Publisher) error {
	return func(ctx context.Context, p devices.Publisher) error {
		for range count {
			select {
			case <-time.After(500 * time.Millisecond):
				devices.PaceOf(ctx).Answered()
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		return then(ctx, p)
	}
}

func TestTimeoutOfPacedDeviceLimitsSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := runPaced(t)
		d := n.driver.device("a")
		intervals := make(chan time.Duration, 100)
		slow := answers(50, func(ctx context.Context, _ devices.Publisher) error {
			intervals <- devices.PaceOf(ctx).Interval()
			return nil
		})
		began := time.Now()
		expect := func(at time.Duration, state string, polls int64) {
			t.Helper()
			pass(time.Until(began.Add(at)))
			if n.state(1) != state || n.polls(1) != polls {
				t.Fatalf("at %s: %s after %d polls, expected %s after %d", at, n.state(1), n.polls(1), state, polls)
			}
		}
		d.does(slow)
		n.want(spec(1, "a", 10*time.Second)) // polls at 1s, and then at 5s, 15s, ...; the timeout is 1s
		expect(2*time.Second, devices.StateStarting, 0)
		expect(3*time.Second, devices.StateOK, 0)
		expect(61*time.Second, devices.StateOK, 2)
		if got := <-intervals; got != 30*time.Second {
			t.Errorf("polls of 25s have the interval %s", got)
		}
		d.does(obey)
		expect(66*time.Second, devices.StateNoResponse, 3)
		d.does(answers(10, obey)) // it comes back, and breaks off
		expect(77*time.Second, devices.StateOK, 3)
		expect(81*time.Second, devices.StateNoResponse, 4)
		expect(89*time.Second, devices.StateNoResponse, 4) // and does not flap
		d.does(slow)
		expect(121*time.Second, devices.StateOK, 6)
		d.does(answers(1e6, obey))
		expect(126*time.Second+devices.MaxPacedPoll, devices.StateFailed, 7)
	})
}

func TestRoutinePolls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := runPaced(t)
		var mu sync.Mutex
		var routine []bool
		n.driver.device("a").does(func(ctx context.Context, _ devices.Publisher) error {
			mu.Lock()
			defer mu.Unlock()
			if routine = append(routine, devices.PaceOf(ctx).Routine()); len(routine) == 3 {
				return errors.New("broken")
			}
			return nil
		})
		n.want(spec(1, "a", time.Second))
		pass(5 * time.Second)
		if _, err := n.PollNow(t.Context(), id(1)); err != nil {
			t.Fatal(err)
		}
		pass(time.Second)
		mu.Lock()
		defer mu.Unlock()
		if got, want := fmt.Sprint(routine), "[false true true false true false true]"; got != want {
			t.Errorf("routine: %s, expected %s", got, want)
		}
	})
}

func TestStormOfPrompts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := runPaced(t)
		n.want(spec(1, "a", time.Hour), spec(2, "b", time.Hour))
		pass(time.Minute)
		onlyA := func(p model.Path) bool { return p.Base() == "a" }
		n.Prompt(map[netip.Addr]bool{pacedAddress.Next(): true}, onlyA)
		pass(time.Minute)
		began := time.Now()
		for range 2500 {
			n.Prompt(map[netip.Addr]bool{pacedAddress: true}, onlyA)
			pass(10 * time.Millisecond)
		}
		pass(time.Minute)
		var at []time.Duration
		for _, p := range n.driver.device("a").polled()[1:] {
			at = append(at, p.Sub(began))
		}
		if got, want := fmt.Sprint(at), "[0s 1s 2s 3s 4s 10s 20s 30s]"; got != want {
			t.Errorf("polls at %s, expected %s", got, want)
		}
		pass(time.Until(began.Add(28 * time.Minute)))
		if n.polls(1) != 10 || n.polls(2) != 2 {
			t.Errorf("after the scheduled poll there are %d and %d polls, expected 10 and 2", n.polls(1), n.polls(2))
		}
	})
}

func TestWaitingForTheNodeIsNoSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := runPaced(t)
		n.driver.device("a").does(func(ctx context.Context, p devices.Publisher) error {
			resume := devices.PaceOf(ctx).Pause()
			time.Sleep(8 * time.Second)
			resume()
			return obey(ctx, p)
		})
		n.want(spec(1, "a", time.Hour))
		pass(9500 * time.Millisecond)
		if n.state(1) != devices.StateStarting {
			t.Errorf("half a second after the pause it is %s", n.state(1))
		}
		pass(time.Second)
		if n.state(1) != devices.StateNoResponse {
			t.Errorf("a timeout after the pause it is %s", n.state(1))
		}
	})
}

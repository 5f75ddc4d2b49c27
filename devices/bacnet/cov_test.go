package bacnet

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
)

func TestSubscriptionsAreRenewed(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d, "poll_interval=1h")
		for i := range 30 {
			pass(time.Minute)
			d.Set(supply, wire.PresentValue, wire.Real(float32(i)))
			r.shows(fmt.Sprint("analog-input-1:value ", i), "analog-input-1:updates cov", "polls 1")
		}
	})
}

func TestSubscribesAgainAfterARestart(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		addRooms(d, 60)
		r := s.monitor(d)
		d.Restart()
		d.Set(supply, wire.PresentValue, wire.Real(5))
		pass(10 * time.Second)
		r.shows("analog-input-1:value 5")
		s.equal(d.Subscriptions(), 66)
		s.equal(r.events(), "the device has restarted")

		d.ForgetSubscriptions()
		d.Set(supply, wire.PresentValue, wire.Real(6))
		pass(time.Minute)
		r.shows("analog-input-1:value 6")
		pass(covGrace)
		s.equal(d.Subscriptions(), 66)
	})
}

func TestFallsBackToPolling(t *testing.T) {
	for name, c := range map[string]struct {
		simulated.Options
		subscribe  simulated.Hook
		subscribed int
	}{
		"no such service": {Options: simulated.Options{Without: []byte{wire.SubscribeCOV}}},
		"room for two":    {Options: simulated.Options{MaxSubscriptions: 2}, subscribed: 2},
		"ignored":         {subscribe: func(request, execute) *wire.APDU { return nil }},
		"never notifies":  {subscribe: func(r request, _ execute) *wire.APDU { return r.Ack() }},
		"only unconfirmed": {subscribed: 6, subscribe: func(r request, run execute) *wire.APDU {
			if confirmed, _ := r.Args.Field(2).Bool(); confirmed {
				return r.Refuse(wire.ErrOptional)
			}
			return run()
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inSite(t, func(s *site) {
				d := airHandler(c.Options)
				d.SetHook(func(r request, run execute) *wire.APDU {
					if r.Is(wire.SubscribeCOV) && c.subscribe != nil {
						return c.subscribe(r, run)
					}
					return run()
				})
				r := s.monitor(d)
				pass(15 * time.Minute)
				d.Set(setpoint, wire.PresentValue, wire.Real(23))
				pass(10 * time.Second)
				r.shows("analog-value-1:value 23", fmt.Sprint("subscribed ", c.subscribed), fmt.Sprint("polled ", 6-c.subscribed))
			})
		})
	}
}

func TestObjectThatMissesChangesIsPolled(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		d.Set(outside, wire.COVIncrement, wire.Real(1000))
		r := s.monitor(d)
		d.Set(supply, wire.COVIncrement, wire.Real(1000)) // the node goes by the one that it has read
		for i := range 40 {
			d.Set(supply, wire.PresentValue, wire.Real(float32(i)))
			d.Set(outside, wire.PresentValue, wire.Real(float32(i)))
			pass(10 * time.Second)
		}
		r.shows("analog-input-1:value 39", "analog-input-1:updates polled", "analog-input-2:updates cov")
	})
}

func TestSilentDeviceIsNotGood(t *testing.T) {
	for _, interval := range []string{"10s", "1h"} {
		inSite(t, func(s *site) {
			d := airHandler(simulated.Options{})
			r := s.monitor(d, "poll_interval="+interval)
			s.cut()
			d.Set(supply, wire.PresentValue, wire.Real(5))
			pass(map[string]time.Duration{"10s": 22 * time.Second, "1h": 3 * time.Minute}[interval])
			r.shows("analog-input-1:value 21.3 bad/no-response", "binary-output-1:text Off bad/no-response")

			s.heal()
			pass(map[string]time.Duration{"10s": 20 * time.Second, "1h": time.Hour}[interval])
			r.shows("state ok", "analog-input-1:value 5", "analog-input-1:updates cov", "binary-output-1:states ~good", "binary-output-1:priority 0")
		})
	}
}

func TestOlderValueNeverReplacesANewer(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d, "poll_interval=1h")
		var first atomic.Pointer[packet]
		s.filter(func(p packet) bool {
			first.CompareAndSwap(nil, &p)
			return false
		})
		d.Set(supply, wire.PresentValue, wire.Real(1))
		pass(time.Second)
		d.Set(supply, wire.PresentValue, wire.Real(2))
		pass(time.Second)

		old := *first.Load()
		s.send(old)
		r.shows("analog-input-1:value 2")

		pass(70 * time.Second)
		old.from = at("10.0.0.66") // another device with the same instance
		s.send(old)
		r.shows("analog-input-1:value 2")

		// An answer that a notification has overtaken.
		d.SetHook(onMultiple(func(r request, answer *wire.APDU) *wire.APDU {
			if names(r, supply) {
				d.Set(supply, wire.PresentValue, wire.Real(3))
				time.Sleep(time.Second)
			}
			return answer
		}))
		r.call(":poll_now")
		r.shows("analog-input-1:value 3")
	})
}

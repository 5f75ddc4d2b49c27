package bacnet

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/internal/command"
	"banyan/internal/testing/needs"
	"banyan/model"
)

// floor is controllers of 100 commandable objects on one MS/TP line.
type floor struct {
	*site
	controllers []*simulated.Device
	rooms       []*running
	requests    atomic.Int64
}

func (s *site) floor(size, baud int) *floor {
	f, line := &floor{site: s}, simulated.SerialLine(baud)
	routed := map[wire.Station]*simulated.Device{}
	for i := range size {
		d := simulated.NewDevice(uint32(100+i), "Room", simulated.Options{MaxAPDU: 480, NoSegmentation: true})
		for n := range uint32(99) {
			d.Add(wire.AnalogValue.Instance(n), "Point", simulated.Commandable(wire.Real(20)))
		}
		d.Add(fan, "Fan")
		d.SetHook(func(r request, run execute) *wire.APDU {
			if r.Type == wire.ConfirmedRequest {
				f.requests.Add(1)
			}
			return line(r, run)
		})
		f.controllers = append(f.controllers, d)
		routed[wire.Station{Network: 5, MAC: string([]byte{byte(i)})}] = d
	}
	s.serve("10.0.0.5", simulated.Server{Routed: routed})
	return f
}

func (f *floor) monitorUpTo(n int) {
	for i := len(f.rooms); i < n; i++ {
		f.rooms = append(f.rooms, f.start(fmt.Sprint("instance=", 100+i), "network=5", fmt.Sprint("mac=", i)))
		pass(rand.N(time.Second)) // so that their polls have different phases
	}
}

func (f *floor) subscriptions() (n int) {
	for _, d := range f.controllers {
		n += d.Subscriptions()
	}
	return n
}

// timeCommand returns how long it takes to set the setpoint.
func (r *running) timeCommand(value float64) time.Duration {
	began, ctx := time.Now(), command.With(context.Background(), &command.Tracker{})
	r.must(r.manager.WriteChild(ctx, deviceID, []string{setpoint.String()}, "value", model.Float64(value)))
	return time.Since(began)
}

func TestFullTrunkDelaysNoCommandAndHasNoStaleValue(t *testing.T) {
	needs.Time(t)
	inSite(t, func(s *site) {
		f := s.floor(30, 76800)
		f.monitorUpTo(1)
		pass(37 * time.Second)
		alone, slowest := f.rooms[0].timeCommand(21), time.Duration(0)

		f.monitorUpTo(30)
		f.requests.Store(0)
		began := time.Now()
		for i := 0; time.Since(began) < 12*time.Minute; i++ {
			for _, d := range f.controllers {
				for range 10 {
					d.Set(wire.AnalogValue.Instance(2+rand.Uint32N(97)), wire.RelinquishDefault, wire.Real(float32(i)))
				}
			}
			if i == 48 { // all are described again, as they are every hour
				for _, room := range f.rooms {
					room.call(":rediscover")
				}
			}
			pass(9*time.Second + rand.N(2*time.Second))
			slowest = max(slowest, f.rooms[0].timeCommand(float64(i)))
			if i%6 != 0 { // the warning lasts two minutes
				continue
			}
			for _, room := range f.rooms {
				if warning := room.All()["warning"].Value.Text(); strings.Contains(warning, "stale") {
					s.Fatalf("after %s: %s", time.Since(began), warning)
				}
			}
		}

		if slowest > 3*alone {
			t.Errorf("a command took %s, and %s on the idle trunk", slowest, alone)
		}
		if rate := float64(f.requests.Load()-1) / time.Since(began).Seconds(); rate > defaultRate {
			t.Errorf("%.1f requests a second", rate)
		}
		for _, room := range f.rooms {
			room.shows("warning ", "subscribed 10", "polled 90", "binary-output-1:updates cov")
		}

		f.rooms[1].stop()
		f.rooms[1].resume()
		pass(time.Second) // its first poll is under way
		if took := f.rooms[1].timeCommand(21); took > 4*time.Second {
			t.Errorf("a command to a device that is starting took %s", took)
		}

		f.rooms[0].call("analog-value-0:write value=5 for=10s")
		pass(10*time.Second + 3*alone)
		s.equal(f.controllers[0].Get(wire.AnalogValue.Instance(0), wire.PresentValue), 20)
	})
}

func TestCommandOvertakesAFullQueue(t *testing.T) {
	inSite(t, func(s *site) {
		f := s.floor(10, 76800)
		f.monitorUpTo(1)
		pass(17 * time.Second)
		alone := f.rooms[0].timeCommand(21)
		f.monitorUpTo(10)
		for range 5 {
			pass(4 * time.Second)
			if took := f.rooms[0].timeCommand(22); took > 2*alone {
				t.Errorf("a command took %s, and %s on the idle trunk", took, alone)
			}
		}
	})
}

func TestCommandsDoNotStarvePolls(t *testing.T) {
	inSite(t, func(s *site) {
		f := s.floor(3, 76800)
		f.monitorUpTo(3)
		pass(20 * time.Second)
		for began := time.Now(); time.Since(began) < 2*time.Minute; {
			f.rooms[0].timeCommand(21)
		}
		for _, room := range f.rooms {
			room.shows("warning ", "analog-value-98:value 20", "subscribed 100")
		}
	})
}

func TestCommandOvertakesTheRepetitionsOfARead(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d, "cov=false")
		d.SetHook(func(r request, run execute) *wire.APDU {
			if names(r, outside) {
				return nil
			}
			return run()
		})
		pass(10 * time.Second)
		if took := r.timeCommand(21); took > 3*time.Second {
			t.Errorf("it took %s", took)
		}
	})
}

func TestSubscriptionsEndWithTheirDevice(t *testing.T) {
	inSite(t, func(s *site) {
		f := s.floor(1, 76800)
		f.monitorUpTo(1)
		r := f.rooms[0]
		twin := s.start(append(r.pairs, "objects=binary-*")...)
		settles := func(want int) {
			t.Helper()
			pass(30 * time.Second)
			s.equal(f.subscriptions(), want)
		}
		settles(100)

		r.stop()
		r.resume("objects=analog-value-?") // while the earlier ones are being cancelled
		settles(11)
		s.must(r.manager.Reconcile(nil))
		settles(1)
		twin.stop()
		settles(0)
	})
}

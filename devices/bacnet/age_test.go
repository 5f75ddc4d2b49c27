package bacnet

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/internal/testing/needs"
	"banyan/model"
)

// watchAges lets time pass, in which no good value may be older than the limit.
func watchAges(lasts time.Duration, all ...*running) {
	for range lasts / (3 * time.Second) {
		pass(3 * time.Second)
		for _, r := range all {
			for name, u := range r.All() {
				age := time.Since(u.Source.Std())
				if strings.HasSuffix(name, ":value") && u.Quality == model.QualityGood && age > minAge+time.Second {
					r.Fatalf("%s is good after %s", name, age)
				}
			}
		}
	}
}

func TestSilentObjectsFreezeNothing(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		addRooms(d, 38)
		r := s.monitor(d, "cov=false")
		d.SetHook(func(r request, run execute) *wire.APDU {
			for i := range uint32(5) {
				if names(r, wire.AnalogInput.Instance(120+4*i)) {
					return nil
				}
			}
			return run()
		})
		for i := range 8 {
			d.Set(supply, wire.PresentValue, wire.Real(float32(i)))
			watchAges(90*time.Second, r)
			r.shows(fmt.Sprint("analog-input-1:value ", i), "bad_objects 5")
		}
	})
}

func TestOverloadedNetworkShowsNothingOldAsGood(t *testing.T) {
	inSite(t, func(s *site) {
		s.serve("10.0.0.5", simulated.Server{Routed: trunk(10, simulated.Options{Without: []byte{wire.ReadPropertyMultiple}}, nil)})
		var rooms []*running
		for i := range 10 {
			rooms = append(rooms, s.start(fmt.Sprint("instance=", 100+i), "cov=false", "network_rate=5"))
		}
		watchAges(90*time.Second, rooms...)
		rooms[0].shows("analog-input-110:value - uncertain/not-yet-read")
		watchAges(7*time.Minute, rooms...)
		rooms[0].shows("pending_objects 0", "warning ~too slow")
		s.cut()
		watchAges(time.Minute, rooms...)
	})
}

func TestHealthyValuesNeverBecomeStale(t *testing.T) {
	needs.Time(t)
	for _, setting := range []string{"cov=false", "cov=true", "poll_interval=45s", "poll_interval=5m"} {
		inSite(t, func(s *site) {
			d := airHandler(simulated.Options{MaxSubscriptions: 30})
			addRooms(d, 40)
			r := s.monitor(d, setting)
			for i := range 20 {
				pass(time.Minute)
				if i == 10 {
					d.Restart()
				}
				r.shows("warning ")
				r.showsRooms(40)
			}
		})
	}
}

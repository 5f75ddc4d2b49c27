package bacnet

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
)

func TestTrendLogsFillGaps(t *testing.T) {
	for name, outage := range map[string]func(*running) (end func()){
		"device unreachable": func(r *running) func() { r.cut(); return r.heal },
		"node stopped":       func(r *running) func() { r.stop(); return func() { r.resume() } },
		"node stopped again before it has copied": func(r *running) func() {
			r.stop()
			return func() {
				r.filter(func(p packet) bool { return p.is(wire.ConfirmedRequest, wire.ReadRange) })
				r.resume()
				pass(time.Second)
				r.stop()
				r.heal()
				r.resume()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inSite(t, func(s *site) {
				d := airHandler(simulated.Options{MaxAPDU: 206, NoSegmentation: true})
				d.SetClock(-5*time.Hour + 7*time.Minute)
				log := d.Add(wire.TrendLog.Instance(1), "Log", simulated.Logs(supply, time.Minute))
				r := s.monitor(d)
				d.Log(log, wire.Real(-1), 0)
				pass(time.Minute)

				end := outage(r)
				var want []string
				for i := range 30 {
					pass(time.Minute)
					d.Log(log, wire.Real(float32(i)), uint64(i/29*wire.FlagFault))
					want = append(want, fmt.Sprintf("%d %s superseded %dm", i, []string{"good", "bad/device-error"}[i/29], 31-i))
				}
				pass(time.Minute)
				end()
				pass(time.Minute)

				s.equal(r.At("analog-input-1").History("value", time.Now()), strings.Join(want, ", "))
				r.shows("backfilled 30", "analog-input-1:value 21.3", "warning ")
			})
		})
	}
}

func TestChangedClockFillsNothing(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		log := d.Add(wire.TrendLog.Instance(1), "Log", simulated.Logs(supply, time.Minute))
		r := s.monitor(d)
		s.cut()
		d.SetClock(time.Hour)
		d.Log(log, wire.Real(1), 0)
		pass(2 * time.Hour)
		s.heal()
		pass(time.Minute)
		r.shows("backfilled 0")
		s.has(r.events(), "clock was changed by 1h0m0s")
	})
}

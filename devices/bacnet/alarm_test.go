package bacnet

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/devices"
	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/internal/testing/needs"
)

func (r *running) acknowledge(a devices.Alarm) error {
	return r.manager.Acknowledge(r.Context(), deviceID, a.Key, a.Occurrence, "operator@hq")
}

func TestAlarmIsNotifiedAndAcknowledged(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d, "alarms=register")
		d.Transition(supply, simulated.AboveLimit, "Too warm")
		for range 2 {
			s.equal(r.alarms(), "analog-input-1 error active=true awaiting=1 Supply air: Too warm (high-limit)")
			pass(time.Minute)
		}

		// An acknowledgement is for the occurrence that the user saw.
		first := r.Alarms()[0]
		d.Transition(supply, simulated.BelowLimit, "Too cold")
		pass(time.Second)
		s.must(r.acknowledge(first))
		s.equal(d.AcknowledgedBy(supply), "")
		s.must(r.acknowledge(r.Alarms()[0]))
		s.equal(d.AcknowledgedBy(supply), "operator@hq")
		s.has(r.alarms(), "active=true awaiting=0")

		d.Transition(supply, simulated.Normal, "")
		s.equal(r.alarms(), "")
		s.has(r.events("analog-input-1"), "Supply air: Too warm (high-limit)|Supply air: Too cold (low-limit)|")
	})
}

func TestAlarmOfADeviceThatNeverClearsItsAcknowledgedBits(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d, "alarms=register")
		d.Transition(supply, simulated.AboveLimit, "")
		d.Set(supply, wire.AckedTransitions, wire.Bits(3, 7))
		pass(100 * time.Millisecond)
		s.equal(r.Alarms()[0].Awaiting, devices.AwaitingAlarm)
		s.equal(r.Alarms()[0].Announced, true)

		pass(time.Minute)
		s.equal(r.Alarms()[0].Awaiting, devices.AwaitingNone)
		s.equal(r.Alarms()[0].Announced, false)
	})
}

func TestAlarmsAreReadAfterARestart(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{MaxAPDU: 206, NoSegmentation: true})
		d.Set(class, simulated.AckRequired, wire.Bits(3, 7))
		addRooms(d, 20)
		frost := d.Add(wire.EventEnrollment.Instance(1), "Frost")
		r := s.monitor(d)
		r.stop()

		d.Transition(supply, simulated.BelowLimit, "")
		pass(time.Second)
		d.Transition(supply, simulated.Normal, "")
		d.Transition(frost, simulated.Offnormal, "")
		for i := range uint32(20) {
			d.Transition(wire.AnalogInput.Instance(101+i), simulated.Fault, "")
		}
		r.resume()
		pass(time.Second)
		s.has(r.alarms(), "analog-input-1 error active=false awaiting=1 Supply air: offnormal|")
		s.has(r.alarms(), "Room 120: fault| error active=true awaiting=1 Frost: offnormal")

		s.must(r.acknowledge(r.Alarms()[0]))
		s.equal(d.Get(supply, wire.AckedTransitions), "111")
		pass(10 * time.Second)
		s.equal(len(r.Alarms()), 21)

		// A failure of the service ends no alarm.
		d.SetHook(func(r request, run execute) *wire.APDU {
			if r.Is(wire.GetEventInformation) || r.Is(wire.AcknowledgeAlarm) {
				return r.Refuse(wire.ErrServiceDenied)
			}
			return run()
		})
		pass(time.Minute)
		s.equal(len(r.Alarms()), 21)
		r.shows("warning reading alarms: service-request-denied")
		s.has(r.acknowledge(r.Alarms()[0]), "service-request-denied")
	})
}

func TestAlarmsWithoutEventInformation(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{Without: []byte{wire.GetEventInformation}})
		r := s.monitor(d)
		d.Transition(supply, simulated.AboveLimit, "")
		s.equal(r.alarms(), "analog-input-1 warning active=true awaiting=1 Supply air: high-limit")
		s.must(r.acknowledge(r.Alarms()[0]))
		s.equal(d.AcknowledgedBy(supply), "operator@hq")
		pass(time.Second)
		d.Transition(supply, simulated.Normal, "")
		s.equal(r.alarms(), "")
	})
}

func TestNotificationIsConfirmedOnceStored(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d, "alarms=register")
		var confirmations atomic.Int32
		s.filter(func(p packet) bool { return p.is(wire.SimpleAck, wire.ConfirmedEvent) && confirmations.Add(1) == 1 })

		r.At("analog-input-1").Refuse(errors.New("the disk is full"))
		d.Transition(supply, simulated.AboveLimit, "")
		pass(time.Second)
		s.equal(confirmations.Load(), 0)

		r.At("analog-input-1").Refuse(nil)
		pass(time.Minute)
		s.equal(confirmations.Load(), 2)
		s.equal(r.events("analog-input-1"), "Supply air: high-limit")
	})
}

func TestRecipientListsKeepNoOldAddress(t *testing.T) {
	needs.Time(t)
	testRecipients(t)
	testRecipients(t, wire.AddListElement, wire.RemoveListElement)
}

func testRecipients(t *testing.T, without ...byte) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{Without: without})
		d.SetHook(onWrite(func(r request, _ execute) *wire.APDU {
			d.Set(class, wire.RecipientList, r.Args.Field(3).List...)
			return r.Ack()
		}))
		others := simulated.Recipient(0, at("10.0.0.99"), false)
		d.Set(class, wire.RecipientList, others...)
		r := s.monitor(d)
		s.equal(d.Get(class, wire.RecipientList), others)

		for _, listen := range []string{"listen=:47901", "listen=:47902"} {
			s.cut() // as in a crash
			r.stop()
			s.heal()
			r.resume("alarms=register", listen)
			pass(time.Hour)
			s.equal(len(d.Get(class, wire.RecipientList)), 2*len(others))
		}
		r.stop()
		s.equal(d.Get(class, wire.RecipientList), others)
	})
}

func TestRegistersBehindARouter(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		s.serve("10.0.0.5", simulated.Server{Network: 7, Routed: map[wire.Station]*simulated.Device{{Network: 5, MAC: "\x01"}: d}})
		r := s.start("alarms=register")
		pass(time.Minute)
		d.Transition(supply, simulated.AboveLimit, "Too warm")
		s.has(r.alarms(), "Too warm")
	})
}

func TestDoorEvents(t *testing.T) {
	needs.Time(t)
	for _, pairs := range [][]string{{"cov=false"}, {"cov=true"}, {"alarms=register"}, {"alarms=register", "cov=false"}} {
		inSite(t, func(s *site) {
			d := airHandler(simulated.Options{})
			d.Add(door, "Entrance")
			d.Add(reader, "Reader")
			d.Access(reader, 1, wire.AccessCredential.Instance(9)) // before the node's time
			r := s.monitor(d, pairs...)

			for _, event := range []uint64{1, 1, 129} {
				d.Access(reader, event, wire.AccessCredential.Instance(map[uint64]uint32{1: 7, 129: wire.AnyInstance}[event]))
				pass(time.Second)
				if slices.Equal(pairs, []string{"cov=false"}) {
					pass(9 * time.Second)
				}
			}
			d.Set(door, wire.DoorStatus, wire.Enum(1))
			pass(10 * time.Second)
			d.Set(door, wire.DoorAlarmState, wire.Enum(3))
			pass(2 * time.Hour)

			s.equal(r.events("access-point-1"), "Reader: granted, access-credential-7|Reader: granted, access-credential-7|Reader: denied-unknown-credential")
			s.equal(r.events("access-door-1"), "Entrance: opened|Entrance: forced-open")
			s.equal(r.alarms(), "")
		})
	}
}

func TestEventsOfAnObjectStayAtItsPath(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d, "alarms=register", "objects=binary-*")
		d.Transition(supply, simulated.AboveLimit, "Left out")
		d.Transition(d.Add(wire.BinaryInput.Instance(5), "Not listed yet"), simulated.Offnormal, "New")
		s.has(r.alarms(), "analog-input-1 error active=true")
		s.has(r.events("binary-input-5"), "New")
		s.equal(r.events(), "")
	})
}

func TestEnrollmentNamesWhatItWatches(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		frost, silent := d.Add(wire.EventEnrollment.Instance(1), "Frost"), d.Add(wire.EventEnrollment.Instance(2), "Silent")
		d.Set(frost, wire.ObjectPropertyReference, wire.ID(supply).In(0), wire.Enum(uint64(wire.PresentValue)).In(1))
		r := s.monitor(d, "alarms=register")
		for _, id := range []wire.Object{supply, frost, silent} {
			d.Transition(id, simulated.Offnormal, "")
		}
		pass(time.Minute)

		var alarms, events []string
		for _, a := range r.Alarms() {
			alarms = append(alarms, a.Watched)
		}
		for _, e := range r.At().Events() {
			if last := len(e.Fields) - 1; e.Name == eventNotification.Name {
				events = append(events, e.Source+" "+e.Fields[last].Value.Text())
			}
		}
		s.equal(strings.Join(alarms, "|"), "|analog-input-1|*")
		s.equal(strings.Join(events, "|"), "event-enrollment-1 analog-input-1|event-enrollment-2 *")
	})
}

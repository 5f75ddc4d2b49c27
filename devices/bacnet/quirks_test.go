package bacnet

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/internal/testing/needs"
	"banyan/model"
)

// onMultiple changes the answers to ReadPropertyMultiple.
func onMultiple(change func(r request, answer *wire.APDU) *wire.APDU) simulated.Hook {
	return func(r request, run execute) *wire.APDU {
		if r.Is(wire.ReadPropertyMultiple) {
			return change(r, run())
		}
		return run()
	}
}

// onWholeList answers a request for the whole object list.
func onWholeList(answer func(r request) *wire.APDU) simulated.Hook {
	return func(r request, run execute) *wire.APDU {
		if property, _ := r.Args.At(1).Unsigned(); r.Is(wire.ReadProperty) && len(r.Args) == 2 && property == uint64(wire.ObjectList) {
			return answer(r)
		}
		return run()
	}
}

func TestSmallAndOldDevices(t *testing.T) {
	needs.Time(t)
	var turns atomic.Int32
	for name, c := range map[string]struct {
		simulated.Options
		hook  simulated.Hook
		reads string
	}{
		"no ReadPropertyMultiple":   {Options: simulated.Options{Without: []byte{wire.ReadPropertyMultiple}}, reads: "ReadProperty"},
		"claims it, and ignores it": {hook: onMultiple(func(request, *wire.APDU) *wire.APDU { return nil }), reads: "ReadProperty"},
		"no segmentation":           {Options: simulated.Options{MaxAPDU: 480, NoSegmentation: true}, reads: "~Multiple"},
		"APDUs of 206 bytes":        {Options: simulated.Options{MaxAPDU: 206, NoSegmentation: true}, reads: "~Multiple"},
		"APDUs of 50 bytes":         {Options: simulated.Options{MaxAPDU: 50, NoSegmentation: true}, reads: "~50 bytes"},
		"list only by index":        {hook: onWholeList(func(r request) *wire.APDU { return r.Refuse(wire.ErrNoSegmentation) }), reads: "~Multiple"},
		"ignores the whole list":    {hook: onWholeList(func(request) *wire.APDU { return nil }), reads: "~Multiple"},
		"cuts the list": {reads: "~Multiple", hook: onWholeList(func(r request) *wire.APDU {
			return r.Ack(r.Args[0], r.Args[1], wire.Group(3, wire.ID(supply)))
		})},
		"drops large answers": {reads: "~Multiple", hook: onMultiple(func(_ request, answer *wire.APDU) *wire.APDU {
			if len(answer.Body) > 300 {
				return nil
			}
			return answer
		})},
		"leaves out an object": {reads: "~Multiple", hook: onMultiple(func(r request, answer *wire.APDU) *wire.APDU {
			if results, _ := wire.Decode(answer.Body); len(results) > 8 {
				return r.Ack(results[2:]...)
			}
			return answer
		})},
		"fails all for one unknown property": {reads: "~1476 bytes", hook: onMultiple(func(r request, answer *wire.APDU) *wire.APDU {
			if results, _ := wire.Decode(answer.Body); strings.Contains(results.String(), "[5]{") {
				return r.Refuse(wire.ErrUnknownProperty)
			}
			return answer
		})},
		"often busy": {reads: "~1476 bytes", hook: func(r request, run execute) *wire.APDU {
			if r.Type == wire.ConfirmedRequest && turns.Add(1)%5 == 0 {
				return r.Refuse(wire.ErrDeviceBusy)
			}
			return run()
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inSite(t, func(s *site) {
				d := airHandler(c.Options)
				addRooms(d, 120)
				d.Add(mode, "Mode", simulated.States(append(slices.Repeat([]string{"A rather long name of a state"}, 19), "Last")...), simulated.Value(wire.Unsigned(20)))
				for priority := 7; priority <= 16; priority++ {
					d.Command(valve, priority, wire.Real(float32(priority)))
				}
				d.SetHook(c.hook)
				s.filter(func(p packet) bool {
					if c.MaxAPDU > 0 && len(p.data)-6 > c.MaxAPDU {
						t.Errorf("%s sent %d bytes", p.from, len(p.data))
					}
					return false
				})

				r := s.monitor(d, "cov=false")
				pass(6 * time.Minute)
				d.Set(supply, wire.PresentValue, wire.Real(18.5))
				pass(12 * time.Second)
				r.showsRooms(120)
				r.shows("state ok", "bad_objects 0", "reads "+c.reads, "analog-input-1:value 18.5", "multi-state-value-1:text Last", "analog-output-1:priority 7")
			})
		})
	}
}

func TestSegmentedAnswers(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{MaxAPDU: 206})
		text := strings.Repeat("0123456789", 90)
		d.Set(supply, wire.Description, wire.Text(text))
		var acks atomic.Int32
		s.filter(func(p packet) bool { return p.is(wire.SegmentAck, 0) && acks.Add(1) == 2 })

		r := s.monitor(d)
		r.shows("analog-input-1:description "+text, "malformed_packets 0")
		s.equal(acks.Load() > 5, true)
	})
}

func TestOneRequestAtATime(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		var open atomic.Int32
		d.SetHook(func(r request, run execute) *wire.APDU {
			if r.Type == wire.ConfirmedRequest {
				s.equal(open.Add(1), 1)
				time.Sleep(200 * time.Millisecond)
				open.Add(-1)
			}
			return run()
		})

		second := s.start("poll_interval=1s")
		r := s.monitor(d, "poll_interval=1s")
		for i := range 5 {
			s.must(r.set(valve, model.Float64(float64(i))))
		}
		pass(5 * time.Second)
		second.shows("analog-output-1:value 4")
	})
}

func TestCharacterSets(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		names := [][2]string{
			{"\x05Au\xdfenluft \xb0C", "Außenluft °C"}, {"\x00Au\xdfen\x00\x00", "Au\uFFFDen"}, {"\x04\x6e\x29\x5e\xa6\x001", "温度1"},
			{"\x03\x00\x00\x04\x16", "Ж"}, {"\x01\x03\xa4\x89\xb7\x93\x78", "温度"}, {"\x09unknown", "analog-input-106"},
		}
		addRooms(d, len(names))
		for i, name := range names {
			d.Set(wire.AnalogInput.Instance(uint32(101+i)), wire.ObjectName, wire.Primitive(wire.TagText, []byte(name[0])...))
		}

		r := s.monitor(d)
		r.showsRooms(len(names))
		for i, name := range names {
			s.equal(r.At(fmt.Sprint("analog-input-", 101+i)).Label(), name[1])
		}
		if len(r.TakeUndecodable()) == 0 {
			t.Error("the name in Latin-1 is not reported")
		}

		// The setting changes only the name in character set 0, and no path.
		r.stop()
		r.TakeUndecodable()
		r.resume("encoding=windows-1251")
		pass(11 * time.Second)
		r.showsRooms(len(names))
		names[1][1] = "AuЯen"
		for i, name := range names {
			s.equal(r.At(fmt.Sprint("analog-input-", 101+i)).Label(), name[1])
		}
		s.equal(fmt.Sprint(r.TakeUndecodable()), "[]")
	})
}

func TestBadObjectSpoilsOnlyItself(t *testing.T) {
	needs.Time(t)
	for quality, answer := range map[string]func(request) *wire.APDU{
		"bad/not-supported": func(r request) *wire.APDU { return r.Refuse(wire.ErrUnknownObject) },
		"bad/no-response":   func(request) *wire.APDU { return nil },
		"bad/device-error": func(r request) *wire.APDU {
			return &wire.APDU{Type: wire.ComplexAck, Invoke: r.Invoke, Service: r.Service, Body: []byte{0x3e, 0x44}}
		},
	} {
		inSite(t, func(s *site) {
			d := airHandler(simulated.Options{})
			addRooms(d, 50)
			spoil := func(r request, run execute) *wire.APDU {
				if names(r, outside) {
					return answer(r)
				}
				return run()
			}
			d.SetHook(spoil)
			r := s.monitor(d, "cov=false")

			for round := range 2 { // from the start, and later
				pass(5 * time.Minute)
				d.Set(supply, wire.PresentValue, wire.Real(float32(round)))
				pass(30 * time.Second)
				r.showsRooms(50)
				r.shows("analog-input-2:value ~"+quality, fmt.Sprint("analog-input-1:value ", round), "bad_objects 1", "reads ~1476")

				d.SetHook(nil)
				pass(7 * time.Minute)
				r.shows("analog-input-2:value -4")
				d.SetHook(spoil)
			}
			failure, _ := r.Recorder.Failed()
			s.equal(failure, model.QualityStale)
		})
	}
}

func trunk(n int, options simulated.Options, hook simulated.Hook) map[wire.Station]*simulated.Device {
	routed := map[wire.Station]*simulated.Device{}
	for i := range n {
		d := simulated.NewDevice(uint32(100+i), "Room", options)
		d.Add(supply, "Temperature", simulated.Value(wire.Real(float32(i))))
		addRooms(d, 10)
		d.SetHook(hook)
		routed[wire.Station{Network: 5, MAC: string([]byte{byte(i)})}] = d
	}
	return routed
}

func TestLoadOnARoutedNetwork(t *testing.T) {
	inSite(t, func(s *site) {
		var open, requests, delay atomic.Int32
		routed := trunk(30, simulated.Options{MaxAPDU: 480, NoSegmentation: true}, func(r request, run execute) *wire.APDU {
			if r.Type == wire.ConfirmedRequest {
				requests.Add(1)
				s.equal(open.Add(1) <= 2, true)
				time.Sleep(time.Duration(delay.Load()) * time.Millisecond)
				open.Add(-1)
			}
			return run()
		})
		s.serve("10.0.0.5", simulated.Server{Direct: airHandler(simulated.Options{}), Routed: routed})
		var rooms []*running
		for i := range len(routed) {
			rooms = append(rooms, s.start(fmt.Sprint("instance=", 100+i), "cov=false"))
		}

		pass(10 * time.Second)
		if n := requests.Load(); n < 150 || n > 201 {
			t.Errorf("%d requests in 10 s", n)
		}
		delay.Store(150)
		pass(2 * time.Minute)
		for i, room := range rooms {
			room.shows(fmt.Sprint("analog-input-1:value ", i), fmt.Sprint("bound_to 10.0.0.5:47808, network 5, MAC ", i), "local_address 10.0.0.1:47808")
			failure, _ := room.Recorder.Failed()
			s.equal(failure, model.QualityStale)
		}

		// Dead devices do not starve the one that is left.
		for station, d := range routed {
			if station.MAC != "\x00" {
				d.SetHook(func(request, execute) *wire.APDU { return nil })
			}
		}
		pass(50 * time.Second)
		for _, room := range rooms[1:] {
			room.shows("analog-input-1:value ~bad/no-response")
		}
		routed[wire.Station{Network: 5, MAC: "\x00"}].Set(supply, wire.PresentValue, wire.Real(7))
		pass(12 * time.Second)
		rooms[0].shows("analog-input-1:value 7")
	})
}

func TestLossyNetwork(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{MaxAPDU: 206})
		addRooms(d, 40)
		random := rand.New(rand.NewPCG(1, 2))
		s.filter(func(packet) bool { return random.IntN(4) == 0 })
		r := s.monitor(d)
		for i := range 100 {
			d.Set(supply, wire.PresentValue, wire.Real(float32(i)))
			pass(20 * time.Second)
		}

		s.heal()
		pass(12 * time.Minute)
		r.showsRooms(40)
		r.shows("analog-input-1:value 99", "multi-state-value-1:text Day", "multi-state-value-1:priority 0", "bad_objects 0", "polled 0", "reads ~Multiple")
	})
}

func TestMalformedPacketsAreCounted(t *testing.T) {
	inSite(t, func(s *site) {
		r := s.monitor(airHandler(simulated.Options{}))
		notice := func(service byte, body ...byte) []byte {
			return wire.Frame{Function: wire.LinkUnicast, Payload: wire.APDU{Type: wire.UnconfirmedRequest, Service: service, Body: body}.Encode()}.Encode()
		}
		packets := [][]byte{
			{}, {0x81}, {0x81, 0x0a, 0, 9, 1, 0}, {0x81, 0x0a, 0, 8, 1, 0x20, 0, 5}, {0x81, 0x0a, 0, 7, 1, 0, 0xf0}, notice(wire.IAm, make([]byte, 3000)...),
			notice(wire.UnconfirmedCOV, 0x65, 0xff, 0xff, 0xff, 0xff, 0xff), notice(wire.UnconfirmedCOV, slices.Repeat([]byte{0x0e}, 1000)...),
			notice(wire.UnconfirmedEvent, wire.Encode(wire.ID(wire.Device.Instance(1234)).In(1))...),
		}
		for _, data := range packets {
			s.send(packet{at("10.0.0.5"), at("10.0.0.1"), data})
		}
		pass(10 * time.Second)
		r.shows(fmt.Sprint("malformed_packets ", len(packets)), "state ok", "analog-input-1:value 21.3")
	})
}

// FuzzDevice damages one in several of a device's packets. Nothing may panic, hang, or publish what its schema forbids.
func FuzzDevice(f *testing.F) {
	for seed := range uint64(8) {
		f.Add(seed, byte(seed))
	}
	f.Fuzz(func(t *testing.T, seed uint64, rarity byte) {
		inSite(t, func(s *site) {
			d := airHandler(simulated.Options{MaxAPDU: 480})
			for of := range objectTypes {
				d.Add(of.Instance(9), "One")
			}
			log := d.Add(wire.TrendLog.Instance(1), "Log", simulated.Logs(supply, time.Second))
			random := rand.New(rand.NewPCG(seed, 0))
			s.filter(func(p packet) bool {
				if p.from.Addr() != nodeIP && random.IntN(2+int(rarity%16)) == 0 {
					p.data[random.IntN(len(p.data))] ^= 1 << random.IntN(8)
				}
				return false
			})

			r := s.monitor(d, "alarms=register")
			for i := range uint64(20) {
				d.Transition(supply, i%5, "Text")
				d.Access(wire.AccessPoint.Instance(9), i, wire.AccessCredential.Instance(1))
				d.Log(log, wire.Real(1), 0)
				failure := fmt.Sprint(r.set(valve, model.Float64(float64(i))), r.Named("last_error").Value)
				quality, _ := r.Recorder.Failed()
				if strings.Contains(failure, "unexpectedly") {
					t.Fatal(failure, quality)
				}
				pass(5 * time.Second)
			}
			for _, complaint := range r.Complaints() {
				s.has(complaint, "by turns") // damaged names
			}
		})
	})
}

package bacnet

import (
	"math"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/internal/testing/needs"
	"banyan/model"
)

func TestDriver(t *testing.T) {
	conn, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	go simulated.Server{Direct: airHandler(simulated.Options{})}.Serve(conn)
	devicetest.Run(t, &Driver{}, devices.Settings{"address": model.String(conn.LocalAddr().String())})
}

func TestHeavyBrokenPeer(t *testing.T) {
	needs.Time(t)
	conn, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	go simulated.Server{Direct: airHandler(simulated.Options{})}.Serve(conn)

	address := conn.LocalAddr().String()
	devicetest.RunWithBrokenPeer(t, &Driver{}, devicetest.Peer{Network: "udp", Address: address}, devices.Settings{"address": model.String(address)})
}

func TestSettings(t *testing.T) {
	for pairs, want := range map[string]string{
		"instance=0 address=:47809 listen=:47810 objects=analog-*,*-1?,*,binary-output-3": "",
		"address=r network=5 mac=0a:00:00:07:ba:c0":                                       "",
		"instance=4194303":            "outside of 0 to 4194302",
		"address=::1":                 "IPv4",
		"address=:0":                  "not a port",
		"bbmd=:47808":                 "host is missing",
		"listen=here":                 "not an IPv4 address",
		"write_priority=2":            "outside of 3 to 16",
		"write_priority=6":            "minimum on and off",
		"alarms=on":                   "not read, register or off",
		"mac=3":                       "behind a router",
		"network=5 mac=3":             "address of its router",
		"address=r network=5":         "neither a number",
		"address=r network=5 mac=255": "neither a number",
		"objects=analoginput-*":       "matches no supported object",
		"objects=analog-input":        "matches no supported object",
		"objects=analog-[":            "matches no supported object",
	} {
		settings, err := devices.Resolve(devices.Complete(schema), settingsOf(t, strings.Fields("instance=1 "+pairs)...))
		if err == nil {
			_, err = optionsOf(settings)
		}
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", pairs, err, want)
		}
	}
}

func TestObjects(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		d.Set(supply, wire.Description, wire.Text("Behind the coil"))
		for i, scale := range []wire.Element{wire.Real(0.1).In(0), wire.Signed(-2).In(1), wire.Real(0).In(0)} {
			d.Add(wire.Accumulator.Instance(uint32(i)), "Meter", simulated.Value(wire.Unsigned(4_000_000_003)), simulated.Properties{wire.Scale: {scale}})
		}
		week := slices.Repeat(wire.List{wire.Group(0)}, 7)
		week[6] = wire.Group(0, wire.Primitive(wire.TagTime, 7, 30, 0, 0), wire.Enum(1), wire.Primitive(wire.TagTime, 18, 0, 0, 0), wire.Null())
		d.Add(wire.Schedule.Instance(1), "Hours", simulated.Value(wire.Enum(1)), simulated.Properties{wire.WeeklySchedule: week})
		d.Add(wire.IntegerValue.Instance(1), "Offset", simulated.Value(wire.Signed(-129)))
		d.Add(wire.CharacterstringValue.Instance(1), "Note", simulated.Value(wire.Text("<b>")))
		d.Add(door, "Entrance")
		d.Add(wire.LightingOutput.Instance(1), "Hall", simulated.Commandable(wire.Real(40)))
		d.Add(wire.Type(130).Instance(1), "Vendor's own")

		r := s.monitor(d)
		r.shows("state ok", "name AHU 1", "left_out 1", "bad_objects 1", "warning ", "malformed_packets 0",
			"analog-input-1:value 21.3", "analog-input-1:description Behind the coil", "analog-input-1:status ok", "analog-input-1:updates cov",
			"binary-output-1:value false", "binary-output-1:states false Off true On", "multi-state-value-1:value 3", "multi-state-value-1:text Day",
			"accumulator-0:value 400000000.3", "accumulator-1:value 40000000.03", "accumulator-2:value - bad/device-error", "accumulator-1:updates polled",
			"schedule-1:value 1", "schedule-1:week Sunday 07:30:00 1 Sunday 18:00:00 default", "integer-value-1:value -129",
			"characterstring-value-1:value <b>", "access-door-1:text lock", "access-door-1:door closed")
		s.equal(r.At("analog-input-1").Label(), "Supply air")
		s.equal(r.At("analog-input-1").Schema().Variables[0].Unit, "°C")
		s.has(r.call("lighting-output-1:write value=80"), "80|8|")
		s.has(r.call(":problems"), "is not usable type-130-1")
		s.equal(r.call(":read object=type-130-1 property=77"), "Vendor's own")
		s.has(r.call(":read object=analog-input-1 property=high-limit"), "unknown-property")
	})
}

func TestFaultsAreNeverGood(t *testing.T) {
	for _, without := range [][]byte{nil, {wire.SubscribeCOV}, {wire.SubscribeCOV, wire.ReadPropertyMultiple}} {
		inSite(t, func(s *site) {
			d := airHandler(simulated.Options{Without: without})
			addRooms(d, 30)
			r := s.monitor(d)
			for _, c := range []struct {
				id              wire.Object
				property        wire.Property
				value           wire.Element
				quality, status string
			}{
				{supply, wire.Reliability, wire.Enum(4), "bad/device-error", "fault (open-loop)"},
				{supply, wire.Reliability, wire.Enum(2), "bad/out-of-range", "fault (over-range)"},
				{supply, wire.OutOfService, wire.Bool(true), "bad/disabled", "out-of-service"},
				{supply, wire.StatusFlags, wire.Bits(4, wire.FlagOverridden), "uncertain/disabled", "overridden"},
				{supply, wire.StatusFlags, wire.Unsigned(2), "bad/device-error", "status-flags: it has the wrong type"},
				{supply, wire.PresentValue, wire.Real(float32(math.NaN())), "bad/device-error", "~not valid"},
				{supply, wire.PresentValue, wire.Text("21"), "bad/device-error", "~not valid"},
				{fan, wire.PresentValue, wire.Enum(2), "bad/device-error", "~not valid"},
				{mode, wire.PresentValue, wire.Unsigned(0), "bad/out-of-range", "it has no state 0"},
				{mode, wire.PresentValue, wire.Null(), "bad/not-supported", "the value is null"},
			} {
				name, before := c.id.String(), d.Get(c.id, c.property)
				d.Set(c.id, c.property, c.value)
				pass(10 * time.Second)
				r.shows(name + ":value ~" + c.quality[:4])
				pass(10 * time.Second)
				r.shows(name+":value ~"+c.quality, name+":status "+c.status, "bad_objects 1")

				d.Set(c.id, c.property, before...)
				pass(10 * time.Second)
				r.shows(name+":value ~good", name+":status ok")
			}

			// A fault that the flags do not show, and a device without its program.
			d.Set(supply, wire.Reliability, wire.Enum(1))
			d.Set(supply, wire.StatusFlags, wire.Bits(4, 0))
			pass(time.Minute)
			r.shows("analog-input-1:value 21.3 bad/device-error")
			d.Set(d.ID(), wire.SystemStatus, wire.Enum(3))
			pass(10 * time.Second)
			r.shows("analog-input-2:value -4 uncertain/device-error", "warning ~download-in-progress")
		})
	}
}

func TestReprogrammedDevice(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d)
		d.Add(supply, "Supply in Fahrenheit", simulated.Value(wire.Real(70)), simulated.Unit(64))
		d.Remove(outside)
		addRooms(d, 1)
		pass(10 * time.Second)
		r.shows("analog-input-1:value 70", "analog-input-2:value - bad/not-supported", "analog-input-101:value 101")
		s.equal(r.At("analog-input-1").Label(), "Supply in Fahrenheit")
		s.equal(r.At("analog-input-1").Schema().Variables[0].Unit, "°F")

		r.stop()
		r.resume("objects=analog-input-*")
		pass(9 * time.Minute)
		s.equal(r.Children(), "[analog-input-1 analog-input-101 analog-input-2]")
		s.equal(r.At("analog-input-2").Label(), "Outside air")
		pass(3 * time.Minute)
		s.equal(r.Children(), "[analog-input-1 analog-input-101]")
	})
}

func TestUnitChangesWithoutARevision(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d, "cov=false")
		d.Set(supply, wire.Units, wire.Enum(64))
		d.Set(supply, wire.PresentValue, wire.Real(72))
		d.SetHook(func(_ request, run execute) *wire.APDU {
			time.Sleep(time.Second)
			return run()
		})
		pass(11500 * time.Millisecond)
		r.shows("analog-input-1:value 72 bad/not-configured")
		pass(5 * time.Second)
		r.shows("analog-input-1:value 72")
		s.equal(r.At("analog-input-1").Schema().Variables[0].Unit, "°F")
	})
}

// slowDisk drops the values of children, as a node does while it cannot store their contexts.
type slowDisk struct {
	*devicetest.Recorder
	stored *atomic.Bool
}

func (s slowDisk) Child(segment, label string, schema *model.Schema) (devices.Publisher, error) {
	_, err := s.Recorder.Child(segment, label, schema)
	return slowDisk{s.At(segment), s.stored}, err
}

func (s slowDisk) Publish(batch []devices.Update) {
	if s.stored.Load() {
		s.Recorder.Publish(batch)
	}
}

func TestContextsThatAreStoredLateGetAllValues(t *testing.T) {
	inSite(t, func(s *site) {
		r := s.start()
		r.stop()
		s.serve("10.0.0.5", simulated.Server{Direct: airHandler(simulated.Options{})})
		var stored atomic.Bool
		r.sink = slowDisk{r.Recorder, &stored}
		r.resume()
		pass(15 * time.Second)
		stored.Store(true)
		pass(10 * time.Second)
		r.shows("analog-input-1:value 21.3", "analog-input-1:status ok", "binary-output-1:priority 0", "binary-output-1:states false Off true On")
	})
}

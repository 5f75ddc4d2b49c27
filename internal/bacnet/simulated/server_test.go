package simulated

import (
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/bacnet/wire"
)

var (
	workstation = netip.MustParseAddrPort("127.0.0.2:47808")
	valve       = wire.AnalogOutput.Instance(1)
	room        = wire.Station{Network: 5, MAC: "\x07"}
)

// client is both a server's connection and its only peer.
type client struct {
	net.PacketConn
	t       *testing.T
	in, out chan []byte
}

func (c *client) ReadFrom(buffer []byte) (int, net.Addr, error) {
	data, open := <-c.in
	if !open {
		return 0, nil, net.ErrClosed
	}
	return copy(buffer, data), net.UDPAddrFromAddrPort(workstation), nil
}

func (c *client) WriteTo(data []byte, _ net.Addr) (int, error) {
	c.out <- data
	return len(data), nil
}

func serve(t *testing.T, options Options, test func(*client, *Device)) {
	synctest.Test(t, func(t *testing.T) {
		d := NewDevice(12, "AHU", options)
		d.Add(valve, "Valve", Properties{wire.COVIncrement: {wire.Real(1)}})
		c := &client{t: t, in: make(chan []byte), out: make(chan []byte, 100)}
		defer close(c.in)

		go Server{Direct: d, Routed: map[wire.Station]*Device{room: NewDevice(13, "Room", options)}}.Serve(c)
		test(c, d)
	})
}

func (c *client) send(to wire.Station, apdu wire.APDU) {
	c.in <- wire.Frame{Function: wire.LinkUnicast, To: to, Payload: apdu.Encode()}.Encode()
}

func (c *client) ask(service byte, args ...wire.Element) *client {
	c.send(wire.Station{}, wire.APDU{Service: service, MaxAnswer: 128, AcceptsSegments: true, Body: wire.Encode(args...)})
	return c
}

func (c *client) received() (all []wire.APDU) {
	for synctest.Wait(); len(c.out) > 0; {
		frame, _ := wire.DecodeFrame(<-c.out)
		apdu, err := wire.DecodeAPDU(frame.Payload)
		if err != nil {
			c.t.Fatal(err)
		}
		all = append(all, apdu)
	}
	return all
}

// expect checks that one APDU has come for each text, and contains it.
func (c *client) expect(want ...string) {
	c.t.Helper()
	var got []string
	for _, apdu := range c.received() {
		body, _ := wire.Decode(apdu.Body)
		switch apdu.Type {
		case wire.SimpleAck:
			got = append(got, "ok")
		case wire.Error:
			got = append(got, body.Refusal().Error())
		case wire.Reject, wire.Abort:
			got = append(got, wire.Refusal{Type: apdu.Type, Code: uint64(apdu.Service)}.Error())
		default:
			got = append(got, body.String())
		}
	}
	if !slices.EqualFunc(got, want, strings.Contains) {
		c.t.Fatalf("got %q, want %q", got, want)
	}
}

func property(id wire.Object, p wire.Property, more ...wire.Element) wire.List {
	return append(wire.List{wire.ID(id).In(0), wire.Enum(uint64(p)).In(1)}, more...)
}

func TestRouter(t *testing.T) {
	serve(t, Options{}, func(c *client, _ *Device) {
		whoIs := wire.APDU{Type: wire.UnconfirmedRequest, Service: wire.WhoIs}
		c.send(wire.Station{}, whoIs)
		c.expect("device-12, 1476")

		whoIs.Body = wire.Encode(wire.Unsigned(13).In(0), wire.Unsigned(13).In(1))
		c.send(wire.Station{Network: wire.AllNetworks}, whoIs)
		c.expect("device-13")

		c.send(wire.Station{Network: 6}, whoIs)
		if got := string(<-c.out); got != "\x81\x0a\x00\x0a\x01\x80\x03\x01\x00\x06" {
			c.t.Errorf("an unknown network is answered with % x", got)
		}
	})
}

func TestSegmentsFollowTheWindow(t *testing.T) {
	serve(t, Options{}, func(c *client, d *Device) {
		d.Set(valve, wire.Description, wire.Text(strings.Repeat("x", 550)))
		c.ask(wire.ReadProperty, property(valve, wire.Description)...)
		time.Sleep(segmentTimeout)

		for _, step := range []struct {
			want []byte
			ack  byte
		}{{[]byte{0, 0}, 0}, {[]byte{1, 2}, 1}, {[]byte{2, 3}, 3}, {[]byte{4}, 4}} {
			got := c.received()
			if !slices.EqualFunc(got, step.want, func(a wire.APDU, n byte) bool { return a.Sequence == n && a.More == (n < 4) }) {
				c.t.Fatalf("got %v, want the segments %v", got, step.want)
			}
			c.send(wire.Station{}, wire.APDU{Type: wire.SegmentAck, Sequence: step.ack, Window: 2})
		}
		time.Sleep(time.Minute)
		c.expect()
	})
}

func TestSmallDevice(t *testing.T) {
	serve(t, Options{MaxAPDU: 50, NoSegmentation: true, Without: []byte{wire.ReadPropertyMultiple}}, func(c *client, d *Device) {
		for n := range uint32(9) {
			d.Add(wire.BinaryInput.Instance(n), "Contact")
		}

		self := wire.Device.Instance(wire.AnyInstance)
		c.ask(wire.ReadPropertyMultiple).expect("unrecognized-service")
		c.ask(wire.ReadProperty, property(self, wire.ObjectList)...).expect("segmentation-not-supported")
		for index, want := range map[uint64]string{0: "{11}", 2: "{analog-output-1}", 12: "invalid-array-index"} {
			c.ask(wire.ReadProperty, property(self, wire.ObjectList, wire.Unsigned(index).In(2))...).expect(want)
		}
	})
}

func TestSubscriberSeesTheHighestPriority(t *testing.T) {
	serve(t, Options{}, func(c *client, d *Device) {
		c.ask(wire.SubscribeCOV, wire.Unsigned(1).In(0), wire.ID(valve).In(1), wire.Bool(false).In(2), wire.Unsigned(60).In(3))
		c.expect("ok", "[2]{0}")
		d.Command(valve, 5, wire.Real(0.5))
		c.expect()

		c.ask(wire.WriteProperty, property(valve, wire.PresentValue, wire.Group(3, wire.Enum(1)))...).expect("invalid-data-type")
		c.ask(wire.WriteProperty, property(valve, wire.PresentValue, wire.Group(3, wire.Real(40)))...).expect("ok")
		d.Command(valve, 5, wire.Null())
		d.Set(valve, wire.Reliability, wire.Enum(1))
		c.expect("[2]{40}", "[2]{0100}")

		time.Sleep(time.Minute)
		d.Command(valve, 5, wire.Real(90))
		c.expect()
	})
}

func TestAlarmIsListedUntilAcknowledged(t *testing.T) {
	serve(t, Options{}, func(c *client, d *Device) {
		class := d.Add(wire.NotificationClass.Instance(1), "Alarms")
		entry := property(class, wire.RecipientList, wire.Group(3, Recipient(0, workstation, true)...))
		c.ask(wire.AddListElement, entry...).expect("ok")
		d.Transition(valve, AboveLimit, "stuck")
		time.Sleep(apduTimeout)
		c.expect("[10]00, [11]03", "[10]00, [11]03")

		c.send(wire.Station{}, wire.APDU{Type: wire.SimpleAck, Invoke: 1, Service: wire.ConfirmedEvent})
		c.ask(wire.RemoveListElement, entry...).expect("ok")
		time.Sleep(time.Minute)
		d.Transition(valve, Normal, "")
		d.Transition(d.Add(wire.BinaryInput.Instance(1), "Filter"), Offnormal, "")
		c.ask(wire.GetEventInformation).expect("}}, [1]01")
		c.ask(wire.GetEventInformation, wire.ID(valve).In(0)).expect("[0]{[0]00c00001")

		stamps := d.Get(valve, wire.EventTimeStamps)
		for kind, want := range map[int]string{toNormal: "invalid-time-stamp", toOffnormal: "ok"} {
			c.ask(wire.AcknowledgeAlarm, wire.Unsigned(1).In(0), wire.ID(valve).In(1), wire.Enum(AboveLimit).In(2),
				wire.Group(3, stamps[kind]), wire.Text("admin").In(4), wire.Group(5, never)).expect(want)
		}
		c.ask(wire.GetEventInformation).expect("[0]{[0]00c00001")
	})
}

func TestRangeByTime(t *testing.T) {
	serve(t, Options{}, func(c *client, d *Device) {
		log := d.Add(wire.TrendLog.Instance(1), "Log", Logs(valve, time.Minute))
		d.SetClock(time.Hour)
		third := wire.DateTime(time.Now().UTC().Add(62 * time.Minute))
		for n := range 10 {
			d.Log(log, wire.Real(float32(n)), 0)
			time.Sleep(time.Minute)
		}

		for count, want := range map[int64]string{
			9:  "[3]0520, [4]04, [5]{[0]{2000-01-01, 01:03:00}",
			-9: "[3]0580, [4]02, [5]{[0]{2000-01-01, 01:00:00}",
		} {
			c.ask(wire.ReadRange, property(log, wire.LogBuffer, wire.Group(7, third[0], third[1], wire.Signed(count)))...).expect(want)
		}
	})
}

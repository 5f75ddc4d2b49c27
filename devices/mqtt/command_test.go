package mqtt

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/command"
	"banyan/internal/command/commandtest"
	"banyan/model"

	"google.golang.org/protobuf/encoding/protowire"
)

const valveProfile = `kind: mqtt
title: Valve
options: {availability: [valve/alive, gateway/alive]}
points:
  v: {topic: valve, path: $.v, writable: true, set: valve/set}
  pulse: {topic: valve/pulse, writable: true, set: valve/pulse/set, pulse: true}
  echo: {topic: valve/echo, writable: true, set: valve/echo}
  later: {topic: valve/later, writable: true, set: valve/later/set, retain: true}
`

// edgeMessage is a Sparkplug message with the metric v, a 32-bit float that is declared from 5 to 30.
func edgeMessage(topic string, seq int, v float32, more ...[]byte) string {
	value := protowire.AppendFixed32(protowire.AppendTag(nil, 12, protowire.Fixed32Type), math.Float32bits(v))
	bounds := sub(9, str(1, "engLow"), str(1, "engHigh"), sub(2, num(1, 3), num(3, 5)), sub(2, num(1, 3), num(3, 30)))
	return "spBv1.0/g/" + topic + " " + string(slices.Concat(named("v", typeFloat, append(more, value, bounds)...), num(3, uint64(seq))))
}

// wire is the connection of the mqtt driver.
type wire struct {
	session
	to *site
}

func (w wire) publish(_ context.Context, m outgoing) error {
	return w.to.cfg.Send(m.topic, m.payload, m.qos, m.retain)
}

// client opens the mqtt driver, and returns what gives it a message.
func (s *site) client(given devices.Settings) (*device, func(text string, retained bool)) {
	settings := devices.Settings{}
	for _, declared := range schema.Settings {
		if settings[declared.Name] = given[declared.Name]; given[declared.Name].IsNone() {
			settings[declared.Name] = declared.Default
		}
	}
	settings["url"] = model.String("mqtt://127.0.0.1") // it is never dialled
	opened, err := Driver{Profiles: devicetest.Profile(s.t, Check, valveProfile)}.Open(settings)
	s.must(err)

	d, _ := opened.(*device)
	s.record = devicetest.NewRecorder(d.shape)
	d.broker.set(wire{to: s})
	d.broker.connLock <- struct{}{}
	d.view.begin(s.record)
	return d, func(text string, retained bool) {
		topic, payload, _ := strings.Cut(text, " ")
		d.handle(s.record, message{topic: topic, payload: []byte(payload), retained: retained, at: model.TimeOf(time.Now())})
	}
}

// route is one way by which a command reaches equipment.
type route struct {
	client   devices.Settings // nil for the node's own broker
	profiles string
	at, will string
}

func (r route) report(seq, v int) string {
	if strings.HasSuffix(r.at, nodeSegment) {
		return edgeMessage([]string{"NBIRTH/e", "NDATA/e"}[seq], seq, float32(v))
	}
	return fmt.Sprintf(`valve {"v":%d}`, v)
}

func (r route) open(s *site, b commandtest.Behaviour) commandtest.Rig {
	s.use(NewMapping(r.profiles, devicetest.Profile(s.t, Check, valveProfile)))
	at, wanted := strings.Fields(r.at), model.Float64(commandtest.Wanted)
	p := s.connect("valve", r.will)
	say, die := func(text string, _ bool) { p.says(text) }, p.dies
	write := func(ctx context.Context) error { return s.Command(ctx, at, "v", wanted) }
	if r.client != nil {
		var d *device
		d, say = s.client(r.client)
		die = func() { say(r.will, false) }
		write = func(ctx context.Context) error { return d.sendCommand(ctx, at, "v", variablesOwn, wanted) }
	}

	say(r.report(0, commandtest.Initial), false)
	if b == commandtest.Dead {
		die()
	}
	shown := map[commandtest.Behaviour]int{commandtest.Follows: commandtest.Wanted, commandtest.Ignores: commandtest.Initial, commandtest.Clamps: commandtest.Limit}
	received := 0
	s.cfg.Send = func(string, []byte, byte, bool) error {
		received++
		switch b {
		case commandtest.Dead:
			s.t.Error("a command was sent to a dead device")
		case commandtest.Dies:
		case commandtest.Late:
			time.AfterFunc(commandtest.Delay, func() { say(r.report(1, commandtest.Wanted), false) })
		default:
			say(r.report(1, shown[b]), false)
		}
		return nil
	}
	return commandtest.Rig{Write: write, Received: func() int { return received }}
}

func TestCommandContract(t *testing.T) {
	const death = "spBv1.0/g/NDEATH/e "
	for name, r := range map[string]route{
		"broker discovered": {at: "topics valve", will: "valve/status offline"},
		"broker profile":    {profiles: "valve", at: "profiles valve", will: "valve/alive 0"},
		"broker sparkplug":  {at: "sparkplug g e node", will: death},
		"client discovered": {client: devices.Settings{"topics": model.String("#")}, at: "topics valve", will: "valve/status offline"},
		"client profile":    {client: devices.Settings{"profile": model.String("valve")}, will: "gateway/alive 0"},
		"client sparkplug":  {client: devices.Settings{"sparkplug": model.String("g/e")}, at: "node", will: death},
	} {
		for _, b := range commandtest.Behaviours {
			t.Run(name+" "+string(b), func(t *testing.T) {
				atSite(t, func(s *site) { commandtest.Check(s.t, b, r.open(s, b)) })
			})
		}
	}
}

func TestOnlyALaterReportConfirms(t *testing.T) {
	atSite(t, func(s *site) {
		p := s.connect("valve", `valve {"v":9}`).says(`valve {"v":1,"w":1}`, edgeMessage("NBIRTH/e", 0, 20))
		s.set("valve:v", "1", "unknown: the device had this value before", p.answers(`valve {"w":2}`))
		s.set("valve:v", "2", "unknown", p.answers(`valve/set {"v":2}`))
		s.set("valve:v", "16777217", "not followed", p.answers(`valve {"v":16777216}`))
		s.set("sparkplug/g/e/node:v", "21", "unknown", p.answers(edgeMessage("NDATA/e", 1, 21, num(metricHistorical, 1))))
		s.set("sparkplug/g/e/node:v", "21.1", "confirmed", p.answers(edgeMessage("NBIRTH/e", 0, 21.1)))
		p.Repeats = true
		s.set("valve:v", "3", "unknown", p.answers(`valve {"v":3}`))
		s.set("valve:v", "9", "unknown", p.dies)
	})
}

func TestProfileCommandsAtAnotherBroker(t *testing.T) {
	atSite(t, func(s *site) {
		d, say := s.client(devices.Settings{"profile": model.String("valve")})
		set := func(point string, want command.Outcome, answer string, retained bool) {
			tracker := &command.Tracker{}
			_ = d.Write(command.With(t.Context(), tracker), d.shape.VariableIndex(point), model.Float64(1), nil) // it then has no outcome
			say(answer, retained)
			if got := tracker.Await(s.t.Context()); got.Outcome != want {
				t.Errorf("%s is %q, want %q", point, got, want)
			}
		}
		set("v", command.Unknown, `valve {"v":1}`, true)
		set("echo", command.Sent, "valve/echo 1", false)
		set("pulse", command.Sent, "valve/alive offline", true)

		set("v", "", `valve {"v":2}`, true)
		set("later", command.Sent, "gateway/alive online", false)
		devicetest.Await(s.t, s.record, "v 2 bad/no-response", "echo 1 bad/no-response")
		if d.Poll(s.t.Context(), s.record) == nil {
			t.Error("a device that is offline is ok")
		}
		say("valve/alive online", false)
		s.must(d.Poll(s.t.Context(), s.record))
		set("v", command.Confirmed, `valve {"v":1}`, false)
	})
}

func TestSparkplugLimits(t *testing.T) {
	atSite(t, func(s *site) {
		s.connect("edge", "").says(edgeMessage("NBIRTH/e", 0, 20))
		s.set("sparkplug/g/e/node:v", "215", "0 sent, invalid")
		s.cfg.Strict = command.RefuseNothing
		s.set("sparkplug/g/e/node:v", "215", "[215 is above the device's maximum of 30]")
		s.cfg.Strict = command.RefuseRisky
		s.set("sparkplug/g/e/node:v", "4", "0 sent, invalid")
		s.set("sparkplug/g/e/node:v", "30", "NCMD")
	})
}

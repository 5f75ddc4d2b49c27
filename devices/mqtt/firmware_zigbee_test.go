package mqtt

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/model"
)

const (
	zigbeeWill   = "z/bridge/state offline"
	zigbeeOnline = "z/bridge/state online"
	hallGroup    = `z/bridge/groups [{"friendly_name":"hall","id":1,"members":[{"ieee_address":"0xlamp"}]}]`
	lampHeard    = `z/lamp {"state":"OFF","linkquality":9}`
)

// listOf returns a list of devices that have a state. The one named relay is Tuya's.
func listOf(names ...string) string {
	var entries []string
	for _, name := range names {
		entries = append(entries, fmt.Sprintf(`{"friendly_name":%q,"ieee_address":"0x%[1]s","model_id":%q,"definition":{"exposes":[
			{"type":"binary","property":"state","value_on":"ON","access":7},{"type":"numeric","property":"linkquality","access":1}]}}`,
			name, map[string]string{"relay": "TS0601"}[name]))
	}
	return "z/bridge/devices [" + strings.Join(entries, ",") + "]"
}

func infoOf(config string) string { return `z/bridge/info {"config":{` + config + `}}` }

func (s *site) startZigbee(config string, names ...string) *peer {
	time.Sleep(time.Second)
	return s.connect("z", zigbeeWill).says(zigbeeOnline, infoOf(config), listOf(names...), hallGroup)
}

func TestZigbeeCacheIsStale(t *testing.T) {
	atSite(t, func(s *site) {
		p := s.startZigbee("", "lamp").says(`z/lamp {"state":"ON","linkquality":null}`, `z/hall {"state":"ON"}`)
		s.shows("z/lamp:state ON uncertain/stale", "z/hall:state ON uncertain/stale")
		time.Sleep(time.Minute)
		s.set("z/lamp:state", "ON", "=> unknown", p.answers(`z/lamp {"state":"ON"}`))
		s.set("z/lamp:state", "OFF", "=> confirmed", p.answers(lampHeard))

		// The repetition for Home Assistant has the link quality.
		s.set("z/lamp:state", "OFF", "=> unknown", p.answers(zigbeeOnline, lampHeard))
		s.shows("z/lamp:state OFF good")

		p.dies()
		s.connect("z", zigbeeWill).says(zigbeeOnline, lampHeard) // a reconnection repeats nothing
		s.shows("z/lamp:state OFF good")

		s.connect("z", zigbeeWill).says(strings.Replace(listOf("lamp"), `"lamp"`, `"desk"`, 1), `z/desk {"state":"OFF","linkquality":9}`)
		s.shows("z/desk:state OFF uncertain/stale")
	})
}

func TestZigbeeLinkQualityMayBeFilteredOut(t *testing.T) {
	atSite(t, func(s *site) {
		p := s.startZigbee(`"device_options":{"filtered_attributes":["link.*"]}`, "lamp").says(`z/lamp {"state":"ON"}`)
		s.shows("z/lamp:state ON uncertain/stale")
		p.says(`z/lamp {"state":"ON"}`)
		s.shows("z/lamp:state ON good")
	})
}

func TestZigbeeEchoConfirmsNothing(t *testing.T) {
	atSite(t, func(s *site) {
		const relayOn = `z/relay {"state":"ON","linkquality":9}`
		p := s.startZigbee("", "lamp", "relay").says(lampHeard, `z/hall {"state":"OFF"}`)
		s.set("z/hall:state", "ON", "=> sent: no member", p.answers(`z/lamp {"state":"ON","linkquality":9}`, `z/hall {"state":"ON"}`))
		s.shows("z/lamp:state ON uncertain/stale", "z/lamp:linkquality 9 good")
		s.connect("app", "").says("z/1/set OFF")
		p.says(lampHeard)
		s.shows("z/lamp:state OFF uncertain/stale")
		p.says(lampHeard)
		s.shows("z/lamp:state OFF good")
		p.says(`z/hall/set {"scene_store":1}`)
		s.set("z/lamp:state", "ON", "=> confirmed", p.answers(`z/lamp {"state":"ON","linkquality":9}`))

		s.set("z/relay:state", "ON", "=> sent: the gateway reports", p.answers(relayOn))
		s.shows("z/relay:state ON uncertain/stale")
		p.says(infoOf(`"devices":{"0xrelay":{"optimistic":false}}`))
		s.set("z/relay:state", "ON", "=> confirmed", p.answers(relayOn))
	})
}

func TestAZigbeeGroupTakesCommandsAfterARestart(t *testing.T) {
	atSite(t, func(s *site) {
		s.startZigbee("", "lamp").says(`z/hall {"state":"OFF"}`)
		s.restart(listOf("lamp"), hallGroup)
		s.set("z/hall:state", "ON", notSent)
		s.connect("z", zigbeeWill).says(zigbeeOnline)
		s.set("z/hall:state", "ON", `z/hall/set {"state":"ON"} => sent`)
	})
}

func TestZigbeeDocumentsAreNoLoss(t *testing.T) {
	atSite(t, func(s *site) {
		var fields []string
		for i := range 2 * maxFields {
			fields = append(fields, fmt.Sprintf(`"f%d":1`, i))
		}
		large := "{" + strings.Join(fields, ",") + "}"
		p := s.startZigbee("").says("z/bridge/definitions "+large, `z/bridge/response/x {"id":1}`, `z/bridge/response/x {"id":"a"}`)
		for i := range s.cfg.MaxDevices + 1 {
			p.says(fmt.Sprintf("homeassistant/sensor/0x1/%d/config {}", i))
		}
		p.says("z/new 1")
		if c := s.Counts(); c.Refused+c.LeftOut != 0 || s.Full() != "" || len(s.all()) != int(c.Devices)+s.cfg.MaxDevices {
			t.Errorf("got %+v with %d topics", c, len(s.all()))
		}
		s.shows("z/bridge/definitions:f0 1 good")

		p.says("z/meter "+large, "other/bridge/info "+large)
		if c := s.Counts(); c.LeftOut != 2 {
			t.Errorf("readings that are left out give %+v", c)
		}
	})
}

// reconnect is what the driver receives from another broker.
func (s *site) reconnect(retained ...string) *peer {
	s.restart()
	p := &peer{site: s, Sender: Sender{Replays: true}}
	p.says(retained...).Replays = false
	return p
}

func TestOnlyAUserRemovesAZigbeeDevice(t *testing.T) {
	atSite(t, func(s *site) {
		const (
			offline = "z/a/availability offline"
			removal = `z/bridge/response/device/remove {"data":{"id":"0xa"},"status":"ok"}`
		)
		p := s.startZigbee("", "a", "a/b").says(`z/a {"state":"ON"}`, `z/a/b {"state":"ON"}`, offline)
		p.says(listOf("a/b"), removal, "z/a ", strings.Replace(removal, `"ok"`, `"error"`, 1))
		s.connect("other", "").says("z/a ", removal)
		s.downAfter(gatewayGrace, "z/a")

		p.says(removal)
		isGone := func() {
			t.Helper()
			s.downAfter(reconnectGrace)
			a, outages := s.record.At("topics", "z", "a"), s.outages.count.Load()
			if a.Schema().Kind != KindRemoved || !slices.Equal(a.Children(), []string{"b"}) || outages != 0 {
				t.Errorf("%s is left, with %q and %d outages", a.Schema().Kind, a.Children(), outages)
			}
		}
		isGone()
		p.leaves()
		s.restart(offline)
		isGone()
		p = s.reconnect(offline, listOf("a/b"))
		isGone()

		p.says(listOf("a"))
		s.reconnect(offline)
		s.downAfter(gatewayGrace, "z/a")
	})
}

func TestRenamingAZigbeeDeviceIsNoRecovery(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		atSite(t, func(s *site) {
			const (
				offline = "z/a/availability offline"
				answer  = `z/bridge/response/device/rename {"data":{"from":"a","to":"b"},"status":"ok"}`
			)
			renamed := strings.Replace(listOf("a"), `"a"`, `"b"`, 1)
			p := s.startZigbee("", "a").says(`z/a {"state":"ON","linkquality":9}`, offline)
			s.downAfter(gatewayGrace, "z/a")
			if restarts {
				s.restart(listOf("a"), offline)
				p = s.connect("z", zigbeeWill)
			}

			p.says("z/a ", "z/a/availability ")
			s.downAfter(time.Second, "z/a")
			p.says("z/b/availability offline", renamed)
			s.connect("other", "").says(answer)
			s.downAfter(gatewayGrace, "z/a", "z/b")

			p.says(answer)
			s.downAfter(time.Second, "z/b")
			if !restarts {
				s.shows("z/a:state ON bad/no-response", "z/a:online false uncertain/stale")
			}
			s.restart(renamed)
			old := s.record.At("topics", "z", "a")
			if old.Schema().Kind != KindRenamed || old.Schema().VariableIndex("state") < 0 || len(old.Children()) > 0 {
				t.Errorf("%+v is left, with %q", old.Schema(), old.Children())
			}

			s.connect("z", zigbeeWill).says(listOf("a"), `z/a {"state":"ON","linkquality":9}`, `z/a {"state":"OFF","linkquality":9}`)
			s.shows("z/a:state OFF good")
		})
	}
}

func TestZigbeeDeviceThatLeavesIsDown(t *testing.T) {
	atSite(t, func(s *site) {
		const (
			online = "z/lamp/availability online"
			leave  = `z/bridge/event {"type":"device_leave","data":{"friendly_name":"lamp"}}`
		)
		p := s.startZigbee("", "lamp").says(online, lampHeard, listOf(), leave)
		s.downAfter(gatewayGrace, "z/lamp")
		p.says(listOf("lamp"))
		s.downAfter(time.Second)

		p.says(listOf(), leave)
		s.downAfter(gatewayGrace, "z/lamp")
		p = s.reconnect(online, listOf())
		s.downAfter(time.Second, "z/lamp")
		p.says(listOf("lamp"))
		s.downAfter(time.Second)
	})
}

func TestAZigbeeLeaveOutlastsARestart(t *testing.T) {
	atSite(t, func(s *site) {
		const state = "z/a/b/_availability:state "
		s.startZigbee("", "a/b").says(`z/a/b {"state":"ON"}`, "z/a/b/availability online")
		s.restart(listOf("a/b"))
		s.connect("z", zigbeeWill).says(zigbeeOnline, listOf(), `z/bridge/event {"type":"device_leave","data":{"friendly_name":"a/b"}}`)
		s.downAfter(time.Second, "z/a/b")

		for _, restart := range []func(...string){s.restart, func(retained ...string) { s.reconnect(retained...) }} {
			// A restart makes the stored status stale, which raises no alert.
			s.record.At("topics", "z", "a", "b", "_availability").Publish([]devices.Update{{Variable: statusState, Value: model.String(devices.StateNoResponse), Quality: model.QualityStale, Source: 1}})
			restart(listOf(), "z/a/b/availability online")
			s.downAfter(time.Second, "z/a/b")
			s.shows(state + "no-response good")
		}

		s.reconnect(listOf("a/b"), "z/a/b/availability online")
		s.downAfter(time.Second)
		s.restart(listOf())
		s.downAfter(reconnectGrace)
	})
}

func TestZigbeeModelsThatAcknowledgeNothing(t *testing.T) {
	for model, want := range map[string]string{"TS0003": "=> sent", "TS0301_cover_1": "=> sent", "TS0002": "=> confirmed"} {
		atSite(t, func(s *site) {
			list := `z/bridge/devices [{"friendly_name":"lamp","definition":{"model":"` + model + `","exposes":[
				{"type":"switch","features":[{"type":"binary","name":"state","property":"state","value_on":"ON","access":7}]}]}}]`
			p := s.connect("z", zigbeeWill).says(zigbeeOnline, list, lampHeard)
			s.set("z/lamp:state", "ON", want, p.answers(`z/lamp {"state":"ON","linkquality":9}`))
		})
	}
}

package mqtt

import (
	"strings"
	"testing"
	"time"
)

const zigbeeList = `z/bridge/devices [{"friendly_name":"Coordinator","definition":null},
{"friendly_name":"hall/lamp","definition":{"exposes":[{"type":"light","features":[{"type":"binary","property":"state","access":7}]}]}},
{"friendly_name":"hall","definition":{"exposes":[{"type":"numeric","property":"battery","unit":"%","access":1,"presets":{}},
 {"type":"climate","features":[{"type":"enum","property":"mode","values":["off","heat"],"access":2},
  {"type":"numeric","property":"setpoint","unit":"°C","value_min":5,"value_max":30,"value_step":0.5,"access":7}]}]}}]`

func TestZigbee2MQTT(t *testing.T) {
	atSite(t, func(s *site) {
		const will = "z/bridge/state offline"
		p := s.connect("z", will).says(`z/hall {"setpoint":20,"battery":90,"mode":"off"}`)
		p.says(zigbeeList+strings.Repeat(" ", 1300_000), `z/hall/lamp {"state":"OFF"}`)
		if c := s.Counts(); c.Refused+c.LeftOut != 0 {
			t.Errorf("a long list gives %+v", c)
		}
		s.hasUnit("z/hall:setpoint", "°C")
		s.shows("z/hall:battery 90 good")

		s.set("z/hall:setpoint", "21.4", `z/hall/set {"setpoint":21.4} => confirmed`, p.answers(`z/hall {"setpoint":21.5}`))
		s.set("z/hall:setpoint", "215", "0 sent, invalid")
		s.set("z/hall:battery", "1", "as read-only]")
		s.set("z/hall:mode", "cool", "nothing was written: cool is not among")
		s.set("z/hall:mode", "heat", "sent: the device does not report this value")
		p.says("z/hall/availability offline")
		s.set("z/hall/lamp:state", "on", "confirmed", p.answers(`z/hall/lamp {"state":"ON"}`))

		s.restart(zigbeeList, will, "z/hall/availability offline")
		s.set("z/hall/lamp:state", "TOGGLE", notSent)
		p = s.connect("z", will).says("z/bridge/state online")
		s.set("z/hall/lamp:state", "TOGGLE", "=> sent")
		s.set("z/hall:setpoint", "20", notSent)
		p.dies()
		s.set("z/hall/lamp:state", "TOGGLE", notSent)
	})
}

func TestTasmotaCommands(t *testing.T) {
	atSite(t, func(s *site) {
		p := s.connect("a", "tele/a/LWT Offline").says(`tele/a/STATE {"POWER":"OFF","Dimmer":5,"Sleep":50}`, "stat/a/POWER OFF", "b/stat/POWER2 ON")
		s.set("tele/a/STATE:POWER", "on", "cmnd/a/POWER on => confirmed", p.answers(`stat/a/RESULT {"POWER":"ON"}`))
		s.shows("tele/a/STATE:POWER ON good", "stat/a/POWER:value ON good")
		s.set("stat/a/POWER:value", "OFF", "not followed", p.answers(`stat/a/RESULT {"POWER":"ON"}`))
		s.set("b/stat/POWER2:value", "toggle", "b/cmnd/POWER2 toggle => sent")
		s.set("b/stat/POWER2:value", "BlinkOff", "=> sent")
		s.set("tele/a/STATE:Dimmer", "101", "0 sent, invalid")
		s.set("tele/a/STATE:Sleep", "0", "tele/a/STATE/set")

		s.cfg.Subscribed = func(topic string) bool { return strings.HasSuffix(topic, "/set") }
		s.set("stat/a/POWER:value", "OFF", "stat/a/POWER/set OFF")
		s.connect("bridge", "").says("stat/c/POWER ON", "tele/c/LWT Offline")
		s.shows("stat/c/POWER:value ON bad")
	})
}

func TestTasmotaProbeThatVanishes(t *testing.T) {
	atSite(t, func(s *site) {
		const sensor = "tele/a/SENSOR"
		p := s.connect("a", "").says(sensor + ` {"DS18B20":{"Temperature":40},"ENERGY":{"Total":7},"TempUnit":"F"}`)
		s.hasUnit(sensor+":DS18B20.Temperature", "°F")
		s.hasUnit(sensor+":ENERGY.Total", "kWh")
		p.says(sensor+` {"PN532":{"UID":"AB"}}`, sensor+` {"ZbReceived":{"0x1":{"Humidity":1}}}`)
		s.shows(sensor + ":DS18B20.Temperature 40 good")
		p.says(sensor + ` {"ENERGY":{"Total":8}}`)
		s.shows(sensor+":DS18B20.Temperature - bad", sensor+":ZbReceived.0x1.Humidity 1 good")

		for range 3 {
			s.shows(sensor + ":ENERGY.Total 8 good")
			time.Sleep(5 * time.Minute)
			p.says(`tele/a/STATE {"Heap":1}`)
		}
		s.shows(sensor + ":ENERGY.Total 8 uncertain/stale")
	})
}

func TestShelly(t *testing.T) {
	atSite(t, func(s *site) {
		const first = "shellies/a/"
		p := s.connect("a", "").says(first+"relay/0 off", first+"relay/0/energy 60", first+"roller/0/pos 0", first+`light/0/status {"brightness":1}`)
		s.hasUnit(first+"relay/0/energy:value", "Wmin")
		s.set(first+"relay/0:value", "ON", first+"relay/0/command on => confirmed", p.answers(first+"relay/0 on"))
		s.set(first+"light/0/status:brightness", "9", first+`light/0/set {"brightness":9}`)
		p.says(first + "roller/0 stop")
		s.set(first+"roller/0:value", "rc", "=> sent")
		time.AfterFunc(20*time.Second, p.answers(first+"roller/0/pos 50"))
		s.set(first+"roller/0/pos:value", "50", first+"roller/0/command/pos 50 => confirmed")

		p.says(`b/events/rpc {"method":"NotifyStatus","params":{"switch:1":{"output":false,"apower":0},"em:0":{"a_act_power":1}}}`)
		s.hasUnit("b/events/rpc:params.em_0.a_act_power", "W")
		s.set("b/events/rpc:params.switch_1.output", "true",
			`b/rpc {"id":1,"src":"b/reply","method":"Switch.Set","params":{"id":1,"on":true}}, b/command/switch:1 status_update => confirmed`,
			p.answers(`b/status/switch:1 {"output":true}`))
	})
}

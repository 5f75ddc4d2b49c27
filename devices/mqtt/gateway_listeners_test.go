package mqtt

import (
	"strings"
	"testing"
	"time"
)

const shed = `ups/set {"outlet":false}`

func TestAConnectedDeviceTakesCommandsWhileReportedOffline(t *testing.T) {
	for _, report := range []string{`ups {"online":false}`, "ups/status offline", "ups/availability offline"} {
		for _, will := range []string{"", report, "ups/LWT Offline"} {
			for _, filter := range []string{"ups/set", "ups/#", "ups/+"} {
				atSite(t, func(s *site) {
					s.connect("logger", "").subscribes("#").subscribes("+/set").subscribes("ups/#")
					ups := s.connect("ups", will).says(`ups {"outlet":true}`, report)
					s.set("ups:outlet", "false", notSent)

					ups.subscribes(filter)
					s.set("ups:outlet", "false", shed)
					s.downAfter(time.Minute, "ups")
					ups.leaves()
					s.set("ups:outlet", "false", notSent)
					s.connect("ups", will).subscribes(filter)
					s.set("ups:outlet", "false", shed)
				})
			}
		}
	}
}

func TestADeviceMaySubscribeOverASecondConnection(t *testing.T) {
	atSite(t, func(s *site) {
		s.connect("sub", "").subscribes("ups/set")
		s.connect("pub", "").says(`ups {"outlet":true,"online":false}`).leaves()
		s.set("ups:outlet", "false", shed)
		s.connect("pub", "ups/status offline").says(`ups {"outlet":true}`).dies()
		s.set("ups:outlet", "false", notSent)
	})
}

func TestThePublisherOfADeviceIsNoLogger(t *testing.T) {
	for _, c := range []struct{ will, filter, messages string }{
		{"", "rack/#", `rack/ups {"online":false}`},
		{"", "+/+/set", `rack/ups {"online":false}`},
		{"", "#", "rack/ups/status offline"},
		{"rack/status offline", "rack/#", `rack/ups {"online":false}`},
		{"rack/ups/status offline", "rack/+/set", `rack/ups {"online":false}`},
		{"", "rack/ups/set", `rack/ups {"online":false}; rack/other {"online":false}`},
		{"", "rack/ups/#", `rack/ups {"online":false}; rack/other {"online":true}`},
	} {
		atSite(t, func(s *site) {
			s.connect("logger", "").subscribes(strings.Replace(c.filter, "ups", "+", 1))
			ups := s.connect("ups", c.will).says(`rack/ups {"outlet":true}`).says(strings.Split(c.messages, "; ")...)
			s.set("rack/ups:outlet", "false", "no subscription of its own to the command's topic; if its report is only data, name the topic in plain_data")
			ups.subscribes(c.filter)
			s.set("rack/ups:outlet", "false", "rack/"+shed)
		})
	}
}

func TestALoggerOfOneDeviceDoesNotStandInForIt(t *testing.T) {
	atSite(t, func(s *site) {
		s.connect("sub", "").subscribes("ups/#")
		s.connect("pub", "").says(`ups {"outlet":true,"online":false}`).leaves()
		s.set("ups:outlet", "false", notSent)
		s.connect("pub", "ups/status offline").says(`ups {"outlet":true}`).dies()
		s.set("ups:outlet", "false", notSent)

		s.restart("ups/status offline")
		s.connect("sub", "").subscribes("ups/#")
		s.set("ups:outlet", "false", "0 sent, unavailable: the device has not published since the broker started; it has no subscription")
	})
}

func TestALoggerWithAnotherCredentialTakesNoCommand(t *testing.T) {
	atSite(t, func(s *site) {
		s.connect("ups", "").says(`ups {"outlet":true,"online":false}`).leaves()
		s.connectAs("other", "ups", "").subscribes("ups/set")
		s.set("ups:outlet", "false", notSent)

		s.restart()
		s.connectAs("viewer", "logger", "").subscribes("ups/set").subscribes("ups/#")
		s.set("ups:outlet", "false", notSent)
		s.connect("ups", "").subscribes("ups/set")
		s.set("ups:outlet", "false", shed)
	})
}

func TestAGatewayIsNotItsDevice(t *testing.T) {
	for _, c := range []struct{ will, filter, messages string }{
		{"", "g/#", "g/a/availability offline"},
		{"g/status offline", "g/+/set", `g/a {"online":false}`},
		{"g/status offline", "g/a/set", "g/a/availability offline"},
		{"", "g/a/set", "g/b/status online; g/a/status offline"},
		{"", "g/#", `g/a {"online":false}; g/b {"online":true}`},
		{"$SYS/broker/connection/g/state 0", "#", "g/a/status offline"},
		{"", "g/a/set", `g/bridge/devices [{"friendly_name":"a"}]; g/a/availability offline`},
	} {
		atSite(t, func(s *site) {
			s.connect("g", c.will).subscribes(c.filter).says(`g/a {"on":true}`).says(strings.Split(c.messages, "; ")...)
			s.set("g/a:on", "false", notSent)
		})
	}

	atSite(t, func(s *site) {
		s.connect("g", "").says(`g/a {"on":true}`)
		s.restart("g/a/availability offline")
		s.connect("g", "g/status offline").subscribes("g/a/set")
		s.set("g/a:on", "false", notSent)
	})
}

func TestAQuietDeviceTakesCommandsAfterARestart(t *testing.T) {
	for _, c := range []struct{ report, address, will, filter, want string }{
		{`yard/valve {"state":"ON"}`, "yard/valve:state", "", "yard/valve/set", `yard/valve/set {"state":"OFF"}`},
		{`yard/valve {"state":"ON"}`, "yard/valve:state", "", "yard/valve/#", `yard/valve/set {"state":"OFF"}`},
		{`/Süd/valve {"state":"ON"}`, strings.TrimPrefix(keyOfTopic("/Süd/valve"), "topics/") + ":state", "", "/Süd/valve/set", "/Süd/valve/set"},
		{`tele/plug/STATE {"POWER":"ON"}`, "tele/plug/STATE:POWER", "tele/plug/LWT Offline", "cmnd/plug/#", "cmnd/plug/POWER OFF"},
	} {
		atSite(t, func(s *site) {
			s.connect("a", c.will).says("yard 1", c.report)
			s.restart(c.report)
			s.connect("logger", "").subscribes("#").subscribes("yard/#").says("yard 2")
			s.set(c.address, "OFF", notSent)
			if n := s.Counts().Devices; n != 1 {
				t.Errorf("after a refused command, %d devices count as present", n)
			}

			device := s.connect("a", c.will).subscribes(c.filter)
			s.set(c.address, "OFF", c.want)
			device.leaves()
			s.set(c.address, "OFF", notSent)
			device = s.connect("a", c.will).subscribes(c.filter)
			s.set(c.address, "OFF", "=> confirmed", device.answers(strings.Replace(c.report, "ON", "OFF", 1)))
		})
	}
}

func TestPlainDataReportsNoOutage(t *testing.T) {
	for list, down := range map[string][]string{
		"":                         {"line1", "ups"},
		"none":                     {"line1", "ups"},
		"#:online":                 {"line1"},
		"+/status":                 {"ups"},
		"line1/status, ups:online": nil,
		"#":                        nil,
	} {
		atSite(t, func(s *site) {
			s.use(s.cfg.Mapping.WithPlainData(list))
			const stopped, onBattery = "line1/status offline", `ups {"online":false}`
			plc := s.connect("plc", "line1/LWT Offline").says(`line1/oven {"t":300}`, stopped)
			s.connect("ups", "").says(`ups {"load":5}`, onBattery)
			s.downAfter(time.Minute, down...)
			if down != nil {
				return
			}

			s.shows("line1/oven:t 300 good", "line1/status:value offline good", "ups:load 5 good", "ups:online true good", "ups:online_2 false good")
			plc.dies()
			s.shows("line1/oven:t 300 bad")
			s.downAfter(0, "line1")

			s.restart(stopped, onBattery)
			s.connect("plc", "").says(`line1/oven {"t":300}`)
			s.downAfter(time.Hour)
		})
	}

	if _, err := new(Mapping).WithPlainData("ups/#:battery"); err == nil {
		t.Error("a field other than online is accepted after a wildcard")
	}
}

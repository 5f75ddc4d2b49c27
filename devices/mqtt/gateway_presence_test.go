package mqtt

import (
	"strings"
	"testing"
	"time"

	"banyan/devices/devicetest"
)

func TestCommandFailsOnlyWhileOffline(t *testing.T) {
	for _, will := range []string{"pump/status offline", "deaths pump", `pump {"online":false}`} {
		atSite(t, func(s *site) {
			s.connect("a", will).says(`pump {"run":true}`).dies()
			s.set("pump:run", "false", notSent)
			s.downAfter(0, "pump")

			back := s.connect("b", will) // it has a random ID, and has not published yet
			s.set("pump:run", "false", `pump/set {"run":false}`)
			s.shows("pump:online true good", "pump:run true bad")
			s.downAfter(0)
			back.dies()
			s.downAfter(0, "pump")

			old := s.connect("c", will).says(`pump {"run":true}`)
			s.connect("d", will)
			old.dies()
			s.set("pump:run", "false", "pump/set")
			s.downAfter(time.Minute)
		})
	}
}

func TestValuesFollowAvailability(t *testing.T) {
	for offline, online := range map[string]string{
		`a/availability {"state":"offline"}`: `a/availability {"state":"online"}`,
		"a/availability offline":             "a/availability ",
		"a/bridge/state offline":             "a/bridge/state online",
		"a/LWT Offline":                      "a/LWT Online",
		"a/online false":                     "a/online true",
		`a/status {"online":false}`:          `a {"online":true}`,
		`a {"online":false}`:                 `a {"u":1}`,
	} {
		t.Run(offline, func(t *testing.T) {
			atSite(t, func(s *site) {
				p := s.connect("gateway", "").says(`a {"t":1}`, `ab {"t":1}`, "ab/status 0", offline, offline)
				s.shows("a:t 1 bad/no-response", "a:online false good", "ab:t 1 good")
				s.set("a:t", "2", notSent)
				s.downAfter(time.Minute, "a")

				p.says(online)
				s.shows("a:t 1 bad", "a:online true good")
				s.set("a:t", "2", "confirmed", p.answers(`a {"t":2}`))
				s.downAfter(0)
			})
		})
	}
}

func TestCachedValuesOfAnOfflineDeviceAreNotGood(t *testing.T) {
	atSite(t, func(s *site) {
		s.connect("z", "").says("z/a/availability offline", `z/a {"t":1}`).leaves()
		s.shows("z/a:t 1 bad")
		p := s.connect("z", "").says(`z/a {"t":2}`)
		s.shows("z/a:t 2 bad")
		p.says("z/a/availability offline")
		s.downAfter(time.Hour, "z/a")
		p.says(`z/a {"t":3}`)
		s.shows("z/a:t 3 bad")
		p.says("z/a/availability online") // these values have shown the gateway that it is back
		s.shows("z/a:t 3 good")
	})
}

func TestAClientSpeaksOnlyForItself(t *testing.T) {
	atSite(t, func(s *site) {
		pump := s.connect("pump", "plant/pump/status offline").says(`plant/pump {"t":1}`, "announce pump")
		other := s.connect("other", "other/status offline").says("plant/status offline")
		s.shows("plant/pump:t 1 good")
		s.set("plant/pump:t", "2", "plant/pump/set")

		pump.dies()
		other.says("plant/status online", "announce other", "plant/pump/get 1")
		s.downAfter(time.Minute, "plant/pump")
	})
}

func TestADeadGatewayIsOneOutage(t *testing.T) {
	const will = "z/bridge/state offline"
	for _, stop := range []func(*peer){
		(*peer).dies,
		func(p *peer) { p.says("z/a/availability offline", will, "z/bridge/logging bye").leaves() },
	} {
		atSite(t, func(s *site) {
			stop(s.connect("z", will).says(`z/a {"t":1}`, `z/b {"t":1}`, edgeMessage("NBIRTH/e", 0, 20)))
			s.shows("z/a:t 1 bad", "z/b:t 1 bad")
			s.downAfter(time.Minute, "z")
			s.connect("z", will).says("z/a/availability offline")
			s.downAfter(time.Minute, "sparkplug/g/e", "z/a")
		})
	}
}

func TestSparkplugOutages(t *testing.T) {
	atSite(t, func(s *site) {
		p := s.connect("e", "spBv1.0/g/NDEATH/e ")
		p.says(edgeMessage("NBIRTH/e", 0, 1), edgeMessage("DBIRTH/e/a", 1, 1), edgeMessage("DBIRTH/e/b", 2, 1)).dies()
		s.downAfter(time.Minute, "sparkplug/g/e")
		p = s.connect("e", p.lastWill).says(edgeMessage("NBIRTH/e", 0, 1), edgeMessage("DBIRTH/e/a", 1, 1))
		s.downAfter(time.Second)
		s.downAfter(time.Minute, "sparkplug/g/e/devices/b")
		s.restart()
		s.connect("e", p.lastWill).says(edgeMessage("NBIRTH/e", 0, 1), edgeMessage("DBIRTH/e/b", 1, 1))
		s.downAfter(time.Second)
	})
}

func TestASleepingDeviceIsNotDown(t *testing.T) {
	for _, c := range []struct {
		will, report, variable string
		period                 time.Duration
	}{
		{"garden/a/status offline", "garden/a 5", "value", time.Hour},
		{"shellies/shellyht-1/online false", "shellies/shellyht-1/sensor/humidity 5", "value", defaultSleep},
		{"cellar/online false", `cellar/events/rpc {"v":5,"params":{"sys":{"wakeup_period":7200}}}`, "v", 2 * time.Hour},
		{"tele/a/LWT Offline", `stat/a/DEEPSLEEP {"v":5,"DeepSleep":{"Epoch":946688400}}`, "v", time.Hour},
	} {
		atSite(t, func(s *site) {
			s.use(s.cfg.Mapping.WithSleeping("garden/#=1h"))
			address, scope := strings.Fields(c.report)[0]+":"+c.variable, c.will[:strings.LastIndex(c.will, "/")]
			s.connect("a", c.will).says(c.report).dies()
			s.downAfter(2 * c.period)
			s.shows(address + " 5 good")
			s.set(address, "1", "the device is asleep")
			s.downAfter(time.Minute, scope)
			s.shows(address + " 5 bad")

			s.connect("a", c.will).says(c.report).dies()
			s.downAfter(time.Second)
			s.restart(c.will)
			s.downAfter(c.period)
			s.downAfter(3*defaultSleep, scope)
		})
	}
}

func TestOutagesAcrossARestart(t *testing.T) {
	atSite(t, func(s *site) {
		s.connect("a", "a/status offline").says("a 1").dies()
		s.connect("b", "b/status offline").says("b 1")
		s.connect("c", "c/status offline").says("c 1")
		s.downAfter(0, "a")

		s.restart("b/status offline", "c/status offline", "forgotten/status offline")
		s.connect("b", "b/status offline")
		s.downAfter(time.Minute, "a")
		s.connect("a", "").says("a 2")
		s.downAfter(reconnectGrace, "c")
		s.must(s.Forget())
		s.downAfter(time.Minute)
	})
}

func TestRetainedValuesReturnAfterACrash(t *testing.T) {
	atSite(t, func(s *site) {
		s.connect("a", "").says(`a {"t":2}`)
		s.restart(`a {"t":1}`)
		s.shows("a:t 2")

		stored := s.record.At("topics", "a").Schema()
		s.record = devicetest.NewRecorder(schema)
		s.cfg.Publisher = s.record
		top, _ := new(folder).place(s.record)
		_, err := top.Child("a", "a", stored)
		s.must(err)
		s.restart(`a {"t":1}`, "b 1")
		s.shows("a:t 1 uncertain/stale", "a:online true uncertain/stale")
		if got := s.record.At("topics").Children(); len(got) != 1 || s.Counts().Devices != 0 {
			t.Errorf("the topics are %v, with %+v", got, s.Counts())
		}
	})
}

func TestAFullBrokerSaysSoAndCanBeFreed(t *testing.T) {
	atSite(t, func(s *site) {
		s.cfg.MaxDevices = 3
		p := s.connect("a", "").says("replies/1 ok", "replies/2 ok", "replies2 1")
		if s.handle(&p.Sender, "sensor 1") == nil || !strings.HasPrefix(s.Full(), `max_devices is reached, so "sensor"`) {
			t.Fatalf("a full broker says %q", s.Full())
		}
		s.must(s.ForgetTopic("replies"))
		s.use(s.cfg.Mapping.WithIgnored("replies/#"))
		p.says("replies/3 ok", "replies/4 ok", "sensor 1")
		if got := strings.Join(s.record.At("topics").Children(), " "); got != "replies2 sensor" || s.Full() != "" {
			t.Errorf("the topics are %s, and the broker says %q", got, s.Full())
		}
	})
}

func TestATopicKeepsTheNameOfTheStatus(t *testing.T) {
	atSite(t, func(s *site) {
		s.connect("a", "pump/status offline").says(`pump {"run":true}`).says(`pump/_availability {"percent":99}`).dies()
		s.downAfter(0, "pump/_availability")
		s.shows("pump/_availability:percent 99 bad")
	})
}

func TestAnOfflineStatusEndsWithTheNextValue(t *testing.T) {
	atSite(t, func(s *site) {
		s.connect("plc", "").says("line/speed 5", "line/status offline", "line/speed 0")
		s.shows("line/speed:value 0 good")
		s.downAfter(time.Minute)
	})
}

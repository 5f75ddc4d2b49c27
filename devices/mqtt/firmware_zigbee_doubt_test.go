package mqtt

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func dimmed(brightness int) string {
	return fmt.Sprintf(`z/lamp {"state":"ON","brightness":%d,"linkquality":9}`, brightness)
}

func TestEachZigbeeCommandOfABurstIsEchoed(t *testing.T) {
	atSite(t, func(s *site) {
		const off = "z/hall/set OFF"
		p, app := s.startZigbee("", "lamp").says(dimmed(1)), s.connect("app", "")
		s.set("z/lamp:state", "OFF", "=> unknown", app.answers(off, off), p.answers(lampHeard, lampHeard))
		s.shows("z/lamp:state OFF uncertain/stale")

		for _, count := range []int{20, maxEchoes + 2} {
			for i := range count {
				app.says(fmt.Sprintf(`z/hall/set {"brightness":%d}`, i))
			}
			for i := range count {
				time.Sleep(time.Second)
				p.says(dimmed(i))
			}
			s.shows(fmt.Sprintf("z/lamp:brightness %d uncertain/stale", count-1))
		}
		time.Sleep(echoWithin)
		p.says(dimmed(7))
		s.shows("z/lamp:brightness 7 good")
	})
}

func TestAZigbeeReportIsNotCountedAsAnEcho(t *testing.T) {
	atSite(t, func(s *site) {
		p := s.startZigbee("", "lamp").says(dimmed(1))
		s.Sending("z/hall/set", []byte(`{"brightness":5}`))
		p.says(dimmed(1), dimmed(2), dimmed(5))
		s.shows("z/lamp:brightness 5 uncertain/stale")
		p.says(dimmed(5))
		s.shows("z/lamp:brightness 5 good")
	})
}

func TestAZigbeeEchoRefreshesNoOtherValue(t *testing.T) {
	atSite(t, func(s *site) {
		const report = `z/lamp {"state":"ON","power":3,"linkquality":9}`
		s.startZigbee("", "lamp").says(report)
		s.restart(listOf("lamp"), hallGroup)
		p := s.connect("z", zigbeeWill).says(zigbeeOnline, "z/hall/set ON", report)
		s.shows("z/lamp:power 3 uncertain/stale", "z/lamp:linkquality 9 uncertain/stale")
		p.says(`z/lamp {"state":"ON","power":3,"energy":1,"linkquality":9}`)
		s.shows("z/lamp:energy 1 good", "z/lamp:power 3 uncertain/stale", "z/lamp:state ON uncertain/stale")
	})
}

func TestAZigbeeCommandThatIsDeliveredBackCountsOnce(t *testing.T) {
	atSite(t, func(s *site) {
		s.cfg.hearsItself = true
		const command = `{"brightness":5}`
		p := s.startZigbee("", "lamp").says(dimmed(1))
		s.Sending("z/hall/set", []byte(command))
		p.says(slices.Repeat([]string{"z/hall/set " + command}, 2)...).says(dimmed(5), dimmed(5))
		s.shows("z/lamp:brightness 5 uncertain/stale")
		p.says(dimmed(5))
		s.shows("z/lamp:brightness 5 good")
	})
}

func TestAZigbeeEchoOutlastsUnrelatedReports(t *testing.T) {
	atSite(t, func(s *site) {
		relay := func(state string, battery, quality int) string {
			return fmt.Sprintf(`z/relay {"state":%q,"battery":%d,"linkquality":%d}`, state, battery, quality)
		}
		p := s.startZigbee("", "relay").says(relay("OFF", 90, 1))
		s.set("z/relay:state", "ON", "=> sent", p.answers(relay("ON", 90, 2)))
		s.shows("z/relay:linkquality 2 good")
		time.Sleep(time.Hour)
		p.says(relay("ON", 80, 2))
		s.shows("z/relay:state ON uncertain/stale", "z/relay:battery 80 good")
		p.says(relay("ON", 80, 3))
		s.shows("z/relay:state ON uncertain/stale")

		s.restart(listOf("relay"))
		p = s.connect("z", zigbeeWill).says(zigbeeOnline, infoOf(""), relay("ON", 80, 3), `z/relay/get {"battery":""}`, relay("ON", 80, 3))
		s.shows("z/relay:state ON uncertain/stale", "z/relay:battery 80 good")
		p.says(`z/relay/get {"state":""}`, relay("ON", 80, 3))
		s.shows("z/relay:state ON good")

		s.set("z/relay:state", "OFF", "=> sent", p.answers(relay("OFF", 80, 3)))
		p.says(relay("ON", 70, 3))
		s.shows("z/relay:state ON good")

		// A copy of the cache is no echo.
		p.says(`z/relay {"state":"OFF","battery":70}`, relay("OFF", 60, 3))
		s.shows("z/relay:state OFF good")
	})
}

func TestACachedZigbeeValueOutlastsUnrelatedReports(t *testing.T) {
	atSite(t, func(s *site) {
		p := s.startZigbee("", "lamp").says(`z/lamp {"state":"ON","power":3}`)
		time.Sleep(time.Hour)
		p.says(`z/lamp {"state":"ON","power":4,"linkquality":9}`)
		s.shows("z/lamp:state ON uncertain/stale", "z/lamp:power 4 good")
		p.says(`z/lamp {"state":"ON","power":4,"linkquality":8}`)
		s.shows("z/lamp:state ON good")
	})
}

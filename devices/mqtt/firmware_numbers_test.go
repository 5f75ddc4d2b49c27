package mqtt

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/proto"
)

func (s *site) schemaOf(topic string) *model.Schema {
	return s.record.At(segmentsOf(topicsFolder, strings.Split(topic, "/"))...).Schema()
}

func (s *site) tookAll() {
	s.t.Helper()
	if c := s.Counts(); c.Refused+c.LeftOut != 0 {
		s.t.Errorf("the counts are %+v", c)
	}
}

func TestNumbersOfTasmotaAndShellyHaveUnits(t *testing.T) {
	for message, readings := range map[string][]string{
		`tele/a/SENSOR {"ENERGY":{"Power":[11,-22.5],"TotalTariff":[3,4],"Factor":[0.5,1],"ExportReactive":6}}`: {
			"ENERGY.Power [11,-22.5] ", "ENERGY.Power.1 -22.5 W", "ENERGY.TotalTariff.0 3 kWh", "ENERGY.Factor.0 0.5 ", "ENERGY.ExportReactive 6 kvarh",
		},
		`tele/a/SENSOR {"INA219-2":{"Current":2},"SDS0X1":{"PM2.5":7},"TX20":{"Speed":{"Avg":3}},"SpeedUnit":"kn"}`: {
			"INA219-2.Current 2 A", "SDS0X1.PM2.5 7 µg/m³", "TX20.Speed.Avg 3 kn",
		},
		`tele/a/SENSOR {"ANALOG":{"Temperature2":"70.5"},"Shutter1":{"Target":9,"Tilt":-45},"TempUnit":"F"}`: {
			"ANALOG.Temperature2.number 70.5 °F", "Shutter1.Target 9 %", "Shutter1.Tilt -45 °",
		},
		`stat/a/STATUS10 {"StatusSNS":{"BME280":{"Temperature":5,"Pressure":750},"TempUnit":"C","PressureUnit":"mmHg"}}`: {
			"StatusSNS.BME280.Temperature 5 °C", "StatusSNS.BME280.Pressure 750 mmHg",
		},
		`tele/a/STATE {"Heap":21,"Wifi":{"Channel":6,"Downtime":"1T01:01:01"}}`: {"Heap 21 KiB", "Wifi.Channel 6 ", "Wifi.Downtime.seconds 90061 s"},
		`stat/a/SHUTTER1 35`: {"value 35 %"},
		`b/events/rpc {"params":{"pm1:0":{"ret_aenergy":{"by_minute":[7,8,9]}},"cover:0":{"slat_pos":4}}}`: {
			"params.pm1_0.ret_aenergy.by_minute.2 9 mWh", "params.cover_0.slat_pos 4 %",
		},
		`shellies/c/info {"meters":[{"power":5,"counters":[1,2]}],"emeters":[{},{"total":7}],"thermostats":[{"tmp":{"value":19}}]}`: {
			"meters.0.power 5 W", "meters.0.counters.1 2 Wmin", "emeters.1.total 7 Wh", "thermostats.0.tmp.value 19 ",
		},
		`shellies/c/ext_temperatures_f {"1":{"tF":12}}`: {"1.tF 12 °F"},
		`shellies/c/adc/0 1.5`:                          {"value 1.5 V"},
	} {
		atSite(t, func(s *site) {
			s.connect("a", "").says(message)
			topic, _, _ := strings.Cut(message, " ")
			for _, reading := range readings {
				parts := strings.Split(reading, " ")
				s.shows(topic + ":" + parts[0] + " " + parts[1] + " good")
				s.hasUnit(topic+":"+parts[0], parts[2])
			}
			s.tookAll()
		})
	}
}

func TestNumbersThatShellyDeclaresInvalidAreBad(t *testing.T) {
	atSite(t, func(s *site) {
		const info = "shellies/c/info"
		for valid, want := range []string{"5 good", "- bad"} {
			s.connect("a", "").says(fmt.Sprintf(`%s {"uptime":9,"tmp":{"tC":5,"is_valid":%v},"meters":[{"power":5,"is_valid":%[2]v}]}`, info, valid == 0))
			s.shows(info+":meters.0.power "+want, info+":uptime 9 good")
		}
		s.shows(info + ":tmp.tC 5 bad")
	})
}

func TestDerivedNumbersFollowTheirField(t *testing.T) {
	atSite(t, func(s *site) {
		const sensor, total = "tele/a/SENSOR", "tele/a/SENSOR:ENERGY.Total"
		says := func(energy string) { s.connect("a", "").says(sensor + ` {"ENERGY":` + energy + `}`) }
		says(`{"Total":6}`)
		for _, replacement := range []string{`{"Total":[1]}`, `{"Total":[1,null]}`, `{"Total":7}`, `{"Total":{"x":1}}`, "null"} {
			says(`{"Total":[1,2]}`)
			s.shows(total+" - bad", total+".1 2 good")
			s.tookAll()
			s.restart()
			says(replacement)
			s.shows(total + ".1 - bad")
		}

		var derived []string
		for _, v := range s.schemaOf(sensor).Variables[1:] {
			if !v.Writable {
				derived = append(derived, v.Name)
			}
		}
		if fmt.Sprint(derived) != "[ENERGY.Total.0 ENERGY.Total.1]" {
			t.Errorf("read-only are %q", derived)
		}
	})
}

func TestDerivedNumbersDisplaceNoField(t *testing.T) {
	atSite(t, func(s *site) {
		const sensor = "tele/a/RESULT"
		p := s.connect("a", "").says(sensor+` {"a":[1,2]}`, sensor+` {"a.0":5}`)
		s.shows(sensor+":a.0 5 good", sensor+":a.1 2 good")

		var last string
		for i := range maxFields - 2 {
			last = fmt.Sprintf("%s%03d", strings.Repeat("x", maxNameBytes-6), i)
			p.says(sensor + ` {"` + last + `":[1,2,3]}`)
		}
		s.shows(sensor + ":" + last + " [1,2,3] good")
		s.tookAll()
		_, err := proto.NewSchema(*s.schemaOf(sensor))
		s.must(err)
	})
}

func TestTasmotaEventsWithdrawNoProbe(t *testing.T) {
	atSite(t, func(s *site) {
		const sensor = "tele/a/SENSOR"
		p := s.connect("a", "").says(sensor + ` {"DS18B20":{"Temperature":40},"ENERGY":{"Total":7,"Period":[1,1]}}`)
		p.says(sensor+` {"ENERGY":{"Total":8}}`, sensor+` {"AS3935":{"Distance":5}}`)
		s.shows(sensor + ":DS18B20.Temperature 40 good")
		p.says(sensor + ` {"DS18B20":{"Temperature":41},"TempUnit":"C"}`)
		s.shows(sensor + ":ENERGY.Period.0 - bad")
	})
}

func TestTasmotaSleepsByItsOwnClock(t *testing.T) {
	clock := float64(time.Now().Add(9 * time.Hour).Unix())
	message := []jsonField{
		{pointer: []byte("DeepSleep/DeepSleep"), value: model.Float64(clock)},
		{pointer: []byte("DeepSleep/Wakeup"), value: model.Float64(clock + 600)},
	}
	if got := (tasmota{}).sleeps(message); got != 10*time.Minute {
		t.Errorf("it sleeps for %s", got)
	}
}

func TestShellyValuesThatAreNoReadings(t *testing.T) {
	atSite(t, func(s *site) {
		cover := "b/status/" + segmentOf("cover:0")
		p := s.connect("a", "").says("shellies/c/roller/0/pos -1", "shellies/c/ext_temperature/0 999", `b/status/cover:0 {"target_pos":5}`)
		s.shows("shellies/c/roller/0/pos:value -1 bad", "shellies/c/ext_temperature/0:value 999 bad", cover+":target_pos 5 good")
		p.says(`b/status/cover:0 {"current_pos":5}`)
		s.shows(cover + ":target_pos - bad")
	})
}

package mqtt

import (
	"testing"
	"time"

	"banyan/devices/devicetest"
	"banyan/model"
)

func TestFirmwarePayloads(t *testing.T) {
	const moment, refusedValue = "2026-03-04T05:06:07Z good", "- bad/device-error"
	for _, c := range [][3]string{
		{"", "21,5", "21.5 good"}, {"", `"21.5"`, "21.5 good"}, {"", "\ufeff21.5\r\n\x00", "21.5 good"}, {"", "\xff\xfe7\x00", "7 good"}, {"", "0,125", "0.125 good"},
		{"", "1,234", refusedValue}, {"", "0x1F", "31 good"}, {"", "ON", "1 good"}, {"", "", refusedValue},
		{"unit: °C", "21.5 °C", "21.5 good"}, {"unit: °C", "70 °F", refusedValue},
		{"type: bool", `"OFF"`, "false good"}, {"type: bool", "nan", refusedValue},
		{"values: {1: heat}", "heat", "heat good"},
		{"no_value: [-127, unavailable]", "-127.00", "- bad/not-supported"}, {"no_value: [-127, unavailable]", "unavailable", "- bad/not-supported"},
		{"path: $", "21,5", refusedValue}, {"path: $.v", "offline", refusedValue},
		{"path: $.v", "\ufeff{\"v\":\"21,5\"}\x00", "21.5 good"}, {"path: $.v", `{"a":nan,"b":-Infinity,"v":42}`, "42 good"}, {"path: $.v", `{"v":nan}`, refusedValue},
		{"path: $.v", `{'a': None, 'b': 'it\'s "x"', 'v': True,}`, "1 good"}, {"path: $.v", `{v: +07.5}`, "7.5 good"}, {"path: $.v", `{"v":21,5}`, refusedValue},
		{"path: $.v, type: string", `{"v":"nan, }","a":NaN}`, "nan, } good"},
		{"type: time", "1772600767", moment}, {"type: time", "1772600767000", moment}, {"type: time", "1772600767000000000", moment},
		{"type: time", "1772600767.25", "2026-03-04T05:06:07.25Z good"}, {"type: time", "2026-03-04 06:06:07+0100", moment}, {"type: time", "2026-03-04T06:06:07", moment},
		{"type: time", "12", "1970-01-01T00:00:12Z uncertain/out-of-range"}, {"type: time", "20260304050607", refusedValue},
	} {
		v := sendNow(t, "options: {timezone: Europe/Berlin}\npoints:\n  p: {topic: t, "+c[0]+"}\n")
		v.handle(v.record, message{topic: "t", payload: []byte(c[1]), at: 5}, nil)
		u, value := v.record.Named("p"), "-"
		if !u.Value.IsNone() {
			value = u.Value.String()
		}
		if got := value + " " + u.Quality.String(); got != c[2] {
			t.Errorf("%q with {%s} is %s, want %s", c[1], c[0], got, c[2])
		}
	}
}

func TestEmptyLevelIsNoWildcard(t *testing.T) {
	p, err := parsePattern("/plant/{sensor}/temp")
	row, fits := p.match("/plant/a/temp")
	if _, foreign := p.match("other/plant/b/temp"); err != nil || !fits || row != "a" || foreign || p.filter() != "/plant/+/temp" {
		t.Errorf("filter %s, row %q, %v", p.filter(), row, err)
	}
}

func TestExpiryNeedsNoPoll(t *testing.T) {
	v := sendNow(t, "points:\n  p: {topic: t, expire: 1m}\n")
	v.handle(v.record, message{topic: "t", payload: []byte("1"), at: 5}, nil)
	v.tick(time.Unix(61, 0), nil)
	v.says(t, "p", "1", model.QualityStale)
}

func TestTopicsKeepTheirSegments(t *testing.T) {
	record := devicetest.NewRecorder(schema)
	for _, order := range [][]string{{"厨房", "车库"}, {"车库", "厨房"}} {
		v, _ := newTopics("#", 10)
		v.begin(record)
		for _, room := range order {
			v.handle(record, message{topic: "home/" + room, payload: []byte(room), at: 5}, nil)
		}
		said(t, record, "text", "厨房", good, "topics", "home", "unnamed")
	}
}

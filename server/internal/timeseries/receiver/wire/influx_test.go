package wire

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

var influxCases = []struct{ precision, lines, want string }{
	{"ns", "cpu,host=a\\ b,cpu=0 idle=1.5,n=2i 3000000", "cpu_idle cpu 0 host a b [{3 1.5}]; cpu_n cpu 0 host a b [{3 2}]; 0"},
	{"s", "# note\r\n\r\ndoor open=t,shut=F 2\r\n", "door_open [{2000 1}]; door_shut [{2000 0}]; 0"},
	{"", "prometheus go_threads=9u", "go_threads [{7 9}]; 0"},
	{"s", "a b=1 1700000000000000000", "a_b [{0 1}]; 0"},
	{"", "a b=\"open\nc d=1\n\ne", "c_d [{7 1}]; 2 unable to parse line 1"},
	{"", "a b=1\n\na b=1 soon", "a_b [{7 1}]; 1 unable to parse line 3"},
	{"", "redis role=\"x\"\na b=\"y\"", `2 the field "a_b" is a text`},
	{"", "procstat cpu=1\nprocstat cpu=2", `procstat_cpu [{7 1}]; 1 two lines of "procstat"`},
	{"", "a b=\"two\nlines\",c=1", `a_c [{7 1}]; 1 the field "a_b" is a text`},
}

func TestInfluxFindsTheUnitOfATime(t *testing.T) {
	for _, zeros := range []int{0, 3, 6, 9} {
		b, _ := new(Influx).Decode([]byte("m v=1 1700000000" + strings.Repeat("0", zeros)))
		if got := b.Series[0].Samples[0].Time; got != 1700000000_000 {
			t.Errorf("with %d more zeros: %d", zeros, got)
		}
	}
}

func TestOnlyDescriptionsAreHarmless(t *testing.T) {
	for lines, want := range map[string]int{
		`docker_container_cpu container_id="a1",usage=1`:                               1,
		`procstat user="www",status="sleep"`:                                           2,
		`docker_log message="it failed"`:                                               0,
		`upsd ups_status="OL",load=1`:                                                  1,
		`ports,agent_host=sw1 ifDescr="eth0",in=1`:                                     1,
		`systemic state="open"`:                                                        0,
		`W,domain=sensor,entity_id=oven value=1,friendly_name_str="Oven"`:              1,
		`light.hall,domain=light,entity_id=hall value=1,state="on"`:                    1,
		`sensor.washer,domain=sensor,entity_id=washer state="spinning",icon_str="mdi"`: 1,
	} {
		if b, err := new(Influx).Decode([]byte(lines)); err != nil || b.Harmless != want {
			t.Errorf("%s: %+v, %v", lines, b, err)
		}
	}
}

func TestInfluxLines(t *testing.T) {
	needs.Time(t)
	for _, c := range influxCases {
		b, err := (&Influx{Precision: c.precision, Now: time.UnixMilli(7)}).Decode([]byte(c.lines))
		if err != nil {
			t.Fatal(err)
		}
		var got strings.Builder
		for _, s := range b.Series {
			fmt.Fprintf(&got, "%s %v; ", strings.ReplaceAll(string(s.Key), separator, " "), s.Samples)
		}
		fmt.Fprint(&got, b.Rejected, " ", b.Reason)
		if !strings.HasPrefix(got.String(), c.want) {
			t.Errorf("%q: got %s, want %s", c.lines, &got, c.want)
		}
	}
	if _, err := new(Influx).Decode([]byte(strings.Repeat("x\n", maxSamples+1))); !errors.Is(err, ErrTooLarge) {
		t.Errorf("endless bad lines: %v", err)
	}
}

// Whatever follows a good line, that line is stored.
func FuzzInflux(f *testing.F) {
	for _, c := range influxCases {
		f.Add(c.lines)
	}
	f.Fuzz(func(t *testing.T, lines string) {
		b, err := new(Influx).Decode([]byte("first line=1\n" + lines))
		if err == nil && (b.Series[0].Key != "first_line" || (b.Rejected > 0) != (b.Reason != "")) {
			t.Errorf("%+v", b)
		}
	})
}

func FuzzRejectSpans(f *testing.F) {
	two := []byte{0x0a, 6, 0x12, 4, 0x12, 0, 0x12, 0}
	if got := RejectSpans(two, false).Rejected; got != 2 {
		f.Errorf("%d of 2 spans were counted", got)
	}
	f.Add(two, false)
	f.Add([]byte(`{"resourceSpans":[{"scopeSpans":[{"spans":[{}]}]}]}`), true)
	f.Fuzz(func(t *testing.T, body []byte, isJSON bool) {
		if b := RejectSpans(body, isJSON); b.Rejected > len(body)/2 || b.Reason == "" {
			t.Errorf("%+v", b)
		}
	})
}

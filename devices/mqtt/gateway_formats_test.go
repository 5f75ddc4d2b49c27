package mqtt

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	"banyan/model"
)

// publisher is a client of a gateway.
type publisher struct {
	*Gateway
	t      *testing.T
	record *devicetest.Recorder
	sender Sender
}

func newPublisher(t *testing.T, record *devicetest.Recorder, formats string) *publisher {
	m, err := new(Mapping).WithFormats(formats)
	if err != nil {
		t.Fatal(err)
	}
	return &publisher{Gateway: NewGateway(GatewayConfig{Mapping: m, Publisher: record, MaxDevices: 4}), t: t, record: record}
}

// publish sends a payload, and awaits readings whose names continue the topic.
func (p *publisher) publish(topic, payload string, readings ...string) {
	p.t.Helper()
	place, _ := p.cfg.Mapping.Place(topic)
	if err := p.Take(&p.sender, &Route{Topic: topic, Place: place}, []byte(payload)); err != nil {
		p.t.Fatal(err)
	}
	for _, reading := range readings {
		devicetest.Await(p.t, p.record, "topics/"+topic+reading)
	}
}

func TestBrokerPayloads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPublisher(t, devicetest.NewRecorder(schema), "")
		for _, next := range []string{`{"o":null}`, `{"o":{}}`, `{"o":7}`, `{"o":{"v":{"x":1}}}`, "error", "null"} {
			p.publish("a", `{"o":{"v":3}}`, ":o.v 3 good")
			p.publish("a", next, ":o.v - bad/not-supported")
		}

		p.publish("b", "0004512E10", ":value 0004512E10 good")
		p.publish("b", "21.50", ":value 21.50 good")
		p.publish("b", `{"t":1}`, ":value - bad")
		p.publish("b", `{"t":2}{"t":3}`, ":t 3 good")
		p.publish("b", `{"t":4} x`, ":t 4 good")
		if c := p.Counts(); c.Refused != 1 || !strings.Contains(c.LastRefused, "b: what follows") {
			t.Errorf("got %+v", c)
		}

		place, _ := p.cfg.Mapping.Place("b")
		if err := p.Take(new(Sender), &Route{Topic: "b", Place: place}, nil); err != nil {
			t.Fatal(err)
		}
		devicetest.Await(t, p.record, "topics/b:t 4 uncertain/stale")

		p.publish("c", "21.50", ":value 21.5 good")
		p.publish("c", "0042", ":value 42 good")
		newPublisher(t, p.record, "c/+=influx, +=text").publish("c", "0042", ":value 0042 good")
	})
}

func TestBrokerSeries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Unix(1772600000, 0)))
		p := newPublisher(t, devicetest.NewRecorder(schema), "m/#=influx")
		other := &publisher{Gateway: p.Gateway, t: t, record: p.record}
		const a, b = "/series/cpu.host-a:v ", "/series/cpu.host-b:v "
		p.publish("m", "cpu,host=a v=2 1772600000\ncpu,host=a v=1 1772599400", a+"2 good")
		if got := p.record.At("topics", "m", "series", "cpu.host-a").History("v", time.Now()); got != "2 good current 0m, 1 good superseded 10m" {
			t.Errorf("the history is %s", got)
		}

		other.publish("m", "cpu,host=b v=3", b+"3 good")
		p.End(&p.sender, Died)
		other.publish("m", "# nothing", a+"2 bad/no-response", b+"3 good")
		other.publish("m", "cpu,host=b v=x\ncpu,host=a v=4\nnew v=x", a+"4 good", b+"bad/out-of-range")
		other.publish("m", "out of order", a+"bad/out-of-range")

		place, _ := p.cfg.Mapping.Place("m/series/cpu.host-a")
		if err := p.Take(nil, &Route{Place: place}, []byte("1")); model.KindOf(err) != model.KindConflict {
			t.Errorf("a topic in place of a series: %v", err)
		}
		other.publish("m", "x v=1\ny v=1\ncpu,host=a v=5", a+"5 good")
		if c := p.Counts(); c.Devices != 4 || c.LeftOut != 2 || c.Refused != 2 {
			t.Errorf("got %+v", c)
		}
	})
}

func TestProfileFormats(t *testing.T) {
	const profile = `
options: {format: influx}
tables:
  hosts:
    columns:
      idle: {topic: "hosts/{host}", series: "cpu,core=0", path: $.fields.idle}
points:
  level: {topic: tank, format: auto, path: $.tank.level}
`
	synctest.Test(t, func(t *testing.T) {
		v := sendNow(t, profile)
		for _, c := range []struct {
			topic, payload, reading string
			want                    outcome
		}{
			{"hosts/a", "cpu,core=0 idle=1\ncpu,core=1 idle=2", "hosts/a:idle 1 good", accepted},
			{"hosts/a", "cpu,core=1 idle=x\nmem used=1", "hosts/a:idle 1 good", refused},
			{"hosts/a", `{"fields":{"idle":5}}`, "hosts/a:idle bad", refused},
			{"tank", `{"tank":{"level":1}}{"tank":{"level":2}} x`, "level 2 good", refused},
			{"tank", `{"tank":null}`, "level - bad", accepted},
		} {
			if got := v.handle(v.record, message{topic: c.topic, payload: []byte(c.payload), at: 5}, nil); got != c.want {
				t.Errorf("%s: the outcome is %d", c.payload, got)
			}
			devicetest.Await(t, v.record, c.reading)
		}
	})

	mixed := "kind: mqtt" + profile + "  p: {topic: hosts/a, format: array, path: $.v}"
	if _, err := profiles.Parse("p.yaml", "p", []byte(mixed), map[string]profiles.Check{Kind: Check}); !strings.Contains(fmt.Sprint(err), "another format") {
		t.Errorf("got %v", err)
	}
}

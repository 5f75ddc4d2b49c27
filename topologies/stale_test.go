package topologies

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/devices"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

// radio is a driver whose sensors send their values, and never say that they have died.
type radio struct {
	once     sync.Once
	messages chan radioMessage // made in virtual time, which a channel from outside would stop
}

type radioMessage struct {
	sensor   string
	values   []model.Value // by variable; none leaves one out
	retained bool
}

var radioSensor = &model.Schema{Kind: "radio.sensor", Variables: []model.Variable{
	{Name: "temperature", Type: model.TypeFloat64}, {Name: "humidity", Type: model.TypeFloat64}, {Name: "open", Type: model.TypeBool},
}}

func (*radio) Schema() *model.Schema {
	return &model.Schema{Kind: "radio", Traits: model.Traits{Tenants: model.Refused, Pushed: true}}
}

func (r *radio) Open(devices.Settings) (devices.Device, error) {
	r.once.Do(func() { r.messages = make(chan radioMessage) })
	return radioDevice{radio: r}, nil
}

type radioDevice struct {
	devices.Device // it has no functions and nothing to write
	radio          *radio
}

func (radioDevice) Close() error                                  { return nil }
func (radioDevice) Poll(context.Context, devices.Publisher) error { return nil }

func (d radioDevice) Stream(ctx context.Context, p devices.Publisher) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case m := <-d.radio.messages:
			to, err := p.Child(m.sensor, m.sensor, radioSensor)
			if err != nil {
				return err
			}
			var live []devices.Update
			var readings []devices.Reading
			for i, v := range m.values {
				if !v.IsNone() {
					u := devices.Update{Variable: i, Value: v, Source: model.TimeOf(time.Now())}
					live = append(live, u)
					readings = append(readings, devices.Reading{Update: u, Retained: m.retained})
				}
			}
			if err := (*devices.Delivery)(nil).Publish(to, live, readings); err != nil {
				return err
			}
		}
	}
}

const radioTiers = `
network: radio
nodes:
  hq: {}
  berlin:
    devices:
      /devices/radio: {kind: radio, poll_interval: 10m}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/berlin, events: none}
`

// send sends the same messages each minute.
func (r *radio) send(minutes int, messages ...radioMessage) {
	for range minutes {
		for _, m := range messages {
			r.messages <- m
		}
		time.Sleep(time.Minute)
	}
}

func climate(sensor string, numbers ...float64) radioMessage {
	m := radioMessage{sensor: sensor}
	for _, n := range numbers {
		m.values = append(m.values, model.Float64(n))
	}
	return m
}

func contact(sensor string, open bool) radioMessage {
	return radioMessage{sensor: sensor, values: []model.Value{{}, {}, model.Bool(open)}}
}

func (n *alertNetwork) radioReading(variable string) *apiv1.Reading {
	n.Helper()
	r, err := n.at("berlin").Tree.Get(n.Context(), &apiv1.GetRequest{Address: "/devices/radio/" + variable})
	n.must(err)
	return r
}

// expectQuality requires a quality of variables, which are separated by spaces.
func (n *alertNetwork) expectQuality(want, variables string) {
	n.Helper()
	for variable := range strings.FieldsSeq(variables) {
		n.same("the quality of "+variable, n.radioReading(variable).GetQuality(), want)
	}
}

func TestValuesOfASilentDeviceTurnStale(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	r := &radio{}
	inNetworkWith(t, radioTiers, r, func(n *alertNetwork) {
		r.send(1, contact("dead", true), contact("list", true))
		for i := range 20 {
			r.send(2, climate("dead", 4, 50), climate("list", 4, 50))
			r.messages <- contact("door", i%2 == 0)
		}
		time.Sleep(5 * time.Second)
		r.send(8, climate("list", 4))
		n.expectQuality("good", "dead:temperature list:humidity")
		r.send(3, climate("list", 4))
		n.expectQuality("uncertain", "dead:temperature dead:humidity dead:open list:humidity")
		n.expectQuality("good", "list:temperature list:open door:open")
		n.expect(0, "berlin")

		// A retained message that repeats the value revives nothing, even after a restart.
		last := n.radioReading("dead:temperature").GetTime()
		n.restart("berlin")
		retained := climate("dead", 4, 51)
		retained.retained = true
		r.send(1, retained)
		n.expectQuality("uncertain", "dead:temperature")
		n.expectQuality("good", "dead:humidity")
		n.same("the time of the repeated value", n.radioReading("dead:temperature").GetTime(), last)
		counted, err := n.at("berlin").History.History(n.Context(), &apiv1.HistoryRequest{Address: "/devices/radio/dead:temperature"})
		n.must(err)
		good := 0
		for _, s := range counted.GetSamples() {
			if s.GetQuality() == "good" {
				good++
			}
		}
		n.same("the readings in history", fmt.Sprint(good), "40")

		// It has now paused for ten minutes before, and may do so again.
		r.send(5, climate("dead", 4, 50))
		time.Sleep(12 * time.Minute)
		n.expectQuality("good", "dead:temperature")
		time.Sleep(6 * time.Minute)
		n.expectQuality("uncertain", "dead:temperature")
	})
}

func TestSilenceSendsNothingAndLeavesAlertsOpen(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const watched = "/devices/radio/fridge:temperature"
	r, told := &radio{}, newTold(t)
	inNetworkWith(t, radioTiers, r, func(n *alertNetwork) {
		n.create("hq", "/channels/ops", "webhook", "url="+told.URL)
		n.create("hq", "/routes/ops", "route", "channel=/channels/ops", "gather=0s")
		r.send(1, climate("fridge", 9), climate("cellar", 1))
		n.create("berlin", "/models/kelvin", "model", `formulas=warm = value("`+watched+`") + 273`+"\n"+`cold = sum(good("/devices/radio/cellar:temperature"))`)
		n.create("berlin", "/alerts/value", "alert", "watch="+watched, "critical_at=8", "message=value")
		n.create("berlin", "/alerts/model", "alert", "watch=/models/kelvin:warm,/models/kelvin:cold", "critical_at=281", "message=model")
		n.create("berlin", "/alerts/query", "alert", `query=temperature{path="/devices/radio/fridge"} > 8`, "message=query")
		n.create("hq", "/alerts/mounted", "alert", "watch=/sites/berlin"+watched, "critical_at=8", "message=mounted")
		r.send(40, climate("fridge", 9), climate("cellar", 1))
		state := func() (ids string, unknown int) {
			for _, a := range n.alerts("hq") {
				ids += fmt.Sprint(a.GetId(), a.GetActive())
				if a.GetUnknown() {
					unknown++
				}
			}
			return ids, unknown
		}
		before, _ := state()
		told.mu.Lock()
		n.same("the messages before the silence", strings.Join(slices.Sorted(slices.Values(told.lines)), "; "),
			"raised model 282; raised mounted 9; raised query; raised value 9")
		told.lines = nil
		told.mu.Unlock()

		told.expect(n, 25*time.Minute, "")
		n.expectQuality("uncertain", "fridge:temperature cellar:temperature")
		n.same("the alerts during the silence", fmt.Sprint(state()), fmt.Sprint(before, 4))
		r.send(8, climate("fridge", 9), climate("cellar", 1))
		told.expect(n, 0, "")
		n.same("the alerts after it", fmt.Sprint(state()), fmt.Sprint(before, 0))
	})
}

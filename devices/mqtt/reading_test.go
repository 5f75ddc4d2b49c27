package mqtt

import (
	"testing"
	"time"

	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	"banyan/model"
)

// told is a profile's view that is fed messages without a broker.
type told struct {
	*profiled
	record *devicetest.Recorder
}

func sendNow(t *testing.T, profile string) *told {
	t.Helper()
	p, err := profiles.Parse("p.yaml", "p", []byte("kind: mqtt\n"+profile), map[string]profiles.Check{Kind: Check})
	if err != nil {
		t.Fatal(err)
	}
	v := &told{newProfiled(p.Driver.(*layout), 10), devicetest.NewRecorder(p.Schema(schema))}
	v.begin(v.record)
	return v
}

func (v *told) says(t *testing.T, name, value string, quality model.Quality, at ...string) {
	t.Helper()
	r := v.record.At(at...)
	if r == nil {
		t.Fatalf("%v is not there", at)
	}
	if u := r.Named(name); u.Value.String() != value || u.Quality != quality {
		t.Errorf("%s is %s, %s, expected %s, %s", name, u.Value, u.Quality, value, quality)
	}
}

// TestMessagesOfParts checks that a message that omits a point leaves it unchanged, while an
// unparsable one does not.
func TestMessagesOfParts(t *testing.T) {
	v := sendNow(t, `
points:
  temperature: {topic: room, path: $.temperature}
  battery: {topic: room, path: $.battery}
tables:
  sensors:
    columns:
      humidity: {topic: "sensors/{sensor}", path: $.humidity}
      link: {topic: "sensors/{sensor}", path: $.link}
`)
	hear := func(topic, payload string, want outcome) {
		t.Helper()
		if got := v.handle(v.record, message{topic: topic, payload: []byte(payload), at: 5}, nil); got != want {
			t.Errorf("%s: the outcome is %d, expected %d", payload, got, want)
		}
	}
	hear("room", `{"temperature": 21, "battery": 80}`, accepted)
	hear("room", `{"temperature": 22}`, accepted)
	v.says(t, "temperature", "22", good)
	v.says(t, "battery", "80", good)
	hear("sensors/s1", `{"other": 1}`, accepted)
	if v.record.At("sensors", "s1") != nil {
		t.Error("there is a row of which nothing was told")
	}
	hear("sensors/s1", `{"humidity": 50, "link": 7}`, accepted)
	hear("sensors/s1", `{"link": 8}`, accepted)
	v.says(t, "humidity", "50", good, "sensors", "s1")
	v.says(t, "link", "8", good, "sensors", "s1")
	hear("room", `{"battery": null}`, refused)
	v.says(t, "battery", model.Value{}.String(), failed)
	hear("room", `{"temperature`, refused)
	v.says(t, "temperature", model.Value{}.String(), failed)
}

// TestKeptMessages checks that a retained message does not refresh a point that expires, however
// often it is repeated.
func TestKeptMessages(t *testing.T) {
	v := sendNow(t, `
points:
  level: {topic: tank, expire: 1m}
  name: {topic: name, type: string}
tables:
  sensors:
    columns:
      value: {topic: "sensors/{sensor}", expire: 1m, max: 100}
`)
	hear := func(topic, payload string, retained bool, at model.Time) {
		t.Helper()
		if got := v.handle(v.record, message{topic: topic, payload: []byte(payload), retained: retained, at: at}, nil); got != accepted {
			t.Errorf("%s: the outcome is %d", payload, got)
		}
	}
	row := []string{"sensors", "s1"}
	hear("tank", "7", true, 100)
	hear("sensors/s1", "7", true, 100)
	v.says(t, "level", "7", model.QualityStale)
	v.says(t, "value", "7", model.QualityStale, row...)
	hear("tank", "7", false, 200)
	hear("sensors/s1", "7", false, 200)
	v.says(t, "level", "7", good)
	v.says(t, "value", "7", good, row...)
	v.begin(v.record) // the connection broke
	hear("tank", "7", true, 300)
	hear("sensors/s1", "170", true, 300)
	hear("name", "north", true, 300)
	v.says(t, "level", "7", model.QualityStale)
	v.says(t, "value", "170", model.QualityStale, row...)
	v.says(t, "name", "north", good)
	if at := v.record.Named("level").Source; at != 200 {
		t.Errorf("a value that was told at 200 has the source time %d after it was repeated", at)
	}
	if at := v.record.At(row...).Named("value").Source; at != 300 {
		t.Errorf("another value has the source time %d", at)
	}
}

func TestEntryLeavesACompleteList(t *testing.T) {
	v := sendNow(t, `
options: {complete: lists, format: array name=$.id}
points:
  listed: {topic: tanks/x, series: a, path: $.v}
  changed: {topic: tanks/x, series: a, path: $.v, complete: none}
tables:
  sites:
    columns:
      level: {topic: "tanks/{site}", series: a, path: $.v}
`)
	for _, payload := range []string{`[{"id":"a","v":1}]`, `[{"id":"b","v":2}]`} {
		m := message{topic: "tanks/x", payload: []byte(payload), at: model.TimeOf(time.Now()), receipt: &receipt{}}
		if result := v.handle(v.record, m, nil); result != accepted {
			t.Errorf("%s: the outcome is %d", payload, result)
		}
	}
	devicetest.Await(t, v.record, "listed - bad/not-supported", "changed 1 good")
	devicetest.Await(t, v.record.At("sites", "x"), "level - bad/not-supported")
}

package mqtt

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/devices/devicetest"
	"banyan/model"
	"banyan/proto"

	"google.golang.org/protobuf/encoding/protowire"
)

// Protobuf fields by the numbers of the specification, independent of the driver's encoder.
func num(n protowire.Number, v uint64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(nil, n, protowire.VarintType), v)
}

func sub(n protowire.Number, parts ...[]byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(nil, n, protowire.BytesType), slices.Concat(parts...))
}

func str(n protowire.Number, text string) []byte { return sub(n, []byte(text)) }

func named(name string, datatype uint64, more ...[]byte) []byte {
	return sub(2, str(1, name), num(4, datatype), slices.Concat(more...))
}

func int32s(name string, v uint64, more ...[]byte) []byte {
	return named(name, typeInt32, num(10, v), slices.Concat(more...))
}

func quality(code uint64) []byte { return sub(9, str(1, "Quality"), sub(2, num(1, 3), num(3, code))) }

// rig is a Sparkplug view with a clock and an edge node of the test's own, without a broker.
type rig struct {
	*sparkplug
	t      *testing.T
	record *devicetest.Recorder
	now    time.Time
	next   uint64
	asked  int
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, record: devicetest.NewRecorder(schema), now: time.Now()}
	t.Cleanup(func() {
		for _, complaint := range r.record.Complaints() {
			t.Error(complaint)
		}
	})
	r.restart()
	return r
}

// restart replaces the view and keeps the contexts.
func (r *rig) restart() {
	r.sparkplug, _ = newSparkplug("g/e", "", 2)
	r.begin(r.record)
	r.rebirth.possible = true
}

func (r *rig) send(verb string, metrics ...[]byte) outcome {
	verb, device, _ := strings.Cut(verb, "/")
	if verb == "NBIRTH" {
		r.next = 0
	}
	raw := append(slices.Concat(metrics...), num(3, r.next)...)
	r.next = (r.next + 1) % 256
	return r.handle(r.record, message{topic: r.topic(verb, device), payload: raw, at: model.TimeOf(r.now)}, func(outgoing) { r.asked++ })
}

func (r *rig) wait(seconds int) {
	for range seconds {
		r.now = r.now.Add(time.Second)
		r.tick(r.now, func(outgoing) { r.asked++ })
	}
}

// shows checks readings, given as "ADDRESS VALUE QUALITY".
func (r *rig) shows(wants ...string) {
	r.t.Helper()
	all := r.record.All()
	for _, want := range wants {
		address, _, _ := strings.Cut(want, " ")
		u := all[address]
		value := "-"
		if table := u.Value.Table(); table != nil {
			value = fmt.Sprint(table.Rows)
		} else if !u.Value.IsNone() {
			value = u.Value.String()
		}
		if got := address + " " + value + " " + u.Quality.String(); got != want {
			r.t.Errorf("got %s, want %s", got, want)
		}
	}
}

func (r *rig) command(address string, value model.Value) metric {
	r.t.Helper()
	path, variable, _ := strings.Cut(address, ":")
	m, err := r.write(strings.Split(path, "/"), variable, 0, value)
	if err != nil {
		r.t.Fatal(err)
	}
	p, _ := decodePayload(m.payload)
	return p.metrics[0]
}

func (r *rig) rebirths(want int) {
	r.t.Helper()
	if r.asked != want {
		r.t.Errorf("%d rebirths were requested, want %d", r.asked, want)
	}
}

func TestNamesDoNotDependOnOrder(t *testing.T) {
	names := []string{"温度", "压力", "Давление", "Température", "a b", "a+b", "a_b", "online", "Line 1/Speed", "..", strings.Repeat("x", 300) + "1", strings.Repeat("x", 300) + "2"}
	var metrics [][]byte
	for i, name := range names {
		metrics = append(metrics, int32s(name, uint64(i)))
	}
	for range 2 {
		r := newRig(t)
		r.send("NBIRTH", metrics...)
		r.shows("node:metric_"+hashOf("温度", 0)+" 0 good", "node:Davlenie_"+hashOf("Давление", 0)+" 2 good", "node:Temp_rature 3 good",
			"node:a_b_"+hashOf("a b", 0)+" 4 good", "node:a_b 6 good", "node:online_2 7 good", "node:Line_1.Speed 8 good")
		if n := len(r.record.At("node").Schema().Variables); n != len(names)+1 {
			t.Errorf("there are %d variables", n)
		}
		slices.Reverse(metrics)
	}
}

// TestStoredNamesStay: whatever a metric or a device was called before a restart, it still is.
func TestStoredNamesStay(t *testing.T) {
	r := newRig(t)
	if _, err := r.record.Child("node", "e", &model.Schema{Kind: "mqtt.sparkplug", Variables: []model.Variable{
		onlineVariable, {Name: "__", Type: model.TypeInt64, Description: "温度"}, {Name: "___2", Type: model.TypeInt64, Description: "压力"},
		{Name: "a_b", Type: model.TypeInt64, Description: "a b"},
	}}); err != nil {
		t.Fatal(err)
	}
	for _, order := range [][]string{{"泵", "阀"}, {"阀", "泵"}} {
		r.restart()
		r.send("NBIRTH", int32s("a_b", 9), int32s("压力", 3), int32s("温度", 20), int32s("a b", 1))
		for _, device := range order {
			r.send("DBIRTH/"+device, named("name", typeString, str(15, device)))
		}
		r.shows("node:__ 20 good", "node:___2 3 good", "node:a_b 1 good", "devices/unnamed:name 泵 good")
		if m := r.command("node:__", model.Int64(25)); m.name != "温度" {
			t.Errorf("setting the temperature commands %s", m.name)
		}
	}
}

func TestQualityProperty(t *testing.T) {
	r := newRig(t)
	r.send("NBIRTH", int32s("a", 1, quality(0)))
	r.shows("node:a 1 bad/device-error")
	for code, want := range map[uint64]string{
		0: "bad/device-error", 192: "good", 216: "good", 500: "uncertain/stale", 64: "uncertain/device-error", 0x40000101: "uncertain/device-error", 0x80000204: "bad/device-error",
	} {
		r.send("NDATA", int32s("a", 2, quality(code)))
		r.shows("node:a 2 " + want)
	}
	r.send("NDATA", int32s("a", 3))
	r.shows("node:a 3 good")
	r.send("NDATA", named("a", typeInt32, quality(0)))
	r.shows("node:a 3 bad/device-error")
	r.send("NDATA", named("a", typeInt32, num(7, 1), quality(0)))
	r.shows("node:a - bad/device-error")
}

func TestGapsAndRebirths(t *testing.T) {
	r := newRig(t)
	birth := func() {
		r.send("NBIRTH", int32s("a", 1, num(2, 5)), int32s("b", 2))
		r.shows("node:a 1 good")
		r.send("DBIRTH/pump", int32s("speed", 5))
	}
	birth()
	for i := range uint64(300) { // across the wrap, with a redelivery each
		r.send("NDATA", int32s("b", i))
		r.next = (r.next + 255) % 256
		r.send("NDATA", int32s("b", i))
	}
	r.shows("node:b 299 good")
	r.rebirths(0)
	r.next++
	r.send("NDATA", sub(2, num(2, 5), num(10, 77)))
	r.shows("node:a 1 uncertain/stale", "devices/pump:speed 5 uncertain/stale")
	if m := r.command("node:a", model.Int64(1)); m.hasAlias || m.name != "a" {
		t.Errorf("after a gap a command is %+v", m)
	}
	r.wait(16)
	r.rebirths(3) // at once, after 5 s and after 15 s
	birth()
	r.wait(200)
	r.rebirths(3)
	for range 5 { // what no birth declares is asked for once
		r.send("NDATA", int32s("ghost", 1))
		birth()
		r.wait(70)
	}
	r.rebirths(4)
	r.send("NBIRTH")
	r.shows("devices/pump:online true uncertain/stale")
	r.wait(11)
	r.send("DDATA/pump", int32s("speed", 6))
	r.shows("devices/pump:online false good", "devices/pump:speed 5 bad/no-response")
	if _, err := r.write([]string{"devices", "pump"}, "speed", 0, model.Int64(1)); model.KindOf(err) != model.KindUnavailable {
		t.Errorf("a command for an offline device: %v", err)
	}
}

func TestDoubtfulBirthsAndDeaths(t *testing.T) {
	r := newRig(t)
	r.handle(nil, message{topic: r.topic("NBIRTH", ""), payload: int32s("a", 1), retained: true, at: model.TimeOf(r.now)}, func(outgoing) {})
	r.shows("node:a 1 uncertain/stale")
	r.send("NBIRTH", named(metricBirth, typeInt64, num(11, 1)), int32s("a", 1))
	r.send("NDEATH", named(metricBirth, typeInt64, num(11, 0)))
	r.shows("node:a 1 good")
	r.wait(11)
	r.shows("node:a 1 uncertain/stale")
	r.send("NBIRTH", int32s("a", 1))
	r.send("NDATA", []byte{0x12, 0x7f})
	r.shows("node:a 1 uncertain/stale")
}

func TestOddValues(t *testing.T) {
	r := newRig(t)
	r.send("NBIRTH", named("small", 1, num(10, 300)), named("byte", 5, num(10, 0xfffffffb)), sub(2, str(1, "untyped"), num(14, 1)),
		int32s("x", 1, num(2, 0)), int32s("y", 2, num(2, 0)), named("real", typeDouble, num(7, 1), sub(9, str(1, "engUnit"), sub(2, str(8, "bar")))))
	r.send("NDATA", int32s("real", 0xfffffffe), int32s("y", 9, num(3, 2000)), int32s("y", 8, num(3, 1000)), sub(2, num(2, 0), num(10, 7)))
	r.shows("node:small - bad/out-of-range", "node:byte 251 good", "node:untyped true good", "node:real -2 good", "node:x 1 good", "node:y 9 good")
	if s := r.record.At("node").Schema(); s.Variables[s.VariableIndex("real")].Unit != "bar" {
		t.Error("the unit is missing")
	}
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, _ = z.Write(append(int32s("x", 4), num(3, r.next)...))
	_ = z.Close()
	r.send("NDATA", str(4, "SPBV1.0_COMPRESSED"), sub(5, packed.Bytes()))
	r.shows("node:x 4 good")
}

func complexMetrics() [][]byte {
	return [][]byte{
		named("ints", 23, str(16, "\xd0\x8a\x30\x75")), named("floats", 30, str(16, "\x00\x00\xc0\x3f")), named("ragged", 24, str(16, "abc")),
		named("bits", 32, str(16, "\x05\x00\x00\x00\x34")), named("texts", 33, str(16, "a\x00b\x00")),
		named("set", typeDataSet, sub(17, str(2, "id"), str(2, "part name"), num(3, 3), num(3, 12), sub(4, sub(1, num(1, 0xffffffff)), sub(1, str(6, "bolt"))))),
		named("Motor", typeTemplate, sub(18, int32s("rpm", 0), num(5, 1))),
		named("M1", typeTemplate, num(2, 7), sub(18, str(4, "Motor"), int32s("rpm", 900), named("fan", typeTemplate, sub(18, int32s("rpm", 30))))),
		named("props", 20),
	}
}

func TestArraysDataSetsAndTemplates(t *testing.T) {
	r := newRig(t)
	if got := r.send("NBIRTH", complexMetrics()...); got != leftOut {
		t.Errorf("a birth with a property set has the outcome %d", got)
	}
	r.shows("node:ints [[-30000] [30000]] good", "node:floats [[1.5]] good", "node:ragged - bad/out-of-range", "node:bits [[false] [false] [true] [true] [false]] good",
		"node:texts [[a] [b]] good", "node:set [[-1 bolt]] good", "node:M1.rpm 900 good", "node:M1.fan.rpm 30 good")
	if r.send("NDATA", complexMetrics()...) != accepted || r.record.At("node").Schema().VariableIndex("Motor.rpm") >= 0 {
		t.Error("declared metrics are refused, or a definition is shown")
	}
	r.send("NDATA", sub(2, num(2, 7), sub(18, sub(2, str(1, "rpm"), num(10, 901)))))
	r.shows("node:M1.rpm 901 good", "node:M1.fan.rpm 30 good")
	m := r.command("node:M1.rpm", model.Int64(5))
	if instance, _ := m.template(); m.alias != 7 || instance.reference != "Motor" || len(instance.metrics) != 1 || instance.metrics[0].name != "rpm" || instance.metrics[0].bits != 5 {
		t.Errorf("the command is %+v with %+v", m, instance)
	}
	r.send("NDATA", sub(2, num(2, 7), quality(0)))
	r.shows("node:M1.fan.rpm 30 bad/device-error")
	r.rebirths(0)
}

func TestLargeBirth(t *testing.T) {
	r := newRig(t)
	var metrics [][]byte
	for i := range uint64(3000) {
		metrics = append(metrics, int32s(fmt.Sprintf("Plant/Area %d/Conveyor/Drive/Speed", i), i))
	}
	r.send("NBIRTH", metrics...)
	before := r.record.All()
	for _, p := range r.node.pages {
		if _, err := proto.NewSchema(*p.schema); err != nil {
			t.Error(err)
		}
	}
	slices.Reverse(metrics)
	r.restart()
	if r.send("NBIRTH", metrics...) != accepted || r.send("NDATA", metrics...) != accepted || len(before) != 3000+len(r.node.pages) {
		t.Errorf("%d variables on %d pages", len(before), len(r.node.pages))
	}
	for address, u := range r.record.All() {
		if !before[address].Value.Equal(u.Value) {
			t.Fatalf("%s was %v and is %v", address, before[address].Value, u.Value)
		}
	}
	if m := r.command("node/metrics-2:Plant.Area_1000.Conveyor.Drive.Speed", model.Int64(1)); m.name != "Plant/Area 1000/Conveyor/Drive/Speed" {
		t.Errorf("the command is %+v", m)
	}
	r.send("NBIRTH")
	if len(r.record.At("node").Children()) > 0 {
		t.Error("pages of an earlier birth remain")
	}
	r.rebirths(0)
}

func TestCommandsMirrorTheBirth(t *testing.T) {
	r := newRig(t)
	r.send("NBIRTH", named("spec", 7, num(2, 41), num(10, 5)), named("ignition", 7, num(11, 5)), named("real", typeFloat, num(7, 1)))
	if m := r.command("node:spec", model.Int64(1500)); m.kind != kindInt || m.bits != 1500 || m.name != "" || m.alias != 41 {
		t.Errorf("%+v", m)
	}
	if m := r.command("node:ignition", model.Int64(1500)); m.kind != kindLong || m.name != "ignition" || m.hasAlias {
		t.Errorf("%+v", m)
	}
	if _, err := r.write([]string{"node"}, "real", 0, model.Float64(math.MaxFloat64)); err == nil {
		t.Error("a number beyond float32 was sent")
	}
}

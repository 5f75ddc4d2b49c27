package blind

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

const day = 24 * time.Hour

// site is a source whose sensors report every ten minutes, each at its own second.
type site struct {
	*testing.T
	*Monitor
	tree    *tree.Tree
	now     model.Time
	sensors []*sensor
	records map[string][]byte
	writes  int
}

type sensor struct {
	Handle
	tree.Put
	dead    bool
	quality model.Quality
}

var valueOnly = []model.Variable{{Name: "t", Type: model.TypeFloat64}}

func newBroker(t *testing.T, sensors int) *site {
	broker := &model.Schema{Kind: "mqtt-broker", Variables: []model.Variable{
		{Name: devices.VariableState, Type: model.TypeString}, {Name: devices.VariableStateSince, Type: model.TypeTime},
		{Name: devices.VariableLastPollDuration, Type: model.TypeDuration},
	}}
	return newSite(t, broker, &model.Schema{Kind: "mqtt.discovered", Variables: valueOnly}, sensors)
}

func newSite(t *testing.T, source, part *model.Schema, sensors int) *site {
	s := &site{T: t, tree: tree.New(tree.Config{}), now: model.TimeOf(time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC)), records: map[string][]byte{}}
	part.Hash[0] = 1
	source.Traits.Pushed = true
	puts := []tree.Put{{ID: model.ContextID{Number: 1}, Path: model.MustPath("/source"), Schema: source}}
	for i := range sensors {
		puts = append(puts, tree.Put{ID: model.ContextID{Number: uint64(i + 2)}, Path: model.MustPath(fmt.Sprintf("/source/topics/s%02d", i)), Schema: part})
	}
	s.tree.Apply(puts, nil)
	if len(source.Variables) > 0 {
		s.publish(puts[0].Slots.First, model.Sample{Value: model.String(devices.StateOK)})
	}
	for _, put := range puts[1:] {
		s.sensors = append(s.sensors, &sensor{Put: put, quality: model.QualityNotRead})
	}
	s.restart(0)
	return s
}

func (s *site) publish(slot tree.Slot, sample model.Sample) {
	var batch tree.Batch
	sample.Owner = s.now
	batch.Add(slot, sample)
	s.tree.Publish(&batch)
}

// restart is a crash: the new monitor has only the records.
func (s *site) restart(down time.Duration) {
	s.now += model.Time(down)
	source, _ := s.tree.Lookup(model.MustPath("/source"))
	s.Monitor = New(Config{
		Env:     &controller.Env{Tree: s.tree, Kinds: controller.Kinds{source.Schema.Kind: {Schema: source.Schema}}},
		Selects: func(model.Path, model.Address) bool { return true },
		Outage:  func(model.Path) model.Path { return model.Root },
	}, nil)
	s.Monitor.now = s.now
	for key, value := range s.records {
		if !s.restore(key, value) {
			s.Fatalf("%s cannot be read", value)
		}
	}
	for _, one := range s.sensors {
		one.Handle = Handle{}
		if one.quality == model.QualityGood {
			one.quality = model.QualityStale
		}
	}
}

// run lets time pass, and returns what a route would be told: the findings that are new, without
// those behind a root cause.
func (s *site) run(d time.Duration) (told []string) {
	const step = 30 * time.Second
	for end := s.now + model.Time(d); s.now < end; {
		s.now += model.Time(step)
		s.Begin(s.now)
		for i, one := range s.sensors {
			if !one.dead && (int(s.now/model.Time(step))+i)%20 == 0 {
				sample := model.Sample{Value: model.Float64(float64(s.now)), Source: s.now}
				one.quality = model.QualityGood
				s.publish(one.Slots.First, sample)
				s.Sample(&one.Handle, s.now, sample)
			}
			limit := Limit{Blinded: lifecycle.Blinded{Definition: model.MustPath("/alerts/warm")}}
			s.See(&one.Handle, &Input{Limit: limit, At: model.Address{Path: one.Path, Name: "t"}, Kind: one.Schema.Kind, Quality: one.quality, Wildcard: len(s.sensors) > 1})
		}

		for _, f := range s.Conclude() {
			switch {
			case f.Worse && f.Behind.IsRoot():
				told = append(told, f.Subject.Base()+": "+f.Text)
			case f.Text == "" && f.Recovered && (f.OfMany || len(s.sensors) < minGroupOutage):
				told = append(told, f.Subject.Base()+" recovered")
			}
		}
		s.storeAll()
	}
	return told
}

func (s *site) storeAll() {
	for key, t := range s.unsaved {
		s.writes++
		delete(s.records, key)
		if t != nil {
			s.records[key] = t.encode()
		}
	}
	clear(s.unsaved)
}

func (s *site) expect(d time.Duration, want ...string) {
	s.Helper()
	if got := s.run(d); !slices.Equal(got, want) {
		s.Fatalf("after %s: told %q, want %q", d, got, want)
	}
}

const silent = "s00: t has stopped reporting, so its limit cannot raise an alert"

func TestRhythmSurvivesARestartWhoseDowntimeDoesNotCount(t *testing.T) {
	t.Parallel()
	s := newBroker(t, 1)
	s.expect(6 * day)
	if len(s.Unnoticed()) != 1 {
		t.Error("a rhythm is known before the week is over")
	}
	s.writes = 0
	s.expect(2 * day)
	if len(s.Unnoticed()) != 0 || s.writes > 10 {
		t.Errorf("after a week, %v is unnoticed, and two days took %d writes", s.Unnoticed(), s.writes)
	}

	s.sensors[0].dead = true
	s.restart(3 * day)
	s.expect(40 * time.Minute)
	s.restart(time.Hour)
	s.expect(40*time.Minute, silent)
	s.restart(time.Hour)
	s.expect(2 * time.Hour)
	s.sensors[0].dead = false
	s.expect(11*time.Minute, "s00 recovered")
}

func TestDeadGatewayIsOneFinding(t *testing.T) {
	t.Parallel()
	s := newBroker(t, 100)
	s.expect(7*day + time.Hour)
	for _, one := range s.sensors[1:] {
		one.dead = true
	}
	s.expect(3*time.Hour, "source: the limits on s01, s02, s03, s04, s05 and 94 more cannot be judged; they lost their values at the same time")

	s.sensors[0].dead = true // a later loss is not hidden behind it
	s.expect(2*time.Hour, silent)
	for _, one := range s.sensors[1:] {
		one.dead = false
	}
	s.expect(time.Hour, "source recovered")
}

func TestSensorThatStaysDeadAfterItsGatewayIsToldByItself(t *testing.T) {
	t.Parallel()
	s := newBroker(t, 6)
	s.expect(7*day + time.Hour)
	for _, one := range s.sensors {
		one.dead = true
	}
	s.run(3 * time.Hour)
	for _, one := range s.sensors[1:] {
		one.dead = false
	}
	s.expect(15 * time.Minute)
	s.expect(30*time.Minute, "source recovered", silent)
}

func TestRetainedMessageRevivesNoSensor(t *testing.T) {
	t.Parallel()
	client := &model.Schema{Kind: "mqtt", Variables: []model.Variable{
		{Name: devices.VariableState, Type: model.TypeString}, {Name: devices.VariableStateSince, Type: model.TypeTime},
		{Name: devices.VariableLastPollDuration, Type: model.TypeDuration},
	}}
	s := newSite(t, client, &model.Schema{Kind: "mqtt.discovered", Variables: valueOnly}, 1)
	s.expect(8 * day)
	one := s.sensors[0]
	one.dead = true
	s.expect(2*time.Hour, silent)

	repeat := func() {
		r, _ := s.tree.Read(model.Address{Path: one.Path, Name: "t"})
		r.Sample.Source, one.quality = s.now, model.QualityGood
		s.publish(one.Slots.First, r.Sample)
		s.Sample(&one.Handle, s.now, r.Sample)
	}
	source, _ := s.tree.Lookup(model.MustPath("/source"))
	s.restart(time.Minute)
	s.expect(time.Minute)
	s.publish(source.Slots.First+1, model.Sample{Value: model.Instant(s.now)})
	repeat()
	s.expect(time.Hour)
	repeat() // the sensor itself
	s.expect(time.Minute, "s00 recovered")
}

func TestLooseProbeIsOneSteadyFinding(t *testing.T) {
	t.Parallel()
	s := newBroker(t, 1)
	s.expect(time.Hour)
	one, told := s.sensors[0], []string{}
	one.dead = true
	for range 10 {
		one.quality = model.Quality{Level: model.Bad, Reason: model.ReasonUnsupported}
		told = append(told, s.run(4*time.Minute)...)
		one.quality = model.QualityGood
		told = append(told, s.run(time.Second)...)
	}
	if len(told) != 1 || !strings.Contains(told[0], "has no reading") {
		t.Errorf("told %q", told)
	}
}

func TestTopicsOfOneDeviceAreOneFinding(t *testing.T) {
	t.Parallel()
	s := newBroker(t, 0)
	topic := &model.Schema{Kind: "mqtt.discovered", Variables: []model.Variable{{Name: "value", Type: model.TypeFloat64}}, Hash: model.SchemaHash{2}}
	var puts []tree.Put
	for i, path := range []string{"", "/ht", "/ht/sensor", "/ht/sensor/humidity", "/ht/sensor/temperature"} {
		at := model.MustPath("/source/topics/shellies" + path)
		puts = append(puts, tree.Put{ID: model.ContextID{Number: uint64(i + 2)}, Path: at, Label: at.Base(), Schema: topic})
	}
	s.tree.Apply(puts, nil)

	var found []Finding
	for handles := make([]Handle, 2); len(found) == 0; found = s.Conclude() {
		s.now += model.Time(LookEvery)
		s.Begin(s.now)
		for i, put := range puts[3:] {
			limit := Limit{Blinded: lifecycle.Blinded{Definition: model.MustPath("/alerts/warm")}}
			s.See(&handles[i], &Input{Limit: limit, At: model.Address{Path: put.Path, Name: "value"}, Kind: topic.Kind, Fault: "is odd", WasGood: true})
		}
	}
	if f := found[0]; len(found) != 1 || f.Subject.Base() != "ht" || !strings.HasPrefix(f.Text, "humidity is odd and temperature is odd") {
		t.Errorf("found %+v", found)
	}
}

func TestAcceptedSilenceEndsWithTheNextReport(t *testing.T) {
	t.Parallel()
	s := newBroker(t, 1)
	s.expect(8 * day)
	s.sensors[0].dead = true
	s.expect(2*time.Hour, silent)
	s.Accept(model.Root, s.sensors[0].Path, false)
	s.expect(day)

	s.sensors[0].dead = false
	s.expect(time.Hour)
	s.sensors[0].dead = true
	s.expect(2*time.Hour, silent)
}

func TestForgottenDeviceIsNotBlind(t *testing.T) {
	t.Parallel()
	s := newBroker(t, 2)
	s.expect(8 * day)
	s.tree.Apply(nil, []tree.Removal{{Path: s.sensors[1].Path}})
	s.sensors = s.sensors[:1]
	s.expect(day)
	if stored := fmt.Sprintf("%s", slices.Collect(maps.Values(s.records))); strings.Contains(stored, "s01") {
		t.Errorf("it is still stored: %s", stored)
	}
}

func TestSeriesThatEnd(t *testing.T) {
	t.Parallel()
	receiver := &model.Schema{Kind: kindReceiver, Settings: []model.Setting{{Name: "stale_after", Type: model.TypeDuration, Default: model.Duration(15 * time.Minute)}}}
	stop := func(s *site, one *sensor, staleAfter time.Duration) {
		one.dead = true
		s.expect(staleAfter)
		r, _ := s.tree.Read(model.Address{Path: one.Path, Name: "t"})
		one.quality = model.QualityStale
		r.Sample.Quality = one.quality
		s.publish(one.Slots.First, r.Sample)
	}
	start := func(series int) *site {
		s := newSite(t, receiver, &model.Schema{Kind: archive.KindReceived, Variables: valueOnly}, series)
		s.expect(8 * day)
		return s
	}

	s := start(1)
	stop(s, s.sensors[0], 0) // by a stale marker
	s.expect(day)

	s = start(1)
	stop(s, s.sensors[0], 15*time.Minute)
	s.expect(2*time.Hour, "source: t of s00 has stopped reporting, so its limit cannot raise an alert")

	s = start(2)
	stop(s, s.sensors[0], 15*time.Minute)
	s.expect(8 * day)
	stop(s, s.sensors[1], 15*time.Minute)
	s.expect(2*time.Hour, "source: t of s01 has stopped reporting, so its limit cannot raise an alert")
}

func TestSensorThatDiesInItsFirstWeekIsToldWithinADay(t *testing.T) {
	t.Parallel()
	s := newBroker(t, 1)
	s.expect(day)
	s.sensors[0].dead = true
	s.expect(2 * time.Hour)
	s.sensors[0].quality = model.QualityStale // by its rhythm
	s.expect(16 * time.Hour)
	s.expect(3*time.Hour, silent)
}

func TestCachedValueOfALiveDeviceIsNotBlind(t *testing.T) {
	t.Parallel()
	s := newBroker(t, 1)
	s.expect(8 * day)
	one := s.sensors[0]
	one.dead = true
	one.quality = model.QualityStale
	for range 30 {
		s.Sample(&one.Handle, s.now, model.Sample{Value: model.Float64(1), Quality: one.quality, Source: s.now})
		s.expect(10 * time.Minute)
	}
	s.expect(2*time.Hour, silent)
}

package devicehub

import (
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/moduletest"
	"banyan/tree"
)

// sensor is a topic of a broker.
type sensor struct {
	*testing.T
	hub           *Hub
	broker, topic *contextSink
}

var sensorValue = model.Address{Path: model.MustPath("/devices/broker/sensor"), Name: "t"}

func newSensor(t *testing.T, kind string, expire time.Duration) *sensor {
	broker := devices.Complete(&model.Schema{
		Kind: "broker", Traits: model.Traits{Pushed: true}, Settings: []model.Setting{model.Option("expire", model.Plain, model.Duration(expire), "")},
	})
	topic := &model.Schema{Kind: kind, Hash: model.SchemaHash{1}, Variables: []model.Variable{{Name: "t", Type: model.TypeFloat64}}}
	ids := []model.ContextID{{Node: model.NodeID{1}, Number: 1}, {Node: model.NodeID{1}, Number: 2}}
	hub := &Hub{
		tree: tree.New(tree.Config{}), kinds: controller.Kinds{broker.Kind: {Schema: broker}}, Alarms: noAlarms{},
		deviceSinks: map[model.ContextID]*deviceSink{}, pushed: map[model.ContextID]*contextSink{},
	}
	hub.tree.Apply([]tree.Put{{ID: ids[0], Path: sensorValue.Path.Parent(), Schema: broker}, {ID: ids[1], Path: sensorValue.Path, Schema: topic}}, nil)
	hub.Sink(ids[0])
	s := &sensor{t, hub, hub.contextSink(ids[0]), hub.contextSink(ids[1])}
	s.topic.WriteNote(noteRhythms, nil) // there is no store to read
	return s
}

// report sends a value each minute for an hour, and returns the last update.
func (s *sensor) report(u devices.Update) devices.Update {
	u.Value = model.Float64(4)
	for range 60 {
		time.Sleep(time.Minute)
		u.Source = model.TimeOf(time.Now())
		s.topic.Publish([]devices.Update{u})
	}
	return u
}

func (s *sensor) expect(after time.Duration, want model.Quality) model.Sample {
	s.Helper()
	time.Sleep(after)
	s.hub.sweep(false)
	r, _ := s.hub.tree.Read(sensorValue)
	if r.Sample.Quality != want {
		s.Errorf("the value is %s, want %s", r.Sample.Quality, want)
	}
	return r.Sample
}

func TestWhichValuesGoByTheirRhythm(t *testing.T) {
	for name, c := range map[string]struct {
		kind   string
		expire time.Duration
		update devices.Update
		want   model.Quality
	}{
		"by default":             {kind: "mqtt.discovered", want: model.QualityStale},
		"with an expiry":         {kind: "mqtt.discovered", expire: 24 * time.Hour},
		"a point with an expiry": {kind: "mqtt.device", update: devices.Update{Expires: true}},
		"Sparkplug":              {kind: "mqtt.sparkplug"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSensor(t, c.kind, c.expire)
				s.report(c.update)
				s.expect(9*time.Minute, model.QualityGood)
				s.expect(time.Minute, c.want)
				if s.hub.FellSilent(sensorValue) != (c.want == model.QualityStale) {
					t.Error("FellSilent disagrees with the quality")
				}
			})
		})
	}
}

func TestAnOutageIsNoUsualPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSensor(t, "mqtt.discovered", 0)
		s.report(devices.Update{})
		s.broker.Fail(model.QualityNoReply, 0)
		s.expect(5*time.Hour, model.QualityNoReply)
		s.report(devices.Update{})
		s.expect(10*time.Minute, model.QualityStale)
	})
}

func TestRepeatsDoNotMakeAValueYounger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSensor(t, "mqtt.device", 0)
		last := s.report(devices.Update{})
		reported := last.Source
		for _, want := range []model.Quality{model.QualityGood, model.QualityGood, model.QualityStale, model.QualityStale} {
			// On a new connection the driver marks its own copy, and the broker sends the retained message.
			time.Sleep(4 * time.Minute)
			s.hub.sweep(false)
			s.topic.Publish([]devices.Update{{Value: last.Value, Quality: model.QualityStale, Source: last.Source}})
			last.Source = model.TimeOf(time.Now())
			slots, given := s.topic.slots.Load(), []devices.Update{last}
			live := s.topic.keepTimesOfRepeats(slots, given, []devices.Reading{{Update: last, Retained: true}})
			s.hub.tree.Publish(slots.batchOf(s.topic.hear(slots, live, given)))

			if got := s.expect(0, want); got.Source != reported {
				t.Errorf("it has the time %s, want %s", got.Source, reported)
			}
		}
	})
}

func TestNotesLastAsLongAsTheirContextsMayReturn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := moduletest.Start(t, func(*moduletest.Node) []controller.Module { return nil })
		newHub := func() *Hub { return &Hub{tree: n.Tree, store: n.Store, commits: n.Commits, log: n.Log} }
		hub, ids := newHub(), map[string]model.ContextID{}
		for _, path := range []string{"/stays", "/goes"} {
			n.Admin().Create(path, "folder")
			c, _ := n.Tree.Lookup(model.MustPath(path))
			ids[path] = c.ID
			hub.contextSink(c.ID).WriteNote("path", path)
		}
		ids["/forgotten"] = n.Commits.NewID() // the tree has no tombstone of it
		hub.notes.write(ids["/forgotten"], "path", "/forgotten")
		if err := hub.saveNotes(t.Context()); err != nil || len(hub.notes.unsaved) > 0 {
			t.Fatalf("%d notes are unsaved: %v", len(hub.notes.unsaved), err)
		}

		n.Admin().Remove("/goes")
		n.Restart()
		hub = newHub()
		if err := hub.cleanNotes(t.Context()); err != nil {
			t.Fatal(err)
		}
		for path, want := range map[string]string{"/stays": "/stays", "/goes": "/goes", "/forgotten": ""} {
			var got string
			if err := hub.readStoredNote(ids[path].String()+" path", &got); err != nil || got != want {
				t.Errorf("the note of %s is %q: %v", path, got, err)
			}
		}
	})
}

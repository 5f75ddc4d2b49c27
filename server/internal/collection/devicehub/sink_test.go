package devicehub

import (
	"testing"

	"banyan/devices"
	"banyan/model"
	"banyan/tree"
)

// TestFailureLeavesTheStateGood: an alert with a delay on the state would otherwise start over
// after every failed poll.
func TestFailureLeavesTheStateGood(t *testing.T) {
	schema := devices.Complete(&model.Schema{Kind: "meter", Variables: []model.Variable{{Name: "power", Type: model.TypeFloat64}}})
	id, path := model.ContextID{Node: model.NodeID{1}, Number: 1}, model.MustPath("/devices/meter")
	hub := &Hub{tree: tree.New(tree.Config{}), deviceSinks: map[model.ContextID]*deviceSink{}, Alarms: noAlarms{}}
	hub.tree.Apply([]tree.Put{{ID: id, Path: path, Schema: schema}}, nil)
	sink := hub.Sink(id)
	sink.Publish([]devices.Update{{Variable: 0, Value: model.Float64(3)}, {Variable: 1, Value: model.String(devices.StateNoResponse)}})
	sink.Fail(model.QualityNoReply, 0)
	for name, want := range map[string]model.Quality{"power": model.QualityNoReply, devices.VariableState: model.QualityGood} {
		if r, _ := hub.tree.Read(model.Address{Path: path, Name: name}); r.Sample.Quality != want {
			t.Errorf("%s is %s, want %s", name, r.Sample.Quality, want)
		}
	}
}

type noAlarms struct{ Alarms }

func (noAlarms) Forget(model.ContextID) {}

func TestPublishAllGoesOnAfterARemovedContext(t *testing.T) {
	schema := &model.Schema{Kind: "meter", Variables: []model.Variable{{Name: "power", Type: model.TypeInt64}}}
	hub := &Hub{tree: tree.New(tree.Config{}), deviceSinks: map[model.ContextID]*deviceSink{}, Alarms: noAlarms{}}
	paths := []string{"/a", "/b", "/removed", "/c"}
	var all []devices.ChildUpdates
	for i, path := range paths {
		id := model.ContextID{Node: model.NodeID{1}, Number: uint64(i + 1)}
		if path != "/removed" {
			hub.tree.Apply([]tree.Put{{ID: id, Path: model.MustPath(path), Schema: schema}}, nil)
		}
		all = append(all, devices.ChildUpdates{To: hub.contextSink(id), Updates: []devices.Update{{Value: model.Int64(int64(i))}}})
	}

	devices.PublishAll(all[0].To, all)
	for i, path := range paths {
		r, there := hub.tree.Read(model.Address{Path: model.MustPath(path), Name: "power"})
		if there && !r.Sample.Value.Equal(model.Int64(int64(i))) {
			t.Errorf("%s is %s, want %d", path, r.Sample.Value, i)
		}
		if !all[i].To.(*contextSink).order.TryLock() {
			t.Errorf("%s is still locked", path)
		}
	}
}

func TestKeepIsSkippedOnlyWhileNothingHasChanged(t *testing.T) {
	id, path := model.ContextID{Node: model.NodeID{1}, Number: 1}, model.MustPath("/devices/host")
	hub := &Hub{tree: tree.New(tree.Config{}), scraped: map[model.Path]*scrapeTarget{path: {}}}
	hub.tree.Apply([]tree.Put{{ID: id, Path: path, Schema: devices.FolderSchema}}, nil)
	sink, segments := hub.contextSink(id), []string{"a", "b"}
	skips := func() bool { return sink.keptAlready(path, hub.tree.ChangeHead(), segments) }

	for name, change := range map[string]func(){
		"another list":    func() { segments[1] += "x" },
		"a changed tree":  func() { hub.tree.Apply([]tree.Put{{ID: id, Path: path, Schema: devices.FolderSchema}}, nil) },
		"a pending child": func() { hub.BroodOf(id).children = map[string]*pendingChild{"c": {sink: &contextSink{}}} },
	} {
		sink.Keep(segments)
		if !skips() {
			t.Errorf("before %s, the same list is checked again", name)
		}
		change()
		if skips() {
			t.Errorf("%s is overlooked", name)
		}
	}
}

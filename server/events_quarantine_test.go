package server

import (
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/proto/modelv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/eventrecorder"
	"banyan/store/eventlog"

	pb "google.golang.org/protobuf/proto"
)

// poisoned returns part of a peer's log whose second event cannot be decoded, because it has a value
// of a type that this version does not know.
func poisoned(t testing.TB) ([]model.KeptEvent, model.CountedRange) {
	t.Helper()
	var of model.CountedRange
	of.EventRange = model.EventRange{EventSource: model.EventSource{Origin: model.NodeID{7}, Epoch: model.Epoch{Ordinal: 1, Random: 5}}, First: 1, Last: 3}
	var packer proto.EventPacker
	events := make([]model.KeptEvent, 3)
	for i, text := range []string{"before", "the one", "after"} {
		events[i] = model.KeptEvent{
			Event:  model.Event{Context: model.ContextID{Node: model.NodeID{7}, Number: 3}, Name: "message", Source: "pump", Severity: model.SeverityError, Message: text, Fields: []model.Argument{{Name: "a", Value: model.Int64(1)}}},
			Origin: of.Origin, Position: model.Position{Epoch: of.Epoch, Number: uint64(i + 1)}, Committed: 5,
		}
	}
	packer.Add(&of, events)
	message := packer.Message()
	message.Pieces[0].Events[1].Name = 99
	read, got, problems, err := proto.ToEvents(message, message.GetPieces()[0])
	if err != nil || problems != 1 || read != of {
		t.Fatal(read, problems, err)
	}
	return got, of
}

// TestQuarantine checks that an undecodable event is stored with its bytes among the others, is
// listed until a user resolves it, and is decoded once that is possible.
func TestQuarantine(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	events, of := poisoned(t)
	if err := n.logs.All[model.LogEvent].Copy(t.Context(), []eventlog.Piece{{CountedRange: of, Events: events}}); err != nil {
		t.Fatal(err)
	}
	list := func() *model.Table {
		return n.must(router.Request{Op: controller.OpCall, Path: controller.EventsPath, Name: eventrecorder.FunctionQuarantine}).Results[0].Value.Table()
	}
	rows := list().Rows
	if len(rows) != 1 || rows[0][4].Int64() == 0 {
		t.Fatalf("%v", rows)
	}
	key := []model.Argument{{Name: "key", Value: rows[0][0]}}
	if _, err := n.execute(n.admin(), router.Request{Op: controller.OpCall, Path: controller.EventsPath, Name: eventrecorder.FunctionRetry, Arguments: key, ID: [16]byte{1}}); model.KindOf(err) != model.KindInvalid {
		t.Errorf("it was read: %v", err)
	}
	n.must(router.Request{Op: controller.OpCall, Path: controller.EventsPath, Name: eventrecorder.FunctionDrop, Arguments: key, ID: [16]byte{2}})
	if rows := list().Rows; len(rows) != 0 {
		t.Errorf("it is still there: %v", rows)
	}
	if _, err := n.execute(n.admin(), router.Request{Op: controller.OpCall, Path: controller.EventsPath, Name: eventrecorder.FunctionDrop, Arguments: key, ID: [16]byte{3}}); model.KindOf(err) != model.KindNotFound {
		t.Errorf("it was dropped twice: %v", err)
	}
}

// TestQuarantinedEventIsReadLater checks that quarantined bytes become an event once a later version
// can decode them. The event belongs to a context of the node that sent it, or to none.
func TestQuarantinedEventIsReadLater(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	hq.waits("/sites/berlin/system:name", is("berlin good"))
	here, _ := hq.tree.Lookup(controller.SystemPath)
	mounted, _ := hq.tree.Lookup(model.MustPath("/sites/berlin/system"))
	gone := model.ContextID{Node: model.NodeID{7}, Number: 3}
	for i, c := range []struct {
		from     model.NodeID
		of, want model.ContextID
	}{
		{gone.Node, gone, gone}, {berlin.ID(), mounted.ID, mounted.ID}, {gone.Node, mounted.ID, model.ContextID{}}, {berlin.ID(), gone, model.ContextID{}}, {gone.Node, here.ID, model.ContextID{}},
	} {
		e := hq.readLater(i, c.from, c.of)
		if e.Source != "pump" || e.Context != c.want || e.Fields[0].Value.Int64() != 1 || e.Time != 0 {
			t.Errorf("event %d: %+v", i, e)
		}
		if _, inside := e.Fields[1].Value.Ref(); inside {
			t.Errorf("event %d refers to something here: %s", i, e.Fields[1].Value)
		}
	}
}

// readLater has a node copy an undecodable event from another node, and then decode it as a later
// version would.
func (n *linkedNode) readLater(number int, from model.NodeID, of model.ContextID) *model.KeptEvent {
	n.t.Helper()
	events, r := poisoned(n.t)
	message := &linkv1.FetchEventsResponse{}
	if err := pb.Unmarshal(events[1].Raw, message); err != nil {
		n.t.Fatal(err)
	}
	message.Words = append(message.Words, "message", "at") // as if this version could decode it
	one := message.GetPieces()[0].GetEvents()[0]
	one.Name = uint32(len(message.GetWords()) - 1)
	one.Fields = append(one.Fields, &linkv1.CopiedField{Name: one.GetName() + 1, Value: proto.FromValue(model.Ref(model.Address{Path: controller.SystemPath}))})
	message.Contexts = []*modelv1.ContextId{proto.FromContextID(of)}
	events[1].Raw, _ = pb.Marshal(message)
	events[1].Fields[0].Value = model.Int64(int64(len(events[1].Raw)))
	r.Origin, r.Epoch.Ordinal = from, uint64(number+1)
	if err := n.logs.All[model.LogEvent].Copy(n.t.Context(), []eventlog.Piece{{CountedRange: r, Events: events}}); err != nil {
		n.t.Fatal(err)
	}
	log := n.logs.All[model.LogEvent]
	waits, err := log.InQuarantine(n.t.Context())
	if err != nil || len(waits) != 1 {
		n.t.Fatal(waits, err)
	}
	c, _ := n.tree.Lookup(log.Path())
	if _, err := log.Retry(n.t.Context(), c.ID, waits[0].Key, administrator); err != nil {
		n.t.Fatal(err)
	}
	page, err := log.Kept.Read(n.t.Context(), eventlog.Query{Newest: true, Limit: 1, Wanted: func(k *model.KeptEvent) bool { return k.Message == "the one" }})
	if err != nil || len(page.Events) != 1 {
		n.t.Fatal(page, err)
	}
	return &page.Events[0]
}

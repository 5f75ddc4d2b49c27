package server

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/simulator"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/eventrecorder"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/types/known/structpb"
)

func (r *running) eventsAPI(token string) apiv1connect.EventServiceClient {
	return apiv1connect.NewEventServiceClient(r.client, r.url(), connect.WithInterceptors(bearer(token)))
}

// readEvents returns the events that a user may see, without the node's own system events.
func (r *running) readEvents(token string, q *apiv1.ReadRequest) []*apiv1.Event {
	r.t.Helper()
	var all []*apiv1.Event
	for {
		page, err := r.eventsAPI(token).Read(r.t.Context(), q)
		if err != nil {
			r.t.Fatal(err)
		}
		all = append(all, page.GetEvents()...)
		if q.After = page.GetCursor(); q.GetAfter() == "" {
			return slices.DeleteFunc(all, func(e *apiv1.Event) bool {
				return e.GetName() == eventrecorder.EventState || e.GetName() == eventrecorder.EventAct || strings.HasPrefix(e.GetName(), "alert_")
			})
		}
	}
}

func messagesOf(events []*apiv1.Event) string {
	var texts []string
	for _, e := range events {
		texts = append(texts, e.GetMessage())
	}
	return strings.Join(texts, " ")
}

// TestEventsAreForWhoSeesTheirContext checks that neither the events of hidden contexts nor their
// number are revealed: in pages from either end, in a live stream, or after the context was removed.
func TestEventsAreForWhoSeesTheirContext(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.simulator("/devices/shown")
	n.simulator("/devices/hidden")
	n.user("alice", rule("/devices/shown", model.RightOperate))
	alice := n.login("alice", "correct horse")
	tail, err := n.eventsAPI(alice).Tail(t.Context(), &apiv1.TailRequest{Filter: &apiv1.EventFilter{Name: "message"}})
	if err != nil || !tail.Receive() {
		t.Fatal(err, tail.Err())
	}
	defer tail.Close()
	for i := range 40 {
		for _, device := range []string{"shown", "hidden"} {
			_, err := n.eventsAPI(n.token).Append(t.Context(), &apiv1.AppendRequest{Path: "/devices/" + device, Events: []*apiv1.Event{{Message: fmt.Sprint(device, i)}}})
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, newest := range []bool{false, true} {
		seen := n.readEvents(alice, &apiv1.ReadRequest{Limit: 7, Newest: newest})
		if len(seen) != 40 || strings.Contains(messagesOf(seen), "hidden") {
			t.Errorf("alice sees %d: %s", len(seen), messagesOf(seen))
		}
	}
	if all := n.readEvents(n.token, &apiv1.ReadRequest{}); len(all) != 80 {
		t.Errorf("the administrator sees %d", len(all))
	}
	for count := 0; count < 40; count += len(tail.Msg().GetEvents()) {
		if !tail.Receive() {
			t.Fatalf("after %d: %v", count, tail.Err())
		}
		if text := messagesOf(tail.Msg().GetEvents()); strings.Contains(text, "hidden") {
			t.Errorf("alice is told %s", text)
		}
	}
	for path, code := range map[string]connect.Code{"/devices/hidden": connect.CodeNotFound, "/devices/absent": connect.CodeNotFound} {
		if _, err := n.eventsAPI(alice).Read(t.Context(), &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Path: path}}); connect.CodeOf(err) != code {
			t.Errorf("reading %s: %v", path, err)
		}
		if _, err := n.eventsAPI(alice).Append(t.Context(), &apiv1.AppendRequest{Path: path, Events: []*apiv1.Event{{}}}); connect.CodeOf(err) != code {
			t.Errorf("appending to %s: %v", path, err)
		}
	}
	n.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/devices/shown")})
	n.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/devices/hidden")})
	if seen := n.readEvents(alice, &apiv1.ReadRequest{}); len(seen) != 40 || strings.Contains(messagesOf(seen), "hidden") {
		t.Errorf("of the devices that are gone alice sees %s", messagesOf(seen))
	}
	if all := n.readEvents(n.token, &apiv1.ReadRequest{}); len(all) != 80 {
		t.Errorf("of a context that is gone the administrator sees %d", len(all))
	}
}

// TestAppendedEventsComeBack reads back events with every field type through each filter. An invalid
// event is refused with its index.
func TestAppendedEventsComeBack(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	given := &apiv1.Event{
		Time: "2026-01-02T03:04:05.678Z", Source: "gate-2", Name: "door", Severity: "warning", Message: "opened", Raw: []byte("\xff"), Count: 3,
		First: "2026-01-02T03:04:01Z", Last: "2026-01-02T03:04:05Z",
		Fields: []*apiv1.EventField{
			{Name: "text", Type: "string", Value: structpb.NewStringValue("x")}, {Name: "number", Type: "int64", Value: structpb.NewStringValue("9007199254740993")},
			{Name: "open", Type: "bool", Value: structpb.NewBoolValue(true)}, {Name: "for", Type: "duration", Value: structpb.NewStringValue("1m30s")},
		},
	}
	answer, err := n.eventsAPI(n.token).Append(t.Context(), &apiv1.AppendRequest{Path: "/system", Events: []*apiv1.Event{{Message: "before"}, given, {Message: "behind"}}})
	if err != nil || answer.GetPosition() == "" || answer.GetKept() != 3 {
		t.Fatal(answer, err)
	}
	for what, filter := range map[string]*apiv1.EventFilter{
		"source": {Source: "gate-2"}, "name": {Name: "door"}, "severity": {Severity: "warning"}, "text": {Text: "OPENED"},
	} {
		found := n.readEvents(n.token, &apiv1.ReadRequest{Filter: filter})
		if len(found) != 1 {
			t.Fatalf("by %s: %v", what, found)
		}
		e := found[0]
		if e.GetPath() != "/system" || e.GetNode() != n.ID().String() || e.GetKey() == "" || e.GetCommitted() == "" || e.GetPosition() == "" {
			t.Errorf("%v", e)
		}
		e.Key, e.Node, e.Position, e.Path, e.Committed = "", "", "", "", ""
		if e.String() != given.String() {
			t.Errorf("%v\nwas %v", e, given)
		}
	}
	for _, bad := range []*apiv1.Event{
		{Severity: "loud"}, {Name: "a b"}, {Time: "yesterday"}, {Message: strings.Repeat("x", model.MaxEventBytes)},
		{Fields: []*apiv1.EventField{{Name: "x", Type: "int64", Value: structpb.NewStringValue("y")}}}, {Fields: []*apiv1.EventField{{Name: "x"}}},
	} {
		_, err := n.eventsAPI(n.token).Append(t.Context(), &apiv1.AppendRequest{Path: "/system", Events: []*apiv1.Event{{Message: "good"}, bad}})
		if connect.CodeOf(err) != connect.CodeInvalidArgument || !strings.Contains(err.Error(), "event 2 of 2") {
			t.Errorf("%.100v: %v", bad, err)
		}
	}
	if all := n.readEvents(n.token, &apiv1.ReadRequest{}); len(all) != 3 {
		t.Errorf("%d events are kept", len(all))
	}
}

// meterReader is a driver whose devices record lines from a list, and resume at the same place after
// a restart.
type meterReader struct{ lines []string }

func (*meterReader) Schema() *model.Schema {
	return &model.Schema{Kind: "meter", Traits: model.Traits{Tenants: model.Refused}, Events: []model.EventType{{Name: "line"}}}
}
func (d *meterReader) Open(devices.Settings) (devices.Device, error) {
	return &meter{lines: d.lines}, nil
}

type meter struct{ lines []string }

func (*meter) Call(context.Context, int, []model.Argument, devices.Publisher) ([]model.Argument, error) {
	return nil, nil
}
func (*meter) Write(context.Context, int, model.Value, devices.Publisher) error { return nil }
func (*meter) Close() error                                                     { return nil }

// Poll records one line more, or says that there is none.
func (m *meter) Poll(ctx context.Context, to devices.Publisher) error {
	mark, err := to.Mark(ctx)
	if err != nil || len(mark) == len(m.lines) {
		return err
	}
	return to.Record(ctx, []model.Event{{Name: "line", Severity: model.SeverityInfo, Message: m.lines[len(mark)]}}, append(mark, 'x'))
}

// TestDevicesGoOnAtTheirMark checks that a device records each line exactly once, whether the device
// or the node restarts in between.
func TestDevicesGoOnAtTheirMark(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	driver := &meterReader{lines: []string{"a", "b", "c", "d", "e", "f"}}
	with := func(c *config.Config) { c.Drivers = []devices.Driver{simulator.Driver{}, driver} }
	dir := filepath.Join(t.TempDir(), "node")
	made, err := Init(t.Context(), dir, "berlin", nil)
	if err != nil {
		t.Fatal(err)
	}
	n := runNodeWith(t, dir, made.Password, with)
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/meter"), Kind: "meter", Arguments: []model.Argument{{Name: "poll_interval", Value: model.Duration(time.Hour)}}})
	for life := range 3 {
		if life > 0 {
			if err := n.stop(); err != nil {
				t.Fatal(err)
			}
			n = runNodeWith(t, dir, made.Password, with)
		}
		for range 2 {
			n.must(router.Request{Op: controller.OpCall, Path: model.MustPath("/devices/meter"), Name: "poll_now"})
		}
	}
	n.must(router.Request{Op: controller.OpCall, Path: model.MustPath("/devices/meter"), Name: "poll_now"})
	if found := n.readEvents(n.token, &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Path: "/devices/meter"}}); messagesOf(found) != "a b c d e f" {
		t.Errorf("recorded: %s", messagesOf(found))
	}
}

// TestTheNodeTellsWhatItSees checks that a device's state changes, user actions and denied actions
// become events of the context concerned. Actions on a context that does not exist here are hidden
// from users who may only view the node.
func TestTheNodeTellsWhatItSees(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.simulator("/devices/sim")
	n.user("alice", rule("/devices/**", model.RightOperate))
	n.user("metrics", rule("/system", model.RightView))
	// A device's first state is not reported, so the node must have seen one before it is disabled.
	waittest.Until(t, "the log has a later action", func() bool {
		page, err := n.eventsAPI(n.token).Read(t.Context(), &apiv1.ReadRequest{Limit: 1000})
		return err == nil && strings.Contains(messagesOf(page.GetEvents()), "create /users/metrics")
	})
	alice, metrics := n.login("alice", "correct horse"), n.login("metrics", "correct horse")
	if _, err := n.api(alice).Set(t.Context(), &apiv1.SetRequest{Address: "/devices/sim:step", Text: "2"}); err == nil {
		t.Fatal("alice may configure")
	}
	n.simulator("/devices/secret")
	n.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/devices/secret")})
	n.must(setRequest("/devices/sim", "enabled", model.Bool(false)))
	wanted := map[string]string{
		"berlin started": "/system", "sim is disabled": "/devices/sim", "alice: login: done": "", "alice: set /devices/sim:step: refused": "/devices/sim",
		"admin: remove /devices/secret: done": "",
	}
	deadline := time.Now().Add(10 * time.Second)
	for len(wanted) > 0 && time.Now().Before(deadline) {
		page, err := n.eventsAPI(n.token).Read(t.Context(), &apiv1.ReadRequest{Limit: 1000})
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range page.GetEvents() {
			for text, path := range wanted {
				if strings.HasPrefix(e.GetMessage(), text) && e.GetPath() == path {
					delete(wanted, text)
				}
			}
		}
	}
	if len(wanted) > 0 {
		t.Errorf("nobody told of %v; the log has %s", wanted, messagesOf(func() []*apiv1.Event {
			page, _ := n.eventsAPI(n.token).Read(t.Context(), &apiv1.ReadRequest{Limit: 1000})
			return page.GetEvents()
		}()))
	}
	page, err := n.eventsAPI(metrics).Read(t.Context(), &apiv1.ReadRequest{Limit: 1000})
	if err != nil || !strings.Contains(messagesOf(page.GetEvents()), "berlin started") {
		t.Errorf("who may see the node does not hear that it started: %v, %v", page, err)
	}
	for _, e := range page.GetEvents() {
		if e.GetName() == eventrecorder.EventAct {
			t.Errorf("who may only see the node hears %q", e.GetMessage())
		}
	}
}

// TestEventsWhere checks that a condition selects only among the events, and uses only the fields,
// that the user may see.
func TestEventsWhere(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.simulator("/devices/shown")
	n.simulator("/devices/hidden")
	n.user("alice", rule("/devices/shown", model.RightOperate))
	alice := n.login("alice", "correct horse")
	for i, to := range []string{"/devices/shown", "/devices/hidden"} {
		level, err := structpb.NewValue(float64(i))
		if err != nil {
			t.Fatal(err)
		}
		fields := []*apiv1.EventField{{Name: "port", Type: "ref", Value: structpb.NewStringValue(to)}, {Name: "level", Type: "float64", Value: level}}
		if _, err := n.eventsAPI(n.token).Append(t.Context(), &apiv1.AppendRequest{Path: "/devices/shown", Events: []*apiv1.Event{{Message: to[9:], Fields: fields}}}); err != nil {
			t.Fatal(err)
		}
	}
	for where, want := range map[string][2]string{ // the administrator's and those of alice
		`fields.level > 0.5`: {"hidden", "hidden"}, `fields.port == "/devices/hidden"`: {"hidden", ""}, `path.below("/devices") && has(fields.port)`: {"shown hidden", "shown hidden"},
	} {
		for i, token := range []string{n.token, alice} {
			if seen := messagesOf(n.readEvents(token, &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Where: where}})); seen != want[i] {
				t.Errorf("%s: %q, not %q", where, seen, want[i])
			}
		}
	}
	_, err := n.eventsAPI(alice).Read(t.Context(), &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Where: "severty > 1"}})
	if connect.CodeOf(err) != connect.CodeInvalidArgument {
		t.Errorf("a wrong condition: %v", err)
	}
}

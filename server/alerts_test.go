package server

import (
	"slices"
	"strings"
	"testing"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/store"
)

// TestAlertFeed uses alerts as the notification module does.
func TestAlertFeed(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.simulator("/devices/sim")
	waittest.Until(t, "the device runs", func() bool { return n.system.Variable(model.MustPath("/devices/sim"), "state").Text() == "ok" })
	n.must(router.Request{Op: controller.OpSet, Path: model.MustPath("/alerts/external"), Name: "on_escalate", Value: model.String("set {path}:setpoint 7")})
	changes := n.alerts.Subscribe()
	defer changes.Close()
	report := func(active bool) {
		t.Helper()
		external := []alerts.External{{Key: "f1", Active: active, Severity: model.SeverityError, Message: "load", Labels: map[string]string{"job": "web"}}}
		if err := n.alerts.Receive(t.Context(), model.MustPath("/devices/sim"), external); err != nil {
			t.Fatal(err)
		}
	}
	report(true)
	report(true)
	open := n.alerts.Open()
	if len(open) != 1 || open[0].Labels["job"] != "web" || open[0].Severity != model.SeverityError {
		t.Fatalf("open are %+v", open)
	}
	id := open[0].ID
	if err := n.alerts.Escalate(t.Context(), access.Principal{}, id, "step 2"); err != nil {
		t.Fatal(err)
	}
	waittest.Until(t, "the action has run", func() bool { a, _ := n.alerts.Lookup(id); return len(a.Timeline) == 3 })
	folder, _ := n.tree.Lookup(alerts.Root)
	if err := n.alerts.Note(t.Context(), folder.ID, alerts.Note{Alert: id, Entry: alerts.Entry{Text: "sent"}}); err != nil {
		t.Fatal(err)
	}
	shown, err := n.alerts.GetAlert(auth.WithCaller(t.Context(), auth.Caller{Principal: auth.Principal(AdminName, "berlin")}), &apiv1.GetAlertRequest{Id: id})
	var timeline []string
	for _, e := range shown.GetTimeline() {
		timeline = append(timeline, e.GetKind()+" "+e.GetText())
	}
	if want := []string{"raised ", "escalated step 2", "action set {path}:setpoint 7: done", "delivery sent"}; err != nil || !slices.Equal(timeline, want) {
		t.Errorf("the timeline is %q, %v", timeline, err)
	}
	report(false)
	n.alerts.Open()
	if got := changes.Next(); len(got) != 1 || got[0].Before != nil || !got[0].Closed || got[0].After.Active || got[0].After.ID != id {
		t.Errorf("a slow subscriber gets %+v", got)
	}
}

// TestTransitionIsLoggedAfterACrash puts a node into the state that a crash between the commit of
// an alert and the write to the event log leaves behind.
func TestTransitionIsLoggedAfterACrash(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	dir := t.TempDir()
	made, err := Init(t.Context(), dir, "berlin", nil)
	if err != nil {
		t.Fatal(err)
	}
	n := runNode(t, dir, made.Password)
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/alerts/always"), Kind: access.KindAlert, Arguments: []model.Argument{
		textArgument("watch", "/system:name"), textArgument("when", "true"),
	}})
	logged := func(name string) int {
		page, err := n.eventsAPI(n.token).Read(t.Context(), &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Name: name}})
		if err != nil {
			t.Fatal(err)
		}
		return len(page.GetEvents())
	}
	waittest.Until(t, "the alert is logged", func() bool { return logged("alert_raised") == 1 })
	c, _ := n.tree.Lookup(n.alerts.Open()[0].Context)
	entry := `,{"n":2,"alert":"` + n.alerts.Open()[0].ID + `","kind":"commented","text":"not logged yet"}]}`
	state := model.String(strings.TrimSuffix(c.SettingNamed("state").Text(), "]}") + entry)
	if _, err := n.commits.Do(t.Context(), store.Commit{Changes: []store.Change{store.Set{Target: store.ByID(c.ID), Settings: []store.Setting{{Name: "state", Value: state}}}}}); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := n.stop(); err != nil {
			t.Fatal(err)
		}
		n = runNode(t, dir, made.Password)
		waittest.Until(t, "the comment is logged", func() bool { return logged("alert_commented") > 0 })
	}
	if raised, commented := logged("alert_raised"), logged("alert_commented"); raised != 1 || commented != 1 {
		t.Errorf("raising is logged %d times and the comment %d times", raised, commented)
	}
}

package server

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// panel is a ddc whose one device has the alarms that the test gives it.
type panel struct {
	ddc
	ddcDevice

	mu        sync.Mutex // guards the rest
	alarms    []devices.Alarm
	silent    bool
	childless bool
	answer    error // to acknowledgements
	attempts  int
	accepted  []string
}

var errNoAnswer = model.Errorf(model.KindTimeout, "no answer")

func (p *panel) Open(devices.Settings) (devices.Device, error) { return p, nil }

func (p *panel) Poll(ctx context.Context, to devices.Publisher) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.silent {
		return errNoAnswer
	}
	if err := devices.ReportAlarms(ctx, to, p.alarms, true); err != nil || p.childless {
		return err
	}
	return p.ddcDevice.Poll(ctx, to)
}

func (p *panel) Acknowledge(_ context.Context, key, occurrence, by string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.attempts++
	if p.answer == nil {
		p.accepted = append(p.accepted, key+" "+occurrence+" "+by)
	}
	return p.answer
}

func (p *panel) change(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
}

func (p *panel) until(t *testing.T, what string, holds func() bool) {
	t.Helper()
	waittest.Until(t, what, func() (held bool) {
		p.change(func() { held = holds() })
		return held
	})
}

func newPanel(active bool) *panel {
	return &panel{alarms: []devices.Alarm{
		{Key: "belt", Child: "fan", Occurrence: "1", Active: active, Awaiting: devices.AwaitingAlarm, Severity: model.SeverityError, Message: "the belt is torn"},
	}}
}

// alertOf waits for an open alert of a built-in definition.
func (n *linkedNode) alertOf(definition, what string, holds func(*alerts.Alert) bool) (found *alerts.Alert) {
	n.t.Helper()
	waittest.Until(n.t, what, func() bool {
		return slices.ContainsFunc(n.alerts.Open(), func(a *alerts.Alert) bool {
			found = a
			return a.Definition.Base() == definition && holds(a)
		})
	})
	return found
}

func (n *linkedNode) acknowledgeAlarm() {
	n.t.Helper()
	a := n.alertOf("device-alarm", "an alarm to acknowledge", func(a *alerts.Alert) bool { return a.AcknowledgedBy == "" })
	n.call(a.Context.String(), lifecycle.Acknowledge, textArgument(lifecycle.ParameterID, a.IDAtOwner()))
}

func TestDeviceAlarmFollowsItsDevice(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	p := newPanel(true)
	p.childless = true
	n := makeNodeWith(t, "site", []devices.Driver{p})
	createDDC(n, "/devices/a")
	id := n.alertOf("device-alarm", "it is raised", func(a *alerts.Alert) bool { return a.Active && a.Severity == model.SeverityError }).ID
	becomes := func(what string, holds func(*alerts.Alert) bool) {
		t.Helper()
		n.alertOf("device-alarm", what, func(a *alerts.Alert) bool { return a.ID == id && holds(a) })
	}
	known := func(a *alerts.Alert) bool { return a.Active && !a.Unknown && a.Message == "the belt is torn" }
	unknown := func(a *alerts.Alert) bool { return a.Active && a.Unknown && !a.Blind } // device-down would suppress a blind one
	move := func(from, to string) {
		n.succeeds(batchRequest(router.Edit{Op: controller.OpMove, Path: model.MustPath(from), To: model.MustPath(to)}))
		becomes("it moves to "+to, func(a *alerts.Alert) bool { return a.Path.String() == to+"/fan" })
	}

	move("/devices/a", "/devices/b")
	p.change(func() { p.childless = false })
	n.call("/devices/b", devices.FunctionPollNow)
	becomes("it gets its subject", func(a *alerts.Alert) bool { return a.Label == "b, Fan" })
	move("/devices/b", "/devices/c")

	n.succeeds(setRequest("/devices/c", devices.SettingEnabled, model.Bool(false)))
	becomes("unknown while disabled", unknown)
	p.change(func() { p.alarms[0].Message, p.alarms[0].Child = "fault", "" })
	n.succeeds(setRequest("/devices/c", devices.SettingEnabled, model.Bool(true)))
	becomes("known again", func(a *alerts.Alert) bool { return known(a) && a.Path.Base() == "fan" })

	device, _ := n.Tree().Lookup(model.MustPath("/devices/c"))
	before := n.commits.Done.Load()
	for range 100 {
		if err := n.devices.Alarms.Report(t.Context(), device.ID, p.alarms, true); err != nil {
			t.Fatal(err)
		}
	}
	if commits := n.commits.Done.Load() - before; commits > 2 { // other modules commit too
		t.Errorf("100 equal reports cost %d commits", commits)
	}

	n.stop()
	p.silent, p.alarms = true, nil
	n.start("site")
	n.waits("/devices/c:state", is("no-response good"))
	becomes("unknown while silent", unknown)
	p.change(func() { p.silent = false })
	n.call("/devices/c", devices.FunctionPollNow)
	becomes("it clears, and still needs a reader", func(a *alerts.Alert) bool { return !a.Active })
}

func TestDeviceAlarmIsWithdrawn(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNodeWith(t, "site", []devices.Driver{newPanel(true)})
	createDDC(n, "/devices/a")
	withdraws := func(q router.Request, reason string) {
		id := n.alertOf("device-alarm", "it is raised", func(a *alerts.Alert) bool { return a.Active }).ID
		n.succeeds(q)
		waittest.Until(t, reason, func() bool {
			end, _ := n.alerts.End(id)
			return end.Withdrawn && end.Reason == reason
		})
	}

	withdraws(setRequest("/alerts/device-alarm", "enabled", model.Bool(false)), "its definition was disabled")
	n.call("/devices/a", devices.FunctionPollNow)
	if open := n.alerts.Open(); len(open) > 0 {
		t.Errorf("a disabled definition raised %+v", open[0])
	}

	n.succeeds(setRequest("/alerts/device-alarm", "enabled", model.Bool(true)))
	n.call("/devices/a", devices.FunctionPollNow)
	withdraws(router.Request{Op: controller.OpRemove, Path: model.MustPath("/devices/a")}, "its device was removed")
}

// TestAcknowledgementReachesTheDevice acknowledges an alarm that is over, which closes its alert.
func TestAcknowledgementReachesTheDevice(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	p := newPanel(false)
	p.answer = errNoAnswer
	site, hq := makeNodeWith(t, "site", []devices.Driver{p}), makeNode(t, "hq")
	linkUp(site, hq, "site", "/site", "operate")
	createDDC(site, "/devices/a")
	hq.acknowledgeAlarm()
	p.until(t, "it is retried", func() bool { return p.attempts >= 2 })

	site.stop()
	p.change(func() { p.answer = nil })
	site.start("site")
	p.until(t, "it arrives after a restart", func() bool { return len(p.accepted) == 1 })

	p.change(func() { p.alarms[0].Awaiting = devices.AwaitingReturn })
	site.call("/devices/a", devices.FunctionPollNow)
	p.until(t, "the return is acknowledged", func() bool { return slices.Equal(p.accepted, []string{"belt 1 admin@hq", "belt 1 admin@hq"}) })

	p.change(func() {
		p.alarms[0].Occurrence, p.alarms[0].Awaiting = "2", devices.AwaitingAlarm
		p.answer = model.Errorf(model.KindDenied, "the key switch is off")
	})
	site.call("/devices/a", devices.FunctionPollNow)
	site.acknowledgeAlarm()
	site.alertOf("alert-log", "the refusal is shown", func(a *alerts.Alert) bool {
		return a.Path.String() == "/devices/a/fan" && strings.Contains(a.Message, "the key switch is off")
	})
}

func TestEnrollmentIsHiddenWithWhatItWatches(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	p := newPanel(true)
	p.alarms[0].Child, p.alarms[0].Watched = "", "fan"
	n := makeNodeWith(t, "site", []devices.Driver{p})
	createDDC(n, "/devices/a")
	a := n.alertOf("device-alarm", "it is raised", func(a *alerts.Alert) bool { return a.Active })

	notification := func(source, watched string) access.Entity {
		e := model.Event{Name: "notification", Source: source, Fields: lifecycle.TextFields("type", "alarm", "watched", watched)}
		return n.subjects.OfEvent(a.Path, "bacnet", &model.KeptEvent{Event: e})
	}
	for hidden, seesFan := range map[string]bool{"fan": false, "pump": true} {
		who := n.confinedUser("without-"+hidden, rule("/devices/a/"+hidden, model.RightNone), rule("/**", model.RightView))
		for what, c := range map[string]struct {
			entity access.Entity
			want   bool
		}{
			"the alert":                     {a.Entity(), seesFan},
			"the event":                     {notification("event-enrollment-1", "fan"), seesFan},
			"an event of an unknown object": {notification("event-enrollment-1", ""), false},
			"an event of the device":        {notification("device-1", ""), true},
		} {
			if got := n.router.Decide(who, c.entity, model.RightView, false).Allowed; got != c.want {
				t.Errorf("while the %s is hidden, %s is visible: %v", hidden, what, got)
			}
		}
	}
}

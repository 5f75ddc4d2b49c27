package snmp

import (
	"context"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/gosnmp/gosnmp"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	"banyan/internal/testing/needs"
	"banyan/model"
)

const staticProfile = `
kind: snmp
options: {interfaces: false}
tables:
  parts:
    label: name
    index: [part]
    columns:
      name: {oid: ` + partEntry + `.1, as: text}
      load: {oid: ` + partEntry + `.2, type: int64}
      serial: {oid: ` + partEntry + `.3, type: int64, static: true, writable: true}
      slot: {oid: 1.3.6.1.4.1.99999.8.1, by: part, type: int64, static: true}
  inventory:
    static: true
    columns:
      class: {oid: 1.3.6.1.4.1.99999.9.1, type: int64}
      serial: {oid: 1.3.6.1.4.1.99999.9.2, type: int64}
`

// managed is a device in a manager, which polls it only when a test says so.
type managed struct {
	*devices.Manager
	*devicetest.Recorder
	t *testing.T
}

var managedID = model.ContextID{Number: 1}

// stepping is a driver whose devices have a clock that the test sets.
type stepping struct {
	Driver
	now func() time.Time
}

func (s stepping) Open(given devices.Settings) (devices.Device, error) {
	d, err := s.Driver.Open(given)
	if err == nil {
		d.(*device).session.now = s.now
	}
	return d, err
}

func manage(t *testing.T, driver devices.Driver, given devices.Settings) managed {
	t.Helper()
	record := devicetest.NewRecorder(devices.Complete(driverSchema()))
	m, err := devices.New(devices.Config{
		Drivers: []devices.Driver{driver}, Sink: func(model.ContextID) devices.Sink { return record }, FirstWithin: time.Hour,
		Random: func() float64 { return 0.9 },
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- m.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	given[devices.SettingPollInterval] = model.Duration(time.Hour)
	if err := m.Reconcile([]devices.Spec{{ID: managedID, Path: model.MustPath("/devices/test"), Kind: Kind, Settings: given}}); err != nil {
		t.Fatal(err)
	}
	return managed{m, record, t}
}

func (m managed) pollNow() {
	m.t.Helper()
	if _, err := m.PollNow(m.t.Context(), managedID); err != nil {
		m.t.Fatal(err)
	}
}

// routine runs a poll that nobody has called for.
func (m managed) routine() {
	m.t.Helper()
	before := m.Stats().Polls
	m.Prompt(map[netip.Addr]bool{netip.MustParseAddr("127.0.0.1"): true}, func(model.Path) bool { return true })
	for deadline := time.Now().Add(time.Minute); m.Stats().Polls == before; time.Sleep(2 * time.Millisecond) {
		if time.Now().After(deadline) {
			m.t.Fatal("there is no poll")
		}
	}
}

func TestStaticColumns(t *testing.T) {
	t.Parallel()
	type scene struct {
		managed
		*agent
		ahead chan time.Duration // holds how far the device's clock is ahead
	}
	for name, c := range map[string]struct {
		event            func(s scene)
		parts, inventory bool // whether the table is read again
	}{
		"nothing":  {func(s scene) { s.routine() }, false, false},
		"poll_now": {func(s scene) { s.pollNow() }, true, true},
		"reboot":   {func(s scene) { s.put(timeticks("1.3.6.1.2.1.1.3.0", 100)); s.routine() }, true, true},
		"time":     {func(s scene) { s.ahead <- <-s.ahead + staticFor; s.routine() }, true, true},
		"new row":  {func(s scene) { s.put(number(partEntry+".2.3", 0)); s.routine() }, true, false},
		"row gone": {func(s scene) { s.drop("." + partEntry + ".2.2"); s.routine() }, true, false},
		"label":    {func(s scene) { s.put(text(partEntry+".1.2", "other")); s.routine() }, true, false},
		"new part": {func(s scene) { s.put(number("1.3.6.1.4.1.99999.9.1.2", 0)); s.routine() }, false, true},
		"write": {func(s scene) {
			if err := s.WriteChild(s.t.Context(), managedID, []string{"parts", "one"}, "serial", model.Int64(2)); err != nil {
				s.t.Fatal(err)
			}
			s.routine()
		}, true, true},
		"failure": {func(s scene) {
			s.behave(func(a *agent) {
				a.mangle = func(q, r *gosnmp.SnmpPacket) bool { r.Error, r.Variables = gosnmp.NoAccess, q.Variables; return true }
			})
			if _, err := s.PollNow(s.t.Context(), managedID); err == nil {
				s.t.Fatal("the poll succeeds")
			}
			s.behave(func(a *agent) { a.mangle = nil })
			s.routine()
		}, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newAgent(t, append(system("parts", "1.3.6.1.4.1.99999.2", 1e8),
				text(partEntry+".1.1", "one"), number(partEntry+".2.2", 0), number("1.3.6.1.4.1.99999.9.1.1", 3))...)
			set := func(n int) {
				a.put(number(partEntry+".2.1", n), number(partEntry+".3.1", n), number("1.3.6.1.4.1.99999.8.1.1", n), number("1.3.6.1.4.1.99999.9.2.1", n))
			}
			ahead := make(chan time.Duration, 1)
			ahead <- 0
			driver := stepping{Driver{Profiles: library(t, map[string]string{"parts": staticProfile})}, func() time.Time {
				by := <-ahead
				ahead <- by
				return time.Now().Add(by)
			}}
			m := manage(t, driver, devices.Settings{"address": model.String(a.address()), "profile": model.String("parts"), "timeout": model.Duration(time.Minute)})
			set(1)
			m.pollNow()
			before := m.All()
			set(2)
			c.event(scene{m, a, ahead})
			after := m.All()
			for at, again := range map[string]bool{"parts/one:load": true, "parts/one:serial": c.parts, "parts/one:slot": c.parts, "inventory/1:serial": c.inventory} {
				u := after[at]
				if u.Quality != model.QualityGood || u.Value.IsNone() || (u.Value.Int64() == 2) != again || (u.Source != before[at].Source) != again {
					t.Errorf("%s is %s, %s, read %s after the first poll; expected a new reading: %t", at, u.Value, u.Quality, time.Duration(u.Source-before[at].Source), again)
				}
			}
		})
	}
}

func TestStaticIsRefused(t *testing.T) {
	for source, want := range map[string]string{
		"points: {a: {oid: 1.3.6.1, type: int64, static: true}}":                "only a table or a column",
		"tables: {t: {static: true, columns: {a: {oid: 1.3.6.1, rate: true}}}}": "a rate cannot be static",
	} {
		_, err := profiles.Parse("p.yaml", "p", []byte("kind: snmp\n"+source), map[string]profiles.Check{Kind: Check})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", source, err)
		}
	}
}

// TestHeavySlowSwitch: with the default timeout, a switch is read whose poll takes longer than that,
// and one that stops answering is down.
func TestHeavySlowSwitch(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	a := newAgent(t, append(system("slow", "1.3.6.1.4.1.99999.2", 5), interfaces(48)...)...)
	a.behave(func(a *agent) {
		a.mangle = func(_, _ *gosnmp.SnmpPacket) bool { time.Sleep(250 * time.Millisecond); return true }
	})
	m := manage(t, Driver{}, devices.Settings{"address": model.String(a.address()), "max_repetitions": model.Int64(2)})
	p, err := m.PollNow(t.Context(), managedID)
	if err != nil || p.Took <= devices.DefaultTimeout {
		t.Fatalf("the poll took %s: %v", p.Took, err)
	}
	checkInterfaces(t, m.Recorder, 48)
	if got := m.Named("actual_interval").Value.Duration(); got != time.Hour {
		t.Errorf("actual_interval is %s", got)
	}
	a.behave(func(a *agent) { a.community = "other" })
	if _, err := m.PollNow(t.Context(), managedID); model.KindOf(err) != model.KindTimeout || m.Named("state").Value.Text() != devices.StateNoResponse {
		t.Errorf("the state is %s: %v", m.Named("state").Value, err)
	}
}

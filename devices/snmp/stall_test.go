package snmp

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gosnmp/gosnmp"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	"banyan/model"
)

// ignoreInterfaces leaves requests for ifTable unanswered.
func ignoreInterfaces(q, _ *gosnmp.SnmpPacket) bool {
	return !slices.ContainsFunc(q.Variables, func(v gosnmp.SnmpPDU) bool { return strings.HasPrefix(v.Name, ".1.3.6.1.2.1.2.2.") })
}

func TestStalledTableLeavesTheRest(t *testing.T) {
	a := newAgent(t, sampleObjects()...)
	driver := Driver{Profiles: library(t, map[string]string{"sample": sampleProfile})}
	running := devicetest.Start(t, driver, "address="+a.address(), "profile=sample", "timeout=1s", "poll_interval=1h")
	record := running.Recorder
	expect := func(state, problems string, port model.Quality) {
		t.Helper()
		_, _ = running.Manager.PollNow(t.Context(), running.ID) // the state is the result
		if got := record.Named(devices.VariableState).Value.Text(); got != state {
			t.Fatalf("the state is %s: %s", got, record.Named(devices.VariableLastError).Value)
		}
		if got := record.Named("problems").Value.Text(); got != problems {
			t.Errorf("problems is %q", got)
		}
		ports := record.At("interfaces")
		if ports == nil || len(ports.Children()) != 2 {
			t.Fatal("interfaces were removed")
		}
		if got := ports.At(ports.Children()[0]).Named("description").Quality; got != port {
			t.Errorf("a port's description is %s, want %s", got, port)
		}
	}
	expectStall := func() {
		t.Helper()
		expect(devices.StateOK, "no answer for these tables: interfaces", qualityFailed)
		for name, u := range record.At("interfaces").All() {
			if u.Quality.Level != model.Bad {
				t.Errorf("%s is %s", name, u.Quality)
			}
		}
		sensors := record.At("sensors")
		if got := sensors.At(sensors.Children()[0]).Named("value"); got.Quality != model.QualityGood || got.Value.Float64() != 25 {
			t.Errorf("a sensor is %s, %s", got.Value, got.Quality)
		}
		checks, _ := running.Manager.Checks(running.ID)
		if !slices.ContainsFunc(checks, func(c profiles.DeviceCheck) bool { return c.Name == "unreadable" }) {
			t.Error("no check warns")
		}
	}
	expect(devices.StateOK, "", model.QualityGood)

	a.put(number("1.3.6.1.4.1.99999.2.1.3.1", 25))
	a.behave(func(a *agent) { a.mangle = ignoreInterfaces })
	expectStall()

	// The node restarts, and knows the rows only as stored children.
	running.Stop()
	m, err := devices.New(devices.Config{Drivers: []devices.Driver{driver}, Sink: func(model.ContextID) devices.Sink { return record }})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- m.Run(ctx) }()
	defer func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}()
	given := devices.Settings{"address": model.String(a.address()), "profile": model.String("sample"), "timeout": model.Duration(time.Second)}
	if err := m.Reconcile([]devices.Spec{{ID: running.ID, Path: model.MustPath("/devices/test"), Kind: Kind, Settings: given}}); err != nil {
		t.Fatal(err)
	}
	running.Manager = m
	expectStall()

	a.behave(func(a *agent) { a.mangle = nil })
	expect(devices.StateOK, "", model.QualityGood)
	for _, complaint := range record.Complaints() {
		t.Error(complaint)
	}
}

func TestSilenceFromATableOnFailsThePoll(t *testing.T) {
	a := newAgent(t, sampleObjects()...)
	dead := false
	a.behave(func(a *agent) {
		a.mangle = func(q, r *gosnmp.SnmpPacket) bool {
			dead = dead || !ignoreInterfaces(q, r)
			return !dead
		}
	})
	driver := Driver{Profiles: library(t, map[string]string{"sample": sampleProfile})}
	running := devicetest.Start(t, driver, "address="+a.address(), "profile=sample", "timeout=1s", "poll_interval=1h")

	var cause string
	devicetest.Eventually(t, func() error {
		if cause = running.Named(devices.VariableLastError).Value.Text(); cause == "" {
			return context.DeadlineExceeded
		}
		return nil
	})
	if !strings.Contains(cause, "then stopped answering, at the table interfaces") || !strings.Contains(cause, "retries") {
		t.Errorf("the error is %q", cause)
	}
}

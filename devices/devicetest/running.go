package devicetest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

// OneProfile is a registry with a single profile, which it returns for every name.
type OneProfile struct{ profile *profiles.Profile }

// Profile returns the profile.
func (o OneProfile) Profile(string, string) (*profiles.Profile, error) { return o.profile, nil }

// Profile parses a profile whose first line is its kind.
func Profile(t testing.TB, check profiles.Check, text string) OneProfile {
	t.Helper()
	kind, _, _ := strings.Cut(strings.TrimPrefix(text, "kind: "), "\n")
	p, err := profiles.Parse("p.yaml", "p", []byte(text), map[string]profiles.Check{kind: check})
	if err != nil {
		t.Fatal(err)
	}
	return OneProfile{p}
}

// Running is a device that a manager runs, as in a node.
type Running struct {
	*Recorder
	Manager *devices.Manager
	ID      model.ContextID
	Stop    func() // returns when the device is closed; also called at the end of the test
}

// Start runs a device whose settings are given as NAME=TEXT.
func Start(t testing.TB, driver devices.Driver, pairs ...string) *Running {
	t.Helper()
	schema := devices.Complete(driver.Schema())
	settings := devices.Settings{}
	for _, pair := range pairs {
		name, text, _ := strings.Cut(pair, "=")
		value, err := model.ParseText(schema.Settings[schema.SettingIndex(name)].Type, text)
		if err != nil {
			t.Fatal(err)
		}
		settings[name] = value
	}
	r := &Running{Recorder: NewRecorder(schema), ID: model.ContextID{Number: 1}}
	var err error
	r.Manager, err = devices.New(devices.Config{Drivers: []devices.Driver{driver}, Sink: func(model.ContextID) devices.Sink { return r.Recorder }})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = r.Manager.Run(ctx) // it ends with ctx
	}()
	r.Stop = func() { cancel(); <-ended }
	t.Cleanup(r.Stop)
	if err := r.Manager.Reconcile([]devices.Spec{{ID: r.ID, Path: model.MustPath("/devices/test"), Kind: driver.Schema().Kind, Settings: settings}}); err != nil {
		t.Fatal(err)
	}
	return r
}

// Await waits for readings, each written "NAME TEXT" or "CHILD:NAME TEXT". TEXT is a part of
// "VALUE QUALITY" that starts at a word, with - for no value.
func Await(t testing.TB, r *Recorder, readings ...string) {
	t.Helper()
	for _, reading := range readings {
		name, want, _ := strings.Cut(reading, " ")
		Eventually(t, func() error {
			all := r.All()
			u, published := all[name]
			value := "-"
			if !u.Value.IsNone() {
				value = u.Value.String()
			}
			if published && strings.Contains(" "+value+" "+u.Quality.String(), " "+want) {
				return nil
			}
			return fmt.Errorf("%s is %s %s (published: %v), want %s; last_error: %s", name, value, u.Quality, published, want, all[devices.VariableLastError].Value)
		})
	}
	for _, complaint := range r.Complaints() {
		t.Error(complaint)
	}
}

// Eventually calls try until it succeeds, for up to five minutes: some servers start slowly.
func Eventually(t testing.TB, try func() error) {
	t.Helper()
	waittest.Within(t, 5*time.Minute, try)
}

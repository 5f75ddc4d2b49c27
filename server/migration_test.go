package server

import (
	"errors"
	"slices"
	"testing"
	"time"

	"banyan/internal/batchid"
	"banyan/internal/schedule"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/migration"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/core/router"
	"banyan/store"
)

// withOldDefault returns the changes that leave a context as a release with another default has stored it.
func (n *linkedNode) withOldDefault(t *testing.T, path, setting string, old model.Value) []store.Change {
	t.Helper()
	c, _ := n.Tree().Lookup(model.MustPath(path))
	declared := *c.Schema
	declared.Settings = slices.Clone(declared.Settings)
	declared.Settings[declared.SettingIndex(setting)].Default = old
	schema, err := proto.NewSchema(declared)
	if err != nil {
		t.Fatal(err)
	}
	target := controller.Target(&c)
	return []store.Change{store.Set{Target: target, Settings: []store.Setting{{Name: setting}}}, store.PutSchema{Schema: schema}, store.Rebind{Target: target, Schema: schema.Hash}}
}

// setting returns the value that applies to a setting, and whether it is stored.
func (n *linkedNode) setting(path, name string) (value model.Value, isStored bool) {
	c, _ := n.Tree().Lookup(model.MustPath(path))
	return c.SettingNamed(name), !controller.Stored(&c, name).IsNone()
}

func TestNoStepConcernsANewContext(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for name, kind := range startNode(t).kinds {
		if held := migration.Held(kind.Schema); len(held) > 0 {
			t.Errorf("each start would pin %v in a new %s", held, name)
		}
	}
}

func TestPinsWaitForTheTrialAndOutlastOldFiles(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, n := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(n, hq, "berlin", "/berlin", "view")
	createFromText(t, n.Node, "/maintenance/nightly", "maintenance", "paths=/devices", "at=02:00", "duration=1h")
	createFromText(t, n.Node, "/devices/job", "push", "hours=mon-fri 08:00-18:00")
	waittest.Eventually(t, func() error { // or else its driver's schema could replace the old one below
		if job, _ := n.Tree().Lookup(model.MustPath("/devices/job")); job.Schema.Hash == n.kinds["push"].Schema.Hash {
			return errors.New("the job has not started")
		}
		return nil
	})
	pins := []struct {
		path, setting string
		value         model.Value
	}{
		{"/exports/hq", "allow_changes", model.Bool(false)}, {"/links", "accept_on_api", model.Bool(false)},
		{"/maintenance/nightly", "timezone", model.String("UTC")}, {"/devices/job", "timezone", model.String("UTC")},
	}
	for _, pin := range pins {
		if _, err := n.commits.Do(t.Context(), store.Commit{Changes: n.withOldDefault(t, pin.path, pin.setting, pin.value)}); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(when string, wantStored bool) {
		t.Helper()
		for _, pin := range pins {
			if value, isStored := n.setting(pin.path, pin.setting); !value.Equal(pin.value) || isStored != wantStored {
				t.Errorf("%s, %s:%s is %v, and stored is %t", when, pin.path, pin.setting, value, isStored)
			}
		}
	}

	for range 2 {
		n.stop()
		n.Node = n.openedAt("berlin", "127.0.0.1:0")
		n.releases.SetShared(&releases.Version{Release: releases.Previous, Kinds: n.kinds.SettingNames()})
		n.run("berlin")
		n.waits("/system:name", is("berlin good"))
		expect("on trial", false)
	}

	n.stop()
	n.start("berlin")
	expect("after the trial", true)

	for _, source := range []batchid.Source{batchid.Bulk, batchid.Assignment} {
		file := router.Request{Op: controller.OpApply, ID: batchid.New(source).Next()}
		for _, pin := range pins {
			file.Edits = append(file.Edits, router.Edit{Op: controller.OpSet, Path: model.MustPath(pin.path), Settings: []model.Argument{{Name: pin.setting}}})
		}
		if _, err := n.execute(file); err != nil {
			t.Fatal(err)
		}
		expect("after a file that omits them", true)
	}

	n.set("/exports/hq", "allow_changes", model.Value{})
	n.stop()
	n.start("berlin")
	if value, _ := n.setting("/exports/hq", "allow_changes"); !value.Bool() {
		t.Error("a pin that its owner has reset is back")
	}
}

func TestWindowStartsWhenItIsStored(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	began := model.TimeOf(time.Now().Add(-time.Second))
	createFromText(t, n.Node, "/maintenance/now", "maintenance", "paths=/devices", "until=2100-01-01T00:00:00Z")
	createFromText(t, n.Node, "/maintenance/over", "maintenance", "paths=/devices", "until=2020-01-01T00:00:00Z")
	createFromText(t, n.Node, "/maintenance/past", "maintenance", "paths=/devices", "from=2019-01-01T00:00:00Z", "until=2020-01-01T00:00:00Z")
	created := model.TimeOf(time.Now())
	expect := func(when string) {
		t.Helper()
		if from, isStored := n.setting("/maintenance/now", "from"); !isStored || from.Time() < began || from.Time() > created {
			t.Errorf("%s, the window starts at %v", when, from)
		}
		if from, _ := n.setting("/maintenance/over", "from"); from.Time().Std().Year() != 2019 || from.Time().Std().YearDay() != 365 {
			t.Errorf("%s, the window that was over starts at %v", when, from)
		}
		if from, _ := n.setting("/maintenance/past", "from"); from.Time().String() != "2019-01-01T00:00:00Z" {
			t.Errorf("%s, the explicit start is %v", when, from)
		}
	}
	expect("at first")

	without := func(path string) store.Change {
		return store.Set{Target: store.At(model.MustPath(path)), Settings: []store.Setting{{Name: "from"}}}
	}
	n.restartAfter(t, "berlin", without("/maintenance/now"), without("/maintenance/over"))
	expect("after an upgrade")

	n.set("/maintenance/past", "until", model.Instant(created+model.Time(time.Hour)))
	if since, _ := n.setting("/maintenance/past", "since"); since.Time() < began {
		t.Errorf("a window that is used again counts since %v", since)
	}

	earlier := began - model.Time(time.Hour)
	n.set("/maintenance/now", "until", model.Instant(earlier))
	if from, _ := n.setting("/maintenance/now", "from"); from.Time() != earlier-1 {
		t.Errorf("a window that was ended before it began starts at %v", from)
	}
}

func TestSchedulesGetTheZoneOfTheirNode(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	createFromText(t, n.Node, "/maintenance/nightly", "maintenance", "paths=/devices", "at=02:00", "duration=1h")
	createFromText(t, n.Node, "/maintenance/own", "maintenance", "paths=/devices", "at=02:00", "duration=1h", "timezone=Pacific/Apia")
	createFromText(t, n.Node, "/devices/job", "push", "hours=mon-fri 08:00-18:00")
	createFromText(t, n.Node, "/rotas/ops", "rota", "users=admin")
	n.set("/users/admin", "quiet_hours", model.String("22:00-07:00"))
	n.set("/maintenance/own", "at", model.String("03:00"))

	local := schedule.LocalZoneName()
	for path, want := range map[string]string{
		"/maintenance/nightly": local, "/devices/job": local, "/rotas/ops": local, "/users/admin": local, "/maintenance/own": "Pacific/Apia",
	} {
		if zone, isStored := n.setting(path, "timezone"); !isStored || zone.Text() != want {
			t.Errorf("%s has the zone %v, want %s", path, zone, want)
		}
	}
}

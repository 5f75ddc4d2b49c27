package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"banyan/devices"
	"banyan/internal/doctor"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/admin/system"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/links"
	"banyan/store/eventlog"
)

// checkOf returns the findings of one check.
func checkOf(found []doctor.Finding, check string) (of []doctor.Finding) {
	for _, f := range found {
		if f.Check == check {
			of = append(of, f)
		}
	}
	return of
}

// worst returns the most severe finding of a check, which must have run.
func worst(t *testing.T, found []doctor.Finding, check string) doctor.Finding {
	t.Helper()
	of := checkOf(found, check)
	for _, f := range of {
		if f.State == doctor.Worst(of) {
			return f
		}
	}
	t.Fatalf("%s was not looked at: %v", check, found)
	return doctor.Finding{}
}

// TestDoctor checks that a healthy node passes every check that a test can control, and that injected
// problems are reported with a hint.
func TestDoctor(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	found := n.system.Examine(t.Context(), n.admin())
	for _, check := range []string{"files", "versions", "database", "root", "API certificate", "API names", "port of API", "port of links", "links", "devices"} {
		if f := worst(t, found, check); f.State != doctor.OK {
			t.Errorf("%s: %s, %s", check, f.State, f.Detail)
		}
	}
	if err := os.Chmod(filepath.Join(n.dir, pki.SecretFile), 0o644); err != nil {
		t.Fatal(err)
	}
	n.must(setRequest("/system", controller.SettingHosts, model.String("elsewhere.example")))
	n.simulator("/devices/sim")
	n.must(setRequest("/devices/sim", "fail_ratio", model.Float64(1)))
	_, _ = n.execute(n.admin(), router.Request{Op: controller.OpCall, Path: model.MustPath("/devices/sim"), Name: "poll_now"})
	n.must(router.Request{Op: controller.OpCall, Path: controller.LinksPath, Name: links.FunctionInvite, Arguments: []model.Argument{textArgument("name", "north"), textArgument("role", links.RoleProvider)}})
	found = n.system.Examine(t.Context(), n.admin())
	for check, says := range map[string]string{"files": "secret.key", "API names": "does not cover elsewhere.example", "devices": "/devices/sim"} {
		if f := worst(t, found, check); f.State != doctor.Warning && f.State != doctor.Failed || f.Remedy == "" || !strings.Contains(f.Detail, says) {
			t.Errorf("%s: %+v", check, f)
		}
	}
	if f := worst(t, found, "links"); f.State != doctor.OK { // nobody has joined yet, which is no fault
		t.Errorf("links: %+v", f)
	}
	results := controller.ArgumentsOf(n.must(router.Request{Op: controller.OpCall, Path: controller.SystemPath, Name: system.FunctionDoctor}).Results)
	if results["state"].Text() != string(doctor.Failed) || len(results["checks"].Table().Rows) < 10 {
		t.Errorf("called: %v", results)
	}
}

// TestDoctorNamesNothingHidden checks that a user who may run the doctor but not see the devices
// learns neither their names nor their number.
func TestDoctorNamesNothingHidden(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.simulator("/devices/canary", model.Argument{Name: devices.SettingEnabled, Value: model.Bool(true)})
	n.must(setRequest("/devices/canary", "fail_ratio", model.Float64(1)))
	_, _ = n.execute(n.admin(), router.Request{Op: controller.OpCall, Path: model.MustPath("/devices/canary"), Name: "poll_now"})
	keeper := n.user("keeper", rule("/system/**", model.RightAdminister))
	for _, f := range n.system.Examine(t.Context(), keeper) {
		if strings.Contains(f.Detail+f.Remedy, "canary") {
			t.Errorf("%+v", f)
		}
		if f.Check == "devices" && f.Detail != "0 of 0 are ok, of those that you may see" {
			t.Errorf("%+v", f)
		}
	}
}

// TestExamine examines the directories of a running, a stopped and a damaged node.
func TestExamine(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	file := n.cfg.File
	file.Listeners.API, file.Listeners.Links = n.APIAddress(), n.LinksAddress()
	for _, check := range []string{"port of API", "database", "files", "root"} {
		if f := worst(t, system.Examine(t.Context(), file), check); f.State != doctor.OK {
			t.Errorf("while it runs: %+v", f)
		}
	}
	if err := n.stop(); err != nil {
		t.Fatal(err)
	}
	found := system.Examine(t.Context(), file)
	if f := worst(t, found, "port of API"); f.State != doctor.OK || !strings.Contains(f.Detail, "is free") {
		t.Errorf("%+v", f)
	}
	if f := worst(t, found, "versions"); f.State != doctor.OK || !strings.Contains(f.Detail, "layout") {
		t.Errorf("%+v", f)
	}
	database := filepath.Join(n.dir, "node.db")
	raw, err := os.ReadFile(database)
	if err != nil {
		t.Fatal(err)
	}
	for page := 1; page*4096 < len(raw); page++ {
		copy(raw[page*4096:], "this is no page of a database")
	}
	if err := os.WriteFile(database, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	if f := worst(t, system.Examine(t.Context(), file), "database"); f.State != doctor.Failed || !strings.Contains(f.Remedy, "backup") {
		t.Errorf("%+v", f)
	}
	if err := os.Remove(filepath.Join(n.dir, pki.RootFile)); err != nil {
		t.Fatal(err)
	}
	if f := worst(t, system.Examine(t.Context(), file), "root"); f.State != doctor.Failed {
		t.Errorf("%+v", f)
	}
}

// TestDoctorNamesDamagedEvents: a node starts though an old file of its events is damaged, and says which one.
func TestDoctorNamesDamagedEvents(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	kept := n.logs.All[model.LogEvent].Kept
	happened := model.Event{Context: n.store.NewID(), Name: "message", Severity: model.SeverityInfo, Message: "x"}
	if _, err := kept.Write([]*eventlog.Recording{{Arrived: model.TimeOf(n.cfg.Now()), Events: []model.Event{happened}}}); err != nil {
		t.Fatal(err)
	}
	if err := kept.LinkTo(t.Context(), filepath.Join(t.TempDir(), "copy")); err != nil { // which ends the segment
		t.Fatal(err)
	}
	if err := n.stop(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(n.dir, "events", "00000001.db"), []byte("no database"), 0o600); err != nil {
		t.Fatal(err)
	}
	n = runNode(t, n.dir, n.password)
	if f := worst(t, n.system.Examine(t.Context(), n.admin()), "events"); f.State != doctor.Failed || f.Remedy == "" || !strings.Contains(f.Detail, "events/00000001.db") {
		t.Errorf("%+v", f)
	}
}

package server

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"banyan/internal/doctor"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/store"
)

// TestHeavyNodeWithoutChecksGetsThem starts a node without /checks, as an earlier release leaves it,
// and then one whose user has a folder of that name.
func TestHeavyNodeWithoutChecksGetsThem(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	dir := t.TempDir()
	made, err := Init(t.Context(), dir, "berlin", nil)
	if err != nil {
		t.Fatal(err)
	}
	n := runNode(t, dir, made.Password)
	finding := func() doctor.Finding {
		found := n.system.Examine(t.Context(), auth.Principal(AdminName, "berlin"))
		return found[slices.IndexFunc(found, func(f doctor.Finding) bool { return f.Check == "checks" })]
	}
	if f := finding(); f.State != doctor.OK || !n.checks.Quiet(model.Root).IsRoot() {
		t.Errorf("a new node has %+v", f)
	}
	for _, want := range []string{"/checks", "/device-checks"} {
		if _, err := n.commits.Do(t.Context(), store.Commit{Changes: []store.Change{store.Remove{Target: store.At(checks.Path)}}}); err != nil {
			t.Fatal(err)
		}
		if want != "/checks" {
			n.must(router.Request{Op: controller.OpCreate, Path: checks.Path, Kind: controller.KindFolder})
		}
		if err := n.stop(); err != nil {
			t.Fatal(err)
		}
		n = runNode(t, dir, made.Password)
		if f := finding(); f.State != doctor.OK || !n.checks.Quiet(model.Root).IsRoot() {
			t.Errorf("an upgraded node has %+v", f)
		}
		n.must(router.Request{Op: controller.OpSet, Path: model.MustPath(want), Name: "notify", Value: model.Bool(false)})
		waittest.Eventually(t, func() error {
			if n.checks.Quiet(model.Root).IsRoot() {
				return errors.New("its checks still notify")
			}
			return nil
		})
		if f := finding(); f.State != doctor.Warning || !strings.Contains(f.Remedy, "banyan set "+want+":notify true") || n.checks.Quiet(model.Root).String() != want {
			t.Errorf("after switching off, it has %+v", f)
		}
	}
}

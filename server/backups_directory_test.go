package server

import (
	"os"
	"path/filepath"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/backups"
)

func TestBackupsCreateOnlyTheNodesOwnDirectory(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, _ := runAhead(t)
	plan := func() controller.Arguments {
		results, err := n.backups.Plan(t.Context(), n.admin(), nil)
		if err != nil {
			t.Fatal(err)
		}
		return controller.ArgumentsOf(results)
	}
	own := plan().Text("own_dir", "")
	if _, err := n.execute(n.admin(), setRequest("/system", backups.SettingBackupDir, model.String(own+"-2"))); model.KindOf(err) != model.KindInvalid {
		t.Errorf("another missing directory: %v", err)
	}
	if got := plan(); !got["same_disk"].Bool() || got["history"].Bool() {
		t.Errorf("by default, the plan is %v", got)
	}
	n.must(setRequest("/system", backups.SettingBackupDir, model.String("")))
	if plan()["same_disk"].Bool() {
		t.Error("same_disk without a directory")
	}

	for _, dir := range []string{own, t.TempDir()} {
		n.must(setRequest("/system", backups.SettingBackupEvery, model.Duration(0)))
		n.must(setRequest("/system", backups.SettingBackupDir, model.String(dir)))
		n.must(callRequest("/system", backups.FunctionBackup))
		kept := n.backups.Kept() // the node's own may have a scheduled one too
		if got := plan(); len(kept) == 0 || filepath.Dir(kept[0].File) != dir || !got["same_disk"].Bool() || !got["history"].Bool() {
			t.Errorf("%s has %v, and the plan is %v", dir, n.backups.Kept(), got)
		}

		// A member of a cluster that leads for the first time lacks it too.
		if err := os.RemoveAll(dir); err != nil {
			t.Fatal(err)
		}
		if _, err := n.execute(n.admin(), callRequest("/system", backups.FunctionBackup)); (err == nil) != (dir == own) {
			t.Errorf("a backup after %s was removed: %v", dir, err)
		}
	}
}

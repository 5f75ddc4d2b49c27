package server

import (
	"path/filepath"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/federation/backups"
	"banyan/store/backup"
)

func TestHeavyFleetRestoredProbeGetsItsAssignmentAgain(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin, key := gateway(t, 1)
	berlin.set("/system", "accept_fleet", model.Bool(true))
	berlin.set("/system", backups.SettingBackupEvery, model.Duration(0))
	berlin.set("/system", backups.SettingBackupDir, model.String(t.TempDir()))
	file := berlin.call("/system", "backup")["file"].Text()

	createFromText(t, hq.Node, "/fleet/base", "fleet-assignment", "sites=/sites/*", "file=contexts: {/devices/new: {kind: simulator, settings: {seed: 7}}}")
	hq.waits("/fleet/base:in_sync", is("1 good"))
	berlin.stop()
	hq.waits("/fleet/base:in_sync", is("0 good"))

	restoring := backup.Restoring{Dir: filepath.Join(t.TempDir(), "berlin"), Key: key, Now: func() model.Time { return model.TimeOf(time.Now()) }}
	if _, err := backup.Restore(t.Context(), file, restoring); err != nil {
		t.Fatal(err)
	}
	restored := &linkedNode{t: t, dir: restoring.Dir}
	restored.start("berlin")
	restored.waits("/devices/new:seed", is("7 good"))
	hq.waits("/fleet/base:in_sync", is("1 good"))

	// A change after the restore is drift, as before.
	restored.set("/devices/new", "seed", model.Int64(8))
	hq.waits("/fleet/base:drifted", is("1 good"))
}

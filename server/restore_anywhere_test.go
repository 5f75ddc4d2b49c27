package server

import (
	"crypto/tls"
	"path/filepath"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/backups"
	"banyan/store/backup"
)

// TestScheduledBackupRestoresAnywhere restores a backup from backup_dir at another address and under
// another name.
func TestScheduledBackupRestoresAnywhere(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	key, err := backup.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	n := startNode(t)
	call := func(function string, arguments ...model.Argument) router.Response {
		return n.must(router.Request{Op: controller.OpCall, Path: controller.SystemPath, Name: function, Arguments: arguments})
	}
	call("set_recovery", textArgument("recipient", key.Recipient()))
	n.must(setRequest("/system", controller.SettingHosts, model.String("old.example")))
	n.must(setRequest("/system", backups.SettingBackupEvery, model.Duration(0)))
	n.must(setRequest("/system", backups.SettingBackupDir, model.String(t.TempDir())))
	n.post("/v1/events", n.token, `{"message":"remembered"}`)

	// restored logs in at api, which the certificate must therefore cover.
	restored := func(api string, hosts ...string) *running {
		r := backup.Restoring{Dir: filepath.Join(t.TempDir(), "again"), Key: key, Hosts: hosts, Now: func() model.Time { return model.TimeOf(time.Now()) }}
		if _, err := backup.Restore(t.Context(), call("backup").Results[0].Value.Text(), r); err != nil {
			t.Fatal(err)
		}
		return runNodeWith(t, r.Dir, n.password, func(cfg *config.Config) { cfg.Listeners.API = api })
	}
	n.must(setRequest("/system", backups.SettingBackupEvents, model.Bool(false)))
	if got := restored("127.0.0.21:0").countEvents("remembered"); got != 0 {
		t.Errorf("without backup_events, the backup has %d events", got)
	}
	n.must(setRequest("/system", backups.SettingBackupEvents, model.Value{}))
	again := restored("127.0.0.22:0", "new.example")
	if got := again.countEvents("remembered"); got != 1 {
		t.Errorf("by default, the backup has %d events", got)
	}
	covers := func(r *running, name string) bool {
		conn, err := tls.Dial("tcp", r.APIAddress(), &tls.Config{RootCAs: r.roots, ServerName: name})
		return err == nil && conn.Close() == nil
	}
	if !covers(again, "new.example") || !covers(again, "old.example") || covers(again, "other.example") {
		t.Errorf("the certificate does not match the hosts %v", controller.APIHosts(again.tree))
	}

	// The names are added once, so that they can be removed again.
	again.must(setRequest("/system", controller.SettingHosts, model.String("third.example")))
	if err := again.stop(); err != nil {
		t.Fatal(err)
	}
	if again = runNode(t, again.dir, n.password); len(controller.APIHosts(again.tree)) != 1 {
		t.Errorf("after a restart, the hosts are %v", controller.APIHosts(again.tree))
	}
}

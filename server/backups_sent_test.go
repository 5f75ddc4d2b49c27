package server

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"banyan/internal/doctor"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/federation/backups"
	"banyan/server/internal/federation/offsite"
)

// TestBackupForConsumersFails checks that the link and the doctor both report a failure to make the
// consumer's backup, until one succeeds.
func TestBackupForConsumersFails(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin, _ := gateway(t, 1)
	keeps(hq, berlin)
	outgoing := filepath.Join(berlin.dir, "outgoing"+backups.BackupSuffix)
	if err := errors.Join(os.Remove(outgoing), os.MkdirAll(filepath.Join(outgoing, "in the way"), 0o700)); err != nil {
		t.Fatal(err)
	}
	berlin.set("/devices/d0", "seed", model.Int64(4711))
	berlin.waits("/links/hq:sent_backup_problem", func(v string) bool { return strings.HasPrefix(v, "none could be made: ") })
	if f := worst(t, berlin.system.SentFound(administrator), "backup"); f.State != doctor.Warning || !strings.Contains(f.Detail, "hq keeps only the backup of 20") {
		t.Errorf("%+v", f)
	}
	berlin.set("/links/hq", offsite.SettingBackupUp, model.Bool(false))
	if found := berlin.system.SentFound(administrator); len(found) > 0 {
		t.Errorf("when nobody wants a backup there: %v", found)
	}
	berlin.set("/links/hq", offsite.SettingBackupUp, model.Bool(true))
	if err := os.RemoveAll(outgoing); err != nil {
		t.Fatal(err)
	}
	keeps(hq, berlin)
	berlin.waits("/links/hq:sent_backup_problem", is(" good"))
	if found := berlin.system.SentFound(administrator); len(found) > 0 {
		t.Errorf("when all is well: %v", found)
	}
}

package server

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/sys/diskspace"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/federation/backups"
	"banyan/store/backup"
)

func TestBackupsHoldWhatFits(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	key, err := backup.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	n := makeNode(t, "berlin")
	createFromText(t, n.Node, "/devices/sim", "simulator", "points=1", "poll_interval=1h")
	importMinutes(t, n.Node, "/devices/sim:setpoint", 100, time.Now().Add(-time.Hour))
	expect := func(what, file string, history bool) {
		t.Helper()
		m, err := backup.Verify(t.Context(), file, key, t.TempDir(), nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.ContainsFunc(m.Parts, func(p backup.Part) bool { return p.Name == "history.db" }); got != history {
			t.Errorf("%s has history: %t", what, got)
		}
	}
	scheduled := func() string {
		n.until("the schedule has made a backup", func() bool { return len(n.backups.Kept()) == 1 })
		return n.backups.Kept()[0].File
	}

	if _, is := n.backups.Due(time.Time{}); is {
		t.Error("a node without a recovery key schedules backups that nobody has asked for")
	}
	n.call("/system", "set_recovery", textArgument("recipient", key.Recipient()))
	expect("the default backup", scheduled(), false)
	expect("a requested backup", n.call("/system", "backup")["file"].Text(), true)
	n.set("/system", backups.SettingBackupDir, model.String(t.TempDir()))
	whole := scheduled()
	expect("a backup in a chosen folder", whole, true)

	// The first backup has taken nearly all of the share, which is a quarter of the disk.
	info, err := os.Stat(whole)
	if err != nil {
		t.Fatal(err)
	}
	n.call("/system", "backup") // waits for the scheduled one
	small := diskspace.Disk{Size: 4*2*info.Size() + 8000, Free: 1 << 30}
	n.backups.Config.Disk = func(string) diskspace.Disk { return small }
	expect("a backup without space", n.call("/system", "backup")["file"].Text(), false)
	lacksBoth := func(v string) bool { return strings.HasPrefix(v, "history and events: ") }
	n.waits("/system:backup_omitted", lacksBoth)
	n.waits("/system:backup_state", is("ok good"))

	n.stop()
	n.start("berlin")
	n.waits("/system:backup_omitted", lacksBoth)
	expect("a backup with space again", n.call("/system", "backup")["file"].Text(), true)
	n.waits("/system:backup_omitted", func(v string) bool { return !strings.Contains(v, "history") })
}

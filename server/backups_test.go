package server

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/backups"
	"banyan/server/internal/federation/links"
	"banyan/store/backup"
	"banyan/store/eventlog"
)

// Scheduled backups start as soon as a directory is set. The configured number is retained, other
// files are left alone, and a restart triggers no early backup. A failure is shown with its reason
// and retried.
func TestBackupsBySchedule(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	key, err := backup.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	n, dir := makeNode(t, "berlin"), t.TempDir()
	n.set("/system", backups.SettingBackupDir, model.String(dir))
	n.waits("/system:backup_state", is("failed good"))
	n.waits("/system:backup_detail", func(v string) bool {
		return strings.Contains(v, "no recovery key") && strings.Contains(v, "banyan recovery renew")
	})
	n.call("/system", "set_recovery", textArgument("recipient", key.Recipient()))
	n.waits("/system:recovery_recipient", is(key.Recipient()+" good"))
	first := n.call("/system", "backup")["file"].Text()
	n.waits("/system:backup_state", is("ok good"))
	if _, err := backup.Verify(t.Context(), first, key, t.TempDir(), nil); err != nil {
		t.Fatal(err)
	}
	n.set("/system", backups.SettingBackupKeep, model.Int64(2))
	foreign := filepath.Join(dir, "munich-20260101T000000.000Z.banyan")
	if err := os.WriteFile(foreign, []byte("of somebody else"), 0o600); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		n.call("/system", "backup")
	}
	kept := func() []string {
		names, _ := filepath.Glob(filepath.Join(dir, "berlin-*"))
		return names
	}
	if names := kept(); len(names) != 2 {
		t.Errorf("kept are %v", names)
	}
	if _, err := os.Stat(foreign); err != nil {
		t.Error(err)
	}
	if due, scheduled := n.backups.Due(time.Time{}); !scheduled || time.Until(due) < 23*time.Hour {
		t.Errorf("the next one is due %s", due)
	}
	if due, _ := n.backups.Due(time.Now()); time.Until(due) < 23*time.Hour {
		t.Errorf("after a failure the next one is due %s", due)
	}
	before := kept()
	n.stop()
	n.start("berlin")
	n.waits("/system:backup_state", is("ok good"))
	n.waits("/system:backup_time", func(v string) bool { return strings.HasPrefix(v, "20") && strings.HasSuffix(v, "good") })
	for range 2 { // the second is received only after the scheduler has made any backup that was due
		n.backups.Wake <- struct{}{}
	}
	if names := kept(); !slices.Equal(names, before) {
		t.Errorf("after a restart there are %v, and before it %v", names, before)
	}
	dir = t.TempDir()
	n.set("/system", backups.SettingBackupDir, model.String(dir))
	n.until("one is made by the schedule", func() bool { return len(n.backups.Kept()) == 1 })
	if _, err := backup.Verify(t.Context(), n.backups.Kept()[0].File, key, t.TempDir(), nil); err != nil {
		t.Error(err)
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	_, err = n.execute(router.Request{Op: controller.OpCall, Path: controller.SystemPath, Name: backups.FunctionBackup})
	if err == nil {
		t.Fatal("a backup in a directory that is gone")
	}
	n.waits("/system:backup_state", is("failed good"))
	n.waits("/system:backup_time", func(v string) bool { return strings.HasPrefix(v, "20") }) // of the one that succeeded
	for name, v := range map[string]model.Value{
		backups.SettingBackupDir: model.String("relative"), backups.SettingBackupEvery: model.Duration(time.Second), backups.SettingBackupKeep: model.Int64(0),
		backups.SettingSendEvery: model.Duration(time.Millisecond),
	} {
		if _, err := n.execute(router.Request{Op: controller.OpSet, Path: controller.SystemPath, Name: name, Value: v}); model.KindOf(err) != model.KindInvalid {
			t.Errorf("%s = %s: %v", name, v, err)
		}
	}
	if _, err := n.execute(router.Request{Op: controller.OpCall, Path: controller.SystemPath, Name: backups.FunctionSetRecovery, Arguments: []model.Argument{
		textArgument("recipient", key.Reveal()),
	}}); model.KindOf(err) != model.KindInvalid || strings.Contains(err.Error(), key.Reveal()) {
		t.Errorf("a key in place of its recipient: %v", err)
	}
	if strings.Contains(n.log.String(), "AGE-SECRET") {
		t.Error("a key is in the log")
	}
}

// Backups that a user copied into the scheduled directory are not pruned, and do not postpone a
// backup that is due.
func TestBackupsOfPeopleStay(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	key, err := backup.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	n, dir := makeNode(t, "berlin"), t.TempDir()
	n.set("/system", backups.SettingBackupEvery, model.Duration(0))
	n.call("/system", "set_recovery", textArgument("recipient", key.Recipient()))
	n.set("/system", backups.SettingBackupKeep, model.Int64(1))
	n.set("/system", backups.SettingBackupDir, model.String(dir))
	byHand := []string{"berlin-before-upgrade.banyan", "berlin-20260101T000000Z.banyan", "20260101T000000.000Z.banyan"}
	for _, name := range byHand {
		if _, _, err := n.backups.MakeForDownload(t.Context(), filepath.Join(dir, name), backups.Contents{}); err != nil {
			t.Fatal(err)
		}
	}
	if kept := n.backups.Kept(); len(kept) != 0 {
		t.Errorf("taken for the schedule's own: %v", kept)
	}
	first := n.call("/system", "backup")["file"].Text()
	second := n.call("/system", "backup")["file"].Text()
	if _, err := os.Stat(first); !os.IsNotExist(err) {
		t.Errorf("the older one of the schedule's own is still there: %v", err)
	}
	for _, name := range append(byHand, filepath.Base(second)) {
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
			t.Error(err)
		}
	}
}

// runAhead runs a node that makes backups, with its clock ahead by the given amount.
func runAhead(t *testing.T) (n *running, ahead *atomic.Int64) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "node")
	made, err := Init(t.Context(), dir, "berlin", nil)
	if err != nil {
		t.Fatal(err)
	}
	ahead = &atomic.Int64{}
	n = runNodeWith(t, dir, made.Password, func(c *config.Config) {
		c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	})
	key, err := backup.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	n.must(router.Request{Op: controller.OpCall, Path: controller.SystemPath, Name: backups.FunctionSetRecovery, Arguments: []model.Argument{textArgument("recipient", key.Recipient())}})
	return n, ahead
}

// TestBackupsBeforeRootIsBorn sets the clock back to before the root CA was created. Backups must
// stay on schedule, and a new one is made once the clock passes that time again.
func TestBackupsBeforeRootIsBorn(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, ahead := runAhead(t)
	if err := n.authority.Rotate(n.cfg.Now().Add(time.Hour), n.cfg.Certificates.Root); err != nil {
		t.Fatal(err)
	}
	n.must(router.Request{Op: controller.OpSet, Path: controller.SystemPath, Name: backups.SettingBackupDir, Value: model.String(t.TempDir())})
	n.must(router.Request{Op: controller.OpCall, Path: controller.SystemPath, Name: backups.FunctionBackup})
	if due, scheduled := n.backups.Due(time.Time{}); !scheduled || time.Until(due) < 23*time.Hour {
		t.Errorf("the next one is due %s", due)
	}
	before := model.TimeOf(n.cfg.Now())
	ahead.Store(int64(2 * time.Hour))
	if !n.backups.RootSince(before) {
		t.Error("none is made anew after the succession")
	}
}

// TestBackupsAfterClockWasAhead checks that backups made while the clock was ahead do not postpone
// later ones, and are pruned in favour of newer ones.
func TestBackupsAfterClockWasAhead(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, ahead := runAhead(t)
	place := t.TempDir()
	ahead.Store(int64(1000 * time.Hour))
	n.must(router.Request{Op: controller.OpSet, Path: controller.SystemPath, Name: backups.SettingBackupDir, Value: model.String(place)})
	waiting := &linkedNode{t: t, Node: n.Node}
	waiting.until("one is made while the clock is ahead", func() bool { return len(n.backups.Kept()) == 1 })
	wrong := n.backups.Kept()[0].File
	ahead.Store(int64(25 * time.Hour)) // the node has run for longer than a day
	n.must(router.Request{Op: controller.OpSet, Path: controller.SystemPath, Name: backups.SettingBackupKeep, Value: model.Int64(1)})
	waiting.until("a newer one is in its place", func() bool {
		kept := n.backups.Kept()
		return len(kept) == 1 && kept[0].File != wrong
	})
	if due, _ := n.backups.Due(time.Time{}); due.Sub(n.cfg.Now()) < 23*time.Hour {
		t.Errorf("the next one is due %s", due)
	}
}

// An invitation that a backup holds does not work after a restore: it may have been used since.
func TestRestoredInvitationIsEnded(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	key, err := backup.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	hq.call("/system", "set_recovery", textArgument("recipient", key.Recipient()))
	invitation := hq.call("/links", "invite", textArgument("name", "berlin"), textArgument("role", "consumer"), textArgument("mount", "/sites/berlin"))
	dir := t.TempDir()
	hq.set("/system", backups.SettingBackupEvery, model.Duration(0))
	hq.set("/system", backups.SettingBackupDir, model.String(dir))
	file := hq.call("/system", "backup")["file"].Text()
	hq.stop()
	fresh := filepath.Join(dir, "hq")
	if _, err := backup.Restore(t.Context(), file, backup.Restoring{Dir: fresh, Key: key, Now: func() model.Time { return model.TimeOf(time.Now()) }}); err != nil {
		t.Fatal(err)
	}
	address := hq.LinksAddress()
	again := &linkedNode{t: t, dir: fresh}
	again.startAt("hq", address)
	_, err = berlin.execute(router.Request{Op: controller.OpCall, Path: controller.LinksPath, Name: links.FunctionJoin, Arguments: []model.Argument{textArgument("token", invitation["token"].Text())}})
	if err == nil || !strings.Contains(err.Error(), "expired") {
		t.Errorf("an invitation of before the restore: %v", err)
	}
	rows := auditOf(t, again.Node, 0)
	if text := strings.Join(rows, "\n"); !strings.Contains(text, "restore") {
		t.Errorf("the audit log does not tell of the restore:\n%s", text)
	}
}

// TestBackupWithEvents checks that a node restored with its events has all those from before the
// backup, finds them by full-text search, and goes on logging. The node above has each event from
// before and after the restore exactly once.
func TestBackupWithEvents(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	key, err := backup.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	hq.waits("/sites/berlin/system:name", is("berlin good"))
	happens := func(n *linkedNode, text string) {
		t.Helper()
		at, _ := n.tree.Lookup(controller.SystemPath)
		for _, log := range n.logs.All {
			if _, err := log.Add(t.Context(), at.ID, []model.Event{{Name: "told", Severity: model.SeverityError, Message: text}}, nil); err != nil {
				t.Fatal(err)
			}
		}
	}
	has := func(n *linkedNode, of model.Log, words, want string) {
		t.Helper()
		search, err := eventlog.ParseWords(words)
		if err != nil {
			t.Fatal(err)
		}
		n.until(fmt.Sprintf("%q has %q in the %s log", n.cfg.Name, want, of), func() bool {
			return n.messagesNamed("told", of, search) == want
		})
	}
	happens(berlin, "a first one")
	happens(berlin, "b second one")
	berlin.call("/system", "set_recovery", textArgument("recipient", key.Recipient()))
	file := filepath.Join(t.TempDir(), "berlin.banyan")
	if _, _, err := berlin.backups.MakeForDownload(t.Context(), file, backups.Contents{Events: true}); err != nil {
		t.Fatal(err)
	}
	happens(berlin, "c after the backup")
	for of := range model.Logs {
		has(hq, of, "", "a first one b second one c after the backup")
	}
	berlin.stop()
	fresh := filepath.Join(t.TempDir(), "berlin")
	if _, err := backup.Restore(t.Context(), file, backup.Restoring{Dir: fresh, Key: key, Now: func() model.Time { return model.TimeOf(time.Now()) }}); err != nil {
		t.Fatal(err)
	}
	again := &linkedNode{t: t, dir: fresh}
	again.start("berlin")
	happens(again, "d in the second life")
	for of := range model.Logs {
		has(again, of, "", "a first one b second one d in the second life")
		has(again, of, "second", "b second one d in the second life")
		has(hq, of, "", "a first one b second one c after the backup d in the second life")
	}
}

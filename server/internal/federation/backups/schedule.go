package backups

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store/backup"
)

const (
	BackupSuffix = ".banyan"
	// backupStamp ends the name of a backup in backup_dir. Its milliseconds distinguish it from
	// downloads and from files that users named.
	backupStamp = "20060102T150405.000Z"
	// retryBackup is the delay after a failed backup, unless the schedule's interval is shorter.
	retryBackup = 10 * time.Minute
)

// run makes the backups that are due, until ctx ends.
func (b *Backups) run(ctx context.Context) error {
	if stored := b.Kept(); len(stored) > 0 {
		newest := stored[len(stored)-1]
		b.updateState(func() { b.state, b.last, b.size = backupOK, newest.made.Std(), newest.size })
	}
	failed := time.Time{}
	for {
		wait := time.Duration(1<<63 - 1)
		if due, scheduled := b.Due(failed); scheduled {
			if wait = due.Sub(b.Config.Now()); wait <= 0 {
				failed = time.Time{}
				if _, err := b.makeInDirectory(ctx, b.scheduled()); err != nil {
					failed = b.Config.Now()
				}
				if ctx.Err() != nil {
					return nil
				}
				continue
			}
		}
		timer := time.NewTimer(min(wait, time.Hour)) // the clock may be set meanwhile
		select {
		case <-b.Wake:
		case <-timer.C:
		case <-ctx.Done():
		}
		timer.Stop()
		if ctx.Err() != nil {
			return nil
		}
	}
}

// Due returns the time of the next backup, and whether there is a schedule. failed is the time of
// the last failed attempt, or zero.
func (b *Backups) Due(failed time.Time) (time.Time, bool) {
	every := b.Config.SystemSetting(SettingBackupEvery).Duration()
	if b.Directory() == "" || every <= 0 {
		return time.Time{}, false
	}
	if recipient, err := backup.Recipient(b.Config.Dir); err == nil && recipient == "" && b.usesDefaultDir() {
		return time.Time{}, false // nobody has asked for backups, so the lack of a key is no failure
	}
	last := time.Time{}
	if stored := b.Kept(); len(stored) > 0 {
		last = stored[len(stored)-1].made.Std()
	}
	due := last.Add(every)
	if !last.IsZero() && b.RootSince(model.TimeOf(last)) {
		due = last
	}
	if now := b.Config.Now(); last.After(now) {
		due = b.began.Add(every) // all backups are dated in the future, so their times are useless
	}
	if !failed.IsZero() {
		due = later(due, failed.Add(min(every, retryBackup)))
	}
	return due, true
}

// RootSince reports whether the root CA was rotated after a backup was made; peers refuse a node
// that is restored with the old one. While the clock is set back before the rotation, it reports
// false, because every new backup would look outdated too.
func (b *Backups) RootSince(made model.Time) bool {
	root := b.Config.Authority
	succeeded := model.TimeOf(root.Born().Add(time.Second)) // certificates have whole seconds
	rotated := root.Successions() > 0 && !root.IsProvisional()
	return rotated && made < succeeded && succeeded <= model.TimeOf(b.Config.Now())
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// Now makes a backup in backup_dir. It implements /system:backup.
func (b *Backups) Now(ctx context.Context, _ access.Principal, _ controller.Arguments) ([]model.Argument, error) {
	return b.makeInDirectory(ctx, b.configured())
}

// makeInDirectory makes a backup in backup_dir, deletes the oldest, and returns the results of Now.
func (b *Backups) makeInDirectory(ctx context.Context, wanted Contents) ([]model.Argument, error) {
	unlock, err := b.lock(ctx)
	if err != nil {
		return nil, err
	}
	defer unlock()

	dir := b.Directory()
	if dir == "" {
		return nil, &model.Error{
			Kind: model.KindUnsupported, Detail: "the node has no directory for backups",
			Remedy: "set " + controller.SystemPath.String() + ":" + SettingBackupDir + ", or take one with `banyan backup --out FILE`",
		}
	}
	backup.Sweep(filepath.Join(dir, b.Config.Name+"-*"+BackupSuffix))
	name := b.Config.Name + "-" + b.Config.Now().UTC().Format(backupStamp) + BackupSuffix
	file := filepath.Join(dir, name)
	m, size, omitted, err := b.produceWhatFits(ctx, file, wanted)
	if err == nil {
		b.saveOmitted(omitted)
		b.deleteOldest()
	}
	b.updateState(func() {
		b.progress = ""
		b.setOutcome(&m, size, err)
		if err == nil {
			b.omitted = omitted
		}
	})
	if err != nil {
		return nil, err
	}
	results := []model.Argument{
		{Name: "file", Value: model.String(file)}, {Name: "size", Value: model.Int64(size)}, {Name: "time", Value: model.Instant(m.Made)},
		{Name: "revision", Value: model.String(m.Revision.String())}, {Name: "recipient", Value: model.String(m.Recipient)},
	}
	if omitted != "" {
		results = append(results, model.Argument{Name: "omitted", Value: model.String(omitted)})
	}
	return results, nil
}

// storedBackup is one of this node's backups in backup_dir.
type storedBackup struct {
	File string
	made model.Time
	size int64
}

// Kept lists this node's scheduled backups in backup_dir, the newest last. It ignores other nodes'
// files, and backups that users put there.
func (b *Backups) Kept() []storedBackup {
	dir := b.Directory()
	if dir == "" {
		return nil
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil
	}
	var stored []storedBackup
	for _, e := range entries {
		if !isStamped(e.Name()) || !e.Type().IsRegular() {
			continue
		}
		file := filepath.Join(dir, e.Name())
		header, err := backup.ReadHeader(file)
		info, infoErr := e.Info()
		if err == nil && infoErr == nil && header.Node == b.Config.ID {
			stored = append(stored, storedBackup{file, header.Made, info.Size()})
		}
	}
	now := model.TimeOf(b.Config.Now())
	slices.SortFunc(stored, func(x, y storedBackup) int {
		if ahead := x.made > now; ahead != (y.made > now) { // made before the clock was set back, so older than the others
			if ahead {
				return -1
			}
			return 1
		}
		return cmp.Compare(x.made, y.made)
	})
	return stored
}

// isStamped reports whether a file name has the timestamp and suffix that Now gives it. The prefix
// is not checked, since the node may have been renamed.
func isStamped(file string) bool {
	name, ok := strings.CutSuffix(file, BackupSuffix)
	at := strings.LastIndexByte(name, '-')
	if !ok || at < 1 {
		return false
	}
	_, err := time.Parse(backupStamp, name[at+1:])
	return err == nil
}

func (b *Backups) keep() int { return max(1, int(b.Config.SystemSetting(SettingBackupKeep).Int64())) }

// deleteOldest deletes the oldest backups beyond backup_keep.
func (b *Backups) deleteOldest() {
	stored := b.Kept()
	for len(stored) > b.keep() {
		if err := os.Remove(stored[0].File); err != nil {
			b.Log.Warn("an old backup cannot be removed", "file", stored[0].File, "error", err)
			return
		}
		b.Log.Info("an old backup is removed", "file", stored[0].File)
		stored = stored[1:]
	}
}

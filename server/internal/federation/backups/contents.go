package backups

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store/backup"
)

const (
	// With events or history, the backups in backup_dir take at most this percentage of their disk.
	shareOfOtherDisk = 50
	shareOfOwnDisk   = 25

	// omittedFile, in the node's directory, keeps backup_omitted and its alert across a restart.
	omittedFile = "backup.omitted"
	maxOmitted  = 500
)

// Contents says what a backup holds beside the settings.
type Contents struct{ Events, History bool }

// without names the parts of c that other lacks.
func (c Contents) without(other Contents) string {
	var names []string
	if c.History && !other.History {
		names = append(names, "history")
	}
	if c.Events && !other.Events {
		names = append(names, "events")
	}
	return strings.Join(names, " and ")
}

// configured returns what the settings ask of a backup in backup_dir.
func (b *Backups) configured() Contents {
	return Contents{Events: b.Config.SystemSetting(SettingBackupEvents).Bool(), History: b.Config.HistoryScheduled()}
}

// scheduled returns what a scheduled backup is to hold. Nobody has chosen the default directory, which
// may be on a small card, so it gets only the settings.
func (b *Backups) scheduled() Contents {
	if b.usesDefaultDir() {
		return Contents{}
	}
	return b.configured()
}

// HasHistory reports whether scheduled backups include history, and the latest did not have to omit it.
func (b *Backups) HasHistory() bool {
	b.mu.Lock()
	omitted := b.omitted
	b.mu.Unlock()
	return b.scheduled().History && !strings.HasPrefix(omitted, "history")
}

// produceWhatFits makes a backup with as much of wanted as it can, and at least the settings. omitted
// says what it has left out, and why.
func (b *Backups) produceWhatFits(ctx context.Context, file string, wanted Contents) (m backup.Manifest, size int64, omitted string, err error) {
	attempts := []Contents{wanted}
	if wanted.Events && wanted.History {
		attempts = append(attempts, Contents{Events: true}, Contents{History: true})
	}

	space, cause := b.spaceForNext(filepath.Dir(file))
	for _, with := range attempts {
		if with == (Contents{}) || space < 0 {
			break
		}
		m, size, err = b.produce(ctx, file, with, space, b.showProgress())
		if err == nil {
			return m, size, omission(wanted.without(with), cause), nil
		}
		cause = err
		if model.KindOf(err) != model.KindExhausted {
			break
		}
	}

	m, size, err = b.produce(ctx, file, Contents{}, 0, b.showProgress())
	return m, size, omission(wanted.without(Contents{}), cause), err
}

func omission(parts string, cause error) string {
	if parts == "" {
		return ""
	}
	return controller.Clip(fmt.Sprintf("%s: %v", parts, cause), maxOmitted)
}

// spaceForNext returns how large the next backup in a directory may be. That is 0 if the disk's size
// is unknown, and negative, with the reason, if there is no space.
func (b *Backups) spaceForNext(dir string) (int64, error) {
	if err := b.EnsureDir(dir); err != nil {
		return -1, err
	}
	if _, err := os.Stat(dir); err != nil {
		return -1, err
	}
	disk := b.Config.Disk(dir)
	if disk.Size == 0 {
		return 0, nil
	}

	share := int64(shareOfOtherDisk)
	if b.OnSameDisk() {
		share = shareOfOwnDisk
	}
	space := disk.Size / 100 * share
	stored := b.Kept()
	slices.Reverse(stored)
	for _, stays := range stored[:min(len(stored), b.keep()-1)] {
		space -= stays.size
	}
	if space = min(space, disk.Free-disk.Reserve()); space <= 0 {
		return -1, model.Errorf(model.KindExhausted, "the disk is full, or the backups take %d %% of it", share)
	}
	return space, nil
}

func loadOmitted(dir string) string {
	text, _ := os.ReadFile(filepath.Join(dir, omittedFile)) // there is none after a complete backup
	return controller.Clip(string(text), maxOmitted)
}

func (b *Backups) saveOmitted(omitted string) {
	file := filepath.Join(b.Config.Dir, omittedFile)
	err := os.Remove(file)
	if omitted != "" {
		err = os.WriteFile(file, []byte(omitted), 0o600)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		b.Log.Warn("what the backup has left out cannot be stored", "error", err)
	}
}

package backups

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"banyan/access"
	"banyan/internal/sys/atomicfile"
	"banyan/internal/sys/diskspace"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// DefaultDir is the default of backup_dir, and the name of a folder in the node's directory.
const DefaultDir = "own-backups"

// FunctionPlan is the function of /system that describes scheduled backups.
const FunctionPlan = "backup_plan"

var planFunction = model.Function{
	Name: FunctionPlan, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Says where scheduled backups can go, and what they protect.",
	Results: []model.Field{
		{Name: "own_dir", Type: model.TypeString, Description: "A value for backup_dir that needs no preparation, because the node creates it."},
		{Name: "same_disk", Type: model.TypeBool, Description: "Whether backup_dir is on the file system of the node's data, and is lost with it."},
		{Name: "history", Type: model.TypeBool, Description: "Whether scheduled backups include history."},
	},
}

// Plan implements /system:backup_plan.
func (b *Backups) Plan(context.Context, access.Principal, controller.Arguments) ([]model.Argument, error) {
	return []model.Argument{
		{Name: "own_dir", Value: model.String(b.ownDir())},
		{Name: "same_disk", Value: model.Bool(b.OnSameDisk())},
		{Name: "history", Value: model.Bool(b.scheduled().History)},
	}, nil
}

// Directory returns the absolute path of backup_dir, or "" if there is none.
func (b *Backups) Directory() string {
	if b.usesDefaultDir() {
		return b.ownDir()
	}
	return b.Config.SystemSetting(SettingBackupDir).Text()
}

func (b *Backups) usesDefaultDir() bool {
	return b.Config.SystemSetting(SettingBackupDir).Text() == DefaultDir
}

// OnSameDisk reports whether backup_dir is on the file system of the node's data.
func (b *Backups) OnSameDisk() bool {
	dir := b.Directory()
	return b.isOwnDir(dir) || diskspace.Same(dir, b.Config.Dir)
}

// ownDir returns the default backup directory. It is inside the data directory, the only place
// where a service or a container can always write.
func (b *Backups) ownDir() string {
	dir, _ := filepath.Abs(filepath.Join(b.Config.Dir, DefaultDir)) // empty if the working directory is gone
	return dir
}

func (b *Backups) isOwnDir(dir string) bool { return filepath.Clean(dir) == b.ownDir() }

// EnsureDir creates dir if it is the node's own. Any other missing directory may be a disk that is
// not mounted, and creating it would hide that.
func (b *Backups) EnsureDir(dir string) error {
	if !b.isOwnDir(dir) {
		return nil
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return atomicfile.SyncDir(b.Config.Dir)
}

package backups

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"banyan/access"
	"banyan/durable"
	"banyan/internal/diskspace"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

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
	dir := b.Config.SystemSetting(SettingBackupDir).Text()
	return []model.Argument{
		{Name: "own_dir", Value: model.String(b.ownDir())},
		{Name: "same_disk", Value: model.Bool(b.isOwnDir(dir) || diskspace.Same(dir, b.Config.Dir))},
		{Name: "history", Value: model.Bool(b.Config.HistoryScheduled())},
	}, nil
}

// ownDir returns the default backup directory. It is inside the data directory, the only place
// where a service or a container can always write.
func (b *Backups) ownDir() string {
	dir, _ := filepath.Abs(filepath.Join(b.Config.Dir, "own-backups")) // empty if the working directory is gone
	return dir
}

func (b *Backups) isOwnDir(dir string) bool { return filepath.Clean(dir) == b.ownDir() }

// ensureDir creates dir if it is the node's own. Any other missing directory may be a disk that is
// not mounted, and creating it would hide that.
func (b *Backups) ensureDir(dir string) error {
	if !b.isOwnDir(dir) {
		return nil
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return durable.SyncDir(b.Config.Dir)
}

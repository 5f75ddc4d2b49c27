package setup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"banyan/model"
)

const linkedDirDropIn = "/etc/systemd/system/banyan.service.d/linked-data.conf"

// linkedDirSettings replace StateDirectory, for which systemd 252 refuses a symbolic link. While the
// link leads nowhere, as before its disk is mounted, the node fails and is started again.
const linkedDirSettings = `# Written by "banyan setup", because /var/lib/banyan is a symbolic link.
[Service]
StateDirectory=
ReadWritePaths=-/var/lib/banyan
`

// allowLinkedDir writes a drop-in if the data directory is a symbolic link, and removes it otherwise.
func allowLinkedDir(dir, dropIn string) error {
	if _, err := os.Readlink(dir); err != nil {
		if err := os.Remove(dropIn); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}

	if _, err := os.Stat(dir); err != nil {
		return &model.Error{Kind: model.KindNotFound, Detail: dir + " is a symbolic link that leads nowhere", Remedy: "mount its disk, or create the folder"}
	}
	if err := os.MkdirAll(filepath.Dir(dropIn), 0o755); err != nil {
		return err
	}
	return os.WriteFile(dropIn, []byte(linkedDirSettings), 0o644)
}

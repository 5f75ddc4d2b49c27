package doctor

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// File is a file whose permissions are checked.
type File struct {
	Path   string
	Most   fs.FileMode // the widest permissions allowed
	Needed bool        // without it the node does not start
}

// Files checks that files exist, belong to the node's user, and cannot be read by others. owner is
// the ID of that user, or -1 if it is unknown.
func Files(files []File, owner int) []Finding {
	var found []Finding
	for _, f := range files {
		name := filepath.Base(f.Path)
		info, err := os.Stat(f.Path)
		switch {
		case errors.Is(err, fs.ErrNotExist) && f.Needed:
			found = append(found, Found("files", Failed, "restore it from a backup of this node, or check that this is the right directory", "%s is missing", f.Path))
			continue
		case errors.Is(err, fs.ErrNotExist):
			continue
		case err != nil:
			found = append(found, Found("files", Failed, "run this as the user of the node, or as root", "%s cannot be inspected: %v", f.Path, err))
			continue
		}
		if more := info.Mode().Perm() &^ f.Most; more != 0 {
			found = append(found, Found("files", Failed, fmt.Sprintf("chmod %o %s", f.Most, f.Path), "others may read or change %s: its permissions are %o", name, info.Mode().Perm()))
		}
		if system, ok := info.Sys().(*syscall.Stat_t); ok && owner >= 0 && int(system.Uid) != owner {
			found = append(found, Found("files", Failed, fmt.Sprintf("chown it to the user %d", owner), "%s belongs to the user %d, and the node is the user %d", name, system.Uid, owner))
		}
	}
	if len(found) == 0 {
		found = append(found, Good("files", "keys and database belong to the node's user, and other users have no access"))
	}
	return found
}

package exec

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"banyan/model"
)

func absolute(dir string) string {
	if dir == "" {
		return ""
	}
	full, err := filepath.Abs(dir)
	if err != nil {
		return ""
	}
	return full
}

// mayRun checks the exec folder, each folder below it on the way to the program, and the program.
// None may be a symlink, or writable by anyone but root and the node's user. Nobody else can
// therefore swap the program between the check and the run.
func (o *options) mayRun(dir string) error {
	if dir == "" {
		return model.Errorf(model.KindUnsupported, "this node runs no programs: no folder is configured for them")
	}
	inside, err := filepath.Rel(dir, o.program)
	if err != nil || !filepath.IsLocal(inside) {
		return model.Errorf(model.KindDenied, "the program is not in the folder exec of the node's directory")
	}
	path, what := dir, "the folder exec of the node's directory"
	if err := checkTrusted(path, what, ownFolder); err != nil {
		return err
	}
	parts := strings.Split(inside, string(filepath.Separator))
	for i, part := range parts {
		path = filepath.Join(path, part)
		what = "the folder " + filepath.Join(parts[:i+1]...)
		wanted := ownFolder
		if i == len(parts)-1 {
			what, wanted = "the program", ownProgram
		}
		if err := checkTrusted(path, what, wanted); err != nil {
			return err
		}
	}
	return nil
}

// role is what an element of a path has to be.
type role int

const (
	ownFolder   role = iota
	outerFolder      // others may write it if it is sticky
	plainFile
	ownProgram
	installedPlugin // it may be setuid
)

// checkTrusted checks the type, mode and owner of one element of the program's path. what names the
// element in errors.
func checkTrusted(path, what string, wanted role) error {
	folder := wanted == ownFolder || wanted == outerFolder
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return refused(what+" does not exist", "")
	case err != nil:
		return refused(what+" cannot be inspected", "")
	case info.Mode()&fs.ModeSymlink != 0 && wanted == outerFolder:
		return refused(what+" is a symbolic link", "use the path that realpath prints")
	case info.Mode()&fs.ModeSymlink != 0:
		return refused(what+" is a symbolic link", "replace it with a copy of its target")
	case folder && !info.IsDir():
		return refused(what+" is not a folder", "")
	case !folder && !info.Mode().IsRegular():
		return refused(what+" is not a regular file", "")
	case info.Mode().Perm()&0o022 != 0 && (wanted != outerFolder || info.Mode()&fs.ModeSticky == 0):
		return refused(what+" can be written by its group or by others", "chmod go-w")
	case (wanted == ownProgram || wanted == installedPlugin) && info.Mode().Perm()&0o111 == 0:
		return refused(what+" cannot be executed", "chmod u+x")
	case wanted == ownProgram && info.Mode()&(fs.ModeSetuid|fs.ModeSetgid) != 0:
		return refused(what+" would run as somebody else", "chmod ug-s")
	}
	owner, ok := info.Sys().(*syscall.Stat_t)
	if !ok || owner.Uid != 0 && int(owner.Uid) != os.Geteuid() {
		return refused(what+" belongs neither to root nor to the node's user", "chown root")
	}
	return nil
}

func refused(detail, hint string) error {
	return &model.Error{Kind: model.KindDenied, Detail: detail, Remedy: hint}
}

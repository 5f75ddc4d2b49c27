package server

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"banyan/failover"
	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/pki"
)

const (
	// asideFolder gets the time appended once it is complete. It is hidden, so InitNode accepts it.
	asideFolder = ".before-reset"
	lockFile    = "node.lock"
)

// SetAside moves the identity and the data of the stopped node in dir into a hidden folder there, which
// it returns, so that InitNode can make a new node. The configuration file, profiles, programs and MIB
// modules stay. If it is interrupted, another call completes it.
func SetAside(dir string) (string, error) {
	aside := filepath.Join(dir, asideFolder)
	if err := checkSetAside(dir, aside); err != nil {
		return "", err
	}
	lock, err := os.OpenFile(filepath.Join(dir, lockFile), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return "", err
	}
	defer lock.Close()
	if syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) != nil {
		return "", &model.Error{Kind: model.KindConflict, Detail: "the node in " + dir + " is running", Remedy: "stop it first"}
	}

	if err := moveNodeFiles(dir, aside); err != nil {
		return "", &model.Error{Kind: model.KindInternal, Detail: "moving the node's files failed", Err: err, Remedy: "remove the cause, and repeat the command"}
	}
	complete := aside + time.Now().UTC().Format("-20060102T150405.000")
	if err := os.Rename(aside, complete); err != nil {
		return "", err
	}
	return complete, atomicfile.SyncDir(dir)
}

func checkSetAside(dir, aside string) error {
	if failover.IsMember(dir) {
		return &model.Error{Kind: model.KindUnsupported, Detail: dir + " belongs to a member of a cluster", Remedy: "create a node in an empty directory instead"}
	}
	info, err := os.Stat(filepath.Join(dir, pki.RootFile))
	if err != nil {
		info, err = os.Stat(aside)
	}
	if err != nil {
		return &model.Error{Kind: model.KindNotFound, Detail: "there is no node in " + dir, Remedy: "create one with `banyan init`"}
	}
	if owner, known := info.Sys().(*syscall.Stat_t); known && int(owner.Uid) != os.Geteuid() {
		return &model.Error{
			Kind: model.KindDenied, Detail: "the node in " + dir + " belongs to another user, who could not read the new files",
			Remedy: "run the command as that user, such as with `sudo -u banyan`",
		}
	}
	return nil
}

// moveNodeFiles moves the root certificate first, so that no node starts on the rest, and the lock last.
func moveNodeFiles(dir, aside string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	if err := atomicfile.MakeDirs(aside, 0o700); err != nil {
		return err
	}

	var names []string
	staying := append(preparedFiles(dir), lockFile)
	for _, e := range entries {
		switch name := e.Name(); {
		case name == pki.RootFile:
			names = slices.Insert(names, 0, name)
		case !strings.HasPrefix(name, ".") && !slices.Contains(staying, name):
			names = append(names, name)
		}
	}
	for _, name := range append(names, lockFile) {
		if err := os.Rename(filepath.Join(dir, name), filepath.Join(aside, name)); err != nil {
			return err
		}
	}
	return atomicfile.SyncDir(aside)
}

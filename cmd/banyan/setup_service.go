package main

import (
	"context"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"banyan/model"
	"banyan/pki"
)

// installedService is the service that `banyan setup` sets up.
type installedService struct {
	dir string
	// prepare checks that the service can be started, and returns the user that it runs as.
	prepare func(ctx context.Context) (serviceUser, error)
	// start enables the service and returns when the node answers.
	start func(ctx context.Context) error
}

// systemdService matches packaging/banyan.service.
var systemdService = installedService{dir: "/var/lib/banyan", prepare: prepareSystemd, start: startSystemd}

func prepareSystemd(ctx context.Context) (serviceUser, error) {
	if os.Geteuid() != 0 {
		return serviceUser{}, &model.Error{Kind: model.KindDenied, Detail: "only root can set up a service", Remedy: "run the command with sudo"}
	}
	if _, err := os.Stat("/run/systemd/system"); err != nil {
		return serviceUser{}, &model.Error{
			Kind: model.KindUnsupported, Detail: "systemd is not running on this machine",
			Remedy: "in a container or under another service manager, use `banyan bootstrap`",
		}
	}
	const install = "install the package, or run `make install`"
	if err := runTool(ctx, "check that systemd works", "systemctl", "daemon-reload"); err != nil {
		return serviceUser{}, err
	}
	if err := runTool(ctx, install, "systemctl", "cat", "banyan.service"); err != nil {
		return serviceUser{}, err
	}
	account, err := user.Lookup("banyan")
	if err != nil { // a tarball has no script that creates it
		if err := runTool(ctx, install, "systemd-sysusers", "banyan.conf"); err != nil {
			return serviceUser{}, err
		}
		if account, err = user.Lookup("banyan"); err != nil {
			return serviceUser{}, &model.Error{Kind: model.KindNotFound, Err: err, Remedy: install}
		}
	}
	uid, err := strconv.Atoi(account.Uid)
	if err != nil {
		return serviceUser{}, err
	}
	gid, err := strconv.Atoi(account.Gid)
	return serviceUser{uid, gid}, err
}

func startSystemd(ctx context.Context) error {
	return runTool(ctx, "`journalctl -u banyan` shows why", "systemctl", "enable", "--now", "banyan.service")
}

func runTool(ctx context.Context, hint string, command ...string) error {
	out, err := exec.CommandContext(ctx, command[0], command[1:]...).CombinedOutput()
	if err != nil {
		said := strings.Join(strings.Fields(err.Error()+": "+string(out)), " ")
		return &model.Error{Kind: model.KindInternal, Op: strings.Join(command, " "), Detail: strings.TrimSuffix(said, ":"), Remedy: hint}
	}
	return nil
}

type serviceUser struct{ uid, gid int }

// take gives the user a data directory that root has created or restored. One whose key already
// belongs to the user is left alone, since programs in it may be root's on purpose.
func (u serviceUser) take(dir string) error {
	key, err := os.Stat(filepath.Join(dir, pki.RootFile))
	if err != nil || int(key.Sys().(*syscall.Stat_t).Uid) == u.uid {
		return err
	}
	root, err := os.OpenRoot(dir) // so that no symbolic link leads out of it
	if err != nil {
		return err
	}
	defer root.Close()
	err = fs.WalkDir(root.FS(), ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || name == pki.RootFile {
			return err
		}
		return root.Lchown(name, u.uid, u.gid)
	})
	if err != nil {
		return err
	}
	return root.Lchown(pki.RootFile, u.uid, u.gid) // last, so that an interrupted run is repeated
}

package setup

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

// Service is the service that `banyan setup` sets up.
type Service struct {
	Dir string
	// Prepare checks that the service can be started, and returns the user that it runs as.
	Prepare func(ctx context.Context) (User, error)
	// Start enables the service and returns when the node answers.
	Start func(ctx context.Context) error
}

const systemdDir = "/var/lib/banyan"

// Systemd matches packaging/banyan.service.
var Systemd = Service{Dir: systemdDir, Prepare: prepareSystemd, Start: startSystemd}

func prepareSystemd(ctx context.Context) (User, error) {
	if os.Geteuid() != 0 {
		return User{}, &model.Error{Kind: model.KindDenied, Detail: "only root can set up a service", Remedy: "run the command with sudo"}
	}
	if _, err := os.Stat("/run/systemd/system"); err != nil {
		return User{}, &model.Error{
			Kind: model.KindUnsupported, Detail: "systemd is not running on this machine",
			Remedy: "in a container or under another service manager, use `banyan bootstrap`",
		}
	}
	if err := allowLinkedDir(systemdDir, linkedDirDropIn); err != nil {
		return User{}, err
	}
	const install = "install the package, or run `make install`"
	if err := runTool(ctx, "check that systemd works", "systemctl", "daemon-reload"); err != nil {
		return User{}, err
	}
	if err := runTool(ctx, install, "systemctl", "cat", "banyan.service"); err != nil {
		return User{}, err
	}
	account, err := user.Lookup("banyan")
	if err != nil { // an installation from a tarball has no script that creates the user
		if err := runTool(ctx, install, "systemd-sysusers", "banyan.conf"); err != nil {
			return User{}, err
		}
		if account, err = user.Lookup("banyan"); err != nil {
			return User{}, &model.Error{Kind: model.KindNotFound, Err: err, Remedy: install}
		}
	}
	uid, err := strconv.Atoi(account.Uid)
	if err != nil {
		return User{}, err
	}
	gid, err := strconv.Atoi(account.Gid)
	return User{uid, gid}, err
}

func startSystemd(ctx context.Context) error {
	return runTool(ctx, "`journalctl -u banyan` shows why", "systemctl", "enable", "--now", "banyan.service")
}

func runTool(ctx context.Context, hint string, command ...string) error {
	out, err := exec.CommandContext(ctx, command[0], command[1:]...).CombinedOutput()
	if err != nil {
		output := strings.Join(strings.Fields(err.Error()+": "+string(out)), " ")
		return &model.Error{Kind: model.KindInternal, Op: strings.Join(command, " "), Detail: strings.TrimSuffix(output, ":"), Remedy: hint}
	}
	return nil
}

// User is the account that a service runs as.
type User struct{ UID, GID int }

// Take changes the owner of a data directory that root has created or restored to this user. A
// directory whose key already belongs to the user is left alone, since programs in it may be root's
// on purpose.
func (u User) Take(dir string) error {
	key, err := os.Stat(filepath.Join(dir, pki.RootFile))
	if err != nil || int(key.Sys().(*syscall.Stat_t).Uid) == u.UID {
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
		return root.Lchown(name, u.UID, u.GID)
	})
	if err != nil {
		return err
	}
	return root.Lchown(pki.RootFile, u.UID, u.GID) // last, so that an interrupted run is repeated
}

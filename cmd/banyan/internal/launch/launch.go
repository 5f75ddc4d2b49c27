// Package launch chooses which version of the program runs a node. It supervises a newly installed
// version during its trial, a probation period in which the node must stay linked or is rolled back.
// It does not download programs.
package launch

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"banyan/internal/release"
	"banyan/model"

	"github.com/hashicorp/go-hclog"
)

// Manager is the service manager, such as systemd.
type Manager interface {
	Notify(state ...string) error
	Watchdog(ctx context.Context, alive func(context.Context) bool)
}

// Launcher is one start of `banyan serve`.
type Launcher struct {
	Version     string
	Config      string // the path of the configuration file, which the next three fields come from
	Data        string
	Keys        string
	TrialLength time.Duration
	Environment []string // with the service manager's variables
	Service     Manager
	Log         hclog.Logger
}

func (l *Launcher) folder() release.Folder { return release.FolderIn(l.Data) }

// Choose returns if this process is to run the node, or if ctx ends. Otherwise it replaces the process
// with a newer, downloaded program.
func (l *Launcher) Choose(ctx context.Context) (*release.Host, error) {
	state, err := l.folder().Load()
	if IsOnTrial() {
		return l.beginTrial(state.Trial)
	}

	host := &release.Host{Refusal: l.upgradeRefusal()}
	switch {
	case err != nil:
		host.Problem = err.Error()
		return host, nil
	case state.Current == "" && state.Trial == nil:
		return host, nil
	case !l.isServiceUser():
		return nil, &model.Error{
			Kind: model.KindDenied, Detail: "this node runs a downloaded version, which only the owner of its files may start",
			Remedy: "start the service, or run the command as its user",
		}
	}

	waiting, stop := context.WithCancel(ctx)
	defer stop()
	go l.Service.Watchdog(waiting, func(context.Context) bool { return true }) // a trial has its own timeouts

	l.dropSuperseded(&state)
	if l.isNewer(state.Current) && state.Current != versionOf(state.Trial) { // a damaged version can be on trial again
		host.Problem = l.execVersion(state.Current)
	}
	if state.Trial == nil {
		return host, nil
	}

	passed, err := l.runTrial(ctx, state)
	if passed && ctx.Err() == nil {
		host.Problem = l.execVersion(state.Trial.Version)
	}
	return host, err
}

func versionOf(t *release.Trial) string {
	if t == nil {
		return ""
	}
	return t.Version
}

func (l *Launcher) isNewer(version string) bool { return release.Compare(version, l.Version) > 0 }

// dropSuperseded forgets the downloaded versions that the installed system package has superseded.
func (l *Launcher) dropSuperseded(state *release.State) {
	before := *state
	if release.Compare(state.Current, l.Version) < 0 {
		state.Current = ""
	}
	if !l.isNewer(versionOf(state.Trial)) {
		state.Trial = nil
	}
	if *state != before {
		l.save(*state)
	}
}

// save stores the state. It only logs a failure, because a node on a full disk must still start.
func (l *Launcher) save(state release.State) {
	if err := l.folder().Save(state); err != nil {
		l.Log.Warn("the state of upgrades cannot be stored", "error", err)
	}
}

// execVersion replaces this process with a downloaded program, or returns why it cannot.
func (l *Launcher) execVersion(version string) (problem string) {
	program, err := l.folder().Verified(version, l.Keys)
	if err == nil {
		l.Log.Info("starting the downloaded version", "version", version)
		err = l.exec(program)
	}
	l.Log.Error("the downloaded version is not used", "version", version, "error", err)
	return fmt.Sprintf("it runs %s instead of the downloaded %s: %v", l.Version, version, err)
}

// Restart starts this program again in the same process, so the service manager sees no exit.
func (l *Launcher) Restart() error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	return l.exec(program)
}

func (l *Launcher) arguments() []string { return []string{"serve", "--config", l.Config} }

func (l *Launcher) exec(program string) error {
	return syscall.Exec(program, append([]string{program}, l.arguments()...), l.Environment)
}

// upgradeRefusal returns why this node cannot be upgraded by download, or "".
func (l *Launcher) upgradeRefusal() string {
	switch {
	case os.Getpid() == 1, os.Getenv("BANYAN_CONTAINER") != "":
		return "it runs in a container: upgrade it by replacing its image"
	case !l.isServiceUser():
		return "it does not run as the owner of its data directory and configuration file"
	}
	return ""
}

// isServiceUser reports whether only this process's user and root own the files that decide which
// program runs.
func (l *Launcher) isServiceUser() bool {
	if owner, _ := ownerOf(l.Config); owner != 0 && owner != os.Geteuid() {
		return false
	}
	for _, path := range []string{l.Data, l.folder().Path()} {
		if owner, err := ownerOf(path); owner != os.Geteuid() && !errors.Is(err, os.ErrNotExist) {
			return false
		}
	}
	return true
}

func ownerOf(path string) (int, error) {
	var status syscall.Stat_t
	if err := syscall.Stat(path, &status); err != nil {
		return -1, err
	}
	return int(status.Uid), nil
}

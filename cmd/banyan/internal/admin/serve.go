package admin

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/launch"
	"banyan/cmd/banyan/internal/sdnotify"
	"banyan/cmd/banyan/internal/setup"
	"banyan/console"
	"banyan/internal/help"
	"banyan/internal/logging"
	"banyan/internal/logging/keptlog"
	"banyan/internal/sys/diskspace"
	"banyan/server"

	"github.com/spf13/cobra"
)

func newServe(c *cli.Invocation) *cobra.Command {
	var config, dir string
	cmd := &cobra.Command{
		Use:   "serve --config FILE | serve --dir DIR",
		Short: "Run a node",
		Long: `Run a node in the foreground. SIGTERM or SIGINT shuts it down cleanly within ten seconds.
--dir DIR is short for --config DIR/node.yaml, the file that "banyan init" writes. The log
goes to standard error. Under systemd, SIGHUP is ignored. A node that was upgraded through its
link runs the downloaded version, unless this one is newer.`,
		Example: `  banyan serve --dir /var/lib/banyan
  banyan serve --config /etc/banyan/node.yaml`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if (config == "") == (dir == "") {
				return cli.Usagef(cmd, "give --config FILE or --dir DIR, but only one of them")
			}
			if dir != "" {
				config = filepath.Join(dir, configName)
			}
			file, err := server.LoadFile(config)
			if err != nil {
				return err
			}
			return serve(cmd.Context(), c.Version, config, file, nil)
		},
	}
	cmd.Flags().StringVar(&config, "config", "", "node configuration file")
	cmd.Flags().StringVar(&dir, "dir", "", "data directory created by banyan init")
	return cmd
}

var errRestart = errors.New("the node has stopped for a restart")

// firstStep is called once the node answers. If it fails, the node is stopped.
type firstStep func(context.Context, *server.Server) error

// serve runs a node with the newest program that it has. afterStart may be nil.
func serve(ctx context.Context, version, config string, file server.File, afterStart firstStep) error {
	l := &launch.Launcher{
		Version: version, Config: config, Data: file.Data, Keys: file.Upgrades.Keys, TrialLength: file.Upgrades.TrialLength(),
		Environment: os.Environ(), Log: server.NewLogger(file.Log, file.Name),
	}
	storedLog := keptlog.New(file.Data)
	if log, is := l.Log.(*logging.Log); is {
		log.Tap(storedLog.Add)
	}
	manager := sdnotify.FromEnvironment()
	l.Service = manager
	if manager.Socket != "" || launch.IsOnTrial() {
		l.OutliveHangups()
	}
	starting, started := context.WithCancel(ctx)
	defer started()
	go manager.WhileStarting(starting)

	host, err := l.Choose(ctx)
	if err != nil {
		return err
	}
	if host.Trial != nil {
		defer l.EndTrialRun()
	}
	if ctx.Err() != nil {
		return nil
	}

	host.CheckRestart = func() error { return checkRestart(config, &file) }
	stopLogWriter := startLogWriter(storedLog, file.Data)
	err = runNode(ctx, l, server.Config{File: file, Host: host, KeptLog: storedLog}, started, afterStart)
	stopLogWriter(err)

	switch {
	case !errors.Is(err, errRestart):
		return err
	case ctx.Err() != nil, host.Trial != nil: // a trial's supervisor starts the next version
		return nil
	}
	return l.Restart()
}

// startLogWriter writes the node's stored log until stop is called with the node's last error. stop
// waits a second at most, so that a hung disk does not hold up the exit.
func startLogWriter(storedLog *keptlog.Log, data string) (stop func(error)) {
	if !setup.HoldsNode(data) { // a first start may need the directory to be empty
		return func(error) {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		storedLog.Run(ctx)
	}()
	return func(err error) {
		if err != nil && !errors.Is(err, errRestart) {
			storedLog.Add(logging.Line{Time: time.Now(), Level: "error", Message: "the node has failed", Fields: [][2]string{{"error", err.Error()}}})
		}
		cancel()
		select {
		case <-done:
		case <-time.After(time.Second):
		}
	}
}

// runNode runs the node, and reports its state to the service manager. It returns errRestart if the
// node has asked for a restart.
func runNode(ctx context.Context, l *launch.Launcher, cfg server.Config, started func(), afterStart firstStep) error {
	log := l.Log
	service := l.Service
	file := &cfg.File
	host := cfg.Host
	file.Ceilings.KeepMemory()
	server.KeepAnswering()
	notify := func(state ...string) {
		if err := service.Notify(state...); err != nil {
			log.Warn("cannot notify the service manager", "error", err)
		}
	}
	if diskspace.ReleaseBallast(file.Data) {
		log.Warn("the disk is full: a part of the ballast file was freed so that the node can start", "hint", "free some disk space")
	}
	serving := make(chan struct{})
	cfg.Version = l.Version
	cfg.Logger = log
	cfg.Console = help.Beside(console.Handler())
	cfg.Serving = func() {
		started()
		notify("READY=1", "STATUS=serving")
		close(serving)
	}
	node, err := server.NewServer(cfg)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { notify("STOPPING=1", "STATUS=stopping") })()
	var restarts atomic.Bool
	runCtx, stop := context.WithCancel(ctx)
	host.Restart = func() {
		restarts.Store(true)
		stop()
	}
	var work sync.WaitGroup
	whenServing := func(do func()) {
		work.Go(func() {
			select {
			case <-runCtx.Done():
			case <-serving:
				do()
			}
		})
	}
	work.Go(func() { server.KeepThrift(runCtx) })
	whenServing(func() { service.Watchdog(runCtx, node.Alive) })
	whenServing(func() { diskspace.KeepBallast(runCtx, file.Data) })
	var failed error
	if afterStart != nil {
		whenServing(func() {
			if err := afterStart(runCtx, node); err != nil && runCtx.Err() == nil {
				failed = err
				stop()
			}
		})
	}
	err = node.Run(runCtx)
	stop()
	work.Wait()
	if failed != nil {
		return errors.Join(failed, err)
	}
	if err == nil && restarts.Load() {
		return errRestart
	}
	return err
}

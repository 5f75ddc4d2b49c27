package admin

import (
	"context"
	"errors"
	"path/filepath"
	"sync"

	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/sdnotify"
	"banyan/console"
	"banyan/internal/help"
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
goes to standard error.`,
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
			return serve(cmd.Context(), c.Version, file)
		},
	}
	cmd.Flags().StringVar(&config, "config", "", "node configuration file")
	cmd.Flags().StringVar(&dir, "dir", "", "data directory created by banyan init")
	return cmd
}

// serve runs a node, and reports its state to the service manager.
func serve(ctx context.Context, version string, file server.File) error {
	return serveAnd(ctx, version, file, nil)
}

// serveAnd is serve, and calls then once the node answers. If that fails, the node is stopped.
func serveAnd(ctx context.Context, version string, file server.File, then func(context.Context, *server.Server) error) error {
	file.Ceilings.KeepMemory()
	server.KeepAnswering()
	log := server.NewLogger(file.Log, file.Name)
	service := sdnotify.FromEnvironment()
	tell := func(state ...string) {
		if err := service.Notify(state...); err != nil {
			log.Warn("cannot notify the service manager", "error", err)
		}
	}
	serving := make(chan struct{})
	node, err := server.NewServer(server.Config{File: file, Version: version, Logger: log, Console: help.Beside(console.Handler()), Serving: func() {
		tell("READY=1", "STATUS=serving")
		close(serving)
	}})
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { tell("STOPPING=1", "STATUS=stopping") })()
	living, stop := context.WithCancel(ctx)
	var work sync.WaitGroup
	work.Go(func() { service.Watchdog(living, node.Alive) })
	work.Go(func() { server.KeepThrift(living) })
	var failed error
	if then != nil {
		work.Go(func() {
			select {
			case <-living.Done():
			case <-serving:
				if err := then(living, node); err != nil && living.Err() == nil {
					failed = err
					stop()
				}
			}
		})
	}
	err = node.Run(living)
	stop()
	work.Wait()
	if failed != nil {
		return errors.Join(failed, err)
	}
	return err
}

package contexts

import (
	"context"
	"fmt"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newWatch(c *cli.Invocation) *cobra.Command {
	var count int
	var period time.Duration
	cmd := &cobra.Command{
		Use:   "watch PATH:NAME... | PATH...",
		Short: "Subscribe to values and print them as they change",
		Long: `Print the current values, then each change, until interrupted, --for has elapsed or --count
is reached. PATH alone watches the whole context. --timeout limits the wait for the first
value. With --json, each reading is one line. A reader that falls behind receives the latest
value instead of every change, and is notified of that.`,
		Example: `  banyan watch /sites/berlin/devices/local:cpu_percent
  banyan watch /devices/local /devices/sim:p1 --json
  banyan watch /devices/local:cpu_percent --for 1m`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: c.CompleteAddress(cli.NameReadable),
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, arg := range args {
				if _, err := model.ParseAddress(arg); err != nil {
					return cli.Usagef(cmd, "%v", err)
				}
			}
			if count < 0 || period < 0 {
				return cli.Usagef(cmd, "--count and --for must not be negative")
			}
			return watch(cmd.Context(), c, args, count, period)
		},
	}
	cmd.Flags().IntVar(&count, "count", 0, "stop after this many readings; 0 means no limit")
	cmd.Flags().DurationVar(&period, "for", 0, "stop after this long; 0 means no limit")
	return cmd
}

func watch(ctx context.Context, c *cli.Invocation, addresses []string, count int, period time.Duration) error {
	return c.Stream(ctx, "watch", period, func(ctx context.Context, client *cli.Client, begun func()) error {
		stream, err := client.Trees.Watch(client.Prove(ctx), &apiv1.WatchRequest{Addresses: addresses})
		if err != nil {
			return err
		}
		defer stream.Close()
		shown, warned := 0, false
		for stream.Receive() {
			begun()
			for _, r := range stream.Msg().GetReadings() {
				if err := printWatched(c, cli.Reading{Reading: r}); err != nil {
					return err
				}
				shown++
				if shown == count {
					return cli.ErrStreamDone
				}
			}
			if stream.Msg().GetConflated() && !warned {
				c.Note("Values change faster than they are read, so some are skipped.")
				warned = true
			}
		}
		return stream.Err()
	})
}

func printWatched(c *cli.Invocation, r cli.Reading) error {
	if c.JSON {
		return c.PrintJSON(r)
	}
	when := "-"
	if t, err := model.ParseTime(r.GetTime()); err == nil && t != 0 {
		when = t.Std().Local().Format("15:04:05.000")
	}
	_, err := fmt.Fprintf(c.Out, "%-12s  %s  %s  %s\n", when, cli.Clean(r.Address()), cli.Clean(r.Text()), cli.Clean(r.Quality(time.Now())))
	return err
}

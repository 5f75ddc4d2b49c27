package events

import (
	"context"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newEventsTail(c *cli.Invocation) *cobra.Command {
	var f eventFlags
	var last, count int
	var period time.Duration
	cmd := &cobra.Command{
		Use:   "tail",
		Short: "Follow events as they arrive",
		Long: `Print the most recent events, then follow new ones until interrupted, --for has elapsed or
--count is reached. Events are read from the log, so a slow reader misses none.`,
		Example: "  banyan events tail\n  banyan events tail --severity warning --path /sites/berlin\n  banyan events tail --last 0 --count 1 --text 'link up'",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			filter, err := f.filter()
			if err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			validLast := last >= 0 && last <= 1000
			if !validLast || count < 0 || period < 0 {
				return cli.Usagef(cmd, "--last is 0 to 1000, --count and --for must not be negative")
			}
			return tailEvents(cmd.Context(), c, &apiv1.TailRequest{Filter: filter, Last: uint32(last), Log: f.log}, count, period)
		},
	}
	f.add(cmd)
	cmd.Flags().IntVar(&last, "last", 10, "number of recent events to print first")
	cmd.Flags().IntVar(&count, "count", 0, "stop after this many events; 0 means no limit")
	cmd.Flags().DurationVar(&period, "for", 0, "stop after this long; 0 means no limit")
	return cmd
}

func tailEvents(ctx context.Context, c *cli.Invocation, q *apiv1.TailRequest, count int, period time.Duration) error {
	return c.Stream(ctx, "events tail", period, func(ctx context.Context, client *cli.Client, begun func()) error {
		stream, err := client.Events.Tail(client.Prove(ctx), q)
		if err != nil {
			return err
		}
		defer stream.Close()
		for shown := 0; stream.Receive(); {
			begun()
			events := stream.Msg().GetEvents()
			if count > 0 && len(events) > count-shown {
				events = events[:count-shown]
			}
			if err := printEvents(c, events, false); err != nil {
				return err
			}
			shown += len(events)
			if count > 0 && shown == count {
				return cli.ErrStreamDone
			}
		}
		return stream.Err()
	})
}

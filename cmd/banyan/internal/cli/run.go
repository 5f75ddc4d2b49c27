package cli

import (
	"context"

	"github.com/spf13/cobra"
)

// Connected returns the body of a command that runs with a client, as Connect makes it.
func (c *Invocation) Connected(run func(context.Context, *Client, []string) error) func(*cobra.Command, []string) error {
	return ConnectedFor(c, func(_ *cobra.Command, args []string) ([]string, error) { return args, nil }, run)
}

// ConnectedFor is Connected for a command that parses its arguments first, so that a usage error needs no node.
func ConnectedFor[T any](c *Invocation, parse func(*cobra.Command, []string) (T, error), run func(context.Context, *Client, T) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		parsed, err := parse(cmd, args)
		if err != nil {
			return err
		}
		ctx, client, stop, err := c.Connect(cmd.Context())
		if err != nil {
			return err
		}
		defer stop()
		return run(ctx, client, parsed)
	}
}

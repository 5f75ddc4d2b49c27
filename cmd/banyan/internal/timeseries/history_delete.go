package timeseries

import (
	"banyan/cmd/banyan/internal/cli"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newHistoryDelete(c *cli.Invocation) *cobra.Command {
	var since, until string
	cmd := &cobra.Command{
		Use:   "delete PATH:NAME --since TIME --until TIME",
		Short: "Delete past values of a variable",
		Long: `Delete the samples and rollups of a variable in a range, for example after a wrong import. This
cannot be undone: look at the range first, with "banyan history" and the same flags.

The range becomes a gap. Run the command against the variable's owner, with the right configure.
It is recorded in the audit log.`,
		Example:           `  banyan history delete /devices/meter:energy --since 2026-01-02T03:00:00Z --until 2026-01-02T04:00:00Z`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompleteAddress(cli.NameReadable),
		RunE: func(cmd *cobra.Command, args []string) error {
			address, err := cli.ParseAddress(cmd, args[0])
			if err != nil {
				return err
			}
			if since == "" || until == "" {
				return cli.Usagef(cmd, "give both ends of the range, with --since and --until")
			}
			q := &apiv1.DeleteHistoryRequest{Address: address.String()}
			if q.From, err = cli.PastTime(cmd, "since", since); err != nil {
				return err
			}
			if q.Until, err = cli.PastTime(cmd, "until", until); err != nil {
				return err
			}
			_, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			done, err := cli.AskPage(cmd.Context(), client, "history delete", address, historyClient(client).DeleteHistory, q)
			if err != nil {
				return err
			}
			if c.JSON {
				return c.PrintJSON(map[string]int64{"deleted": done.GetDeleted()})
			}
			return c.Printf("samples deleted: %d\n", done.GetDeleted())
		},
	}
	cmd.Flags().StringVar(&since, "since", "", "start of the range: a duration ago such as 1h or 7d, or an RFC 3339 `TIME`")
	cmd.Flags().StringVar(&until, "until", "", "end of the range, exclusive: a duration ago or a `TIME`")
	return cmd
}

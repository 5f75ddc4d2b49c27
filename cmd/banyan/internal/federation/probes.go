package federation

import (
	"strconv"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"

	"github.com/spf13/cobra"
)

// newProbes lists, approves and rejects the probes of reusable invitations.
func newProbes(c *cli.Invocation) *cobra.Command {
	cmd := linksTable(c, "probes", "probes", "List, approve and reject new probes", `List the probes that joined with a reusable invitation and that nobody has approved. A
"waiting" one cannot connect. An "automatic" one is mounted, but gets no secrets. A probe
chooses its own name, so check its address or its ID.`,
		"  banyan probes\n  banyan probes approve --all", "link", "state", "invitation", "mount", "address", "joined", "id")
	cmd.AddCommand(
		newDecision(c, "approve", "approved", "Approve probes", `Mount probes that are waiting, and let secrets be sent to them. Those that were admitted by
--auto-approve must be named. Approving a probe again changes nothing.`),
		newDecision(c, "reject", "rejected", "Reject waiting probes", `Remove the links of waiting probes. The invitation does not get their uses back. If its
token has leaked, also run "banyan invitations revoke".`),
	)
	return cmd
}

// newDecision makes the command for the function approve or reject.
func newDecision(c *cli.Invocation, function, pastTense, short, long string) *cobra.Command {
	var all bool
	var invitation string
	cmd := &cobra.Command{
		Use: function + " NAME|ID... | " + function + " --all", Short: short, Long: long,
		Example:           "  banyan probes " + function + " shop shop-2\n  banyan probes " + function + " --all --invitation shops",
		Args:              cobra.ArbitraryArgs,
		ValidArgsFunction: completeListed(c, "probes", "link", "waiting"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if all == (len(args) > 0) {
				return cli.Usagef(cmd, "either name the probes, or give --all")
			}
			given := cli.Named{Texts: cli.Texts("probes", strings.Join(args, ","), "all", strconv.FormatBool(all), "invitation", invitation)}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := client.Call(ctx, model.Address{Path: cli.LinksPath, Name: function}, given)
			if err != nil {
				return err
			}

			changed := strings.FieldsFunc(cli.Result(answer, "changed"), func(r rune) bool { return r == ',' })
			switch {
			case c.JSON:
				return c.PrintJSON(map[string][]string{"changed": changed})
			case len(changed) == 0:
				return c.Printf("nothing to %s\n", function)
			}
			return c.Printf("%s %s\n", pastTense, cli.Clean(strings.Join(changed, ", ")))
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "all probes that are waiting")
	cmd.Flags().StringVar(&invitation, "invitation", "", "with --all: only the probes of the invitation `NAME`")
	return cmd
}

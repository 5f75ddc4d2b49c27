package federation

import (
	"context"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"

	"github.com/spf13/cobra"
)

// newNodes lists and revokes the nodes below this one.
func newNodes(c *cli.Invocation) *cobra.Command {
	cmd := linksTable(c, "nodes", "nodes", "List the nodes below this one", `List the nodes that this one mounts, directly or through other nodes, with the route to each
and its number of contexts. LINE and SINCE show the state of the nearest link on the route
that is not up. A mount's enrol settings limit which indirect nodes are accepted;
"banyan mounts" lists those refused.`,
		"  banyan nodes\n  banyan nodes revoke berlin\n  banyan set /mounts/north:enrol_hops 0", "node", "link", "mount", "route", "contexts", "state", "line", "since", "id")
	cmd.AddCommand(
		linksAction(c, "revoke ID|NAME", "revoked", "revoke_node", "node", "nodes", "node", "taken", "Revoke a node on every route",
			`Refuse a node below this one, by whatever route it arrives. Its contexts are removed within
10 s, and the nodes below are notified.`, "  banyan nodes revoke berlin"),
		linksAction(c, "admit ID|NAME", "admitted", "admit_node", "node", "nodes", "node", "revoked", "Admit a revoked node again", "Admit a node again that was revoked.", "  banyan nodes admit berlin"),
	)
	return cmd
}

// newInvitations shows and withdraws invitations.
func newInvitations(c *cli.Invocation) *cobra.Command {
	cmd := linksTable(c, "invitations", "invitations", "List and revoke invitations", `List the invitations created on this node, with their link, creator, expiry and state. An
expired invitation is removed after a day, together with its unused link. A reusable one
stays listed, with how many of its uses are gone.`,
		"  banyan invitations\n  banyan invitations revoke berlin", "link", "role", "by", "until", "state", "peer", "again", "used", "uses", "approval")
	cmd.AddCommand(revokeBelow(c, linksAction(c, "revoke NAME", "revoked", "withdraw", "name", "invitations", "link", "open", "Revoke an invitation",
		"Revoke an unused invitation and remove the link that was created with it. A reusable\ninvitation admits no more probes; those that have joined stay.", "  banyan invitations revoke berlin\n  banyan invitations revoke kiel --below /regions/north")))
	return cmd
}

// linksTable makes a command that prints the table that a function of /links returns.
func linksTable(c *cli.Invocation, use, function, short, long, example string, columns ...string) *cobra.Command {
	show := func(cmd *cobra.Command, _ []string) error {
		ctx, client, stop, err := c.Connect(cmd.Context())
		if err != nil {
			return err
		}
		defer stop()
		answer, err := client.Call(ctx, model.Address{Path: cli.LinksPath, Name: function}, cli.Named{})
		if err != nil {
			return err
		}
		list := cli.TableOf(answer, function)
		if more := cli.Result(answer, "more"); more != "" && more != "0" {
			c.Note("%s more are not listed.", cli.Clean(more))
		}
		if !c.JSON {
			t := list.Print(columns...)
			for _, row := range t.Rows {
				for i := range row {
					row[i] = cli.OrDash(cli.WholeSeconds(row[i]))
				}
			}
			return t.Write(c.Out)
		}
		for i := range list.Rows {
			row := map[string]string{}
			for _, column := range columns {
				row[column] = list.Cell(i, column)
			}
			if err := c.PrintJSON(row); err != nil {
				return err
			}
		}
		return nil
	}
	cmd := &cobra.Command{Use: use, Short: short, Long: long, Example: example, Args: cobra.NoArgs, RunE: show}
	cmd.AddCommand(&cobra.Command{Use: "list", Short: short, Long: long, Example: "  banyan " + use + " list", Args: cobra.NoArgs, RunE: show})
	return cmd
}

// linksAction makes a command that calls a function of /links with one argument, and prints pastTense
// on success. Completion offers a column of the table that listFunction returns, for the rows in state.
func linksAction(c *cli.Invocation, use, pastTense, function, parameter, listFunction, column, state, short, long, example string) *cobra.Command {
	return &cobra.Command{
		Use: use, Short: short, Long: long, Example: example, Args: cobra.ExactArgs(1),
		ValidArgsFunction: completeListed(c, listFunction, column, state),
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, args []string) error {
			answer, err := client.Call(ctx, model.Address{Path: cli.LinksPath, Name: function}, cli.Named{Texts: cli.Texts(parameter, args[0])})
			if err != nil {
				return err
			}
			return c.PrintDone(pastTense+" "+cli.Clean(args[0]), cli.DoneJSON{Mirrored: true, Via: answer.GetVia()})
		}),
	}
}

// completeListed completes the first argument from a column of a function's table, using the rows in
// a state.
func completeListed(c *cli.Invocation, function, column, state string) cli.Complete {
	return func(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
		const no = cobra.ShellCompDirectiveNoFileComp
		if len(args) > 0 {
			return nil, no
		}
		ctx, client, stop, ok := c.Completing(cmd.Context())
		if !ok {
			return nil, no
		}
		defer stop()
		answer, err := client.Call(ctx, model.Address{Path: cli.LinksPath, Name: function}, cli.Named{})
		if err != nil {
			return nil, no
		}
		list := cli.TableOf(answer, function)
		var found []cobra.Completion
		for i := range list.Rows {
			value := list.Cell(i, column)
			if value != "" && strings.HasPrefix(value, typed) && list.Cell(i, "state") == state {
				found = append(found, cli.Clean(value))
			}
		}
		return found, no
	}
}

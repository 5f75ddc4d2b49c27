package main

import (
	"strings"

	"banyan/model"

	"github.com/spf13/cobra"
)

// newNodes lists and revokes the nodes below this one.
func newNodes(c *cli) *cobra.Command {
	cmd := c.linksTable("nodes", "nodes", "List the nodes below this one", `List the nodes that this one mounts, directly or through other nodes, with the route to each
and its number of contexts. LINE and SINCE show the state of the nearest link on the route
that is not up. A mount's enrol settings limit which indirect nodes are accepted;
"banyan mounts" lists those refused.`,
		"  banyan nodes\n  banyan nodes revoke berlin\n  banyan set /mounts/north:enrol_hops 0", "node", "link", "mount", "route", "contexts", "state", "line", "since", "id")
	cmd.AddCommand(
		c.linksDo("revoke ID|NAME", "revoked", "revoke_node", "node", "nodes", "node", "taken", "Revoke a node on every route",
			`Refuse a node below this one, by whatever route it arrives. Its contexts are removed within
10 s, and the nodes below are notified.`, "  banyan nodes revoke berlin"),
		c.linksDo("admit ID|NAME", "admitted", "admit_node", "node", "nodes", "node", "revoked", "Admit a revoked node again", "Admit a node again that was revoked.", "  banyan nodes admit berlin"),
	)
	return cmd
}

// newInvitations shows and withdraws invitations.
func newInvitations(c *cli) *cobra.Command {
	cmd := c.linksTable("invitations", "invitations", "List and revoke invitations", `List the invitations created on this node, with their link, creator, expiry and state. An
expired invitation is removed after a day, together with its unused link.`,
		"  banyan invitations\n  banyan invitations revoke berlin", "link", "role", "by", "until", "state", "peer", "again")
	cmd.AddCommand(c.revokeBelow(c.linksDo("revoke NAME", "revoked", "withdraw", "name", "invitations", "link", "open", "Revoke an unused invitation",
		"Revoke an unused invitation and remove the link that was created with it.", "  banyan invitations revoke berlin\n  banyan invitations revoke kiel --below /regions/north")))
	return cmd
}

// linksTable makes a command that prints the table that a function of /links returns.
func (c *cli) linksTable(use, function, short, long, example string, columns ...string) *cobra.Command {
	show := func(cmd *cobra.Command, _ []string) error {
		ctx, at, stop, err := c.connect(cmd.Context())
		if err != nil {
			return err
		}
		defer stop()
		answer, err := at.call(ctx, model.Address{Path: linksPath, Name: function}, named{})
		if err != nil {
			return err
		}
		list := tableOf(answer, function)
		if !c.json {
			t := list.print(columns...)
			for _, row := range t.rows {
				for i := range row {
					row[i] = orDash(wholeSeconds(row[i]))
				}
			}
			return t.write(c.out)
		}
		for i := range list.rows {
			row := map[string]string{}
			for _, column := range columns {
				row[column] = list.cell(i, column)
			}
			if err := c.printJSON(row); err != nil {
				return err
			}
		}
		return nil
	}
	cmd := &cobra.Command{Use: use, Short: short, Long: long, Example: example, Args: cobra.NoArgs, RunE: show}
	cmd.AddCommand(&cobra.Command{Use: "list", Short: short, Long: long, Example: "  banyan " + use + " list", Args: cobra.NoArgs, RunE: show})
	return cmd
}

// linksDo makes a command that calls a function of /links with one argument, and prints past on
// success. Completion offers the rows of the function lists that are in state.
func (c *cli) linksDo(use, past, function, parameter, lists, column, state, short, long, example string) *cobra.Command {
	return &cobra.Command{
		Use: use, Short: short, Long: long, Example: example, Args: cobra.ExactArgs(1),
		ValidArgsFunction: c.completeListed(lists, column, state),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := at.call(ctx, model.Address{Path: linksPath, Name: function}, named{texts: texts(parameter, args[0])})
			if err != nil {
				return err
			}
			return c.printDone(past+" "+clean(args[0]), doneJSON{Mirrored: true, Via: answer.GetVia()})
		},
	}
}

// completeListed completes the first argument from a column of a function's table, using the rows in
// a state.
func (c *cli) completeListed(function, column, state string) complete {
	return func(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
		const no = cobra.ShellCompDirectiveNoFileComp
		if len(args) > 0 {
			return nil, no
		}
		ctx, at, stop, ok := c.completing(cmd.Context())
		if !ok {
			return nil, no
		}
		defer stop()
		answer, err := at.call(ctx, model.Address{Path: linksPath, Name: function}, named{})
		if err != nil {
			return nil, no
		}
		list := tableOf(answer, function)
		var found []cobra.Completion
		for i := range list.rows {
			one := list.cell(i, column)
			if one != "" && strings.HasPrefix(one, typed) && list.cell(i, "state") == state {
				found = append(found, clean(one))
			}
		}
		return found, no
	}
}

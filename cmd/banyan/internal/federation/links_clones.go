package federation

import (
	"strconv"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"

	"github.com/spf13/cobra"
)

func newClones(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "clones NAME|PATH",
		Short: "List the machines that have the ID of a link's peer",
		Long: `List the machines that have connected with the ID of a link's peer, such as a probe and a copy
of its SD card. Only one is accepted, which need not be the original. Tell them apart by ADDRESS,
or compare EPOCH with "banyan get /system:epoch" on each. PATH names the link of a node below.`,
		Example:           "  banyan links clones berlin\n  banyan links clones /regions/north/links/kiel",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompleteChild(cli.LinksPath),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := linkPathOf(args[0])
			if err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			link, err := client.Describe(ctx, path)
			if err != nil {
				return err
			}
			for _, variable := range link.GetVariables() {
				if v := variable.GetReading(); v.GetName() == "machines" {
					return printMachines(c, cli.ReadTable(v.GetValue()), v.GetQuality())
				}
			}
			return model.Errorf(model.KindUnsupported, "%s is not a link", path)
		},
	}
}

// linkPathOf accepts a link's name or its path.
func linkPathOf(text string) (model.Path, error) {
	if strings.HasPrefix(text, "/") {
		return model.ParsePath(text)
	}
	return cli.LinksPath.Child(text)
}

func printMachines(c *cli.Invocation, list cli.ResultTable, quality string) error {
	switch {
	case quality != "good":
		c.Note("The list may be out of date: its quality is %s.", cli.Clean(quality))
	case len(list.Rows) == 0:
		c.Note("No clone has been seen on this link.")
	}
	if c.JSON {
		return c.PrintRows(&list)
	}

	t := list.Print("machine", "state", "address", "first_seen", "last_seen", "epoch")
	for _, row := range t.Rows {
		for i := range row {
			row[i] = cli.OrDash(cli.WholeSeconds(row[i]))
		}
	}
	return t.Write(c.Out)
}

func newChoose(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "choose NAME MACHINE",
		Short: "Choose which of several machines with the same ID is linked",
		Long: `Accept one of the machines that "banyan links clones" lists, and reject the others. This clears
the alert node-cloned. If another machine is linked, it is disconnected, and the chosen one's
devices and alerts replace its own here. You can choose again later. Run this on the node that
has the link.`,
		Example:           "  banyan links choose berlin 1",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: c.CompleteChild(cli.LinksPath),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := linkPathOf(args[0])
			if err != nil {
				return cli.Usagef(cmd, "NAME must be a link of this node: %v", err)
			}
			if path.Parent() != cli.LinksPath {
				return cli.Usagef(cmd, "a machine cannot be chosen over a link: sign in at the node that has %s, and choose for %s there", path, path.Base())
			}
			if _, err := strconv.Atoi(args[1]); err != nil {
				return cli.Usagef(cmd, "MACHINE must be a number from `banyan links clones %s`", path.Base())
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := client.Call(ctx, model.Address{Path: path, Name: "choose"}, cli.Named{Texts: cli.Texts("machine", args[1])})
			if err != nil {
				return err
			}
			return c.PrintDone("chose machine "+args[1]+" for "+path.String(), cli.DoneJSON{Mirrored: true, Via: answer.GetVia()})
		},
	}
}

package federation

import (
	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

func newMounts(c *cli.Invocation) *cobra.Command {
	list := cli.Listing{Path: cli.MountsPath, Kinds: []string{kindMount}, Head: "MOUNT", Columns: []cli.Column{
		{Head: "LINK", Name: "link"}, {Head: "EXPORT", Name: "export"}, {Head: "PATH", Name: "path"}, {Head: "STATE", Name: "state"},
		{Head: "SINCE", Name: "since", Text: cli.Since}, {Head: "CONTEXTS", Name: "contexts"}, {Head: "WANTED", Name: "wanted"},
		{Head: "DETAIL", Name: "detail"},
	}}
	cmd := list.Command(c, "mounts", "List mounts",
		`List the exports of other nodes that are mounted in this node's tree. EXPORT is the name on
the provider, if it has several. WANTED is the update interval currently requested: the
mount's setting, or live while someone is watching. If there is a loop, DETAIL names its
nodes.

"banyan remove /mounts/NAME" removes a mount and deletes the replicated contexts.`,
		"  banyan mounts\n  banyan mounts add berlin-alerts --link berlin --export alerts --at /alerts/berlin\n  banyan set /mounts/berlin:interval 10m")
	cmd.AddCommand(newMountAdd(c))
	return cmd
}

func newMountAdd(c *cli.Invocation) *cobra.Command {
	var link, export, mountPoint, label string
	cmd := &cobra.Command{
		Use:   "add NAME --link LINK --at PATH",
		Short: "Mount another export of a linked node",
		Long: `Mount another export of the provider at the other end of a link. --export is its name on the
provider, and defaults to the export created with the link.`,
		Example:           "  banyan mounts add berlin-alerts --link berlin --export alerts --at /alerts/berlin",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case link == "":
				return cli.Usagef(cmd, "--link LINK is required; \"banyan links\" lists them")
			case mountPoint == "":
				return cli.Usagef(cmd, "--at PATH is required: the mount point")
			}
			return createBelow(c, cmd, cli.MountsPath, args[0], kindMount, label, cli.Texts("link", link, "export", export, "path", mountPoint))
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&link, "link", "", "`LINK` to the provider")
	flags.StringVar(&export, "export", "", "`NAME` of the export on the provider")
	flags.StringVar(&mountPoint, "at", "", "`PATH` of the mount point; it must not be in use")
	flags.StringVar(&label, "label", "", "display name (any Unicode text)")
	completeLinks(c, cmd)
	return cmd
}

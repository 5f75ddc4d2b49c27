package federation

import (
	"slices"
	"strconv"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newExports(c *cli.Invocation) *cobra.Command {
	list := cli.Listing{Path: cli.ExportsPath, Kinds: []string{kindExport}, Head: "EXPORT", Columns: []cli.Column{
		{Head: "LINKS", Name: "links"}, {Head: "PATHS", Name: "paths"}, {Head: "RIGHT", Name: "right"}, {Head: "ROOT", Name: "root"},
		{Head: "SHOWN", Whole: shownText},
	}}
	cmd := list.Command(c, "exports", "List exports and the rights they grant",
		`List the subtrees that a node exports, the links they are for, and the highest right each
grants. A link can have several exports. SHOWN says which parts of the contexts under PATHS
are exported.

Change an export with "banyan set /exports/NAME:paths ...". "banyan remove /exports/NAME"
withdraws it. Both first say what the nodes above will lose; to see that without changing
anything, add --dry-run. Those nodes hide the history that they have copied, and
"banyan links purge" has it deleted.`,
		"  banyan exports\n  banyan exports add devices --link hq,ops --path '/devices/**' --related\n  banyan exports preview north\n  banyan set /exports/north:right operate")
	cmd.AddCommand(newExportAdd(c), newPreview(c))
	return cmd
}

// shownText summarises what an export omits or adds. One column suffices, since most exports differ
// from the default in one setting.
func shownText(info *apiv1.ContextInfo) string {
	setting := func(name string) string {
		r, found := cli.ReadingOf(info, name)
		if !found || r.GetType() == model.TypeNone.String() {
			return ""
		}
		return cli.ValueText(r.GetType(), r.GetValue())
	}
	preset := strings.ReplaceAll(setting("preset"), "-", " ")
	if preset == "custom" {
		preset = ""
	}
	parts := []string{preset}
	for _, part := range []struct{ before, name, usual string }{
		{"only ", "shows", "settings,variables,functions"}, {"events from ", "events", "debug"}, {"only kinds ", "kinds", ""}, {"no kinds ", "except_kinds", ""}, {"without ", "hide", ""},
	} {
		switch value := setting(part.name); {
		case value == "" || value == part.usual:
		case value == "none" && part.name == "shows":
			parts = append(parts, "no settings, variables, functions")
		case value == "none" && part.name == "events":
			parts = append(parts, "no events")
		default:
			parts = append(parts, part.before+value)
		}
	}
	for _, name := range []string{"secrets", "people", "related"} {
		if setting(name) == "true" {
			parts = append(parts, "with "+name)
		}
	}
	if parts = slices.DeleteFunc(parts, func(part string) bool { return part == "" }); len(parts) == 0 {
		return "everything"
	}
	return strings.Join(parts, "; ")
}

const relatedUsage = "also export the alerts, checks and maintenance windows of the exported devices"

func newExportAdd(c *cli.Invocation) *cobra.Command {
	var links, paths, kinds, except, shows, hide []string
	var right, root, label, preset, events string
	var secrets, people, related bool
	cmd := &cobra.Command{
		Use:   "add NAME --link LINK",
		Short: "Export another subtree over a link",
		Long: `Add an export to one or more links. The consumer mounts it by name with "banyan mounts add".
A consumer's rights are the union of all exports for its link. It can view the alerts of the
exported devices, unless you give --related=false. Acting on them needs --related.`,
		Example: `  banyan exports add pumps --link hq --path '/devices/pumps/**' --related --right operate
  banyan exports add everything --link hq,ops --preset whole-tree
  banyan exports add values --link hq --path '/devices/**' --show variables --events warning --hide host:name`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(links) == 0 {
				return cli.Usagef(cmd, "--link LINK is required; \"banyan links\" lists them")
			}
			given := cli.Texts("links", strings.Join(links, ","), "paths", strings.Join(paths, ","), "right", right, "root", root,
				"kinds", strings.Join(kinds, ","), "except_kinds", strings.Join(except, ","),
				"preset", preset, "shows", strings.Join(shows, ","), "events", events, "hide", strings.Join(hide, ","))
			for name, set := range map[string]bool{"secrets": secrets, "people": people} {
				if set {
					given[name] = "true"
				}
			}
			if cmd.Flags().Changed("related") {
				given["related"] = strconv.FormatBool(related)
			}
			return createBelow(c, cmd, cli.ExportsPath, args[0], kindExport, label, given)
		},
	}
	flags := cmd.Flags()
	flags.StringSliceVar(&links, "link", nil, "`LINK` to export over; separate several with commas")
	flags.StringSliceVar(&paths, "path", nil, "`PATTERNS` of the paths to export (default /**)")
	flags.StringVar(&right, "right", "", "highest right granted (default view)")
	flags.StringVar(&root, "root", "", "`PATH` that the consumer sees as the root (default /)")
	flags.StringSliceVar(&kinds, "kind", nil, "export only contexts of these `KINDS`")
	flags.StringSliceVar(&except, "except-kind", nil, "exclude contexts of these `KINDS`")
	flags.StringVar(&preset, "preset", "", "whole-tree, alerts-only, or custom (default) to use the other flags")
	flags.StringSliceVar(&shows, "show", nil, "parts of each context to export: settings, variables, functions, or none (default all)")
	flags.StringVar(&events, "events", "", "minimum `SEVERITY` of exported events, or none (default debug)")
	flags.StringSliceVar(&hide, "hide", nil, "`NAMES` (or KIND:NAME) of settings, variables, functions and events to hide")
	flags.BoolVar(&secrets, "secrets", false, "let the consumer list and write secret settings")
	flags.BoolVar(&related, "related", false, relatedUsage)
	flags.BoolVar(&people, "people", false, "export users and roles")
	flags.StringVar(&label, "label", "", "display name (any Unicode text)")
	cli.CompleteWords(cmd, "right", cli.RightNames...)
	cli.CompleteWords(cmd, "preset", "whole-tree", "alerts-only", "custom")
	cli.CompleteWords(cmd, "show", "settings", "variables", "functions", "none")
	cli.CompleteWords(cmd, "events", "debug", "info", "notice", "warning", "error", "critical", "none")
	completeLinks(c, cmd)
	return cmd
}

// createBelow creates a named context in a folder.
func createBelow(c *cli.Invocation, cmd *cobra.Command, folder model.Path, name, kind, label string, given map[string]string) error {
	path, err := folder.Child(name)
	if err != nil {
		return cli.Usagef(cmd, "%v", err)
	}
	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()
	done, err := cli.Ask(ctx, client, "create", model.Address{Path: path}, client.Trees.Create, &apiv1.CreateRequest{
		Path: path.String(), Kind: kind, Label: label, Texts: given,
	})
	if err != nil {
		return err
	}
	return c.PrintDone("created "+path.String(), cli.DoneJSON{ID: done.GetId(), Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()})
}

// completeLinks completes --link.
func completeLinks(c *cli.Invocation, cmd *cobra.Command) {
	_ = cmd.RegisterFlagCompletionFunc("link", func(cmd *cobra.Command, _ []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
		return c.CompleteChild(cli.LinksPath)(cmd, nil, typed)
	})
}

package reporting

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

var displaysPath = model.MustPath("/displays")

func newDisplays(c *cli.Invocation) *cobra.Command {
	list := cli.Listing{Path: displaysPath, Kinds: []string{"display"}, Head: "DISPLAY", Columns: []cli.Column{
		{Head: "CREDENTIAL", Name: "credential"}, {Head: "CONNECTED", Name: "connected"}, {Head: "ISSUER", Name: "issuer"},
		{Head: "PATHS", Name: "paths"}, {Head: "PLAYLIST", Name: "playlist"},
	}}
	cmd := list.Command(c, "displays", "List and manage wall displays",
		`List the wall displays, which show a playlist without a user and can only view. Change one
with "banyan set", and remove it with "banyan remove".`,
		"  banyan displays\n  banyan displays add lobby --path /sites/berlin\n  banyan set /displays/lobby:playlist 'situation 1m, alerts'")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err := run(cmd, args)
		if model.KindOf(err) == model.KindNotFound { // the folder is created with the first display
			c.Note("There are no displays: `banyan displays add NAME --path PATH` adds one.")
			return nil
		}
		return err
	}
	link := onDisplay(c, &cobra.Command{
		Use: "link NAME", Short: "Print a new link for a display",
		Long:    "Generate a new credential for a display, and print its link once. The previous link stops working.",
		Example: "  banyan displays link lobby",
	}, func(ctx context.Context, client *cli.Client, display model.Path) error {
		return printDisplayLink(ctx, c, client, display)
	})
	revoke := onDisplay(c, &cobra.Command{
		Use: "revoke NAME", Short: "Revoke a display's link",
		Long:    "Revoke a display's credential. Its screen goes blank within a second. Its settings are kept.",
		Example: "  banyan displays revoke lobby",
	}, func(ctx context.Context, client *cli.Client, display model.Path) error {
		if _, err := client.Call(ctx, model.Address{Path: display, Name: "revoke"}, cli.Named{}); err != nil {
			return err
		}
		return c.PrintDone("revoked the link of "+display.String(), cli.DoneJSON{Mirrored: true})
	})
	cmd.AddCommand(newDisplayAdd(c), link, revoke)
	return cmd
}

// onDisplay makes a command whose argument is a display.
func onDisplay(c *cli.Invocation, cmd *cobra.Command, run func(ctx context.Context, client *cli.Client, display model.Path) error) *cobra.Command {
	cmd.Args = cobra.ExactArgs(1)
	cmd.ValidArgsFunction = c.CompleteChild(displaysPath)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		display, err := displaysPath.Child(args[0])
		if err != nil {
			return cli.Usagef(cmd, "%v", err)
		}
		ctx, client, stop, err := c.Connect(cmd.Context())
		if err != nil {
			return err
		}
		defer stop()
		return run(ctx, client, display)
	}
	return cmd
}

func newDisplayAdd(c *cli.Invocation) *cobra.Command {
	var label, dwell string
	var paths, show []string
	cmd := onDisplay(c, &cobra.Command{
		Use: "add NAME", Short: "Add a display and print its link",
		Long: `Add a display and print its link once, on standard output. Open the link in the display's
browser. The display sees what is below its paths, and never more than you may see.`,
		Example: "  banyan displays add lobby --path /\n  banyan displays add hall --path /sites/berlin --show 'situation 1m' --show /dashboards/plant",
	}, func(ctx context.Context, client *cli.Client, display model.Path) error {
		for _, entry := range show {
			if end := strings.IndexAny(entry+" ", "? "); strings.HasPrefix(entry, "/") && end > 1 {
				paths = append(paths, entry[:end])
				paths = append(paths, picturesOutside(ctx, client, entry[:end])...)
			}
		}
		settings := map[string]string{"paths": strings.Join(paths, ", "), "dwell": dwell}
		if len(show) > 0 {
			settings["playlist"] = strings.Join(show, ", ")
		}
		request := &apiv1.CreateRequest{Path: display.String(), Kind: "display", Label: label, Texts: settings}
		if _, err := cli.Ask(ctx, client, "create", model.Address{Path: display}, client.Trees.Create, request); err != nil {
			return err
		}
		err := printDisplayLink(ctx, c, client, display)
		if err != nil {
			c.Note("The display was added without a link: `banyan displays link %s` prints one.", display.Base())
		}
		return err
	})
	cmd.ValidArgsFunction = cobra.NoFileCompletions
	flags := cmd.Flags()
	flags.StringVar(&label, "label", "", "label (any Unicode text)")
	flags.StringArrayVar(&paths, "path", nil, "path or pattern that it may see; may be repeated")
	flags.StringArrayVar(&show, "show", nil, "view or dashboard path, with an optional duration; may be repeated (default situation)")
	flags.StringVar(&dwell, "dwell", "30s", "how long an entry without a duration is shown")
	return cmd
}

// picturesOutside returns the paths of the pictures that a dashboard shows, but that are not stored
// below it. Only site plans count, so that a dashboard's author cannot give a display access to other
// contexts. It returns none for a dashboard that cannot be read, since that need not exist yet.
func picturesOutside(ctx context.Context, client *cli.Client, dashboard string) (paths []string) {
	dashboardPath, _ := model.ParsePath(dashboard)
	info, err := client.Describe(ctx, dashboardPath)
	if err != nil {
		return nil
	}
	root := "" // the widgets' paths are those of the dashboard's owner
	if hops := info.GetFreshness().GetHops(); len(hops) > 0 {
		root = hops[len(hops)-1].GetPath()
	}
	var widgets []struct{ Type, Path string }
	for _, s := range info.GetSettings() {
		if s.GetReading().GetName() == "widgets" {
			_ = json.Unmarshal([]byte(s.GetReading().GetValue().GetStringValue()), &widgets) // its owner has checked them
		}
	}
	for _, w := range widgets {
		path, err := model.ParsePath(root + w.Path)
		if err != nil || w.Type != "plan" {
			continue
		}
		if covered := dashboardPath.Contains(path) || slices.Contains(paths, path.String()); covered {
			continue
		}
		if found, err := client.Describe(ctx, path); err == nil && found.GetKind() == "site-plan" {
			paths = append(paths, path.String())
		}
	}
	return paths
}

func printDisplayLink(ctx context.Context, c *cli.Invocation, client *cli.Client, display model.Path) error {
	answer, err := client.Call(ctx, model.Address{Path: display, Name: "issue"}, cli.Named{})
	if err != nil {
		return err
	}
	token := cli.Result(answer, "token")
	link := strings.TrimSuffix(client.Target.URL, "/") + "/#display=" + token
	if c.JSON {
		return c.PrintJSON(map[string]string{"path": display.String(), "token": token, "link": link})
	}
	c.Note("Open this link on the display. It is shown only once:")
	return c.Printf("%s\n", cli.Clean(link))
}

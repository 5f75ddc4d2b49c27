package contexts

import (
	"context"
	"strconv"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// relinkFlags holds the flags of a move below a region.
type relinkFlags struct {
	enabled, force bool
	expires        time.Duration
	addresses      []string
}

type relinkJSON struct {
	DryRun     bool                 `json:"dry_run,omitempty"`
	Token      string               `json:"token,omitempty"`
	Expires    string               `json:"expires,omitempty"`
	Replaces   string               `json:"replaces,omitempty"`
	References []rest.MoveReference `json:"references"`
}

func (r *relinkFlags) addFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.BoolVar(&r.enabled, "relink", false, "link the site to the region that the new path is in")
	flags.BoolVar(&r.force, "force", false, "with --relink: finish even if less of the site arrives through the region, or settings stop covering it")
	flags.DurationVar(&r.expires, "expires", 24*time.Hour, "with --relink: how long the invitation is valid")
	flags.StringSliceVar(&r.addresses, "address", nil, "with --relink: HOST:PORT or https://HOST at which the site reaches the region")
}

func (r *relinkFlags) check(cmd *cobra.Command) error {
	if r.enabled && cmd.Flags().Changed("expected") {
		return cli.Usagef(cmd, "--expected cannot be combined with --relink: a site has no revision")
	}
	for _, flag := range []string{"force", "expires", "address"} {
		if !r.enabled && cmd.Flags().Changed(flag) {
			return cli.Usagef(cmd, "--%s needs --relink", flag)
		}
	}
	return nil
}

func (r *relinkFlags) run(ctx context.Context, c *cli.Invocation, client *cli.Client, q *apiv1.MoveRequest, dryRun bool) error {
	function := "preview_move"
	texts := []string{"path", q.GetPath(), "to", q.GetTo(), "rights", strconv.FormatBool(q.GetRights())}
	if !dryRun {
		function = "move_site"
		texts = append(texts, "force", strconv.FormatBool(r.force), "expires", r.expires.String(), "addresses", strings.Join(r.addresses, ","))
	}
	answer, err := client.Call(ctx, model.Address{Path: cli.LinksPath, Name: function}, cli.Named{Texts: cli.Texts(texts...)})
	if err != nil {
		return err
	}

	done := relinkJSON{dryRun, cli.Result(answer, "token"), cli.Result(answer, "expires"), cli.Result(answer, "replaces"), cli.ReferencesIn(answer)}
	if c.JSON {
		return c.PrintJSON(done)
	}
	if dryRun {
		return printMove(c, q, &moveJSON{DryRun: true, References: done.References})
	}

	out := c.Out
	c.Out = c.Errs // standard output has only the token
	err = c.PrintReferences(done.References)
	c.Out = out
	if err != nil {
		return err
	}
	if done.Token == "" {
		c.Note("The site has joined the region already. `banyan moves` shows the progress.")
		return nil
	}
	return c.PrintInvitation(answer, "This token moves "+q.GetPath()+" to "+q.GetTo(), "At the site, run:\n  banyan join - --replaces "+cli.Clean(done.Replaces))
}

func newMoves(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "moves",
		Short:   "List the sites that are moving below a region",
		Long:    `List the moves that "banyan move --relink" has prepared, and what each waits for. A move that has` + "\nfinished is no longer listed.",
		Example: "  banyan moves",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return c.ListAt(cmd, cli.LinksPath, "moves", "moves", "no site is moving", "path", "to", "state", "detail")
		},
	}
	cmd.AddCommand(&cobra.Command{
		Use:               "cancel PATH",
		Short:             "Cancel the move of a site",
		Long:              "Withdraw the region's invitation. The site keeps its path and its old link.",
		Example:           "  banyan moves cancel /sites/kiel",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE:              func(cmd *cobra.Command, args []string) error { return cancelMove(c, cmd, args) },
	})
	return cmd
}

func cancelMove(c *cli.Invocation, cmd *cobra.Command, args []string) error {
	path, err := cli.ParsePath(cmd, args)
	if err != nil {
		return err
	}
	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()

	answer, err := client.Call(ctx, model.Address{Path: cli.LinksPath, Name: "cancel_move"}, cli.Named{Texts: cli.Texts("path", path.String())})
	if err != nil {
		return err
	}
	left := cli.Result(answer, "left")
	if c.JSON {
		return c.PrintJSON(map[string]string{"path": path.String(), "left": left})
	}
	if left != "" {
		c.Note("warning: %s", cli.Clean(left))
	}
	return c.Printf("cancelled the move of %s\n", path)
}

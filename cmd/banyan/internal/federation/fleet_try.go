package federation

import (
	"encoding/json"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// replayTimeout is the longest that a node takes for a replay.
const replayTimeout = 2 * time.Minute

type tryFlags struct {
	sites                    []string
	tags, file, since, until string
}

func newFleetTry(c *cli.Invocation) *cobra.Command {
	var f tryFlags
	cmd := &cobra.Command{
		Use:   "try NAME",
		Short: "Count the alerts that an assignment would have raised in the past",
		Long: `Have each site replay the alert definitions and checks that an assignment would change there, on
its own history and with your rights. Nothing is stored or changed. Flags that you leave out are
taken from the assignment /fleet/NAME; if there is none yet, give --sites and --file.

  complete     the site has replayed the whole period
  partial      it reached a limit, or lacks some history
  unknown      it is offline, too old or without that history, and is not counted
  unchanged    the file changes no alert definition and no check there
  not-managed  it has not opted in

The exit code is 5 if a site is partial or unknown. It waits up to two minutes, unless you give
--timeout.`,
		Example: `  banyan fleet try base --file base.yaml --since 30d
  banyan fleet try base --json
  banyan fleet try new --sites '/sites/*' --file new.yaml`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := assignmentPath(cmd, args)
			if err != nil {
				return err
			}
			given, err := f.arguments(cmd)
			if err != nil {
				return err
			}
			if !cmd.Flags().Changed("timeout") {
				c.Timeout += replayTimeout
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()

			answer, err := client.Call(ctx, model.Address{Path: path, Name: "try"}, cli.Named{Texts: given})
			isNew := err != nil && model.KindOf(err) == model.KindNotFound && path.Parent() == fleetFolder
			if isNew && (given["sites"] == "" || given["file"] == "") {
				return &model.Error{Kind: model.KindNotFound, Detail: path.String() + " does not exist, or cannot be tried", Remedy: "to try a new assignment, give --sites and --file"}
			}
			if isNew {
				answer, err = client.CallOfTenant(ctx, "", "", "try_assignment", given)
			}
			if err != nil {
				return err
			}
			return printReplay(c, answer)
		},
	}
	flags := cmd.Flags()
	flags.StringSliceVar(&f.sites, "sites", nil, "`PATTERNS` of the paths where the sites are mounted")
	flags.StringVar(&f.tags, "tags", "", "only sites whose tags match this `SELECTOR`")
	flags.StringVar(&f.file, "file", "", "the settings `FILE`")
	flags.StringVar(&f.since, "since", "", "start of the period: a duration ago such as 30d, or an RFC 3339 `TIME` (default 7 days before the end)")
	flags.StringVar(&f.until, "until", "", "end of the period, as a duration ago or a `TIME` (default now)")
	return cmd
}

func (f *tryFlags) arguments(cmd *cobra.Command) (map[string]string, error) {
	from, err := cli.PastTime(cmd, "since", f.since)
	if err != nil {
		return nil, err
	}
	until, err := cli.PastTime(cmd, "until", f.until)
	if err != nil {
		return nil, err
	}

	given := cli.Texts("from", from, "until", until, "sites", strings.Join(f.sites, ", "))
	if cmd.Flags().Changed("tags") {
		given["site_tags"] = f.tags
	}
	if cmd.Flags().Changed("file") {
		given["file"], err = textOfFile(f.file)
	}
	return given, err
}

type replayJSON struct {
	Summary  string           `json:"summary"`
	Complete bool             `json:"complete"`
	Sites    []replaySiteJSON `json:"sites"`
}

type replaySiteJSON struct {
	Site   string      `json:"site"`
	Node   string      `json:"node"`
	State  string      `json:"state"`
	Alerts json.Number `json:"alerts,omitempty"`
	Before json.Number `json:"before,omitempty"`
	Detail string      `json:"detail"`
}

func printReplay(c *cli.Invocation, answer *apiv1.CallResponse) (err error) {
	replay := replayJSON{Summary: cli.Result(answer, "summary"), Complete: cli.Result(answer, "complete") == "true", Sites: []replaySiteJSON{}}
	rows, t := cli.TableOf(answer, "sites"), &cli.Table{}
	t.Add("SITE", "STATE", "ALERTS", "BEFORE", "DETAIL")
	for i := range rows.Rows {
		cell := func(name string) string { return rows.Cell(i, name) }
		replay.Sites = append(replay.Sites, replaySiteJSON{cell("site"), cell("node"), cell("state"), json.Number(cell("alerts")), json.Number(cell("before")), cell("detail")})
		t.Add(cell("site"), cell("state"), cli.OrDash(cell("alerts")), cli.OrDash(cell("before")), cell("detail"))
	}

	if c.JSON {
		err = c.PrintJSON(replay)
	} else {
		err = c.Printf("%s\n", cli.Clean(replay.Summary))
	}
	if err == nil && !c.JSON && len(rows.Rows) > 0 {
		err = t.Write(c.Out)
	}
	if err == nil && !replay.Complete {
		return model.Errorf(model.KindUnavailable, "fleet try: the result is incomplete")
	}
	return err
}

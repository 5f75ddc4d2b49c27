package alerting

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/structpb"
)

// maxTested is how many definitions a pattern may match, and maxSearched how many are searched for them.
const maxTested, maxSearched = 1000, 100_000

func newAlertsTest(c *cli.Invocation) *cobra.Command {
	var since, until, check string
	cmd := &cobra.Command{
		Use:   "test DEFINITION [SETTING=VALUE...]",
		Short: "Replay an alert definition or a check over recorded history",
		Long: `List the alerts that a definition would have raised and cleared in the past, with its delays,
hysteresis and baseline. Nothing is changed and nobody is notified. Settings given here replace
the stored ones for this run. To try a definition before it goes live, create it with
enabled=false. A long period may need a larger --timeout. If a node does not answer, the result
is incomplete and the exit code is 5.

DEFINITION may be a pattern, which replays each match at its owner; --timeout then applies to each.
/alerts/checks replays the checks that come with devices. With --check, settings are those of an
override, such as warning and delay.`,
		Example: `  banyan alerts test /alerts/hot --since 7d
  banyan alerts test /alerts/hot --since 7d 'when=value > 85' delay=5m
  banyan alerts test /alerts/unusual --since 30d tolerance=4 --json
  banyan alerts test '/sites/*/alerts/hot' --since 7d
  banyan alerts test /alerts/checks --check temperature warning=60`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			var path model.Path
			var pattern model.Pattern
			var err error
			isPattern := strings.Contains(args[0], "*")
			if isPattern {
				pattern, err = model.ParsePattern(args[0])
			} else {
				path, err = cli.ParsePath(cmd, args[:1])
			}
			if err != nil {
				return err
			}
			changes := strings.ReplaceAll(strings.ReplaceAll(strings.Join(args[1:], "\x00"), "\n", " "), "\x00", "\n")
			given := cli.Texts("changes", changes, "check", check)
			for _, flag := range [][3]string{{"since", since, "from"}, {"until", until, "until"}} {
				if flag[1] == "" {
					continue
				}
				if given[flag[2]], err = cli.PastTime(cmd, flag[0], flag[1]); err != nil {
					return err
				}
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			if isPattern {
				return testMatches(cmd.Context(), c, client, pattern, given)
			}

			answer, err := client.Call(ctx, model.Address{Path: path, Name: "test"}, cli.Named{Texts: given})
			if err != nil {
				return err
			}
			rows := cli.TableOf(answer, "alerts")
			err = printReplayed(c, &rows)
			c.Note("alerts: %d, series with data: %s", len(rows.Rows), cli.Result(answer, "series"))
			noteReplayed(c, "", answer)
			return cmp.Or(err, cli.Incomplete("alerts test", textOf(answer, "missing")))
		},
	}
	cmd.Flags().StringVar(&since, "since", "", "start of the period: a duration ago such as 7d, or an RFC 3339 `TIME` (default a day before the end)")
	cmd.Flags().StringVar(&until, "until", "", "end of the period, as a duration ago or a `TIME` (default now)")
	cmd.Flags().StringVar(&check, "check", "", "for /alerts/checks: replay only the check with this `NAME`")
	return cmd
}

func textOf(answer *apiv1.CallResponse, name string) string {
	for _, r := range answer.GetResults() {
		if r.GetName() == name {
			return r.GetValue().GetStringValue()
		}
	}
	return ""
}

func printReplayed(c *cli.Invocation, rows *cli.ResultTable, first ...string) error {
	if c.JSON {
		return c.PrintRows(rows)
	}
	return rows.Print(append(first, "raised", "cleared", "subject", "value")...).Write(c.Out)
}

func noteReplayed(c *cli.Invocation, prefix string, answer *apiv1.CallResponse) {
	for note := range strings.Lines(textOf(answer, "notes")) {
		c.Note("%s", cli.Clean(prefix+strings.TrimSpace(note)))
	}
}

// matchingDefinitions lists the paths of the definitions that a pattern matches.
func matchingDefinitions(ctx context.Context, client *cli.Client, pattern model.Pattern) (paths []string, err error) {
	ctx, stop := client.Bound(ctx)
	defer stop()
	found, err := client.Find(ctx, pattern.Prefix(), &apiv1.FindRequest{Path: pattern.Prefix().String(), Kinds: []string{"alert"}}, maxSearched)
	if err != nil {
		return nil, err
	}
	for _, e := range found.GetEntries() {
		if path, err := model.ParsePath(e.GetPath()); err == nil && pattern.Matches(path) {
			paths = append(paths, e.GetPath())
		}
	}

	switch {
	case found.GetNext() != "", len(paths) > maxTested:
		return nil, model.Errorf(model.KindExhausted, "a pattern covers at most %d definitions, among %d: use a narrower one", maxTested, maxSearched)
	case len(paths) == 0:
		return nil, model.Errorf(model.KindNotFound, "%s matches no alert definition", pattern)
	}
	return paths, nil
}

// testMatches replays the definitions that a pattern matches, one at a time.
func testMatches(ctx context.Context, c *cli.Invocation, client *cli.Client, pattern model.Pattern, given map[string]string) error {
	paths, err := matchingDefinitions(ctx, client, pattern)
	if err != nil {
		return err
	}

	var all cli.ResultTable
	var refusal error
	states := map[string]int{}
	for _, path := range paths {
		address := model.Address{Path: model.MustPath(path), Name: "test"}
		answer, err := cli.AskPage(ctx, client, "call", address, client.Trees.Call, &apiv1.CallRequest{Path: path, Function: address.Name, Texts: given})
		if ctx.Err() != nil {
			return err
		}
		if err != nil {
			states["unknown"]++
			refusal = err
			c.Note("%s: unknown: %s", path, cli.Clean(err.Error()))
			continue
		}

		rows := cli.TableOf(answer, "alerts")
		all.Names = append(rows.Names, "definition")
		all.Types = append(rows.Types, "string")
		for _, row := range rows.Rows {
			cells := append(slices.Clip(row.GetListValue().GetValues()), structpb.NewStringValue(path))
			all.Rows = append(all.Rows, structpb.NewListValue(&structpb.ListValue{Values: cells}))
		}

		state := textOf(answer, "state")
		states[state]++
		if state != "complete" {
			c.Note("%s: %s", path, cli.Clean(state))
		}
		noteReplayed(c, path+": ", answer)
	}
	if all.Names == nil { // none has answered, perhaps because of a wrong setting
		return refusal
	}

	err = printReplayed(c, &all, "definition")
	c.Note("alerts: %d, definitions: %d, partial: %d, unknown: %d", len(all.Rows), len(paths), states["partial"], states["unknown"])
	if err == nil && states["complete"] < len(paths) {
		return model.Errorf(model.KindUnavailable, "alerts test: the result is incomplete")
	}
	return err
}

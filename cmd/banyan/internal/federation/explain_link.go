package federation

import (
	"context"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/doctor"
	"banyan/model"

	"github.com/spf13/cobra"
)

// ExplainLink returns "banyan explain link".
func ExplainLink(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "link NAME",
		Short: "Diagnose a link",
		Long: `Diagnose a link step by step and suggest a fix. The checks cover settings, clocks, DNS,
connectivity, proxy, certificates, the peer's response, versions, exports and mounts. The
first line is the verdict. The checks take at most 20 s and do not disturb the link.

Run this on the node that dials. The exit code is 1 if there is a problem.`,
		Example:           "  banyan explain link hq\n  banyan explain link hq --json",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompleteChild(cli.LinksPath),
		RunE: cli.ConnectedFor(c, cli.ParseLink, func(ctx context.Context, client *cli.Client, path model.Path) error {
			answer, err := client.Call(ctx, model.Address{Path: path, Name: "explain"}, cli.Named{})
			if err != nil {
				return err
			}
			rows := cli.TableOf(answer, "checks")
			var found []doctor.Finding
			for i := range rows.Rows {
				found = append(found, doctor.Finding{
					Check: rows.Cell(i, "check"), State: doctor.State(rows.Cell(i, "state")), Detail: rows.Cell(i, "detail"), Remedy: rows.Cell(i, "remedy"),
				})
			}
			return printDiagnosis(c, cli.Result(answer, "ok") == "true", cli.Result(answer, "verdict"), cli.Result(answer, "state"), found)
		}),
	}
}

var marks = map[doctor.State]string{doctor.OK: "+", doctor.Skipped: "-", doctor.Unknown: "?", doctor.Warning: "!", doctor.Failed: "X"}

// printDiagnosis prints the verdict, then each check with a mark for its result.
func printDiagnosis(c *cli.Invocation, ok bool, verdict, state string, found []doctor.Finding) error {
	if c.JSON {
		form := struct {
			OK      bool              `json:"ok"`
			Verdict string            `json:"verdict"`
			State   string            `json:"state"`
			Checks  []cli.FindingJSON `json:"checks"`
		}{ok, verdict, state, []cli.FindingJSON{}}
		for _, f := range found {
			form.Checks = append(form.Checks, cli.FindingJSON{Check: f.Check, State: string(f.State), Detail: f.Detail, Remedy: f.Remedy})
		}
		if err := c.PrintJSON(form); err != nil {
			return err
		}
	} else {
		if err := c.Printf("%s\n", cli.Clean(verdict)); err != nil {
			return err
		}
		t := &cli.Table{}
		for _, f := range found {
			mark, known := marks[f.State]
			if !known {
				mark = "?"
			}
			t.Add(mark, f.Check, f.Detail)
		}
		if err := t.Write(c.Out); err != nil {
			return err
		}
	}
	if !ok {
		return cli.EndedWith{Code: cli.ExitFailed}
	}
	return nil
}

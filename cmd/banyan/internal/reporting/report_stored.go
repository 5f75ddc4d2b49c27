package reporting

import (
	"cmp"
	"context"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"

	"github.com/spf13/cobra"
)

// storedReport is a stored run of a report: one row of the result of its function "stored".
type storedReport struct {
	ID       string `json:"id"`
	Made     string `json:"made"`
	Period   string `json:"period"`
	File     string `json:"file"`
	Bytes    int64  `json:"bytes"`
	Complete bool   `json:"complete"`
	Withheld bool   `json:"withheld,omitempty"` // it holds withdrawn data, so only administrators can read it
}

// withStored adds the flags for the stored runs of a saved report.
func withStored(c *cli.Invocation, cmd *cobra.Command) *cobra.Command {
	var list bool
	var id string
	cmd.Flags().BoolVar(&list, "list", false, "list the stored runs of PATH")
	cmd.Flags().StringVar(&id, "stored", "", "download the stored run with this `ID`, or latest")
	makeReport := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !list && id == "" {
			return makeReport(cmd, args)
		}
		path, err := model.ParsePath(args[0])
		conflictingFlags := list && id != "" || cmd.Flags().Changed("format")
		if err != nil || len(args) > 1 || conflictingFlags {
			return cli.Usagef(cmd, "--list and --stored take the path of a saved report, and neither settings, --format nor each other")
		}
		runs, err := storedReports(cmd.Context(), c, path)
		if err != nil {
			return err
		} else if list {
			return printStored(c, runs)
		}
		for _, r := range runs {
			if r.ID == id || id == "latest" {
				return saveStored(c, cmd, path, r)
			}
		}
		return &model.Error{Kind: model.KindNotFound, Op: "report", Path: path, Detail: "it has no such stored run whose content you may see", Remedy: "--list shows them"}
	}
	return cmd
}

func storedReports(ctx context.Context, c *cli.Invocation, path model.Path) ([]storedReport, error) {
	ctx, client, stop, err := c.Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer stop()
	runs := []storedReport{}
	for before := ""; ; {
		answer, err := client.Call(ctx, model.Address{Path: path, Name: "stored"}, cli.Named{Texts: map[string]string{"before": before}})
		if err != nil {
			return nil, err
		}
		before = ""
		withheld := strings.Fields(cli.Result(answer, "withheld"))
		for _, result := range answer.GetResults() {
			if result.GetName() == "next" {
				before = result.GetValue().GetStringValue()
			} else if result.GetName() == "runs" {
				page, err := model.DecodeJSON(model.TypeTable, cli.ValueJSON(result.GetType(), result.GetValue()))
				if err != nil || page.IsNone() || len(page.Table().Columns) < 6 {
					return nil, model.Errorf(model.KindInvalid, "%s is not a report", path)
				}
				for _, row := range page.Table().Rows {
					runs = append(runs, storedReport{
						ID: row[0].Text(), Made: row[1].Time().Std().UTC().Format(time.RFC3339), Period: row[2].Text(), File: row[3].Text(),
						Bytes: row[4].Int64(), Complete: row[5].Bool(), Withheld: slices.Contains(withheld, row[0].Text()),
					})
				}
			}
		}
		if before == "" {
			return runs, nil
		}
	}
}

func printStored(c *cli.Invocation, runs []storedReport) error {
	if c.JSON {
		return c.PrintJSON(map[string]any{"runs": runs})
	}
	if len(runs) == 0 {
		c.Note("It has no stored run whose content you may see.")
		return nil
	}
	t := &cli.Table{}
	t.Add("ID", "PERIOD", "FILE", "BYTES", "STATUS")
	for _, r := range runs {
		status := map[bool]string{true: "complete", false: "incomplete"}[r.Complete]
		if r.Withheld {
			status += "; has withdrawn data, for administrators only"
		}
		t.Add(cli.Clean(r.ID), cli.Clean(r.Period), cli.Clean(r.File), strconv.FormatInt(r.Bytes, 10), status)
	}
	return t.Write(c.Out)
}

// saveStored downloads a run. If the node chose the file name, it cannot replace an existing file or
// point into another folder.
func saveStored(c *cli.Invocation, cmd *cobra.Command, path model.Path, r storedReport) error {
	name := cmd.Flag("output").Value.String()
	mode := os.O_TRUNC
	if name == "" {
		name = strings.TrimLeft(filepath.Base(cli.Clean(r.File)), ".")
		mode = os.O_EXCL
	} else if given := filepath.Ext(name); given != "" && !strings.EqualFold(given, filepath.Ext(r.File)) {
		return cli.Usagef(cmd, "the run is stored as %s: give --output that extension", cli.Clean(filepath.Ext(r.File)))
	}
	if !cmd.Flags().Changed("timeout") {
		c.Timeout = 10 * time.Minute // for the largest file over a slow link
	}
	content, _, err := c.FetchRoute(cmd.Context(), "report", "/v1/report", url.Values{"saved": {path.String()}, "stored": {r.ID}})
	if err != nil {
		return err
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|mode, 0o666)
	if err == nil {
		_, err = file.Write(content)
		err = cmp.Or(err, file.Close())
	}
	if err != nil {
		return cli.ExplainFile("report", name, err)
	}
	if !r.Complete {
		c.Note("Incomplete: the report lists what it lacks.")
	}
	r.File = name
	if c.JSON {
		return c.PrintJSON(r)
	}
	return c.Printf("saved %s\n", name)
}

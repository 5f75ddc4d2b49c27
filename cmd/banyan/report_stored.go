package main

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

	"banyan/model"

	"github.com/spf13/cobra"
)

// storedReport is a row of a report's function stored.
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
func withStored(c *cli, cmd *cobra.Command) *cobra.Command {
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
		if err != nil || len(args) > 1 || list && id != "" || cmd.Flags().Changed("format") {
			return usagef(cmd, "--list and --stored take the path of a saved report, and neither settings, --format nor each other")
		}
		runs, err := c.storedReports(cmd.Context(), path)
		if err != nil {
			return err
		} else if list {
			return c.printStored(runs)
		}
		for _, r := range runs {
			if r.ID == id || id == "latest" {
				return c.saveStored(cmd, path, r)
			}
		}
		return &model.Error{Kind: model.KindNotFound, Op: "report", Path: path, Detail: "it has no such stored run whose content you may see", Remedy: "--list shows them"}
	}
	return cmd
}

func (c *cli) storedReports(ctx context.Context, path model.Path) ([]storedReport, error) {
	ctx, at, stop, err := c.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer stop()
	runs := []storedReport{}
	for before := ""; ; {
		answer, err := at.call(ctx, model.Address{Path: path, Name: "stored"}, named{texts: map[string]string{"before": before}})
		if err != nil {
			return nil, err
		}
		before = ""
		withheld := strings.Fields(result(answer, "withheld"))
		for _, result := range answer.GetResults() {
			if result.GetName() == "next" {
				before = result.GetValue().GetStringValue()
			} else if result.GetName() == "runs" {
				page, err := model.DecodeJSON(model.TypeTable, valueJSON(result.GetType(), result.GetValue()))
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

func (c *cli) printStored(runs []storedReport) error {
	if c.json {
		return c.printJSON(map[string]any{"runs": runs})
	}
	if len(runs) == 0 {
		c.note("It has no stored run whose content you may see.")
		return nil
	}
	t := &table{}
	t.add("ID", "PERIOD", "FILE", "BYTES", "STATUS")
	for _, r := range runs {
		status := map[bool]string{true: "complete", false: "incomplete"}[r.Complete]
		if r.Withheld {
			status += "; has withdrawn data, for administrators only"
		}
		t.add(clean(r.ID), clean(r.Period), clean(r.File), strconv.FormatInt(r.Bytes, 10), status)
	}
	return t.write(c.out)
}

// saveStored downloads a run. A name that the node chose replaces no file, and leads into no other folder.
func (c *cli) saveStored(cmd *cobra.Command, path model.Path, r storedReport) error {
	name, mode := cmd.Flag("output").Value.String(), os.O_TRUNC
	if name == "" {
		name, mode = strings.TrimLeft(filepath.Base(clean(r.File)), "."), os.O_EXCL
	} else if given := filepath.Ext(name); given != "" && !strings.EqualFold(given, filepath.Ext(r.File)) {
		return usagef(cmd, "the run is stored as %s: give --output that extension", clean(filepath.Ext(r.File)))
	}
	if !cmd.Flags().Changed("timeout") {
		c.timeout = 10 * time.Minute // for the largest file over a slow link
	}
	content, _, err := c.fetchRoute(cmd.Context(), "report", "/v1/report", url.Values{"saved": {path.String()}, "stored": {r.ID}})
	if err != nil {
		return err
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|mode, 0o666)
	if err == nil {
		_, err = file.Write(content)
		err = cmp.Or(err, file.Close())
	}
	if err != nil {
		return explainFile("report", name, err)
	}
	if !r.Complete {
		c.note("Incomplete: the report lists what it lacks.")
	}
	if r.File = name; c.json {
		return c.printJSON(r)
	}
	return c.printf("saved %s\n", name)
}

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"banyan/model"

	"github.com/spf13/cobra"
)

const reportOutputHelp = `

--output writes a file in the format of its extension: csv, xlsx, html, pdf or json. Gaps in the
data are named in the result and on standard error. If a node did not answer, the exit code is 5.`

func newTable(c *cli) *cobra.Command {
	return reportCommand(c, &cobra.Command{
		Use:   "table PATTERN:NAME[,NAME]... [SETTING=VALUE]...",
		Short: "Show current values of many contexts as a table, filtered, grouped and sorted",
		Long: `Show a column for each NAME: a variable, where * stands for any text, a setting, or tags.KEY.
Each context that matches PATTERN and has the first NAME is a row. The path of a saved table
instead runs that table.

Settings:
  where       a CEL condition; value is the first column, and vars.NAME any variable
  group_by    node, kind, parent, tags.KEY, a column, or all
  aggregate   sum, avg (the default), min or max, separated by commas
  sort        columns; a leading - sorts in descending order
  limit       the number of rows` + reportOutputHelp,
		Example: `  banyan table '/**/devices/*:cpu_percent,state' 'where=value > 80' sort=-cpu_percent
  banyan table '/**:power' group_by=node aggregate=sum,max --output power.xlsx`,
	}, func(first string) url.Values {
		if paths, variables, found := strings.Cut(first, ":"); found {
			return url.Values{"type": {"table"}, "paths": {paths}, "variables": {variables}}
		}
		return url.Values{"saved": {first}}
	})
}

func newReport(c *cli) *cobra.Command {
	return withStored(c, reportCommand(c, &cobra.Command{
		Use:   "report TYPE|PATH [SETTING=VALUE]...",
		Short: "Make a report of availability, alerts, consumption or a query",
		Long: `Make a report with your own rights. PATH runs a saved report; settings replace its own.

Types, and their settings besides period and timezone:
  availability   paths, target, and variables with up to judge values instead of devices
  alerts         paths, step
  consumption    paths, variables, step, meter_type, interval, reset_time, rollover, readings
  query          query, step

A period is like 24h, 7d, yesterday, last-week, this-month, 2026-11 or 2026-11-01..2026-11-15.
A step is hour, day, week, month or none.
A meter_type is rising, daily or session (reset to 0), net, interval-end or interval-start (amounts),
or power. It applies to the meters that no context of the kind meter-type declares.

The scheduled runs of a saved report or table are stored. --list shows them, also for one of another
node, and --stored downloads one, under its own name unless you give --output.` + reportOutputHelp,
		Example: `  banyan report availability period=last-month --output availability.pdf
  banyan report consumption variables=energy period=2026-11 timezone=Europe/Berlin
  banyan report /reports/weekly period=yesterday
  banyan report /sites/berlin/reports/monthly --stored latest`,
		ValidArgs: []string{"availability", "alerts", "consumption", "query"},
	}, func(first string) url.Values {
		if strings.HasPrefix(first, "/") {
			return url.Values{"saved": {first}}
		}
		return url.Values{"type": {first}}
	}))
}

// reportCommand completes a command whose first argument chooses the report.
func reportCommand(c *cli, cmd *cobra.Command, choose func(first string) url.Values) *cobra.Command {
	var to reportOutput
	cmd.Args = cobra.MinimumNArgs(1)
	to.addFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		query := choose(args[0])
		for _, arg := range args[1:] {
			name, value, found := strings.Cut(arg, "=")
			if !found {
				return usagef(cmd, "%q is not SETTING=VALUE", arg)
			}
			query.Add(name, value)
		}
		return c.runReport(cmd, "/v1/report", query, to)
	}
	return cmd
}

// reportOutput says where a report is written, and how.
type reportOutput struct{ file, format string }

func (o *reportOutput) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVarP(&o.file, "output", "o", "", "write the result to this `FILE`")
	cmd.Flags().StringVar(&o.format, "format", "", "`FORMAT` of the file or of standard output: csv, xlsx, html, pdf or json")
}

// runReport fetches a report, prints or saves it, and names its gaps.
func (c *cli) runReport(cmd *cobra.Command, route string, query url.Values, to reportOutput) error {
	format := cmp.Or(to.format, query.Get("format"), strings.ToLower(strings.TrimPrefix(filepath.Ext(to.file), ".")))
	if format == "" && to.file != "" {
		return usagef(cmd, "--output needs an extension such as .pdf, or --format")
	}
	if query.Set("format", cmp.Or(format, "json")); !cmd.Flags().Changed("timeout") {
		c.timeout = 130 * time.Second // a node gives a report two minutes
	}
	content, header, err := c.fetchRoute(cmd.Context(), cmd.Name(), route, query)
	switch {
	case err != nil:
		return err
	case to.file != "":
		err = explainFile(cmd.Name(), to.file, os.WriteFile(to.file, content, 0o666))
	case format == "" && !c.json:
		err = c.printReport(content, cmd.Name() != "table")
	case query.Get("format") == "json":
		err = c.printJSON(json.RawMessage(content))
	default:
		_, err = c.out.Write(content)
	}
	for _, escaped := range header.Values("Banyan-Incomplete") {
		problem, _ := url.PathUnescape(escaped)
		c.note("Incomplete: %s", clean(problem))
	}
	if err == nil && header.Get("Banyan-Missing-Nodes") != "0" {
		return endedWith{code: exitUnavailable}
	}
	return err
}

// fetchRoute returns the response to a GET request.
func (c *cli) fetchRoute(ctx context.Context, op, route string, query url.Values) ([]byte, http.Header, error) {
	ctx, at, stop, err := c.connect(ctx)
	if err != nil {
		return nil, nil, err
	}
	defer stop()
	return at.exchange(ctx, op, http.MethodGet, route+"?"+query.Encode(), nil)
}

// exchange makes a request to a plain HTTP route, and logs in again if the session has ended.
func (at *client) exchange(ctx context.Context, op, method, route string, body []byte) ([]byte, http.Header, error) {
	for renew := false; ; renew = true {
		if err := at.authenticate(ctx, renew); err != nil {
			return nil, nil, loginError(op, model.Address{}, err)
		}
		answer, err := at.sendHTTP(ctx, method, route, body)
		if err != nil {
			return nil, nil, at.failure(ctx, op, model.Address{}, err)
		}
		var content []byte
		if answer.StatusCode != http.StatusOK {
			err = refusedBy(op, answer)
		} else if content, err = io.ReadAll(answer.Body); err != nil {
			err = at.downloadError(ctx, op, err)
		}
		if _ = answer.Body.Close(); renew || answer.StatusCode != http.StatusUnauthorized {
			return content, answer.Header, err
		}
	}
}

// printReport prints the tables of a report, with its title and figures if headed is set.
func (c *cli) printReport(content []byte, headed bool) error {
	var report struct {
		Title, Subtitle string
		Figures         []struct{ Label, Value string }
		Notes           []string
		Labels          map[string]string
		Tables          []struct {
			Title   string
			Columns []struct{ Name, Unit string }
			Rows    []struct{ Texts []string }
		}
	}
	if err := json.Unmarshal(content, &report); err != nil {
		return err
	}
	var out strings.Builder
	if headed {
		out.WriteString(clean(report.Title+": "+report.Subtitle) + "\n")
	}
	for _, f := range report.Figures {
		out.WriteString(clean(f.Label+": "+f.Value) + "\n")
	}
	for _, section := range report.Tables {
		if headed {
			out.WriteString("\n")
		}
		t, headings := &table{}, []string{}
		for _, column := range section.Columns {
			if headings = append(headings, strings.ToUpper(column.Name)); column.Unit != "" {
				headings[len(headings)-1] += " (" + column.Unit + ")"
			}
		}
		labelled := slices.ContainsFunc(section.Rows, func(row struct{ Texts []string }) bool { return report.Labels[row.Texts[0]] != "" })
		if labelled {
			headings = append(headings, "LABEL")
		}
		t.add(headings...)
		for _, row := range section.Rows {
			if labelled {
				row.Texts = append(row.Texts, clean(report.Labels[row.Texts[0]]))
			}
			for i := range row.Texts {
				row.Texts[i] = orDash(row.Texts[i])
			}
			t.add(row.Texts...)
		}
		_ = t.write(&out) // a Builder does not fail
	}
	err := c.printf("%s", out.String())
	for _, note := range report.Notes {
		c.note("%s", clean(note))
	}
	return err
}

package reporting

import (
	"net/url"
	"strings"

	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

func newTable(c *cli.Invocation) *cobra.Command {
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
  limit       the number of rows` + cli.ReportOutputHelp,
		Example: `  banyan table '/**/devices/*:cpu_percent,state' 'where=value > 80' sort=-cpu_percent
  banyan table '/**:power' group_by=node aggregate=sum,max --output power.xlsx`,
	}, func(first string) url.Values {
		if paths, variables, found := strings.Cut(first, ":"); found {
			return url.Values{"type": {"table"}, "paths": {paths}, "variables": {variables}}
		}
		return url.Values{"saved": {first}}
	})
}

func newReport(c *cli.Invocation) *cobra.Command {
	return withStored(c, reportCommand(c, &cobra.Command{
		Use:   "report TYPE|PATH [SETTING=VALUE]...",
		Short: "Make a report of availability, alerts, consumption, a query or usage",
		Long: `Make a report with your own rights. PATH runs a saved report; settings replace its own.

Types, and their settings besides period and timezone:
  availability   paths, target, outages, and variables with up to judge values instead of devices
  alerts         paths, step
  consumption    paths, variables, step, meter_type, interval, reset_time, rollover, readings, prices
  query          query, step
  usage          tenants, step, prices

A period is like 24h, 7d, yesterday, last-week, this-month, 2026-11 or 2026-11-01..2026-11-15.
A step is hour, day, week, month or none.
A meter_type is rising, daily or session (reset to 0), net, interval-end or interval-start (amounts),
or power. It applies to the meters that no context of the kind meter-type declares.
prices is the path of a price list, which adds amounts and a total.

The scheduled runs of a saved report or table are stored. --list shows them, also for one of another
node, and --stored downloads one, under its own name unless you give --output.` + cli.ReportOutputHelp,
		Example: `  banyan report availability period=last-month --output availability.pdf
  banyan report consumption variables=energy period=2026-11 timezone=Europe/Berlin
  banyan report consumption variables=energy period=2027-01 prices=/prices/power
  banyan report /reports/weekly period=yesterday
  banyan report /sites/berlin/reports/monthly --stored latest`,
		ValidArgs: []string{"availability", "alerts", "consumption", "query", "usage"},
	}, func(first string) url.Values {
		if strings.HasPrefix(first, "/") {
			return url.Values{"saved": {first}}
		}
		return url.Values{"type": {first}}
	}))
}

// reportCommand sets up a command whose first argument chooses the report.
func reportCommand(c *cli.Invocation, cmd *cobra.Command, choose func(first string) url.Values) *cobra.Command {
	var output cli.ReportOutput
	cmd.Args = cobra.MinimumNArgs(1)
	output.AddFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		query := choose(args[0])
		for _, arg := range args[1:] {
			name, value, found := strings.Cut(arg, "=")
			if !found {
				return cli.Usagef(cmd, "%q is not SETTING=VALUE", arg)
			}
			query.Add(name, value)
		}
		return c.RunReport(cmd, "/v1/report", query, output)
	}
	return cmd
}

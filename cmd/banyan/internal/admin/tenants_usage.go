package admin

import (
	"net/url"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

func newTenantUsage(c *cli.Invocation) *cobra.Command {
	var month, prices string
	var csv, daily bool
	var output cli.ReportOutput
	cmd := &cobra.Command{
		Use:   "usage [TENANT]...",
		Short: "Show a month's counts of devices, probes, users and storage",
		Long: `Show the average daily counts of each tenant that you may see, including removed ones. With a
price list, it adds amounts and a total. It is short for "banyan report usage".` + cli.ReportOutputHelp,
		Example: `  banyan tenants usage --month 2027-01 --csv
  banyan tenants usage acme --month last --prices /prices/standard --output acme.pdf`,
		ValidArgsFunction: c.CompleteChild(tenantsPath),
	}
	flags := cmd.Flags()
	flags.StringVar(&month, "month", "this", "the month, like 2027-01, this or last")
	flags.StringVar(&prices, "prices", "", "`PATH` of a price list")
	flags.BoolVar(&daily, "daily", false, "show a row for each day")
	flags.BoolVar(&csv, "csv", false, "write CSV, like --format csv")
	output.AddFlags(cmd)
	cmd.MarkFlagsMutuallyExclusive("csv", "format")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if month == "this" || month == "last" {
			month += "-month"
		} else if _, err := time.Parse("2006-01", month); err != nil {
			return cli.Usagef(cmd, "--month is like 2027-01, this or last")
		}
		query := url.Values{"type": {"usage"}, "period": {month}, "timezone": {"UTC"}, "tenants": {strings.Join(args, ",")}, "prices": {prices}}
		if daily {
			query.Set("step", "day")
		}
		if csv {
			query.Set("format", "csv")
		}
		return c.RunReport(cmd, "/v1/report", query, output)
	}
	return cmd
}

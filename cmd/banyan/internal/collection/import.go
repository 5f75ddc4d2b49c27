package collection

import (
	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

func newImport(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "import",
		Short: "Convert scrape jobs, rules, templates and register lists of other products",
		Long: `Convert a file of another product into a settings file for "banyan apply", and print it.
Everything that could not be converted is reported on standard error, with the reason. An
import contacts no node and changes nothing.`,
		Example: "  banyan import prometheus-rules rules.yml > rules.yaml\n  banyan apply rules.yaml",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newImportModbusRegisters(c))
	cmd.AddCommand(newImportPrometheusConfig(c))
	cmd.AddCommand(newImportPrometheusRules(c))
	cmd.AddCommand(newImportZabbixTemplate(c))
	return cmd
}

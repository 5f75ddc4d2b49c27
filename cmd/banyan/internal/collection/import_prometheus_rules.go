package collection

import (
	"fmt"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/prometheus/promrules"
	"banyan/model"

	"github.com/spf13/cobra"
)

func newImportPrometheusRules(c *cli.Invocation) *cobra.Command {
	var im promrules.Import
	cmd := &cobra.Command{
		Use:   "prometheus-rules FILE...",
		Short: "Convert Prometheus alerting and recording rules",
		Long: `Convert Prometheus rule files or Kubernetes PrometheusRule objects into a settings file for
"banyan apply"; - reads standard input. Each alerting rule becomes an alert definition below
/alerts/prometheus/NAME, and the recording rules of each group a model below
/models/prometheus/NAME. Rules that cannot be converted are reported on standard error.`,
		Example: "  banyan import prometheus-rules rules.yml > rules.yaml\n  kubectl get prometheusrules -A -o yaml | banyan import prometheus-rules -",
		Args:    cobra.MinimumNArgs(1),
		RunE:    func(_ *cobra.Command, names []string) error { return importPrometheusRules(c, &im, names) },
	}
	cmd.Flags().DurationVar(&im.Interval, "interval", time.Minute, "the evaluation interval of groups that have none")
	cmd.Flags().StringVar(&im.Name, "name", "", "the `NAME` of the folders (default: that of each file or Kubernetes object)")
	return cmd
}

func importPrometheusRules(c *cli.Invocation, im *promrules.Import, names []string) error {
	for _, name := range names {
		source, err := c.ReadFile(name)
		if model.KindOf(err) == model.KindNotFound {
			return &model.Error{Kind: model.KindNotFound, Detail: name + " cannot be opened", Remedy: "name a Prometheus rule file, or - for standard input"}
		}
		if err == nil {
			err = im.Add(name, source)
		}
		if err != nil {
			return err
		}
	}
	for _, note := range im.Notes {
		_, _ = fmt.Fprintln(c.Errs, cli.Clean(note.String()))
	}
	if im.Alerts+im.Records == 0 {
		return model.Errorf(model.KindInvalid, "no rule was converted")
	}
	_, _ = fmt.Fprintf(c.Errs, "Converted %d alerting and %d recording rules; %d not converted.\n", im.Alerts, im.Records, im.Refused)
	_, err := c.Out.Write(im.File())
	return err
}

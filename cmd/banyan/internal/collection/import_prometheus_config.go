package collection

import (
	"context"
	"errors"
	"fmt"
	"os"

	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/promconfig"
	"banyan/model"

	"github.com/spf13/cobra"
)

func newImportPrometheusConfig(c *cli.Invocation) *cobra.Command {
	var o promconfig.Options
	var folder, secrets string
	cmd := &cobra.Command{
		Use:   "prometheus-config FILE",
		Short: "Convert the scrape jobs of a prometheus.yml",
		Long: `Convert the scrape jobs of a prometheus.yml, and of its scrape_config_files, into a settings file
for "banyan apply"; - reads standard input. Each job becomes a list of targets, with its static
targets, file and HTTP service discovery, relabeling, authentication and TLS. What is left out
is reported on standard error, with its line. Secrets are named, and never printed.`,
		Example: `  banyan import prometheus-config prometheus.yml --write-secrets secrets.yaml > jobs.yaml
  banyan apply jobs.yaml --secrets secrets.yaml`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if o.Folder, err = model.ParsePath(folder); err != nil {
				return err
			}
			o.Open = cli.Beside(args[0])
			return importPrometheusConfig(cmd.Context(), c, args[0], secrets, o)
		},
	}
	cmd.Flags().StringVar(&folder, "folder", "/devices/prometheus", "the `PATH` below which the lists are created")
	cmd.Flags().StringVar(&secrets, "write-secrets", "", "write the secrets to this new `FILE`, for apply --secrets")
	cmd.Flags().StringSliceVar(&o.CredentialsFor, "credentials-for", nil, "discovered `HOSTS` that may get their job's credentials, like 10.0.0.0/8,*.example.com")
	return cmd
}

func importPrometheusConfig(ctx context.Context, c *cli.Invocation, file, secrets string, o promconfig.Options) error {
	source, err := c.ReadFile(file)
	if err != nil {
		return &model.Error{Kind: model.KindNotFound, Detail: file + " cannot be read", Remedy: "name a prometheus.yml, or - for standard input"}
	}
	result, err := promconfig.Convert(ctx, file, source, o)
	if err != nil {
		return err
	}

	for _, note := range result.Notes {
		_, _ = fmt.Fprintln(c.Errs, cli.Clean(note.String()))
	}
	if result.Jobs == 0 {
		return model.Errorf(model.KindInvalid, "no job was converted")
	}

	if secrets != "" {
		if err := createSecretsFile(secrets, result.Secrets); err != nil {
			return &model.Error{Kind: model.KindInvalid, Err: err, Remedy: "give --write-secrets the name of a new file"}
		}
	} else if len(result.Secrets) > 0 {
		_, _ = fmt.Fprintln(c.Errs, "The jobs have secrets: --write-secrets FILE saves them for banyan apply --secrets FILE.")
	}

	_, _ = fmt.Fprintf(c.Errs, "Converted %d of %d jobs.\n", result.Jobs, result.Jobs+result.Refused)
	_, err = c.Out.Write(result.File)
	return err
}

// createSecretsFile writes a new file. It never replaces one, which may hold other secrets or be
// readable by others.
func createSecretsFile(name string, content []byte) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	return errors.Join(err, file.Close())
}

package admin

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/settingsfile"
	"banyan/model"

	"github.com/spf13/cobra"
)

// templateTimeout allows for a worker, and for hashing the passwords of many users.
const templateTimeout = 2 * time.Minute

// tenantTemplate holds the flags of "tenants add" for a template.
type tenantTemplate struct {
	file, secrets string
	variables     []string
	dryRun        bool
}

func (t *tenantTemplate) addFlags(c *cli.Invocation, cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&t.file, "from", "", "tenant template `FILE` with its settings, users, contexts and probes; - reads standard input")
	flags.StringArrayVar(&t.variables, "var", nil, "with --from: a variable of the template, as `NAME=VALUE`; may be repeated")
	flags.StringVar(&t.secrets, "secrets", "", "with --from: a YAML `FILE` of secrets by name")
	flags.BoolVar(&t.dryRun, "dry-run", false, "with --from: only validate the template")
	for _, other := range []string{"label", "reserve-worker", "admin", "allow", "max-devices", "max-events", "max-storage"} {
		cmd.MarkFlagsMutuallyExclusive("from", other)
	}

	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		needsFile := len(t.variables) > 0 || t.secrets != "" || t.dryRun
		if t.file == "" && (needsFile || flags.Changed("from")) {
			return cli.Usagef(cmd, "--var, --secrets and --dry-run need --from FILE")
		}
		if t.file != "" && !flags.Changed("timeout") {
			c.Timeout = templateTimeout
		}
		return run(cmd, args)
	}
}

// parameters returns the arguments of /system:add_tenant.
func (t *tenantTemplate) parameters(c *cli.Invocation, cmd *cobra.Command, name string) (map[string]string, error) {
	source, err := c.ReadFile(t.file)
	if err != nil {
		return nil, err
	}
	variables := map[string]string{}
	for _, pair := range t.variables {
		name, value, isPair := strings.Cut(pair, "=")
		if !isPair {
			return nil, cli.Usagef(cmd, "--var is NAME=VALUE")
		}
		variables[name] = value
	}
	secrets := map[string]string{}
	if t.secrets != "" {
		raw, err := c.ReadFile(t.secrets)
		if err != nil {
			return nil, err
		}
		if secrets, err = settingsfile.ReadSecrets(t.secrets, raw, cli.Beside(t.secrets)); err != nil {
			return nil, err
		}
	}

	texts := map[string]string{"name": name, "file": t.file, "template": string(source), "dry_run": cmd.Flag("dry-run").Value.String()}
	for parameter, values := range map[string]map[string]string{"variables": variables, "secrets": secrets} {
		encoded, err := json.Marshal(values)
		if err != nil {
			return nil, err
		}
		texts[parameter] = string(encoded)
	}
	if worker := cmd.Flag("worker"); worker.Changed {
		texts["worker"] = worker.Value.String()
	}
	return texts, nil
}

// add adds a tenant from the template, and prints a line for each new password and token.
func (t *tenantTemplate) add(ctx context.Context, c *cli.Invocation, cmd *cobra.Command, client *cli.Client, name string) error {
	texts, err := t.parameters(c, cmd, name)
	if err != nil {
		return err
	}
	answer, err := client.System(ctx, "add_tenant", texts)
	if refusal, is := errors.AsType[*model.Error](err); is && strings.Contains(refusal.Detail, "\n") { // one line for each mistake
		return cli.Refusals{Kind: refusal.Kind, Lines: strings.Split(refusal.Detail, "\n")}
	}
	if err != nil {
		return err
	}
	if t.dryRun {
		return c.PrintDone("the template is valid", cli.DoneJSON{Mirrored: true})
	}

	var credentials []struct {
		Kind  string `json:"kind"`
		Name  string `json:"name"`
		Value string `json:"value"`
	}
	if err := json.Unmarshal([]byte(cli.Result(answer, "credentials")), &credentials); err != nil {
		return err
	}
	if c.JSON {
		return c.PrintJSON(map[string]any{"home": cli.Result(answer, "home"), "credentials": credentials})
	}

	c.Note("Tenant %s is complete, at %s. Passwords, and the tokens for `banyan join`, are shown only once:", name, cli.Clean(cli.Result(answer, "home")))
	for _, one := range credentials {
		if one.Value == "" {
			renew := map[string]string{"user": "users password", "probe": "probes invite"}[one.Kind]
			c.Note("The %s %s was added earlier. If needed, run `banyan tenants %s %s %[2]s`.", cli.Clean(one.Kind), cli.Clean(one.Name), renew, name)
		} else if err := c.Printf("%s\n", cli.Clean(one.Kind+" "+one.Name+" "+one.Value)); err != nil {
			return err
		}
	}
	return nil
}

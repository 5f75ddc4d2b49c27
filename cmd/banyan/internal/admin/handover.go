package admin

import (
	"context"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/rest"
	"banyan/internal/text/charset"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

type handoverJSON struct {
	rest.HandedOver
	DryRun bool `json:"dry_run,omitempty"`
}

func newHandover(c *cli.Invocation) *cobra.Command {
	var q apiv1.HandOverRequest
	var files []string
	cmd := &cobra.Command{
		Use:   "handover PATH NEW_PATH",
		Short: "Hand a device over to another node",
		Long: `Create a device at another node with the same settings, label, tags and position, and remove the
old one. If the old node is unreachable, the removal is queued. Charts, queries and reports at
this node and above reach back into the time before.

The old node's alert definitions, check overrides, maintenance windows and history policies that
name only this device go with it. This node's settings are rewritten as in a move. Open alerts
end, and are raised anew. What its checks have learned, such as which ports are in use, is kept.

No node can read secrets from another, so the command asks for them. In a script, give
--secret for each, or --no-secrets.`,
		Example: `  banyan handover /sites/kiel/devices/switch /sites/laboe/devices/switch --dry-run
  banyan handover /sites/kiel/devices/switch /sites/laboe/devices/switch --secret community=community.txt`,
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := cli.ParsePath(cmd, args)
			if err != nil {
				return err
			}
			to, err := cli.ParsePath(cmd, args[1:])
			if err != nil {
				return err
			}
			q.Path, q.To = path.String(), to.String()
			q.LeaveRights = !q.GetRights()
			if q.Secrets, err = readSecrets(c, cmd, files); err != nil {
				return err
			}
			if len(files) == 0 && !q.GetNoSecrets() && !q.GetDryRun() {
				if err := askForSecrets(cmd.Context(), c, path, &q); err != nil {
					return err
				}
			}

			done, err := handOver(cmd.Context(), c, path, &q)
			if err != nil {
				return err
			}
			return printHandover(c, &q, &handoverJSON{rest.HandedOverOf(done), q.GetDryRun()})
		},
	}
	flags := cmd.Flags()
	flags.StringArrayVar(&files, "secret", nil, "a secret setting and the file that has its value, as `NAME=FILE`; - is standard input")
	flags.BoolVar(&q.NoSecrets, "no-secrets", false, "the device has no secrets")
	flags.BoolVar(&q.Rights, "rights", true, "rewrite the access rules and exports that name the old path")
	flags.BoolVar(&q.DryRun, "dry-run", false, "check it and list what it would do, and change nothing")
	cmd.MarkFlagsMutuallyExclusive("secret", "no-secrets")
	return cmd
}

func handOver(ctx context.Context, c *cli.Invocation, path model.Path, q *apiv1.HandOverRequest) (*apiv1.HandOverResponse, error) {
	ctx, client, stop, err := c.Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer stop()
	return cli.Ask(ctx, client, "handover", model.Address{Path: path}, client.Sites.HandOver, q)
}

// readSecrets reads the values of --secret. Errors never quote a file name, since the user may have
// given the secret itself in its place.
func readSecrets(c *cli.Invocation, cmd *cobra.Command, files []string) (map[string]string, error) {
	secrets := map[string]string{}
	for _, given := range files {
		name, file, named := strings.Cut(given, "=")
		if !named || model.CheckName(name) != nil {
			return nil, cli.Usagef(cmd, "--secret takes NAME=FILE")
		}
		content, err := c.ReadFile(file)
		if err != nil {
			return nil, cli.Usagef(cmd, "--secret %s: its file cannot be read; give the name of a file, or -, and not the secret itself", name)
		}

		text, ok := charset.Decode(string(content), charset.UTF8)
		if secrets[name] = strings.TrimRight(text, "\r\n"); secrets[name] == "" || !ok {
			return nil, cli.Usagef(cmd, "--secret %s: its file is empty, or is not UTF-8 text", name)
		}
	}
	return secrets, nil
}

// askForSecrets prompts for each secret that the device may have.
func askForSecrets(ctx context.Context, c *cli.Invocation, path model.Path, q *apiv1.HandOverRequest) error {
	preview, err := handOver(ctx, c, path, &apiv1.HandOverRequest{Path: q.GetPath(), To: q.GetTo(), DryRun: true})
	if err != nil || len(preview.GetSecrets()) == 0 {
		return err
	}
	terminal := c.Typist()
	if terminal == nil {
		return &model.Error{
			Kind: model.KindInvalid, Op: "handover", Path: path, Detail: "its secrets cannot be read from the old node: " + strings.Join(preview.GetSecrets(), ", "),
			Remedy: "give --secret NAME=FILE for those that it has, or --no-secrets",
		}
	}

	for _, name := range preview.GetSecrets() {
		value, err := c.AskUnseen(terminal, cli.Clean(name)+" (empty for none): ")
		if err != nil {
			return err
		}
		if value != "" {
			q.Secrets[name] = value
		}
	}
	q.NoSecrets, c.Began = len(q.GetSecrets()) == 0, time.Now() // typing does not count against --timeout
	return nil
}

func printHandover(c *cli.Invocation, q *apiv1.HandOverRequest, done *handoverJSON) error {
	if c.JSON {
		return c.PrintJSON(done)
	}
	verb := "handed"
	if done.DryRun {
		verb = "would hand"
	}
	if err := c.Printf("%s %s over to %s\n", verb, q.GetPath(), q.GetTo()); err != nil {
		return err
	}

	if done.DryRun && len(done.Secrets) > 0 {
		c.Note("It will ask for: %s.", cli.Clean(strings.Join(done.Secrets, ", ")))
	}
	return c.PrintReferences(done.References)
}

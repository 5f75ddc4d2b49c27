package contexts

import (
	"context"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/settingsfile"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newExport(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "export [PATH]",
		Short: "Export settings as a YAML file",
		Long: `Write a consistent snapshot of the settings at and below a path as YAML. It contains the
non-default settings that you may see. Secrets are written as {secret: NAME}. Contexts
discovered by devices, mounted contexts, links and tokens are omitted, and counted in the
file's header.`,
		Example: `  banyan export > site.yaml
  banyan export /devices > devices.yaml`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: cli.ConnectedFor(c, cli.ParsePath, func(ctx context.Context, client *cli.Client, path model.Path) error {
			state, err := fetchState(ctx, client, path)
			if err != nil {
				return err
			}
			reasons := askSecrets(ctx, client, state, state.UnknownSecrets(path))
			noteUnknownSecrets(c, state, state.UnknownSecrets(path), reasons, "the file lists them as optional")
			noteUnreachable(ctx, c, client, []string{state.OwnerOf(path)})
			_, err = c.Out.Write(settingsfile.Write(state, path))
			return err
		}),
	}
}

// fetchState fetches the settings at and below a path.
func fetchState(ctx context.Context, client *cli.Client, path model.Path) (*settingsfile.State, error) {
	// A stream cannot be retried after a login, so a unary request checks the session first.
	if _, err := cli.Ask(ctx, client, "export", model.Address{Path: path}, client.Session.Who, &apiv1.WhoRequest{}); err != nil {
		return nil, err
	}
	stream, err := client.Trees.Export(client.Prove(ctx), &apiv1.ExportRequest{Path: path.String()})
	if err != nil {
		return nil, client.Failure(ctx, "export", model.Address{Path: path}, err)
	}
	defer func() { _ = stream.Close() }()
	r := settingsfile.NewStateReader()
	complete := false
	for stream.Receive() {
		part := stream.Msg()
		if err := r.Add(part); err != nil {
			return nil, err
		}
		complete = part.GetComplete()
	}
	if err := stream.Err(); err != nil {
		return nil, client.Failure(ctx, "export", model.Address{Path: path}, err)
	}
	if !complete {
		return nil, &model.Error{Kind: model.KindUnavailable, Op: "export", Path: path, Detail: "the node ended the answer before it was complete", Remedy: "try again"}
	}
	return r.State, nil
}

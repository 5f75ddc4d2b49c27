package admin

import (
	"context"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"

	"github.com/spf13/cobra"
)

func newRecover(c *cli.Invocation) *cobra.Command {
	var addresses []string
	cmd := &cobra.Command{
		Use:   "recover LINK",
		Short: "Create a token to restore a lost node from its backup on this node",
		Long: `Create a token that releases this node's copy of the encrypted backup of LINK's peer. The
token works once, within 15 minutes, and only together with the peer's recovery key. On the
replacement machine, run "banyan restore TOKEN --dir DIR" and then "banyan serve"; the link
reconnects automatically. The token is printed on standard output.`,
		Example: `  banyan recover berlin
  banyan --profile hq recover berlin | ssh newberlin banyan restore - --dir /var/lib/banyan --key-file berlin.key`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompleteChild(cli.LinksPath),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := cli.LinksPath.Child(args[0])
			if err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			return printRecoveryToken(ctx, c, client, path, addresses)
		},
	}
	cmd.Flags().StringSliceVar(&addresses, "address", nil, "HOST:PORT at which the new machine reaches this node (default the listen address)")
	return cmd
}

// printRecoveryToken calls recover on a link or a tenant's probe.
func printRecoveryToken(ctx context.Context, c *cli.Invocation, client *cli.Client, path model.Path, addresses []string) error {
	given := cli.Named{Texts: cli.Texts("addresses", strings.Join(addresses, ","))}
	answer, err := client.Call(ctx, model.Address{Path: path, Name: "recover"}, given)
	if err != nil {
		return err
	}
	if c.JSON {
		return c.PrintJSON(struct {
			Token     string `json:"token"`
			Expires   string `json:"expires"`
			Made      string `json:"made"`
			Revision  string `json:"revision"`
			Recipient string `json:"recipient"`
		}{cli.Result(answer, "token"), cli.Result(answer, "expires"), cli.Result(answer, "made"), cli.Result(answer, "revision"), cli.Result(answer, "recipient")})
	}
	ends := cli.Result(answer, "expires")
	c.Note("This token hands out the backup of %s, made %s, once, until %s (%s), to who has the key of %s. On the new machine:\n  banyan restore - --dir DIR",
		cli.Clean(path.Base()), cli.Clean(cli.WholeSeconds(cli.Result(answer, "made"))), cli.Clean(ends), cli.Clean(cli.Span(time.Second-cli.AgeOf(ends))), cli.Clean(cli.Result(answer, "recipient")))
	return c.Printf("%s\n", cli.Clean(cli.Result(answer, "token")))
}

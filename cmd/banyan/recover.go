package main

import (
	"strings"
	"time"

	"banyan/model"

	"github.com/spf13/cobra"
)

func newRecover(c *Invocation) *cobra.Command {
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
		ValidArgsFunction: c.CompleteChild(LinksPath),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := LinksPath.Child(args[0])
			if err != nil {
				return Usagef(cmd, "%v", err)
			}
			ctx, at, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			given := Named{Texts: Texts("addresses", strings.Join(addresses, ","))}
			answer, err := at.Call(ctx, model.Address{Path: path, Name: "recover"}, given)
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
				}{Result(answer, "token"), Result(answer, "expires"), Result(answer, "made"), Result(answer, "revision"), Result(answer, "recipient")})
			}
			ends := Result(answer, "expires")
			c.Note("This token hands out the backup of %s, made %s, once, until %s (%s), to who has the key of %s. On the new machine:\n  banyan restore - --dir DIR",
				Clean(args[0]), Clean(WholeSeconds(Result(answer, "made"))), Clean(ends), Clean(Span(time.Second-AgeOf(ends))), Clean(Result(answer, "recipient")))
			return c.Printf("%s\n", Clean(Result(answer, "token")))
		},
	}
	cmd.Flags().StringSliceVar(&addresses, "address", nil, "HOST:PORT at which the new machine reaches this node (default the listen address)")
	return cmd
}

package admin

import (
	"context"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"

	"github.com/spf13/cobra"
)

func newIdentity(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "identity",
		Short: "Show a node's ID and root certificate",
		Long: `Show a node's permanent ID, the root CA that signs its certificates, and the root's expiry.
From DUE onwards, the node rotates its root automatically, provided a linked peer confirms
its clock. Peers accept the new root automatically, even after an outage, as long as the
root they know is still valid.`,
		Example: `  banyan identity
  banyan identity rotate
  banyan identity --json`,
		Args: cobra.NoArgs,
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, _ []string) error {
			answer, err := client.Call(ctx, model.Address{Path: model.MustPath("/system"), Name: "identity"}, cli.Named{})
			if err != nil {
				return err
			}
			if c.JSON {
				return c.PrintJSON(struct {
					ID          string `json:"id"`
					Root        string `json:"root"`
					From        string `json:"from"`
					Until       string `json:"until"`
					Due         string `json:"due"`
					Successions string `json:"successions"`
					LinksUntil  string `json:"links_until"`
					Problem     string `json:"problem,omitempty"`
				}{
					cli.Result(answer, "id"), cli.Result(answer, "root"), cli.Result(answer, "from"), cli.Result(answer, "until"), cli.Result(answer, "due"),
					cli.Result(answer, "successions"), cli.Result(answer, "links_until"), cli.Result(answer, "problem"),
				})
			}
			rows := [][2]string{
				{"ID", cli.Result(answer, "id")}, {"ROOT", cli.Result(answer, "root")}, {"FROM", cli.WholeSeconds(cli.Result(answer, "from"))},
				{"UNTIL", cli.WholeSeconds(cli.Result(answer, "until"))}, {"DUE", cli.WholeSeconds(cli.Result(answer, "due"))},
				{"BEFORE", cli.Result(answer, "successions") + " roots"}, {"LINKS", "certificate until " + cli.WholeSeconds(cli.Result(answer, "links_until"))},
			}
			if problem := cli.Result(answer, "problem"); problem != "" {
				rows = append(rows, [2]string{"PROBLEM", problem})
			}
			for _, row := range rows {
				if err := c.Printf("%s%s%s\n", row[0], strings.Repeat(" ", 9-len(row[0])), cli.Clean(row[1])); err != nil {
					return err
				}
			}
			return nil
		}),
	}
	cmd.AddCommand(newRotate(c), newIdentityReset(c))
	return cmd
}

func newRotate(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "rotate",
		Short: "Rotate the node's root CA",
		Long: `Create a new root CA, signed by the current one, and distribute it to all peers. The node
keeps its ID, links and settings; the old root's key is deleted. Links reconnect within a
second. The old ca.pem remains valid for API clients for some weeks; give them the new one
from the data directory before then.

Rotation alone does not revoke a stolen key, because the thief can also sign a successor. In
that case, rotate and then renew each link: run "banyan invite --again LINK" on the peer and
"banyan join TOKEN" here.`,
		Example: "  banyan identity rotate",
		Args:    cobra.NoArgs,
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, _ []string) error {
			answer, err := client.Call(ctx, model.Address{Path: model.MustPath("/system"), Name: "rotate_root"}, cli.Named{})
			if err != nil {
				return err
			}
			if c.JSON {
				return c.PrintJSON(struct {
					Root  string `json:"root"`
					Until string `json:"until"`
				}{cli.Result(answer, "root"), cli.Result(answer, "until")})
			}
			return c.Printf("%s\n", cli.Clean("the root is "+cli.Result(answer, "root")+", until "+cli.WholeSeconds(cli.Result(answer, "until"))))
		}),
	}
}

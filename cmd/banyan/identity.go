package main

import (
	"strings"

	"banyan/model"

	"github.com/spf13/cobra"
)

func newIdentity(c *Invocation) *cobra.Command {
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
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, at, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := at.Call(ctx, model.Address{Path: model.MustPath("/system"), Name: "identity"}, Named{})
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
					Result(answer, "id"), Result(answer, "root"), Result(answer, "from"), Result(answer, "until"), Result(answer, "due"),
					Result(answer, "successions"), Result(answer, "links_until"), Result(answer, "problem"),
				})
			}
			rows := [][2]string{
				{"ID", Result(answer, "id")}, {"ROOT", Result(answer, "root")}, {"FROM", WholeSeconds(Result(answer, "from"))},
				{"UNTIL", WholeSeconds(Result(answer, "until"))}, {"DUE", WholeSeconds(Result(answer, "due"))},
				{"BEFORE", Result(answer, "successions") + " roots"}, {"LINKS", "certificate until " + WholeSeconds(Result(answer, "links_until"))},
			}
			if problem := Result(answer, "problem"); problem != "" {
				rows = append(rows, [2]string{"PROBLEM", problem})
			}
			for _, row := range rows {
				if err := c.Printf("%s%s%s\n", row[0], strings.Repeat(" ", 9-len(row[0])), Clean(row[1])); err != nil {
					return err
				}
			}
			return nil
		},
	}
	cmd.AddCommand(newRotate(c))
	return cmd
}

func newRotate(c *Invocation) *cobra.Command {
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
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, at, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := at.Call(ctx, model.Address{Path: model.MustPath("/system"), Name: "rotate_root"}, Named{})
			if err != nil {
				return err
			}
			if c.JSON {
				return c.PrintJSON(struct {
					Root  string `json:"root"`
					Until string `json:"until"`
				}{Result(answer, "root"), Result(answer, "until")})
			}
			return c.Printf("%s\n", Clean("the root is "+Result(answer, "root")+", until "+WholeSeconds(Result(answer, "until"))))
		},
	}
}

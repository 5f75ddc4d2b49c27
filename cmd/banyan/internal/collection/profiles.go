package collection

import (
	"context"
	"os"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/server"

	"github.com/spf13/cobra"
)

func newProfiles(c *cli.Invocation) *cobra.Command {
	where := "/devices"
	cmd := &cobra.Command{
		Use:   "profiles",
		Short: "List and validate device profiles",
		Long: `List a node's device profiles: the built-in ones, and the NAME.yaml files in the "profiles"
folder of its data directory, which are loaded without a restart.`,
		Example: "  banyan profiles\n  banyan profiles --at /sites/berlin/devices\n  banyan profiles check pump.yaml",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			folder, err := cli.ParsePath(cmd, []string{where})
			if err != nil {
				return err
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			return showProfiles(ctx, c, client, folder)
		},
	}
	cmd.Flags().StringVar(&where, "at", where, "devices folder of the node to query")
	cmd.AddCommand(newProfileCheck(c))
	return cmd
}

func showProfiles(ctx context.Context, c *cli.Invocation, client *cli.Client, folder model.Path) error {
	address := model.Address{Path: folder, Name: "profiles"}
	answer, err := client.Call(ctx, address, cli.Named{})
	if err != nil {
		return err
	}
	if c.JSON {
		return c.PrintResults(address, answer)
	}
	list := cli.TableOf(answer, "profiles")
	return list.Print("name", "kind", "origin", "title", "problem").Write(c.Out)
}

type checkedJSON struct {
	Name   string   `json:"name"`
	Kind   string   `json:"kind"`
	Title  string   `json:"title,omitempty"`
	Points int      `json:"points"`
	Tables []string `json:"tables,omitempty"`
	Hints  []string `json:"hints,omitempty"`
}

func newProfileCheck(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "check FILE",
		Short: "Validate a device profile",
		Long: `Validate a device profile and print each problem with its line, column and a hint. No
running node is needed.`,
		Example: "  banyan profiles check pump.yaml",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			source, err := os.ReadFile(args[0])
			if err != nil {
				return &model.Error{Kind: model.KindNotFound, Err: err, Remedy: "name a file like pump.yaml"}
			}
			p, err := server.CheckProfile(args[0], source)
			if err != nil {
				return &model.Error{Kind: model.KindInvalid, Detail: "the profile", Err: err}
			}
			form := checkedJSON{Name: p.Name, Kind: p.Kind, Title: p.Title, Points: len(p.Points)}
			for i := range p.Tables {
				form.Tables = append(form.Tables, p.Tables[i].Name)
			}
			for _, hint := range p.Hints {
				form.Hints = append(form.Hints, hint.String())
			}
			if c.JSON {
				return c.PrintJSON(form)
			}
			for _, hint := range form.Hints {
				if err := c.Printf("hint: %s\n", hint); err != nil {
					return err
				}
			}
			return c.Printf("%s is a profile for devices of the kind %s: %d points, %d tables\n", form.Name, form.Kind, form.Points, len(form.Tables))
		},
	}
}

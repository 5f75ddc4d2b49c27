package contexts

import (
	"cmp"
	"slices"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/rest"
	"banyan/internal/text/yamlfile"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newKinds(c *cli.Invocation) *cobra.Command {
	var owner string
	cmd := &cobra.Command{
		Use:   "kinds [KIND]",
		Short: "List the kinds of contexts, or the settings of one",
		Long: `List the kinds of contexts and the folder in which each lives. With KIND, list the settings
that "banyan create" takes for it. With --json, each kind is one line.`,
		Example: `  banyan kinds
  banyan kinds snmp
  banyan kinds modbus --path /sites/berlin`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := cli.ParsePath(cmd, []string{owner})
			if err != nil {
				return err
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := cli.Ask(ctx, client, "list kinds", model.Address{Path: path}, client.Catalog.Kinds, &apiv1.KindsRequest{Path: path.String()})
			if err != nil {
				return err
			}
			if len(args) == 0 {
				return printKinds(c, answer)
			}
			return printKind(c, answer.GetKinds(), args[0])
		},
	}
	cmd.Flags().StringVar(&owner, "path", "/", "list the kinds of the node that owns this `PATH`")
	_ = cmd.RegisterFlagCompletionFunc("path", c.CompletePath)
	return cmd
}

func printKinds(c *cli.Invocation, answer *apiv1.KindsResponse) error {
	t := &cli.Table{}
	t.Add("KIND", "TYPE", "FOLDER", "DESCRIPTION")
	for _, kind := range rest.KindsOf(answer).Kinds {
		if c.JSON {
			if err := c.PrintJSON(kind); err != nil {
				return err
			}
			continue
		}
		typ := "-"
		if kind.Device {
			typ = "device"
		} else if !kind.Creatable {
			typ = "built-in"
		}
		t.Add(kind.Name, typ, cli.OrDash(kind.Folder), kind.Description)
	}
	if c.JSON {
		return nil
	}
	return t.Write(c.Out)
}

func printKind(c *cli.Invocation, kinds []*apiv1.KindInfo, name string) error {
	names := make([]string, len(kinds))
	for i, kind := range kinds {
		names[i] = kind.GetName()
	}
	i := slices.Index(names, name)
	if i < 0 {
		return &model.Error{Kind: model.KindNotFound, Detail: "there is no kind " + name, Remedy: yamlfile.DidYouMean(name, names)}
	}
	if c.JSON {
		return printKinds(c, &apiv1.KindsResponse{Kinds: kinds[i : i+1]})
	}
	if err := c.Printf("%s: %s\n", cli.Clean(name), cli.Clean(kinds[i].GetDescription())); err != nil || len(kinds[i].GetSettings()) == 0 {
		return err
	}
	t := &cli.Table{}
	t.Add("SETTING", "TYPE", "DEFAULT", "RIGHT", "DESCRIPTION")
	for _, s := range kinds[i].GetSettings() {
		typ := s.GetType()
		if s.GetSecret() {
			typ += ", secret"
		}
		if s.GetLocal() {
			typ += ", local"
		}
		t.Add(s.GetName(), typ, cli.OrDash(cli.Cut(cli.CellText(s.GetType(), s.GetDefault()), 30)), s.GetRight(), s.GetDescription())
	}
	if err := t.Write(c.Out); err != nil {
		return err
	}

	if basic := basicSettings(kinds[i]); len(basic) > 0 {
		c.Note("Usually you need only: %s", cli.Clean(strings.Join(basic, " ")))
	}
	return nil
}

// basicSettings returns the commonly needed settings of a kind as NAME=VALUE arguments for
// "banyan create". The value is the setting's choices or an example.
func basicSettings(kind *apiv1.KindInfo) (all []string) {
	for _, control := range kind.GetForm() {
		if control.GetBasic() {
			value := cmp.Or(strings.Join(control.GetChoices(), "|"), control.GetExample(), "...")
			all = append(all, control.GetSetting()+"="+value)
		}
	}
	return all
}

package main

import (
	"slices"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/rest"
	"banyan/yamlfile"

	"github.com/spf13/cobra"
)

func newKinds(c *cli) *cobra.Command {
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
			path, err := parsePath(cmd, []string{owner})
			if err != nil {
				return err
			}
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := ask(ctx, at, "list kinds", model.Address{Path: path}, at.catalog.Kinds, &apiv1.KindsRequest{Path: path.String()})
			if err != nil {
				return err
			}
			if len(args) == 0 {
				return c.printKinds(answer)
			}
			return c.printKind(answer.GetKinds(), args[0])
		},
	}
	cmd.Flags().StringVar(&owner, "path", "/", "list the kinds of the node that owns this `PATH`")
	_ = cmd.RegisterFlagCompletionFunc("path", c.completePath)
	return cmd
}

func (c *cli) printKinds(answer *apiv1.KindsResponse) error {
	t := &table{}
	t.add("KIND", "TYPE", "FOLDER", "DESCRIPTION")
	for _, kind := range rest.KindsOf(answer).Kinds {
		if c.json {
			if err := c.printJSON(kind); err != nil {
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
		t.add(kind.Name, typ, orDash(kind.Folder), kind.Description)
	}
	if c.json {
		return nil
	}
	return t.write(c.out)
}

func (c *cli) printKind(kinds []*apiv1.KindInfo, name string) error {
	names := make([]string, len(kinds))
	for i, kind := range kinds {
		names[i] = kind.GetName()
	}
	i := slices.Index(names, name)
	if i < 0 {
		return &model.Error{Kind: model.KindNotFound, Detail: "there is no kind " + name, Remedy: yamlfile.DidYouMean(name, names)}
	}
	if c.json {
		return c.printKinds(&apiv1.KindsResponse{Kinds: kinds[i : i+1]})
	}
	if err := c.printf("%s: %s\n", clean(name), clean(kinds[i].GetDescription())); err != nil || len(kinds[i].GetSettings()) == 0 {
		return err
	}
	t := &table{}
	t.add("SETTING", "TYPE", "DEFAULT", "RIGHT", "DESCRIPTION")
	for _, s := range kinds[i].GetSettings() {
		typ := s.GetType()
		if s.GetSecret() {
			typ += ", secret"
		}
		if s.GetLocal() {
			typ += ", local"
		}
		t.add(s.GetName(), typ, orDash(cut(cellText(s.GetType(), s.GetDefault()), 30)), s.GetRight(), s.GetDescription())
	}
	return t.write(c.out)
}

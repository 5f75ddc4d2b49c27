package contexts

import (
	"context"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

type positionJSON struct {
	Latitude  float64 `json:"latitude"`
	Longitude float64 `json:"longitude"`
	From      string  `json:"from"`
}

func positionForm(p *apiv1.GeoPosition) *positionJSON {
	if p == nil {
		return nil
	}
	return &positionJSON{p.GetLatitude(), p.GetLongitude(), p.GetFrom()}
}

func newPosition(c *cli.Invocation) *cobra.Command {
	var set string
	var unset bool
	cmd := &cobra.Command{
		Use:   "position PATH",
		Short: "Show or set the geographic position of a context",
		Long: `Show the position of a context and where it comes from, or change it. A context without a
position inherits the nearest one above it. The position of /system is that of the site: it
applies to everything the node owns.`,
		Example: `  banyan position /system --set 52.52,13.405
  banyan position /sites/berlin/devices/pump
  banyan position /devices/buoy --clear`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := cli.ParsePath(cmd, args)
			if err != nil {
				return err
			}
			var change *apiv1.PositionChange
			switch sets := cmd.Flags().Changed("set"); {
			case sets && unset:
				return cli.Usagef(cmd, "give --set or --clear, not both")
			case sets:
				location, err := model.ParseLocation(set)
				if err != nil {
					return cli.Usagef(cmd, "%v", err)
				}
				change = &apiv1.PositionChange{Latitude: &location.Latitude, Longitude: &location.Longitude}
			case unset:
				change = &apiv1.PositionChange{}
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			if change == nil {
				return printPosition(ctx, c, client, path)
			}
			edit := &apiv1.Edit{Path: path.String(), Operation: &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Position: change}}}
			done, err := cli.Ask(ctx, client, "set", model.Address{Path: path}, client.Trees.Apply, &apiv1.ApplyRequest{Edits: []*apiv1.Edit{edit}})
			if err != nil {
				return err
			}
			return c.PrintDone("changed the position of "+path.String(), cli.DoneJSON{Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()})
		},
	}
	cmd.Flags().StringVar(&set, "set", "", "new position as `LATITUDE,LONGITUDE` in decimal degrees")
	cmd.Flags().BoolVar(&unset, "clear", false, "remove the context's own position")
	return cmd
}

func printPosition(ctx context.Context, c *cli.Invocation, client *cli.Client, path model.Path) error {
	info, err := cli.Ask(ctx, client, "get", model.Address{Path: path}, client.Trees.Describe, &apiv1.DescribeRequest{Path: path.String()})
	if err != nil {
		return err
	}
	p := info.GetPosition()
	switch {
	case c.JSON:
		return c.PrintJSON(struct {
			Position *positionJSON `json:"position"`
		}{positionForm(p)})
	case p == nil:
		c.Note("%s has no position, and inherits none.", path)
		return nil
	}
	location := model.Location{Latitude: p.GetLatitude(), Longitude: p.GetLongitude(), Known: true}
	return c.Printf("%s  from %s\n", location, cli.Clean(p.GetFrom()))
}

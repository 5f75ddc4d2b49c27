package contexts

import (
	"context"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newCreate(c *cli.Invocation) *cobra.Command {
	var flags cli.NamedFlags
	var label string
	var queue cli.QueueFlags
	cmd := &cobra.Command{
		Use:   "create PATH KIND [NAME=VALUE]...",
		Short: "Create a context",
		Long: `Create a context of the given kind on the node that owns the path. NAME=VALUE gives a
setting, parsed according to its type; NAME:=JSON takes the JSON form. --stdin NAME reads
one setting from standard input, such as a table in CSV. Other settings take their defaults.`,
		Example: `  banyan create /devices/sim simulator points=100 poll_interval=1s
  banyan create /sites/berlin/devices/hall folder --label "Hall 3"
  banyan create /rules/owners processor when=true match=source --stdin table < owners.csv
  banyan create /roles/viewers role --values '{"rules":{"columns":[{"name":"pattern","type":"string"},{"name":"right","type":"string"}],"rows":[["/**","view"]]}}'`,
		Args:              cobra.MinimumNArgs(2),
		ValidArgsFunction: c.CompleteCreation,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := cli.ParsePath(cmd, args)
			if err == nil {
				err = queue.Check(cmd)
			}
			if err != nil {
				return err
			}
			given, err := flags.Read(c, cmd, args[2:])
			if err != nil {
				return err
			}
			if name := flags.Secret; name != "" {
				given.Texts[name] = c.TableText(name, given.Texts[name])
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			done, err := cli.Ask(ctx, client, "create", model.Address{Path: path}, client.Trees.Create, &apiv1.CreateRequest{
				Path: path.String(), Kind: args[1], Label: label, Texts: given.Texts, Settings: given.Values, Until: queue.Until,
			})
			if err != nil {
				return err
			}
			if ended, err := c.Settled(cmd.Context(), client, &queue, done.GetRequest()); !ended || err != nil {
				return err
			}
			warnOfRoute(ctx, c, client, path)
			noteEarlierDevice(ctx, c, client, path)
			return c.PrintDone("created "+path.String(), cli.DoneJSON{ID: done.GetId(), Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()})
		},
	}
	flags.Register(cmd)
	queue.Register(cmd)
	cmd.Flags().StringVar(&label, "label", "", "display name (any Unicode text)")
	return cmd
}

// noteEarlierDevice says if a new device does not continue the history at its path.
func noteEarlierDevice(ctx context.Context, c *cli.Invocation, client *cli.Client, path model.Path) {
	if !strings.Contains(path.String(), "/devices/") {
		return
	}
	if earlier, _ := cli.EarlierDevice(ctx, client, path); earlier { // a folder lacks the setting
		c.Note("An earlier device was at this path. To continue its history, run: banyan history join %s", path)
	}
}

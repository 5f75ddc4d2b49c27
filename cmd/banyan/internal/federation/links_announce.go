package federation

import (
	"context"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/structpb"
)

// announceTimeout is how long the command waits for connected peers to store new addresses.
const announceTimeout = 3 * time.Second

func newAnnounce(c *cli.Invocation) *cobra.Command {
	var check, none bool
	cmd := &cobra.Command{
		Use:   "announce [HOST:PORT...]",
		Short: "Announce this node's addresses, and show which peers have learned them",
		Long: `Announce further addresses of this node to the peers that dial it, before it moves. They store
the addresses, and dial them when their own fail. New invitations contain them too. The list
replaces the previous one, and is the setting /links:announce.

Without addresses, only show the state of each peer. Keep the old address until all are READY.
--check has the peers try the addresses, and exits with 1 unless all of them reach this node.`,
		Example: "  banyan links announce hq.example.net:7443\n  banyan links announce\n  banyan links announce --check",
		Args:    cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if none && len(args) > 0 {
				return cli.Usagef(cmd, "give addresses or --none, not both")
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()

			if none || len(args) > 0 {
				if err := announce(ctx, client, args); err != nil {
					return err
				}
			}
			given := cli.Named{}
			if check {
				given.Texts = cli.Texts("check", "true")
			}
			ctx, end := c.RestartTimeout(cmd.Context(), client)
			defer end()
			answer, err := client.Call(ctx, announcedFunction, given)
			if err != nil {
				return err
			}
			return printAnnounced(c, answer, check)
		},
	}
	cmd.Flags().BoolVar(&check, "check", false, "have each peer try the addresses")
	cmd.Flags().BoolVar(&none, "none", false, "stop announcing addresses")
	return cmd
}

var announcedFunction = model.Address{Path: cli.LinksPath, Name: "announced"}

// announce sets the addresses, and gives the peers that were connected a moment to store them.
func announce(ctx context.Context, client *cli.Client, addresses []string) error {
	setting := model.Address{Path: cli.LinksPath, Name: "announce"}
	request := &apiv1.SetRequest{Address: setting.String(), Value: structpb.NewStringValue(strings.Join(addresses, ","))}
	if _, err := cli.Ask(ctx, client, "set", setting, client.Trees.Set, request); err != nil {
		return err
	}

	for end := time.Now().Add(announceTimeout); time.Now().Before(end); backoff.Sleep(ctx, 200*time.Millisecond) {
		answer, err := client.Call(ctx, announcedFunction, cli.Named{})
		if err != nil || waitingPeers(cli.TableOf(answer, "peers")) == 0 {
			return err
		}
	}
	return nil
}

func waitingPeers(peers cli.ResultTable) (count int) {
	for i := range peers.Rows {
		if peers.Cell(i, "ready") != "true" {
			count++
		}
	}
	return count
}

func printAnnounced(c *cli.Invocation, answer *apiv1.CallResponse, check bool) error {
	addresses := cli.Clean(cli.Result(answer, "addresses"))
	peers := cli.TableOf(answer, "peers")
	if addresses == "" && check {
		return &model.Error{Kind: model.KindConflict, Detail: "this node announces no addresses", Remedy: "give them as arguments"}
	}
	if addresses == "" {
		c.Note("This node announces no addresses.")
		return nil
	}

	var err error
	if c.JSON {
		err = c.PrintRows(&peers)
	} else {
		err = peers.Print("link", "ready", "state", "detail").Write(c.Out)
	}
	if err != nil {
		return err
	}

	waiting := waitingPeers(peers)
	switch {
	case waiting > 0:
		c.Note("%d of %d peers are not ready for %s: keep the old address.", waiting, len(peers.Rows), addresses)
	case check:
		c.Note("All peers that dial reach this node at %s.", addresses)
	default:
		c.Note("All peers that dial have learned %s. Once this node answers there, --check has them try it.", addresses)
	}
	if check && waiting > 0 {
		return cli.EndedWith{Code: cli.ExitFailed}
	}
	return nil
}

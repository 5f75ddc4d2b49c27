package admin

import (
	"context"

	"banyan/cmd/banyan/internal/cli"
	"banyan/server"
	"banyan/topologies"

	"github.com/spf13/cobra"
)

func newTopology(c *cli.Invocation) *cobra.Command {
	t := &topologyFlags{Invocation: c}
	cmd := &cobra.Command{
		Use:   "topology",
		Short: "Run a local multi-node network from a YAML file",
		Long: `Run a network of nodes, links, devices and users, described in one YAML file, as processes
on this machine. "up" creates DIR, which holds the identities, data, passwords and logs.
Networks in different directories are independent.`,
		Example: `  banyan topology check topologies/three-tier.yaml
  banyan topology up topologies/three-tier.yaml --dir D --detach
  banyan --net D --node hq tree
  banyan topology down --dir D`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(t.check(), t.up(), t.status(), t.start(), t.stop(), t.restart(), t.down(), t.site(), t.building())
	return cmd
}

// topologyFlags holds the flags of the topology commands.
type topologyFlags struct {
	*cli.Invocation
	dir    string
	detach bool
	keep   bool
}

// config returns the configuration with which networks run.
func (t *topologyFlags) config(cmd *cobra.Command, detach bool) (topologies.Config, error) {
	dir := t.dir
	if dir == "" {
		dir = t.Net
	}
	if dir == "" {
		return topologies.Config{}, cli.Usagef(cmd, "which network? Give --dir DIR")
	}
	progress := func(line string) { t.Note("%s", cli.Clean(line)) }
	return topologies.Config{Dir: dir, Detach: detach, Progress: progress}, nil
}

// withDir adds the flag --dir, with completion of directories.
func (t *topologyFlags) withDir(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().StringVar(&t.dir, "dir", "", "network `DIR` (default the value of --net)")
	_ = cmd.MarkFlagDirname("dir") // cannot fail: the flag exists
	return cmd
}

func (t *topologyFlags) completeNodes(_ *cobra.Command, _ []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
	dir := t.dir
	if dir == "" {
		dir = t.Net
	}
	n, err := cli.OpenNetwork(dir)
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return n.Names(), cobra.ShellCompDirectiveNoFileComp
}

func (t *topologyFlags) check() *cobra.Command {
	return &cobra.Command{
		Use:     "check FILE",
		Short:   "Validate a topology file",
		Long:    `Validate a topology file and print each problem with its position and a hint.`,
		Example: "  banyan topology check topologies/three-tier.yaml",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			drivers, err := server.CheckingDrivers()
			if err != nil {
				return err
			}
			topology, err := topologies.ReadFile(args[0], drivers)
			if err != nil {
				return err
			}
			if t.JSON {
				return t.PrintJSON(struct {
					Network string   `json:"network"`
					Nodes   []string `json:"nodes"`
					Links   int      `json:"links"`
				}{topology.Name, topology.Names(), len(topology.Links)})
			}
			return t.Printf("%s: network %s, %d nodes, %d links\n", cli.Clean(args[0]), cli.Clean(topology.Name), len(topology.Nodes), len(topology.Links))
		},
	}
}

func (t *topologyFlags) up() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "up FILE",
		Short: "Start a network and connect its links",
		Long: `Bring the network in DIR into line with the file: create and start nodes, join links, and
create devices and users. Running it again does only what is missing. The nodes run until
Ctrl-C or SIGTERM. With --detach the command returns once the network is up; stop it with
"banyan topology down".`,
		Example: `  banyan topology up topologies/three-tier.yaml --dir D
  banyan topology up topologies/three-tier.yaml --dir D --detach`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			config, err := t.config(cmd, t.detach)
			if err != nil {
				return err
			}
			n, err := topologies.Up(cmd.Context(), config, args[0])
			if err != nil {
				return err
			}
			defer n.Close()
			if err := t.printStatus(cmd.Context(), n); err != nil || t.detach {
				return err
			}
			t.Note("The network runs until this command ends; press Ctrl-C. Its data stay in %s.", cli.Clean(config.Dir))
			<-cmd.Context().Done()
			return n.Stop(context.WithoutCancel(cmd.Context()))
		},
	}
	cmd.Flags().BoolVar(&t.detach, "detach", false, "return once the network is up, and leave it running")
	return t.withDir(cmd)
}

func (t *topologyFlags) printStatus(ctx context.Context, n *topologies.Network) error {
	status, err := n.Status(ctx)
	if err != nil {
		return err
	}
	if t.JSON {
		return t.PrintJSON(status)
	}
	return t.Printf("%s", status)
}

// onNetwork makes cmd run do on the existing network that --dir names.
func (t *topologyFlags) onNetwork(cmd *cobra.Command, do func(ctx context.Context, n *topologies.Network, args []string) error) *cobra.Command {
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		config, err := t.config(cmd, true) // started nodes outlive this command
		if err != nil {
			return err
		}
		n, err := topologies.Open(config)
		if err != nil {
			return err
		}
		defer n.Close()
		return do(cmd.Context(), n, args)
	}
	if cmd.Args == nil {
		cmd.ValidArgsFunction = t.completeNodes
	}
	return t.withDir(cmd)
}

func (t *topologyFlags) status() *cobra.Command {
	return t.onNetwork(&cobra.Command{
		Use:   "status",
		Short: "Show the state of a network's nodes and links",
		Long: `Show a network's nodes, the state of their links, and the files that hold the administrator
passwords.`,
		Example: "  banyan topology status --dir D\n  banyan topology status --dir D --json",
		Args:    cobra.NoArgs,
	}, func(ctx context.Context, n *topologies.Network, _ []string) error { return t.printStatus(ctx, n) })
}

func (t *topologyFlags) start() *cobra.Command {
	return t.onNetwork(&cobra.Command{
		Use:     "start [NODE]...",
		Short:   "Start stopped nodes",
		Long:    `Start the named nodes, or all nodes, and leave them running.`,
		Example: "  banyan topology start --dir D\n  banyan topology start berlin --dir D",
	}, func(ctx context.Context, n *topologies.Network, args []string) error { return n.Start(ctx, args...) })
}

func (t *topologyFlags) stop() *cobra.Command {
	return t.onNetwork(&cobra.Command{
		Use:     "stop [NODE]...",
		Short:   "Stop nodes and keep their data",
		Long:    `Stop the named nodes, or all nodes. Their data is kept for the next start.`,
		Example: "  banyan topology stop berlin --dir D",
	}, func(ctx context.Context, n *topologies.Network, args []string) error { return n.Stop(ctx, args...) })
}

func (t *topologyFlags) restart() *cobra.Command {
	return t.onNetwork(&cobra.Command{
		Use:     "restart [NODE]...",
		Short:   "Restart nodes",
		Long:    `Restart the named nodes, or all nodes.`,
		Example: "  banyan topology restart region-north --dir D",
	}, func(ctx context.Context, n *topologies.Network, args []string) error { return n.Restart(ctx, args...) })
}

func (t *topologyFlags) down() *cobra.Command {
	cmd := t.onNetwork(&cobra.Command{
		Use:   "down",
		Short: "Stop a network and remove it",
		Long: `Stop all nodes and remove the network's data. With --keep, the data remains for the next
"up".`,
		Example: "  banyan topology down --dir D\n  banyan topology down --dir D --keep",
		Args:    cobra.NoArgs,
	}, func(ctx context.Context, n *topologies.Network, _ []string) error { return n.Down(ctx, t.keep) })
	cmd.Flags().BoolVar(&t.keep, "keep", false, "keep the data")
	return cmd
}

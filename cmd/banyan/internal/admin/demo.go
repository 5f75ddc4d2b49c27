package admin

import (
	"os"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/topologies"

	"github.com/spf13/cobra"
)

func newDemo(c *cli.Invocation) *cobra.Command {
	var dir, file string
	var every time.Duration
	var refreshes int
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Run a small simulated city and show it live",
		Long: `Start a small city on this machine: a control centre, two districts and five buildings with
simulated equipment, syslog, an office network and BACnet controllers. Something goes wrong every
40 seconds. The terminal shows alerts, links and values, and an address of the console that signs
in once, within 15 minutes.

Ctrl-C stops the network and removes its data. Without a terminal, the page is printed five times.
With --dir the data is kept, and other commands can connect with --net DIR. With --file, that
network's live tree is shown instead.`,
		Example: `  banyan demo
  banyan demo --dir D                    # and elsewhere: banyan --net D --node hq tree
  banyan demo --file my-network.yaml --node hq`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if every < 0 || refreshes < 0 {
				return cli.Usagef(cmd, "--every and --refreshes must not be negative")
			}
			return topologies.Demo(cmd.Context(), topologies.DemoConfig{
				Config: topologies.Config{Dir: dir, Progress: func(line string) { c.Note("%s", cli.Clean(line)) }},
				File:   file, Program: os.Args[0], Node: c.Node, Out: c.Out, Every: every, Refreshes: refreshes,
			})
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&dir, "dir", "", "`DIR` in which to keep the network (default a temporary directory)")
	flags.StringVar(&file, "file", "", "topology `FILE` to run instead of the built-in one")
	flags.DurationVar(&every, "every", time.Second, "refresh interval")
	flags.IntVar(&refreshes, "refreshes", 5, "number of refreshes when there is no terminal")
	_ = cmd.MarkFlagDirname("dir") // cannot fail: the flags exist
	_ = cmd.MarkFlagFilename("file", "yaml", "yml")
	return cmd
}

package admin

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

var (
	recordedProfiles = []string{"cpu", "block", "mutex", "trace"}
	snapshotProfiles = []string{"heap", "allocs", "goroutine", "threadcreate"}
)

func newPprof(c *cli.Invocation) *cobra.Command {
	var out string
	var seconds int
	var text, force bool
	names := slices.Concat(recordedProfiles, snapshotProfiles)
	cmd := &cobra.Command{
		Use:   "pprof NAME",
		Short: "Download a Go runtime profile of a running node",
		Long: `Download a profile for "go tool pprof", or an execution trace for "go tool trace".
cpu, block, mutex and trace are recorded for --seconds; heap, allocs, goroutine and
threadcreate are snapshots. Requires the administer right on /system, and is audited.
In a cluster, the profile is the leader's.`,
		Example: `  banyan pprof cpu --seconds 10
  banyan pprof heap --out before.pprof
  banyan pprof goroutine --text`,
		Args: cobra.ExactArgs(1), ValidArgs: names,
		RunE: func(cmd *cobra.Command, args []string) error {
			name := args[0]
			query := url.Values{}
			suffix := ".pprof"
			switch recorded := slices.Contains(recordedProfiles, name); {
			case !slices.Contains(names, name):
				return cli.Usagef(cmd, "there is no profile %.40q; use one of %s", name, strings.Join(names, ", "))
			case text && name != "goroutine":
				return cli.Usagef(cmd, "--text is for the goroutine profile")
			case text:
				query.Set("debug", "2")
				suffix = ".txt"
			case recorded:
				query.Set("seconds", strconv.Itoa(seconds))
			}
			if cmd.Flags().Changed("seconds") && !query.Has("seconds") {
				return cli.Usagef(cmd, "%s is a snapshot, and takes no --seconds", name)
			}
			if name == "trace" {
				suffix = ".out"
			}
			file := cmp.Or(out, name+suffix)
			if err := checkOverwrite("pprof", "profile", file, force); err != nil {
				return err
			}
			removeDefaultTimeout(c, cmd)
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			var size int64
			route := "/debug/pprof/" + strings.Replace(name, "cpu", "profile", 1) + "?" + query.Encode()
			if err := client.Download(ctx, "pprof", route, file, func(done, _ int64) { size = done }); err != nil {
				return err
			}
			if c.JSON {
				return c.PrintJSON(map[string]any{"profile": name, "file": file, "size": size})
			}
			return c.Printf("wrote %s, %s\n", cli.Clean(file), cli.BytesText(size))
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&out, "out", "", "`FILE` to write (default NAME.pprof, trace.out or goroutine.txt)")
	flags.IntVar(&seconds, "seconds", 30, "how long to record, 1 to 300")
	flags.BoolVar(&text, "text", false, "write the stack of every goroutine as text")
	flags.BoolVar(&force, "force", false, "replace an existing FILE")
	return cmd
}

package admin

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strconv"

	"banyan/cmd/banyan/internal/cli"
	"banyan/failover"
	"banyan/model"
	"banyan/server"

	"github.com/spf13/cobra"
)

func newClusterStatus(c *cli.Invocation) *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use:   "status",
		Short: "List the members of a cluster",
		Long: `List the members of a cluster, and how many more may fail. BEHIND counts log entries that a
member lacks, and HISTORY is the time of recorded history that it lacks: normally a few seconds.
STATE is up, starting, down, disk-hung, diverged, disputed, damaged or rebuilding; each
problem is followed by what to do. A member that cannot reach another is such a problem, and
lowers the number that may fail. The profile remembers the members' addresses, and uses them
when the address that you logged in to does not answer, or is cut off from the leader.

Without a leader, the API refuses requests. Run the command with --dir on any member's server
to ask the members directly.`,
		Example: "  banyan cluster status\n  banyan cluster status --dir /var/lib/banyan",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if dir == "" {
				return showCluster(cmd.Context(), c)
			}
			if file, err := server.LoadFile(filepath.Join(dir, configName)); err == nil {
				dir = file.Data
			}
			members, err := failover.Survey(cmd.Context(), dir)
			if err != nil {
				return err
			}
			status := &cli.ClusterStatus{Tolerance: failover.Tolerance(members)}
			status.Problem, status.Hint = failover.NoLeader(members)
			for _, m := range members {
				problem, hint := m.Problem()
				status.Add(cli.MemberJSON{
					Member: m.Name, Role: m.Role, Voter: m.Voter, Up: m.Up, Behind: m.Behind, Version: m.Version, Address: m.Address, API: m.API, Links: m.Links,
					State: m.State, Problem: problem, Hint: hint, Unreachable: m.UnreachableNames(),
				})
			}
			return printCluster(c, status)
		},
	}
	cmd.Flags().StringVar(&dir, "dir", "", "data directory of a member; asks the members directly, without logging in")
	return cmd
}

func showCluster(ctx context.Context, c *cli.Invocation) error {
	status, err := fetchCluster(ctx, c)
	if err != nil {
		return err
	}
	return printCluster(c, status)
}

func fetchCluster(ctx context.Context, c *cli.Invocation) (*cli.ClusterStatus, error) {
	ctx, client, stop, err := c.Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer stop()
	status, err := client.ClusterStatus(ctx)
	if e, ok := errors.AsType[*model.Error](err); ok {
		unreachable := e.Kind == model.KindUnavailable && e.Remedy == client.Target.Hint
		if e.Kind == model.KindTimeout || unreachable {
			e.Remedy = "on a member's server, `banyan cluster status --dir DIR` works without the API"
		}
	}
	if err != nil {
		return nil, err
	}
	if l, is := client.Target.Logins.(*cli.ProfileLogins); is && !slices.Equal(l.Profile.Members, status.Addresses()) {
		l.Profile.Members = status.Addresses()
		if err := l.Profile.Write(l.Name); err != nil {
			c.Note("The members' addresses were not saved in the profile: %s", cli.Clean(err.Error()))
		}
	}
	return status, nil
}

func printCluster(c *cli.Invocation, s *cli.ClusterStatus) error {
	if c.JSON {
		s.Members = append([]cli.MemberJSON{}, s.Members...)
		return c.PrintJSON(s)
	}
	if len(s.Members) == 0 {
		return c.Printf("a single node, not a cluster\n")
	}
	out := &cli.Table{}
	out.Add("MEMBER", "ROLE", "STATE", "BEHIND", "VERSION", "ADDRESS", "API", "HISTORY")
	for _, m := range s.Members {
		behind := ""
		if m.Up && m.State != failover.StateDiverged {
			behind = strconv.FormatUint(m.Behind, 10)
		}
		out.Add(m.Member, m.Role, m.State, behind, m.Version, m.Address, m.API, m.History())
	}
	err := out.Write(c.Out)
	if s.Version != "" && slices.ContainsFunc(s.Members, func(m cli.MemberJSON) bool { return m.Up && m.Version != s.Version }) {
		c.Note("The cluster version is %s until all members run the same one.", cli.Clean(s.Version))
	}
	for _, m := range s.Members {
		c.NoteProblem(m.Problem, m.Hint)
	}
	switch {
	case s.Leader == "":
		c.NoteProblem(cmp.Or(s.Problem, "there is no leader"), cmp.Or(s.Hint, "try again in a moment"))
	case s.Tolerance < 0:
		c.Note("No majority of the voters is working, so nothing can be written.")
	case s.Tolerance == 0 && slices.ContainsFunc(s.Members, func(m cli.MemberJSON) bool { return len(m.Unreachable) > 0 }):
		c.Note("No fault tolerance: automatic failover needs three running voters that all reach each other.")
	case s.Tolerance == 0:
		c.Note("No fault tolerance: automatic failover needs three running voters.")
	case s.Tolerance > 0:
		c.Note("Fault tolerance: %d of the voters may fail.", s.Tolerance)
	}
	return err
}

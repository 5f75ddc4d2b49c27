package main

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/failover"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server"

	"github.com/spf13/cobra"
)

type clusterStatus struct {
	Leader    string       `json:"leader"`
	Tolerance int          `json:"tolerance"`
	Members   []memberJSON `json:"members"`
	Version   string       `json:"version,omitempty"` // of the cluster
	// Problem and Hint say why there is no leader, and what to do.
	Problem string `json:"problem,omitempty"`
	Hint    string `json:"hint,omitempty"`
}

type memberJSON struct {
	Member  string `json:"member"`
	Role    string `json:"role"`
	Voter   bool   `json:"voter"`
	Up      bool   `json:"up"`
	Behind  uint64 `json:"behind"`
	Version string `json:"version"`
	Address string `json:"address"`
	API     string `json:"api"`
	Links   string `json:"links"`
	State   string `json:"state"`
	Problem string `json:"problem,omitempty"`
	Hint    string `json:"hint,omitempty"`
	// These are empty with --dir, and from an older leader.
	HistoryBehind string `json:"history_behind,omitempty"`
	HistoryState  string `json:"history_state,omitempty"`
}

// history says how much history the member lacks, or else why that is not known.
func (m *memberJSON) history() string {
	if m.HistoryState == "copying" {
		return m.HistoryBehind
	}
	return m.HistoryState
}

func (s *clusterStatus) add(m memberJSON) {
	if m.State == "" { // from an older leader
		m.State = map[bool]string{true: failover.StateUp, false: failover.StateDown}[m.Up]
	}
	if s.Members = append(s.Members, m); m.Role == failover.RoleLeader {
		s.Leader = m.Member
	}
}

func (s *clusterStatus) addresses() (all []string) {
	for _, m := range s.Members {
		all = append(all, m.API)
	}
	return all
}

func newClusterStatus(c *cli) *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use:   "status",
		Short: "List the members of a cluster",
		Long: `List the members of a cluster, and how many more may fail. BEHIND counts log entries that a
member lacks, and HISTORY is the time of recorded history that it lacks: normally a few seconds.
STATE is up, starting, down, disk-hung, diverged, disputed, damaged or rebuilding; each
problem is followed by what to do. The profile remembers the members' addresses, and uses them
when the address that you logged in to does not answer.

Without a leader, the API refuses requests. Run the command with --dir on any member's server
to ask the members directly.`,
		Example: "  banyan cluster status\n  banyan cluster status --dir /var/lib/banyan",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if dir == "" {
				return c.showCluster(cmd.Context())
			}
			if file, err := server.LoadFile(filepath.Join(dir, configName)); err == nil {
				dir = file.Data
			}
			members, err := failover.Survey(cmd.Context(), dir)
			if err != nil {
				return err
			}
			status := &clusterStatus{Tolerance: failover.Tolerance(members)}
			status.Problem, status.Hint = failover.NoLeader(members)
			for _, m := range members {
				problem, hint := m.Problem()
				status.add(memberJSON{m.Name, m.Role, m.Voter, m.Up, m.Behind, m.Version, m.Address, m.API, m.Links, m.State, problem, hint, "", ""})
			}
			return c.printCluster(status)
		},
	}
	cmd.Flags().StringVar(&dir, "dir", "", "data directory of a member; asks the members directly, without logging in")
	return cmd
}

func (c *cli) showCluster(ctx context.Context) error {
	status, err := c.fetchCluster(ctx)
	if err != nil {
		return err
	}
	return c.printCluster(status)
}

func (c *cli) fetchCluster(ctx context.Context) (*clusterStatus, error) {
	ctx, at, stop, err := c.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer stop()
	status, err := at.clusterStatus(ctx)
	var e *model.Error
	if errors.As(err, &e) && (e.Kind == model.KindTimeout || e.Kind == model.KindUnavailable && e.Remedy == at.target.hint) {
		e.Remedy = "on a member's server, `banyan cluster status --dir DIR` works without the API"
	}
	if err != nil {
		return nil, err
	}
	if l, is := at.target.logins.(*profileLogins); is && !slices.Equal(l.profile.Members, status.addresses()) {
		l.profile.Members = status.addresses()
		if err := l.profile.write(l.name); err != nil {
			c.note("The members' addresses were not saved in the profile: %s", clean(err.Error()))
		}
	}
	return status, nil
}

func (at *client) clusterStatus(ctx context.Context) (*clusterStatus, error) {
	answer, err := at.system(ctx, "cluster_status", nil)
	if err != nil {
		return nil, err
	}
	status, rows := &clusterStatus{}, tableOf(answer, "members")
	status.Tolerance, _ = strconv.Atoi(result(answer, "tolerance"))
	status.Version = result(answer, "version")
	for i := range rows.rows {
		cell := func(name string) string { return rows.cell(i, name) }
		behind, _ := strconv.ParseUint(cell("behind"), 10, 64)
		status.add(memberJSON{
			cell("member"), cell("role"), cell("voter") == "true", cell("up") == "true", behind, cell("version"), cell("address"), cell("api"), cell("links"),
			cell("state"), cell("problem"), cell("hint"), cell("history_behind"), cell("history_state"),
		})
	}
	return status, nil
}

// memberAddresses returns none for a single node, an older one, or a user who may not see /system.
// It reads a variable first, because a refused call would be audited.
func (at *client) memberAddresses(ctx context.Context) []string {
	if _, err := at.trees.Get(at.prove(ctx), &apiv1.GetRequest{Address: "/system:cluster_problem"}); err != nil {
		return nil
	}
	status, err := at.clusterStatus(ctx)
	if err != nil {
		return nil
	}
	return status.addresses()
}

func (c *cli) printCluster(s *clusterStatus) error {
	if c.json {
		s.Members = append([]memberJSON{}, s.Members...)
		return c.printJSON(s)
	}
	if len(s.Members) == 0 {
		return c.printf("a single node, not a cluster\n")
	}
	out := &table{}
	out.add("MEMBER", "ROLE", "STATE", "BEHIND", "VERSION", "ADDRESS", "API", "HISTORY")
	for _, m := range s.Members {
		behind := ""
		if m.Up && m.State != failover.StateDiverged {
			behind = strconv.FormatUint(m.Behind, 10)
		}
		out.add(m.Member, m.Role, m.State, behind, m.Version, m.Address, m.API, m.history())
	}
	err := out.write(c.out)
	if s.Version != "" && slices.ContainsFunc(s.Members, func(m memberJSON) bool { return m.Up && m.Version != s.Version }) {
		c.note("The cluster version is %s until all members run the same one.", clean(s.Version))
	}
	for _, m := range s.Members {
		c.noteProblem(m.Problem, m.Hint)
	}
	switch {
	case s.Leader == "":
		c.noteProblem(cmp.Or(s.Problem, "there is no leader"), cmp.Or(s.Hint, "try again in a moment"))
	case s.Tolerance < 0:
		c.note("No majority of the voters is working, so nothing can be written.")
	case s.Tolerance == 0:
		c.note("No fault tolerance: automatic failover needs three running voters.")
	case s.Tolerance > 0:
		c.note("Fault tolerance: %d of the voters may fail.", s.Tolerance)
	}
	return err
}

func (c *cli) noteProblem(problem, hint string) {
	if problem != "" {
		c.note("%s%s: %s.", strings.ToUpper(problem[:1]), clean(problem[1:]), clean(hint))
	}
}

// cannotWrite reports whether the node fails its health check.
func (at *client) cannotWrite(ctx context.Context) bool {
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, at.target.url+"/healthz", nil)
	if err != nil {
		return false
	}
	answer, err := at.over.Do(q)
	if err != nil {
		return false
	}
	_ = answer.Body.Close() // the status says it all
	return answer.StatusCode == http.StatusServiceUnavailable
}

// noteHealth warns of what open alerts cannot show: a node that cannot write cannot raise one. It
// says nothing about what the user may not read.
func (c *cli) noteHealth(ctx context.Context, at *client, cannotWrite bool) {
	if cannotWrite {
		c.noteProblem("the node cannot write, so new alerts are missing here", "run `banyan doctor`")
	}
	if reading, err := at.trees.Get(at.prove(ctx), &apiv1.GetRequest{Address: "/system:cluster_problem"}); err == nil {
		if problem := reading.GetValue().GetStringValue(); problem != "" {
			c.noteProblem("the cluster is degraded ("+problem+")", "run `banyan cluster status`")
		}
	}
}

// nextMemberAfter is how long an address gets before the next member is tried as well.
const nextMemberAfter = 300 * time.Millisecond

// dialAny connects to the node, or to whichever member of its cluster accepts first. The certificate
// is checked against the node's URL in either case. An error is that of the node's own address.
func (to *target) dialAny(ctx context.Context, network, address string) (net.Conn, error) {
	dialer := &net.Dialer{Timeout: 10 * time.Second}
	if u, err := url.Parse(to.url); err != nil || len(to.members) == 0 || u.Host != address && u.Host+":443" != address {
		return dialer.DialContext(ctx, network, address) // a single node, or a proxy
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	addresses := append([]string{address}, slices.DeleteFunc(slices.Clone(to.members), func(m string) bool { return m == address })...)
	conns, problems := make(chan net.Conn), make([]error, len(addresses))
	for started, failed := 0, 0; failed < len(addresses); {
		if i := started; i < len(addresses) {
			started++
			go func() {
				var conn net.Conn
				conn, problems[i] = dialer.DialContext(ctx, network, addresses[i])
				select {
				case conns <- conn:
				case <-ctx.Done():
					if conn != nil {
						_ = conn.Close()
					}
				}
			}()
		}
		select {
		case conn := <-conns:
			if conn != nil {
				return conn, nil
			}
			failed++
		case <-time.After(nextMemberAfter):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return nil, problems[0]
}

package failover

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"
)

// report is what a member says about itself.
type report struct {
	Term    uint64 `json:"term"`
	Last    uint64 `json:"last"`    // index in its log
	Applied uint64 `json:"applied"` // index
	Copied  uint64 `json:"copied"`  // the last term in which it copied all files
	Voter   bool   `json:"voter"`
	Leader  bool   `json:"leader"`
	Version string `json:"version"`
	// Ports are the addresses at which it listens for devices.
	Ports []string `json:"ports,omitempty"`
}

func (g *Group) report() report {
	_, leader := g.raft.LeaderWithID()
	return report{
		Term: g.raft.CurrentTerm(), Last: g.raft.LastIndex(), Applied: g.raft.AppliedIndex(), Copied: g.copied.Load(),
		Voter: g.servers()[g.id], Leader: leader == g.id, Version: g.cfg.Version, Ports: g.ports.addresses(),
	}
}

func (g *Group) serveReports(conn net.Conn) error {
	for {
		if _, err := readFrame(conn, 0); err != nil {
			return err
		}
		if err := send(conn, g.report()); err != nil {
			return err
		}
	}
}

const reportWithin = 2 * time.Second

// reporters holds one connection to each member, for reports.
type reporters struct {
	conns sync.Map // by key: a chan *memberConn of capacity 1, empty while the connection is in use
}

// ask returns a report that the member made after the call began.
func (r *reporters) ask(ctx context.Context, n *network, m *Member) (answer report, err error) {
	fresh := make(chan *memberConn, 1)
	fresh <- nil
	stored, _ := r.conns.LoadOrStore(m.Key, fresh)
	slot, _ := stored.(chan *memberConn)
	var conn *memberConn
	select {
	case conn = <-slot:
	case <-ctx.Done():
		return answer, ctx.Err()
	}
	defer func() { slot <- conn }()
	// An exchange is finished even if nobody waits for it any more, so that the connection survives.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), reportWithin)
	defer cancel()
	deadline, _ := ctx.Deadline()
	for range 2 { // a stored connection may be to a process that has ended
		if conn == nil {
			if conn, _, err = n.call(ctx, m, &request{Kind: kindReport}); err != nil {
				return answer, err
			}
		}
		if err = errors.Join(conn.SetDeadline(deadline), writeFrame(conn, nil), receive(conn, &answer)); err == nil {
			return answer, nil
		}
		_ = conn.Close()
		conn = nil
	}
	return answer, err
}

// askAll asks all members at once. The report of one that does not answer is nil.
func (r *reporters) askAll(ctx context.Context, n *network, members []Member) []*report {
	ctx, cancel := context.WithTimeout(ctx, reportWithin)
	defer cancel()
	reports := make([]*report, len(members))
	var asking sync.WaitGroup
	for i := range members {
		asking.Go(func() {
			if answer, err := r.ask(ctx, n, &members[i]); err == nil {
				reports[i] = &answer
			}
		})
	}
	asking.Wait()
	return reports
}

// Roles of members.
const (
	RoleLeader  = "leader"
	RoleVoter   = "voter"
	RoleStandby = "standby" // it copies everything, and does not vote
	RoleJoining = "joining" // it has not caught up yet
	RoleLeaving = "leaving"
)

// MemberStatus is the state of one member.
type MemberStatus struct {
	Member
	Role    string
	Voter   bool
	Up      bool
	Version string
	Behind  uint64 // entries that the most recent member has and this one has not
}

// Status asks every member how it is.
func (t *Term) Status(ctx context.Context) []MemberStatus {
	g := t.group
	members, servers := g.Roster().Members, g.servers()
	reports := g.reporters.askAll(ctx, g.network, members)
	for i, m := range members {
		if m.id() == g.id { // whether or not it can reach its own address
			own := g.report()
			reports[i] = &own
		}
	}
	return statusOf(members, reports, func(i int) bool { return servers[members[i].id()] })
}

// AllRunThisVersion reports whether every member is up and runs the leader's version of the program.
// If so, it first commits that version's format, which shuts out programs that do not know it.
func (t *Term) AllRunThisVersion(ctx context.Context) bool {
	for _, m := range t.Status(ctx) {
		if !m.Leaving && (!m.Up || m.Version != t.group.cfg.Version) {
			return false
		}
	}
	return t.group.Roster().Format == format || t.changeRoster(func(r *Roster) error {
		r.Format = format
		return nil
	}) == nil
}

// Health is Status as gossip knows it, without asking anybody. Only Voter and Up are set.
func (t *Term) Health() []MemberStatus {
	g := t.group
	var all []MemberStatus
	servers := g.servers()
	for _, m := range g.Roster().Members {
		all = append(all, MemberStatus{Member: m, Voter: servers[m.id()], Up: m.id() == g.id || g.gossip.isAlive(&m)})
	}
	return all
}

// Survey asks the members how they are, with the key in a member's directory. It needs no leader.
// The role of a member that does not answer is empty.
func Survey(ctx context.Context, dir string) ([]MemberStatus, error) {
	self, roster, err := loadMembership(dir)
	if err != nil {
		return nil, err
	}
	n, err := newNetwork(&self, 0, nil)
	if err != nil {
		return nil, err
	}
	defer n.close()
	reports := (&reporters{}).askAll(ctx, n, roster.Members)
	all := statusOf(roster.Members, reports, func(i int) bool { return reports[i] != nil && reports[i].Voter })
	for i := range all {
		if !all[i].Up {
			all[i].Role = ""
		}
	}
	return all, nil
}

func statusOf(members []Member, reports []*report, votes func(int) bool) []MemberStatus {
	var last uint64
	for _, r := range reports {
		if r != nil {
			last = max(last, r.Last)
		}
	}
	all := make([]MemberStatus, len(members))
	for i, r := range reports {
		s := MemberStatus{Member: members[i], Role: RoleStandby, Voter: votes(i), Up: r != nil}
		if s.Up {
			s.Version, s.Behind = r.Version, last-r.Last
		}
		switch {
		case s.Leaving:
			s.Role = RoleLeaving
		case s.Up && r.Leader:
			s.Role = RoleLeader
		case s.Voter:
			s.Role = RoleVoter
		case s.Joining:
			s.Role = RoleJoining
		}
		all[i] = s
	}
	return all
}

// Tolerance is how many more voters may fail before the cluster stops. It is negative without a
// majority.
func Tolerance(members []MemberStatus) int {
	voters, up := 0, 0
	for i := range members {
		if members[i].Voter {
			voters++
			if members[i].Up {
				up++
			}
		}
	}
	return up - (voters/2 + 1)
}

package failover

import (
	"context"
	"slices"
	"strings"
	"time"
)

// Roles of members.
const (
	RoleLeader  = "leader"
	RoleVoter   = "voter"
	RoleStandby = "standby" // it copies everything, and does not vote
	RoleJoining = "joining" // it has not caught up yet
	RoleLeaving = "leaving"
)

// States of members.
const (
	StateUp         = "up"
	StateStarting   = "starting" // it works, and has not compared its history with the leader's yet
	StateDown       = "down"
	StateDiskHung   = "disk-hung"
	StateDiverged   = "diverged"   // it differs from the cluster, and takes no part in it
	StateDisputed   = "disputed"   // it differs from another member, and no majority says which is right
	StateRebuilding = "rebuilding" // it copies the leader's files, and does not vote yet
	StateDamaged    = "damaged"    // it has lost events or settings that another member has; it still votes
)

// States lists all states of members.
var States = []string{StateUp, StateStarting, StateDown, StateDiskHung, StateDiverged, StateDisputed, StateRebuilding, StateDamaged}

// MemberStatus is the state of one member.
type MemberStatus struct {
	Member
	Role    string
	Voter   bool
	Up      bool // it runs, in whatever State
	Version string
	Behind  uint64 // entries that the most up-to-date member has and this one lacks
	State   string
	// Difference says how a member that has diverged differs.
	Difference string
	// Disk is how long its last test write took, or has taken so far.
	Disk time.Duration
	// Unreachable are the running members that this one cannot connect to.
	Unreachable []Member

	cutOff      bool // it does not answer here, but another member reaches it
	absentVoter bool // see Survey
	leaderless  bool // a Survey found no leader
	oldCopies   bool // its copies of the files that bypass the log are much older than the leader's
	otherFiles  bool // it differs from the leader in the files of GroupConfig.Compared
	lacksWrites bool // its log ends before a commit that some member knows of
}

// Works reports whether the member counts towards a majority, if it is a voter.
func (s *MemberStatus) Works() bool {
	impaired := s.State == StateDiskHung || s.State == StateDiverged || s.State == StateRebuilding
	return s.Up && !impaired
}

// UnreachableNames returns the names of Unreachable.
func (s *MemberStatus) UnreachableNames() (names []string) {
	for _, m := range s.Unreachable {
		names = append(names, m.Name)
	}
	return names
}

// Problem says what is wrong with the member and what to do about it. Both are empty if nothing is.
// The texts do not change while the state lasts, since they are the message of an alert.
func (s *MemberStatus) Problem() (problem, next string) {
	if problem, next = s.stateProblem(); problem != "" {
		return problem, next
	}
	return s.pathProblem()
}

// LacksOnlyPaths reports whether the member's Problem is about the network between running members.
func (s *MemberStatus) LacksOnlyPaths() bool {
	state, _ := s.stateProblem()
	path, _ := s.pathProblem()
	return state == "" && path != ""
}

func (s *MemberStatus) pathProblem() (problem, next string) {
	if s.cutOff {
		return "member " + s.Name + " runs, but not every member can reach it", "check the firewalls and routes between the members and " + s.Address
	}
	if len(s.Unreachable) == 0 {
		return "", ""
	}

	var addresses []string
	for _, m := range s.Unreachable {
		addresses = append(addresses, m.Address)
	}
	return "member " + s.Name + " cannot reach " + strings.Join(s.UnreachableNames(), ", "),
		"check the firewalls and routes from " + s.Name + " to " + strings.Join(addresses, ", ")
}

func (s *MemberStatus) stateProblem() (problem, next string) {
	rebuild := "`banyan cluster rebuild " + s.Name + "` shows the difference"
	switch {
	case s.Leaving, s.cutOff:
	case s.State == StateDiverged:
		return "member " + s.Name + " differs from the cluster and has stopped serving (" + s.Difference + ")", rebuild + ", and rebuilds the member with --yes"
	case s.State == StateDisputed:
		return "member " + s.Name + " differs from another, and no majority says which is right", "start the members that are down; " + rebuild
	case s.State == StateDiskHung:
		return "the disk of member " + s.Name + " hangs", "check that disk and the kernel log; the member catches up when the disk answers"
	case s.State == StateDamaged:
		return "member " + s.Name + " has lost event files, or has damaged settings", "check its disk; if it is not rebuilt by itself, " + rebuild + ", and rebuilds the member with --yes"
	case s.State == StateRebuilding:
		return "member " + s.Name + " is being rebuilt", "wait until it has caught up"
	case s.otherFiles:
		return "member " + s.Name + " has other device profiles than the leader", "copy the folder `profiles` to every member"
	case !s.Up && !s.Joining && s.leaderless: // replacing it takes a leader
		return "member " + s.Name + " is down, or cannot be reached from here", "start it, or check the network"
	case !s.Up && !s.Joining:
		return "member " + s.Name + " is down", "start it, or check the network to it; if it is lost, run `banyan cluster replace " + s.Name + "`"
	}
	return "", ""
}

// Status asks every member for its current state.
func (t *Term) Status(ctx context.Context) []MemberStatus {
	servers := t.group.servers()
	members, reports := t.group.askMembers(ctx)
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

// Health is Status without asking anybody: gossip says who is up, and the reports are about a second
// old. Behind is not set.
func (t *Term) Health() []MemberStatus { return t.group.health() }

func (g *Group) health() []MemberStatus {
	members, servers := g.Roster().Members, g.servers()
	reports := make([]*report, len(members))
	for i := range members {
		if m := &members[i]; m.id() == g.id || g.gossip.isAlive(m) {
			// Gossip also counts a member as alive that only a third one reaches.
			if reports[i] = g.lastReport(m); reports[i] == nil && !g.paths.isMissing(m.id()) {
				reports[i] = &report{}
			}
		}
	}
	all := statusOf(members, reports, func(i int) bool { return servers[members[i].id()] })
	for i := range all {
		all[i].Behind = 0
	}
	return all
}

// Survey asks the members for their states, using the key in a member's directory. It needs no leader.
// A member that does not answer has no role and is not marked as a voter, but Tolerance counts it.
func Survey(ctx context.Context, dir string) ([]MemberStatus, error) {
	roster, reports, err := askFrom(ctx, dir, nil)
	if err != nil {
		return nil, err
	}
	return surveyOf(roster, reports), nil
}

// surveyOf builds the result of a Survey. The best-informed report says which of the members that do
// not work are voters.
func surveyOf(roster *Roster, reports []*report) []MemberStatus {
	var newest *report
	for _, r := range reports {
		knowsVoters := r != nil && len(r.Voters) > 0 && r.Diverged == ""
		if !knowsVoters {
			continue
		}
		furtherAhead := newest != nil && !newest.Leader && r.Last > newest.Last
		if newest == nil || r.Leader || furtherAhead {
			newest = r
		}
	}

	all := statusOf(roster.Members, reports, func(i int) bool { return reports[i] != nil && reports[i].Voter })
	for i := range all {
		s := &all[i]
		s.leaderless = !slices.ContainsFunc(reports, func(r *report) bool { return r != nil && r.Leader })
		if !s.Up {
			s.Role = ""
		}
		if !s.Works() && newest != nil {
			s.absentVoter = slices.Contains(newest.Voters, s.id())
		} else if !s.Works() {
			s.absentVoter = !s.Standby && !s.Joining
		}
	}
	return all
}

// statusOf combines the members with their reports, which are nil for those that did not answer.
func statusOf(members []Member, reports []*report, votes func(int) bool) []MemberStatus {
	var last, committed uint64
	var leader *report
	for _, r := range reports {
		if r == nil || r.Diverged != "" {
			continue
		}
		last, committed = max(last, r.Last), max(committed, r.Witnessed)
		if r.Leader {
			leader = r
		}
	}
	all := make([]MemberStatus, len(members))
	for i, r := range reports {
		s := MemberStatus{Member: members[i], Role: RoleStandby, Voter: votes(i), Up: r != nil, State: r.state()}
		if s.Up {
			s.Version = r.Version
			s.Behind = last - min(last, r.Last)
			s.Difference = r.Diverged
			s.Disk = r.Disk
			s.lacksWrites = r.Last < committed
		}
		if s.Up && leader != nil {
			s.oldCopies, s.otherFiles = leader.hasNewerCopies(r), r.hasOtherFiles(leader)
		}
		if s.State == StateUp && isDisputed(r, reports, votes) {
			s.State = StateDisputed
		} else if s.State == StateUp && slices.ContainsFunc(reports, func(other *report) bool { return other.state() == StateUp && other.supplies(r) }) {
			s.State = StateDamaged
		} else if s.State == StateUp && r.Unchecked && leader != nil {
			s.State = StateStarting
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
	addPaths(all, reports)
	return all
}

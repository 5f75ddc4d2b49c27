package failover

import "github.com/hashicorp/raft"

// A member that lags can know of commits that it does not have, from the others' reports. If one of
// those members is then reverted to a snapshot, the two would elect a leader that lacks the commits. So
// a member supports no candidate, itself included, whose log ends before a commit that it knows of.
// While no member forgets, such a candidate cannot win anyway.

// witness notes the commits that the members report. Only watchMembers calls it.
func (g *Group) witness(reports []*report) {
	if g.raft.State() == raft.Leader {
		return // a member that has applied more than the leader has diverged
	}
	for _, r := range reports {
		checked := r != nil && r.Compares && !r.Unchecked
		sameHistory := checked && r.Diverged == "" && r.Term >= g.raft.CurrentTerm()
		if sameHistory && r.Applied > g.witnessed.Load() {
			g.witnessed.Store(r.Applied)
		}
	}
}

// lacksCommits reports whether this member's log ends before a commit that it knows of.
func (g *Group) lacksCommits() bool {
	known := g.witnessed.Load()
	return known > 0 && g.raft.LastIndex() < known
}

// losesCommits reports whether a call asks for a vote for a log that ends before such a commit.
func (g *Group) losesCommits(call any) bool {
	switch q := call.(type) {
	case *raft.RequestVoteRequest:
		return q.LastLogIndex < g.witnessed.Load()
	case *raft.RequestPreVoteRequest:
		return q.LastLogIndex < g.witnessed.Load()
	}
	return false
}

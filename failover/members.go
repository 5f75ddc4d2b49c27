package failover

import (
	"context"
	"slices"
	"time"

	"banyan/internal/backoff"
	"banyan/model"

	"github.com/hashicorp/raft"
)

// Administrators change the roster, and the leader brings the Raft configuration in line with it,
// one step at a time. Any leader can take up a change where a crash interrupted it.

const reconcileEvery = 200 * time.Millisecond

func (t *Term) reconcileMembers(ctx context.Context) {
	g := t.group
	for committed := g.raft.CommitIndex(); backoff.Sleep(ctx, reconcileEvery); {
		before := committed
		committed = g.raft.CommitIndex()
		if err := t.reconcile(ctx, before); err != nil && ctx.Err() == nil {
			g.log.Warn("a change of the members failed; retrying", "error", err)
		}
	}
}

// reconcile makes at most one change of the Raft configuration or the roster. A member has caught up
// if it has applied the index committed.
func (t *Term) reconcile(ctx context.Context, committed uint64) error {
	g := t.group
	roster, servers := g.Roster(), g.servers()
	var ready []*Member // members that have caught up and may get a vote
	staying := 0        // voters that keep their vote
	for i := range roster.Members {
		m := &roster.Members[i]
		id, address := m.id(), raft.ServerAddress(m.id())
		votes, listed := servers[id]
		switch {
		case votes && !m.Leaving && !m.Standby:
			staying++
		case id == g.id:
		case m.Leaving && listed:
			return t.configure(ctx, "member stops replicating", m, func() raft.Future { return g.raft.RemoveServer(id, 0, 0) })
		case m.Leaving:
			return t.changeMember("member removed", m, nil)
		case votes:
			return t.configure(ctx, "member stops voting", m, func() raft.Future { return g.raft.DemoteVoter(id, 0, 0) })
		case !g.gossip.isAlive(m):
		case !listed:
			return t.configure(ctx, "member starts replicating", m, func() raft.Future { return g.raft.AddNonvoter(id, address, 0, 0) })
		case m.Standby && !m.Joining, !t.caughtUp(ctx, m, committed):
		case m.Joining:
			return t.changeMember("member caught up", m, func(m *Member) { m.Joining = false })
		default:
			ready = append(ready, m)
		}
	}

	// An even number of voters tolerates no more failures than one fewer does, so members get their
	// votes in pairs.
	if staying < MaxVoters && len(ready) > staying%2 {
		id := ready[0].id()
		return t.configure(ctx, "member starts voting", ready[0], func() raft.Future { return g.raft.AddVoter(id, raft.ServerAddress(id), 0, 0) })
	}
	if self := roster.byID(g.id); (self.Leaving || self.Standby) && staying > 0 {
		t.yield(nil)
	}
	return nil
}

// caughtUp reports whether a member has applied the log and copied the mirrors. A leader without the
// mirrors would tell its consumers that every offline site is gone.
func (t *Term) caughtUp(ctx context.Context, m *Member, committed uint64) bool {
	r, err := t.group.reporters.ask(ctx, t.group.network, m)
	up := err == nil && r.state() == StateUp
	return up && r.Copied == t.number && r.Applied >= committed
}

func (t *Term) configure(ctx context.Context, step string, m *Member, change func() raft.Future) error {
	if err := await(ctx, change); err != nil {
		return err
	}
	t.group.log.Info(step, "member", m.Name)
	t.group.testHook(step)
	return nil
}

// changeMember changes a member in the roster, or removes it if change is nil.
func (t *Term) changeMember(step string, m *Member, change func(*Member)) error {
	err := t.changeRoster(func(r *Roster) error {
		if change == nil {
			r.Members = slices.DeleteFunc(r.Members, func(other Member) bool { return other.Key == m.Key })
		} else if now := r.byKey(m.Key); now != nil {
			change(now)
		}
		return nil
	})
	if err == nil {
		t.group.log.Info(step, "member", m.Name)
		t.group.testHook(step)
	}
	return err
}

// Remove starts to remove a member. Removing the last one turns the cluster into a single node.
func (t *Term) Remove(ctx context.Context, name string) error {
	status := t.Status(ctx)
	last := false
	err := t.changeRoster(func(r *Roster) error {
		m, err := r.named(name)
		if err != nil || m.Leaving {
			return err
		}
		if last = len(r.Members) == 1; last {
			t.dissolved.Store(true)
			return nil
		}
		if err := checkRemovable(r, status, m); err != nil {
			return err
		}
		m.Leaving = true
		return nil
	})
	if err == nil && last {
		t.stop()
	}
	return err
}

// checkRemovable refuses to remove a voter that the cluster cannot do without.
func checkRemovable(r *Roster, status []MemberStatus, m *Member) error {
	var rest []MemberStatus
	votes := false
	leads := false
	voters := 0
	successor := false
	for _, s := range status {
		switch now := r.byKey(s.Key); {
		case s.Key == m.Key:
			votes, leads = s.Voter, s.Role == RoleLeader
		case now == nil || now.Leaving:
		case s.Voter:
			rest = append(rest, s)
			voters = voters + 1
		case s.Works() && !now.Joining && !now.Standby:
			successor = true
		}
	}
	if leads && Tolerance(rest) >= 0 && !canReplaceLeader(rest) {
		return &model.Error{
			Kind: model.KindConflict, Detail: "without " + m.Name + ", the other voters might elect no leader, because they cannot all reach each other",
			Remedy: "first repair the network paths that `banyan cluster status` names",
		}
	}

	replaceable := voters == 0 && successor
	if !votes || Tolerance(rest) >= 0 || replaceable {
		return nil
	}
	return &model.Error{
		Kind: model.KindConflict, Detail: "without " + m.Name + ", the cluster would have no majority of running voters",
		Remedy: "first remove or start the members that are down, or transfer the leadership to a standby",
	}
}

// Transfer starts to pass the leadership to a member, or to any voter if the name is empty. A
// standby swaps roles with the leader, and nothing is lost.
func (t *Term) Transfer(ctx context.Context, name string) error {
	if name == t.group.member.Name {
		return nil
	}
	if _, err := t.group.Roster().named(name); err != nil && name != "" {
		return err
	}
	status := t.Status(ctx)
	// If the leader has lost events too, a damaged member may lead as well.
	leaderIntact := !slices.ContainsFunc(status, func(s MemberStatus) bool { return s.Role == RoleLeader && s.State == StateDamaged })
	if leaderIntact && slices.ContainsFunc(status, func(s MemberStatus) bool { return s.Name == name && s.State == StateDamaged }) {
		return &model.Error{Kind: model.KindConflict, Detail: "member " + name + " has lost event files", Remedy: "wait until it is rebuilt; see `banyan cluster status`"}
	}

	at := slices.IndexFunc(status, func(s MemberStatus) bool {
		hasWorseData := s.oldCopies || leaderIntact && s.State == StateDamaged
		eligible := s.Works() && !hasWorseData
		requestedVoter := s.Role == RoleVoter && (name == "" || s.Name == name)
		requestedStandby := s.Role == RoleStandby && s.Name == name
		return eligible && (requestedVoter || requestedStandby)
	})
	if at < 0 {
		return &model.Error{
			Kind: model.KindConflict, Detail: "there is no such member that is running and has caught up",
			Remedy: "check `banyan cluster status`; a standby must be given by name",
		}
	}

	to := status[at]
	if to.Voter {
		t.yield(&to.Member)
		return nil
	}
	return t.changeRoster(func(r *Roster) error {
		m, err := r.named(name)
		if err == nil {
			m.Standby, r.byID(t.group.id).Standby = false, true
		}
		return err
	})
}

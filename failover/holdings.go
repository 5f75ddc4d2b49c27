package failover

import (
	"context"
	"slices"

	"banyan/model"
	"banyan/store/eventlog"
)

// A member that has lost event files or has damaged settings still has the Raft log, so it votes and
// may win an election. But if another voter has what it lacks, it transfers the leadership without running the node, and
// is rebuilt.

// noteEventFiles checks the event files and caches the result, so that reports need no disk access.
func (g *Group) noteEventFiles() {
	var all []eventlog.Holding
	for _, log := range g.logs {
		all = append(all, log.Holding())
	}
	if before := g.holdings.Swap(&all); hasLost(all) && (before == nil || !hasLost(*before)) {
		g.log.Error("some of this member's event files are missing or damaged; it is rebuilt if another member has their events")
	}
}

func hasLost(logs []eventlog.Holding) bool {
	return slices.ContainsFunc(logs, func(h eventlog.Holding) bool { return len(h.Lost) > 0 })
}

// verifySettings reports whether some stored settings are damaged, and caches that for reports.
func (r *replica) verifySettings(ctx context.Context) bool {
	if damaged, err := r.store.Verify(ctx); err == nil { // other checks find a file that cannot be read
		r.unsound.Store(len(damaged) > 0)
	}
	return r.unsound.Load()
}

// supplies reports whether a member has events or settings that another has lost.
func (r *report) supplies(other *report) bool {
	if other.Unsound && !r.Unsound {
		return true
	}
	for kind := range min(len(r.Events), len(other.Events)) {
		if r.Events[kind].Supplies(&other.Events[kind]) > 0 {
			return true
		}
	}
	return false
}

// repairs reports whether a copy of this member's files would give the other one what it has
// lost, without taking any away.
func (r *report) repairs(other *report) bool {
	if r.state() != StateUp || other == nil {
		return false
	}
	return r.supplies(other) && !other.supplies(r)
}

// betterVoter returns a voter whose files would repair this member's, or nil.
func (g *Group) betterVoter(ctx context.Context) *Member {
	own := g.report()
	if !own.Damaged {
		return nil
	}
	members, reports := g.askMembers(ctx)
	servers := g.servers()
	var best *Member
	var last uint64
	for i, r := range reports {
		m := &members[i]
		otherVoter := m.id() != g.id && servers[m.id()]
		if otherVoter && r.repairs(&own) && r.Last >= last {
			best, last = m, r.Last
		}
	}
	return best
}

// yieldIfDamaged ends the term if another voter has events that this member has lost.
func (t *Term) yieldIfDamaged(ctx context.Context) bool {
	to := t.group.betterVoter(ctx)
	if to != nil {
		t.group.log.Warn("the leader steps down, because it has lost events or settings that another member has", "successor", to.Name)
		t.yield(to)
	}
	return to != nil
}

var errLeaderDamaged = &model.Error{
	Kind: model.KindConflict, Detail: "the leader has lost events or settings that another member has, so its files are not copied",
	Remedy: "run `banyan cluster status`, and transfer the leadership to a member that is up",
}

// checkSource fails if a copy of the leader's files would make a member lose events and gain none.
func checkSource(leader, member *report) error {
	if member.supplies(leader) && !leader.supplies(member) {
		return errLeaderDamaged
	}
	return nil
}

// repairEvents rebuilds a follower that has lost events, if the leader has them and the cluster can
// spare it. Damaged members are rebuilt one at a time, or each could rely on the others' votes.
func (g *Group) repairEvents(ctx context.Context, leader *Member) {
	if own := g.report(); !g.lastReport(leader).repairs(&own) || g.muted() || repairedWithin(g.dir, minEventRepairInterval) {
		return
	}
	members, reports := g.askMembers(ctx)
	servers := g.servers()
	status := statusOf(members, reports, func(i int) bool { return servers[members[i].id()] })
	source := g.lastReport(leader)
	first := slices.IndexFunc(reports, func(r *report) bool { return source.repairs(r) && r.Voter })
	ownTurn := first >= 0 && status[first].id() == g.id
	if !servers[g.id] || ownTurn && Tolerance(status) > 0 {
		g.fail(&damage{model.Errorf(model.KindCorrupt, "some of the member's event files or settings are missing or damaged")})
	}
}

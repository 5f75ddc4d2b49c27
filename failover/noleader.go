package failover

import (
	"fmt"
	"slices"

	"banyan/model"
)

// othersMayServe goes before every suggestion to recover. A member cannot tell stopped members from
// a broken network, and a recovery beside a working majority makes two nodes with one identity.
const othersMayServe = "the other members may be serving, so check on their servers first"

// NoLeader says why the members of a Survey have no leader, and what to do. Both are empty if they
// have one.
func NoLeader(members []MemberStatus) (problem, next string) {
	if slices.ContainsFunc(members, func(m MemberStatus) bool { return m.Role == RoleLeader }) {
		return "", ""
	}

	voters, working := workingVoters(members)
	majority := voters/2 + 1
	diverged, silent := 0, 0
	for i := range members {
		if m := &members[i]; m.State == StateDiverged && m.Voter {
			diverged++
		} else if !m.Up {
			silent++
		}
	}

	const (
		noneHere   = "there is no leader that can be reached from here"
		checkPaths = "if that lasts, check that the members can reach each other's addresses"
	)
	count := fmt.Sprintf("%d of %d voters are working, and it takes %d", len(working), voters, majority)
	complete := slices.ContainsFunc(members, func(m MemberStatus) bool { return m.Voter && m.Works() && !m.lacksWrites })
	switch {
	case len(working) >= majority && !complete:
		return noneHere + ": the working voters lack confirmed writes, so one of them was reverted to a snapshot",
			"start the members that are down; if they are gone for good, restart the others, which gives up those writes"
	// A member that does not answer here may lead the ones that do.
	case len(working) >= majority && silent > 0:
		return noneHere + ", although a majority of the voters is working", checkPaths
	case len(working) >= majority:
		return "there is no leader, although a majority of the voters is working", checkPaths
		// The voters that have not diverged are too few for a majority, even if all of them run.
	case voters-diverged < majority:
		return "there is no leader: " + count, "too many members have diverged: stop all, and choose one with `banyan cluster recover`"
		// All members answer, so none is down.
	case silent == 0:
		return "there is no leader: " + count, "deal with the problems of the members"
	}
	return noneHere + ": " + count, othersMayServe + "; then repair the network, or start a majority of the voters; " +
		"only if they are gone for good, see `banyan cluster recover --help`"
}

// whyNoLeader explains to a client, who is not authenticated, why it is not served. It names no member.
func (g *Group) whyNoLeader() *model.Error {
	e := &model.Error{
		Kind:   model.KindUnavailable,
		Remedy: "other members may be serving: try one, or run `banyan cluster status --dir DIR` on a member's server",
	}
	if g.leader() != nil {
		e.Detail = "the cluster's leader is starting, or this member cannot reach it"
		return e
	}

	e.Detail = "the cluster has no leader that this member can reach"
	if voters, working := workingVoters(g.health()); voters > 0 {
		e.Detail += fmt.Sprintf(": %d of its %d voters are working and reachable from this member, and it needs %d", len(working), voters, voters/2+1)
	}
	return e
}

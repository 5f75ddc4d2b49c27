package failover

import "slices"

// Tolerance is how many more voters may fail, whichever they are, so that the rest can still elect a
// leader and commit. It is negative if no majority is working. Missing network paths cannot lower it
// below 0, because the current leader needs only its own paths.
func Tolerance(members []MemberStatus) int {
	voters, working := workingVoters(members)
	majority := voters/2 + 1
	tolerance := len(working) - majority
	for tolerance > 0 && !survives(working, majority, tolerance) {
		tolerance--
	}
	return tolerance
}

// workingVoters returns the number of voters, and those of them that work.
func workingVoters(members []MemberStatus) (voters int, working []*MemberStatus) {
	for i := range members {
		if m := &members[i]; m.Voter || m.absentVoter {
			voters++
			if m.Works() {
				working = append(working, m)
			}
		}
	}
	return voters, working
}

// survives reports whether the voters can elect a leader after a number of failures among them.
// There are at most MaxVoters, so it tries every choice.
func survives(voters []*MemberStatus, majority, failures int) bool {
	if failures == 0 {
		return canElect(voters, majority)
	}
	for i := range voters {
		if !survives(slices.Delete(slices.Clone(voters), i, i+1), majority, failures-1) {
			return false
		}
	}
	return true
}

// canReplaceLeader reports whether the working voters among some members can elect a leader.
func canReplaceLeader(members []MemberStatus) bool {
	voters, working := workingVoters(members)
	return canElect(working, voters/2+1)
}

// canElect reports whether the voters elect a leader, whatever the lengths of their logs.
//
// One voter that reaches a majority is not enough. Nobody votes for a shorter log than their own, so
// a voter that reaches too few to win may also deny its vote to all others. Such voters are left out,
// one after another. Of those that remain, the one with the longest log wins.
func canElect(voters []*MemberStatus, majority int) bool {
	for i, candidate := range voters {
		votes := 0
		for _, voter := range voters {
			if connected(candidate, voter) {
				votes++
			}
		}
		if votes < majority {
			return canElect(slices.Delete(slices.Clone(voters), i, i+1), majority)
		}
	}
	return len(voters) > 0
}

// connected requires both directions: a leader dials its followers to replicate, and they dial it to
// compare histories, copy files and pass on clients.
func connected(a, b *MemberStatus) bool { return a.Reaches(b.Name) && b.Reaches(a.Name) }

// Reaches reports whether the member can connect to another, as far as is known.
func (s *MemberStatus) Reaches(name string) bool {
	return !slices.ContainsFunc(s.Unreachable, func(m Member) bool { return m.Name == name })
}

// addPaths fills in what the reports say about the paths between members. A path counts only if its
// destination is known to run and to report paths itself. So a member that is down, has just started,
// or is too old to report has no missing path in either direction.
func addPaths(all []MemberStatus, reports []*report) {
	for to := range all {
		id := all[to].id()
		reached := slices.ContainsFunc(reports, func(r *report) bool {
			return hasPaths(r) && slices.Contains(r.Paths.Reached, id)
		})
		knownToReport := hasPaths(reports[to]) || reached
		if all[to].Leaving || !knownToReport {
			continue
		}

		missed := false
		for from, r := range reports {
			misses := hasPaths(r) && slices.Contains(r.Paths.Missing, id)
			if misses && !all[from].Leaving {
				all[from].Unreachable = append(all[from].Unreachable, all[to].Member)
				missed = true
			}
		}
		// If nobody misses it, it may simply have stopped since another member last reached it.
		all[to].cutOff = missed && !all[to].Up
	}
}

// hasPaths reports whether a member has sent a report, and has listed its paths in it.
func hasPaths(r *report) bool { return r != nil && r.Paths != nil }

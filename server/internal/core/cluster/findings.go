package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"banyan/access"
	"banyan/failover"
	"banyan/internal/doctor"
	"banyan/model"
)

const checkName = "cluster"

func (c *Cluster) checks(ctx context.Context, _ access.Principal) []doctor.Finding {
	members := c.cfg.Term.Status(ctx)
	found := findings(members)
	if len(found) == 0 && slices.ContainsFunc(members, func(m failover.MemberStatus) bool { return m.Up && m.Version != c.cfg.Version }) {
		found = append(found, doctor.Found(checkName, doctor.Warning, "finish the upgrade", "the members run different versions; the cluster version is %s", c.versionName()))
	}
	return orGood(found, members)
}

// Examine checks the cluster of a member's directory by asking the members, so it needs no leader.
// It finds nothing for a single node.
func Examine(ctx context.Context, dir string) []doctor.Finding {
	if lost, ok := errors.AsType[*model.Error](failover.CheckSingle(dir)); ok {
		return []doctor.Finding{doctor.Found(checkName, doctor.Failed, lost.Remedy, "%s", lost.Detail)}
	}
	if !failover.IsMember(dir) {
		return nil
	}
	members, err := failover.Survey(ctx, dir)
	if err != nil {
		return []doctor.Finding{doctor.Found(checkName, doctor.Failed, "check the folder "+failover.Folder+", or use `banyan cluster replace`", "%v", err)}
	}
	return surveyFindings(members)
}

// surveyFindings returns the findings for a survey of the members. Without a leader it does not
// report the fault tolerance, because a majority may be working elsewhere.
func surveyFindings(members []failover.MemberStatus) []doctor.Finding {
	if problem, next := failover.NoLeader(members); problem != "" {
		return slices.Insert(memberFindings(members), 0, doctor.Found(checkName, doctor.Failed, next, "%s", problem))
	}
	return orGood(findings(members), members)
}

func memberFindings(members []failover.MemberStatus) (found []doctor.Finding) {
	for _, m := range members {
		state := doctor.Failed
		isMild := m.State == failover.StateDown || m.State == failover.StateRebuilding || m.State == failover.StateUp
		if isMild || m.LacksOnlyPaths() {
			state = doctor.Warning
		}
		if problem, next := m.Problem(); problem != "" {
			found = append(found, doctor.Found(checkName, state, next, "%s", problem))
		} else if m.Disk >= failover.SlowDisk {
			found = append(found, doctor.Found(checkName, doctor.Warning, "check that disk, and what else uses it",
				"the disk of member %s is slow: writing one byte took %s", m.Name, m.Disk.Round(100*time.Millisecond)))
		}
	}
	return found
}

func findings(members []failover.MemberStatus) []doctor.Finding {
	found := memberFindings(members)
	if problem := toleranceProblem(members); problem != "" {
		next := "deal with the members named above"
		if len(found) == 0 {
			next = "add a member with `banyan cluster invite`"
		}
		found = append(found, doctor.Found(checkName, doctor.Warning, next, "%s", problem))
	}
	return found
}

// orGood returns found or, if that is empty, one finding that says that the cluster is healthy.
func orGood(found []doctor.Finding, members []failover.MemberStatus) []doctor.Finding {
	if len(found) > 0 {
		return found
	}
	return []doctor.Finding{doctor.Good(checkName, "%d members; %d may fail", len(members), failover.Tolerance(members))}
}

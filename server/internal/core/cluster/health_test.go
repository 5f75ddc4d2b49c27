package cluster

import (
	"fmt"
	"strings"
	"testing"

	"banyan/failover"
)

func threeVoters() (members []failover.MemberStatus) {
	for _, name := range []string{"a", "b", "c"} {
		members = append(members, failover.MemberStatus{Member: failover.Member{Name: name}, Voter: true, Up: true, State: failover.StateUp})
	}
	return members
}

func TestMissingPathsAreAProblem(t *testing.T) {
	t.Parallel()
	members := threeVoters()
	if problem, _ := problemsOf(members); problem != "" {
		t.Errorf("a healthy cluster: %s", problem)
	}

	members[1].Unreachable = []failover.Member{members[2].Member}
	problem, _ := problemsOf(members)
	if problem != "network paths are missing: member b cannot reach c; the cluster may stop if a voter fails" {
		t.Errorf("a missing path: %s", problem)
	}

	// Earlier releases raised the alert for this too, so it does not count as new.
	members[2].State = failover.StateDamaged
	problem, _ = problemsOf(members)
	if !strings.HasPrefix(problem, "member b cannot reach c; member c has lost event files") {
		t.Errorf("a missing path and a damaged member: %s", problem)
	}
}

func TestDoctorInAMinorityClaimsNoOutage(t *testing.T) {
	t.Parallel()
	members := threeVoters()
	for i := range 2 {
		members[i].Up, members[i].State = false, failover.StateDown
	}
	if text := fmt.Sprint(surveyFindings(members)); !strings.Contains(text, "may be serving") || strings.Contains(text, "nothing can be written") {
		t.Error(text)
	}
}

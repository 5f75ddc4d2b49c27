package failover

import (
	"slices"
	"strings"
	"testing"

	"banyan/model"

	"github.com/hashicorp/raft"
)

// layout describes a cluster whose members are named by letters. The first one leads.
type layout struct {
	members  string
	missing  string // "bc" says that b cannot connect to c
	down     string
	silent   string // they run, and do not answer whoever asks
	old      string // they report no paths
	standbys string
}

func (l layout) reports() (members []Member, reports []*report) {
	for i, name := range strings.Split(l.members, "") {
		members = append(members, Member{Name: name, Address: name + ":7444", Key: name})
		r := &report{Leader: i == 0, Voter: !strings.Contains(l.standbys, name), Paths: &pathReport{}}
		for other := range strings.SplitSeq(strings.Replace(l.members, name, "", 1), "") {
			id := raft.ServerID(other + "#0")
			if strings.Contains(l.down, other) || slices.Contains(strings.Fields(l.missing), name+other) {
				r.Paths.Missing = append(r.Paths.Missing, id)
			} else if !strings.Contains(l.old, other) {
				r.Paths.Reached = append(r.Paths.Reached, id)
			}
		}
		if strings.Contains(l.old, name) {
			r.Paths = nil
		}
		if strings.Contains(l.down+l.silent, name) {
			r = nil
		}
		reports = append(reports, r)
	}
	return members, reports
}

func (l layout) status() []MemberStatus {
	members, reports := l.reports()
	return statusOf(members, reports, func(i int) bool { return !strings.Contains(l.standbys, members[i].Name) })
}

func (l layout) survey() []MemberStatus {
	members, reports := l.reports()
	return surveyOf(&Roster{Members: members}, reports)
}

func TestToleranceCountsPaths(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		layout
		want     int
		problems string
	}{
		"one":                   {layout{members: "a"}, 0, ""},
		"three":                 {layout{members: "abc"}, 1, ""},
		"followers apart":       {layout{members: "abc", missing: "bc cb"}, 0, "member b cannot reach c; member c cannot reach b"},
		"one direction":         {layout{members: "abc", missing: "cb"}, 0, "member c cannot reach b"},
		"towards the leader":    {layout{members: "abc", missing: "ba"}, 0, "member b cannot reach a"},
		"only down":             {layout{members: "abc", down: "c"}, 0, "member c is down"},
		"no majority":           {layout{members: "abc", down: "bc"}, -1, "member b is down; member c is down"},
		"cut from the leader":   {layout{members: "abc", missing: "ac ca", silent: "c"}, 0, "member a cannot reach c; member c runs, but not every member can reach it"},
		"just stopped":          {layout{members: "abc", silent: "c"}, 0, "member c is down"},
		"all of 0.4.0":          {layout{members: "abc", old: "abc"}, 1, ""},
		"one upgraded":          {layout{members: "abc", old: "bc"}, 1, ""},
		"restarted, or 0.4.0":   {layout{members: "abc", missing: "ac bc", old: "c"}, 1, ""},
		"apart, under 0.4.0":    {layout{members: "abc", missing: "bc", old: "a"}, 0, "member b cannot reach c"},
		"a standby apart":       {layout{members: "abcd", missing: "db", standbys: "d"}, 1, "member d cannot reach b"},
		"five":                  {layout{members: "abcde"}, 2, ""},
		"five, one pair apart":  {layout{members: "abcde", missing: "bc"}, 1, "member b cannot reach c"},
		"five, two pairs apart": {layout{members: "abcde", missing: "bc de"}, 1, "member b cannot reach c; member d cannot reach e"},
		"five, one on a spoke":  {layout{members: "abcde", missing: "eb ec ed"}, 1, "member e cannot reach b, c, d"},
		"five, two sites":       {layout{members: "abcde", missing: "bd be cd ce"}, 0, "member b cannot reach d, e; member c cannot reach d, e"},
		"five, down and apart":  {layout{members: "abcde", missing: "bc", down: "e"}, 0, "member b cannot reach c; member e is down"},
		"five, still led":       {layout{members: "abcde", missing: "bc", down: "de"}, 0, "member b cannot reach c; member d is down; member e is down"},
	} {
		status := c.status()
		var problems []string
		for _, s := range status {
			if problem, _ := s.Problem(); problem != "" {
				problems = append(problems, problem)
			}
		}
		if got, text := Tolerance(status), strings.Join(problems, "; "); got != c.want || text != c.problems {
			t.Errorf("%s: %d, %q", name, got, text)
		}
	}
}

// alwaysElects tries every order of the logs' lengths. A candidate gets the votes of those that it
// is connected to, unless their logs are longer.
func alwaysElects(shorter, rest []*MemberStatus, majority int) bool {
	for i, next := range rest {
		votes := 1
		for _, voter := range shorter {
			if connected(next, voter) {
				votes++
			}
		}
		if votes < majority && !alwaysElects(append(slices.Clone(shorter), next), slices.Delete(slices.Clone(rest), i, i+1), majority) {
			return false
		}
	}
	return len(rest) > 0
}

func TestCanElectAgreesWithEveryElection(t *testing.T) {
	t.Parallel()
	pairs := strings.Fields("ab ac ad ae bc bd be cd ce de")
	for choice := range 1 << len(pairs) {
		l := layout{members: "abcde"}
		for i, pair := range pairs {
			if choice>>i&1 == 1 {
				l.missing += " " + pair
			}
		}
		_, voters := workingVoters(l.status())
		for failed := range 3 {
			if got := canElect(voters[failed:], 3); got != alwaysElects(nil, voters[failed:], 3) {
				t.Fatalf("without%s, and with %d failed: %v", l.missing, failed, got)
			}
		}
	}
}

func TestLeaderIsNotRemovedFromFollowersThatAreApart(t *testing.T) {
	t.Parallel()
	for missing, want := range map[string][3]bool{"": {}, "bc": {true, false, false}} {
		l := layout{members: "abc", missing: missing}
		members, _ := l.reports()
		for i, refused := range want {
			if err := checkRemovable(&Roster{Members: members}, l.status(), &members[i]); (model.KindOf(err) == model.KindConflict) != refused {
				t.Errorf("removing %s without the path %q: %v", members[i].Name, missing, err)
			}
		}
	}
}

func TestMinoritySaysThatOthersMayServe(t *testing.T) {
	t.Parallel()
	for _, l := range []layout{{members: "abc", silent: "ab"}, {members: "abcde", silent: "abc"}, {members: "ab", silent: "a"}} {
		problem, next := NoLeader(l.survey())
		warning, _, suggests := strings.Cut(next, "cluster recover")
		if !strings.Contains(problem, "from here") || !suggests || !strings.Contains(warning, "may be serving") {
			t.Errorf("%+v: %s (%s)", l, problem, next)
		}
	}
	// The leader is cut off from the member that asks, and serves with the third.
	problem, next := NoLeader(layout{members: "abc", silent: "a"}.survey())
	if !strings.Contains(problem, "from here") || strings.Contains(next, "recover") {
		t.Errorf("%s (%s)", problem, next)
	}
}

package main

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testplan"
)

const day = 24 * time.Hour

var today = time.Date(2030, time.March, 20, 9, 0, 0, 0, time.UTC)

// lastRan is a suite that passed some days ago, and of whose ten packages some have changed.
func lastRan(name string, daysAgo, minutes, changed int) candidate {
	r := record{suite: name, Result: passed, Started: today.AddDate(0, 0, -daysAgo), Seconds: 60 * minutes}
	return candidate{record: r, covered: 10, changed: make([]string, changed)}
}

func (c candidate) failing() candidate {
	c.Result = failed
	return c
}

func (c candidate) covering(packages int) candidate {
	c.covered = packages
	return c
}

func suiteNames(suites []candidate) (names []string) {
	for _, c := range suites {
		names = append(names, c.suite)
	}
	return names
}

func TestChoose(t *testing.T) {
	rebased := lastRan("rebased", 1, 20, 0)
	rebased.unknownCommit = true
	skipping := lastRan("skipping", 2, 10, 0)
	skipping.Result = skipped
	neverRan := candidate{record: record{suite: "new"}, unknownCommit: true}

	for name, c := range map[string]struct {
		suites []candidate
		want   string // the chosen ones, and those that wait
	}{
		"failed, changed, then spare time": {
			[]candidate{lastRan("old", 5, 10, 0), lastRan("changed", 1, 10, 1), lastRan("red", 0, 10, 0).failing()}, "[red changed old] []"},
		"failures exceed the budget": {
			[]candidate{lastRan("a", 2, 25, 0).failing(), lastRan("b", 1, 25, 0).failing(), lastRan("c", 3, 1, 9)}, "[a b] [c]"},
		"by share, not by number": {
			[]candidate{lastRan("wide", 3, 20, 5).covering(100), lastRan("narrow", 1, 20, 1)}, "[narrow] [wide]"},
		"equal shares by age": {
			[]candidate{lastRan("recent", 1, 20, 2), lastRan("old", 2, 20, 2)}, "[old] [recent]"},
		"a shorter one fills the gap": {
			[]candidate{lastRan("a", 1, 20, 3), lastRan("b", 1, 20, 2), lastRan("c", 1, 10, 1)}, "[a c] [b]"},
		"nothing changed": {
			[]candidate{lastRan("recent", 1, 10, 0), lastRan("old", 3, 10, 0), skipping, neverRan}, "[new old skipping] []"},
		"an unknown commit": {
			[]candidate{lastRan("most", 2, 20, 9), rebased}, "[rebased] [most]"},
		"the first may exceed the budget": {
			[]candidate{lastRan("long", 1, 40, 2), lastRan("short", 1, 1, 1)}, "[long] [short]"},
		"a long one waits for a failure": {
			[]candidate{lastRan("long", 1, 40, 2), lastRan("red", 1, 1, 0).failing()}, "[red] [long]"},
		"only one is overdue": {
			[]candidate{lastRan("old", 8, 20, 0), lastRan("older", 9, 20, 0), lastRan("changed", 1, 10, 1)}, "[older changed] []"},
	} {
		chosen, waiting := choose(c.suites, today)
		if got := fmt.Sprint(suiteNames(chosen), suiteNames(waiting)); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

// TestNoSuiteStarves runs each day, while one suite keeps failing and another keeps changing.
func TestNoSuiteStarves(t *testing.T) {
	suites := []candidate{lastRan("red", 0, 5, 0).failing(), lastRan("busy", 0, 25, 9), lastRan("long", 0, 40, 1), lastRan("quiet", 0, 10, 0)}
	for now := today; now.Before(today.Add(60 * day)); now = now.Add(day) {
		chosen, _ := choose(suites, now)
		for i, c := range suites {
			if slices.Contains(suiteNames(chosen), c.suite) {
				suites[i].Started = now
			} else if age := now.Sub(c.Started); age > overdueAfter+2*day {
				t.Fatalf("%s has waited for %s", c.suite, age)
			}
		}
	}
}

// commitAll commits the working directory, and makes it a repository if it is none.
func commitAll(t *testing.T) {
	git := needs.Program(t, "git")
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	for _, args := range []string{"init", "add --all", "-c user.name=test -c user.email=test@example.com commit --message=test"} {
		if out, err := exec.CommandContext(t.Context(), git, strings.Fields(args)...).CombinedOutput(); err != nil {
			t.Fatalf("git %s: %v\n%s", args, err, out)
		}
	}
}

func TestDueFollowsTheRepository(t *testing.T) {
	enter(t, map[string]string{
		testplan.File: `
suites:
  - {name: disk, command: "true", covers: [store]}
  - {name: net, command: "true", covers: [peering, proto]}
`,
		"store/a.go": "package store", "peering/a.go": "package peering", "proto/a.go": "package proto",
	})
	write := func(name, text string) {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(step, pattern string) {
		t.Helper()
		var out strings.Builder
		err := run([]string{"due", "--list"}, &out)
		if err != nil || !regexp.MustCompile(`^Chosen.*\n +`+pattern+`\n$`).MatchString(out.String()) {
			t.Errorf("%s: %v\n%s", step, err, &out)
		}
	}
	runAll := func() {
		if err := run([]string{"due"}, io.Discard); err != nil {
			t.Fatal(err)
		}
	}

	commitAll(t)
	expect("at first", `disk .* never ran\n.*net .* never ran`)
	expect("a list runs nothing", `disk .* never ran\n.*net .* never ran`)
	runAll()

	write("peering/README.md", "text")
	commitAll(t)
	expect("documentation and records", `disk .* spare time.*\n.*net .* spare time.*`)

	const netChanged = `net .* 1 of 2 packages changed: peering\n.*disk .* spare time.*`
	write("peering/b.go", "package peering")
	expect("a new file", netChanged)
	runAll()
	commitAll(t)
	expect("a file that was uncommitted in the last run", netChanged)
	runAll()
	expect("after a run", `\w+ .* spare time.*\n.* spare time.*`)

	write("peering/a.go", "package peering // edited")
	expect("an edit", netChanged)

	lost := record{suite: "disk", Commit: "0123abc", Result: passed, Started: time.Now()}
	if err := lost.write(); err != nil {
		t.Fatal(err)
	}
	expect("a lost commit", `disk .* its commit "0123abc" is unknown\n.*net .* changed: peering`)
}

func TestDueRunsOnlyWhatItChose(t *testing.T) {
	enter(t, map[string]string{testplan.File: `suites: [{name: rebased, command: "true"}, {name: red, command: "false"}]`})
	commitAll(t)
	red := record{suite: "red", Result: failed, Started: time.Now(), Seconds: 1700}
	rebased := record{suite: "rebased", Result: passed, Started: time.Now(), Seconds: 600}
	for _, r := range []record{red, rebased} {
		if err := r.write(); err != nil {
			t.Fatal(err)
		}
	}

	var out strings.Builder
	err := run([]string{"due"}, &out)
	if !strings.Contains(fmt.Sprint(err), "FAILED suite red") || strings.Count(out.String(), "==== suite") != 1 {
		t.Errorf("only the failed suite fits: %v\n%s", err, &out)
	}
	if !regexp.MustCompile(`Still due, about 10 min:\n +rebased .*\n$`).MatchString(out.String()) {
		t.Errorf("the output does not end with what is still due:\n%s", &out)
	}
}

package main

import (
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"time"

	"banyan/internal/testplan"
)

// runDue prints which suites are due and why. Unless listOnly is set, it runs those that it has chosen.
func runDue(plan testplan.Plan, listOnly bool, out io.Writer) error {
	candidates, err := readCandidates(plan)
	if err != nil {
		return err
	}
	chosen, waiting := choose(candidates, time.Now())
	printCandidates(out, "Chosen", chosen)
	printCandidates(out, "Still due", waiting)
	if listOnly {
		return nil
	}

	var names []string
	for _, c := range chosen {
		names = append(names, c.suite)
	}
	err = runSuites(plan, names, out)
	printCandidates(out, "Still due", waiting) // the first list has long scrolled away
	return err
}

// readCandidates compares the commit of each suite's last run with the working tree.
func readCandidates(plan testplan.Plan) ([]candidate, error) {
	records, err := readRecords(plan)
	if err != nil {
		return nil, err
	}
	tests, err := testplan.Find(".")
	if err != nil {
		return nil, err
	}
	tracked, err := gitFiles("ls-files")
	if err != nil {
		return nil, err
	}
	untracked, err := gitFiles("ls-files", "--others", "--exclude-standard")
	if err != nil {
		return nil, err
	}
	coverage := testplan.NewCoverage(plan, tests, slices.Concat(tracked, untracked))

	var candidates []candidate
	for i, suite := range plan.Suites {
		c := candidate{record: records[i], covered: len(coverage.Covered(suite))}

		// What was uncommitted during a run is not recorded, so it counts as changed.
		commit := strings.TrimSuffix(c.Commit, "-dirty")
		files, err := gitFiles("diff", "--name-only", "--no-renames", "--end-of-options", commit+"^{commit}", "--")
		c.unknownCommit = err != nil // as after a rebase, or in a shallow clone
		c.changed = coverage.Changed(suite, slices.Concat(files, untracked))
		c.covered = max(c.covered, len(c.changed)) // deleted packages have changed too
		candidates = append(candidates, c)
	}
	return candidates, nil
}

// gitFiles runs a command of git that lists files.
func gitFiles(command string, args ...string) ([]string, error) {
	var stderr strings.Builder
	git := exec.Command("git", append([]string{command, "-z"}, args...)...)
	git.Stderr = &stderr
	out, err := git.Output()
	if err != nil {
		return nil, fmt.Errorf("listing files with git %s: %w\n%s", command, err, &stderr)
	}
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 }), nil
}

package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"banyan/internal/testplan"
)

// runSuites runs the named suites, or all, and records each result. A failure does not stop the rest.
func runSuites(plan testplan.Plan, names []string, out io.Writer) error {
	var suites []testplan.Suite
	for _, name := range names {
		suite, err := plan.Suite(name)
		if err != nil {
			return err
		}
		suites = append(suites, suite)
	}
	if len(names) == 0 {
		suites = plan.Suites
	}

	var summary strings.Builder
	var errs []error
	for _, suite := range suites {
		r := runSuite(suite, out)
		errs = append(errs, r.write())
		if r.Result == failed {
			errs = append(errs, fmt.Errorf("FAILED suite %s; repeat it with BANYAN_SEED=%s make test-long SUITE=%[1]s", r.suite, r.Seed))
		}

		fmt.Fprintf(&summary, "%-14s %-8s %4d s\n", r.suite, r.Result, r.Seconds)
		for _, note := range r.Notes {
			fmt.Fprintln(&summary, note)
		}
	}
	fmt.Fprintf(out, "\n%sThe records to commit are in %s.\n", &summary, recordsFolder)
	return errors.Join(errs...)
}

func runSuite(suite testplan.Suite, out io.Writer) record {
	r := record{
		suite:   suite.Name,
		Commit:  currentCommit(),
		Started: time.Now().UTC().Truncate(time.Second),
		Seed:    cmp.Or(os.Getenv("BANYAN_SEED"), strconv.Itoa(1+rand.IntN(1<<30))),
	}
	fmt.Fprintf(out, "\n==== suite %s, with BANYAN_SEED=%s\n", suite.Name, r.Seed)

	var output strings.Builder
	command := exec.Command("sh", "-c", cmp.Or(suite.Command, "go run ./internal/testrun tests "+suite.Name))
	// A record is about the whole suite, so no filter gets through, even as an argument of make.
	command.Env = append(os.Environ(), "BANYAN_SEED="+r.Seed, "PACKAGES=", "ONLY=", "BOMB=", "SIEGE=", "PAGING_SEEDS=", "MAKEFLAGS=")
	command.Stdout = io.MultiWriter(out, &output)
	command.Stderr = command.Stdout
	err := command.Run()

	r.Seconds = int(time.Since(r.Started).Seconds())
	r.Result, r.Notes = classifyOutput(output.String(), err)
	if r.Result == failed { // a suite may fail outside Go tests
		saveOutput(out, "suite "+suite.Name, r.Seed, []byte(output.String()))
	}
	return r
}

// classifyOutput returns a suite's result, and the lines of its output that name a failed, flaky or
// skipped check.
func classifyOutput(output string, exit error) (outcome result, notes []string) {
	outcome = passed
	for line := range strings.Lines(output) {
		word, _, _ := strings.Cut(line, " ")
		if word == "FAILED" || word == "FLAKY" || word == "SKIPPED" {
			subject, _, _ := strings.Cut(line, ": ")
			notes = append(notes, strings.TrimSpace(subject))
		}
		if word == "SKIPPED" {
			outcome = skipped
		}
	}
	if exit != nil {
		outcome = failed
	}
	return outcome, notes
}

// currentCommit names what is checked out, with "-dirty" if anything but records has changed.
func currentCommit() string {
	head, err := exec.Command("git", "rev-parse", "--short", "HEAD").Output()
	if err != nil {
		return "unknown"
	}

	commit := strings.TrimSpace(string(head))
	changes, err := exec.Command("git", "status", "--porcelain", "--", ":!"+recordsFolder).Output()
	if err != nil || len(changes) > 0 {
		return commit + "-dirty"
	}
	return commit
}

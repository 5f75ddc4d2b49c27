package main

import (
	"fmt"
	"strings"
	"sync"
	"time"
)

// progressInterval is the time between two lines of progress.
const progressInterval = 30 * time.Second

// totals counts top-level tests by the result of their first run.
type totals struct {
	passed, failed, skipped int
	brokenPackages          int // those that did not build, or failed outside their tests
	leftOut                 int // by the quick run
}

// leaveOut counts as left out those of all tests that neither passed nor failed.
func (t *totals) leaveOut(all int) {
	t.leftOut = all - t.passed - t.failed
	t.skipped = 0
}

func (r *report) totals() (t totals) {
	r.mu.Lock()
	defer r.mu.Unlock()

	// A test with a skipped subtest has not passed. Subtests finish before their test does.
	hasSkip := map[failure]bool{}
	for _, e := range r.finished {
		top, _, isSubtest := strings.Cut(e.Test, "/")
		test := failure{pkg: e.Package, test: top}
		hasSkip[test] = hasSkip[test] || e.Action == "skip"

		switch {
		case isSubtest:
		case e.Action == "fail":
			t.failed++
		case hasSkip[test]:
			t.skipped++
		default:
			t.passed++
		}
	}
	for _, f := range r.failures {
		if f.test == "" {
			t.brokenPackages++
		}
	}
	return t
}

// summary returns the last lines of a run, in which flaky of the failed tests passed a second time.
func (t totals) summary(flaky int, took time.Duration) string {
	text := fmt.Sprintf("Tests: %d passed, %d failed", t.passed, t.failed-flaky)
	if flaky > 0 {
		text += fmt.Sprintf(", %d flaky", flaky)
	}
	if t.skipped > 0 {
		text += fmt.Sprintf(", %d skipped", t.skipped)
	}
	// The tests of a broken package have no result either, and a full run would not help them.
	isLeftOut := t.leftOut > 0 && t.brokenPackages == 0
	if isLeftOut {
		text += fmt.Sprintf(", %d left out", t.leftOut)
	} else if t.leftOut > 0 {
		text += fmt.Sprintf(", %d not run", t.leftOut)
	}
	text += fmt.Sprintf(", in %s.", took.Round(time.Second))

	if t.brokenPackages > 0 {
		text += fmt.Sprintf(" Packages that crashed or did not build: %d.", t.brokenPackages)
	}
	if isLeftOut {
		text += "\n`make test FULL=1` runs those too. It needs root, and offers to install the servers that they use."
	}
	return text
}

// showProgress says what is about to run, and then how much has finished, until stop is called.
// Without it, a first run would be silent for the minutes that it takes to compile.
func showProgress(r *report, chosen selection, interval time.Duration) (stop func()) {
	all := chosen.count()
	r.print("Compiling and running %d tests in %d packages.\n", all, len(chosen.names))

	began := time.Now()
	ticker := time.NewTicker(interval)
	done := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		defer ticker.Stop()
		for {
			select {
			case <-done:
				return
			case <-ticker.C:
				t := r.totals()
				r.print("... %d of %d tests have run, after %s\n", t.passed+t.failed+t.skipped, all, time.Since(began).Round(time.Second))
			}
		}
	})
	return func() {
		close(done)
		running.Wait()
	}
}

// print writes between the lines that the report writes itself.
func (r *report) print(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	fmt.Fprintf(r.out, format, args...)
}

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
}

func (r *report) totals() (t totals) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, e := range r.finished {
		switch {
		case strings.Contains(e.Test, "/"): // a subtest
		case e.Action == "pass":
			t.passed++
		case e.Action == "skip":
			t.skipped++
		default:
			t.failed++
		}
	}
	for _, f := range r.failures {
		if f.test == "" {
			t.brokenPackages++
		}
	}
	return t
}

// summary returns the last line of a run, in which flaky of the failed tests passed a second time.
func (t totals) summary(flaky int, took time.Duration) string {
	text := fmt.Sprintf("Tests: %d passed, %d failed", t.passed, t.failed-flaky)
	if flaky > 0 {
		text += fmt.Sprintf(", %d flaky", flaky)
	}
	if t.skipped > 0 {
		text += fmt.Sprintf(", %d skipped", t.skipped)
	}
	text += fmt.Sprintf(", in %s.", took.Round(time.Second))

	if t.brokenPackages > 0 {
		text += fmt.Sprintf(" Packages that crashed or did not build: %d.", t.brokenPackages)
	}
	return text
}

// showProgress says what is about to run, and then how much has finished, until stop is called.
// Without it, a first run would be silent for the minutes that it takes to compile.
func showProgress(r *report, chosen selection, interval time.Duration) (stop func()) {
	all := 0
	for _, names := range chosen.names {
		all += len(names)
	}
	r.print("Compiling and running %d tests in %d packages.\n", all, len(chosen.names))

	began, ticker, done := time.Now(), time.NewTicker(interval), make(chan struct{})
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

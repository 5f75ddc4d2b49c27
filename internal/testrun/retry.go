package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// maxFlaky is how many failed tests get a second run. More failures than that are not put down to flakiness.
const maxFlaky = 3

// retry runs each failed test once more, alone and with the same seed. It prints those that then
// pass as flaky, and returns their number and an error that names the others.
func (g goTest) retry(first *report, chosen selection) (flaky int, err error) {
	var errs []error
	for _, f := range first.failures {
		switch {
		case f.fatal():
			errs = append(errs, fmt.Errorf("FAILED %s: a crash, a race or a build error gets no second run", f))
		case len(first.failures) > maxFlaky:
			errs = append(errs, fmt.Errorf("FAILED %s: one of more than %d failures", f, maxFlaky))
		case !g.passesAlone(f, first):
			errs = append(errs, fmt.Errorf("FAILED %s: twice", f))
		case !g.passesLeakCheck(folderOf(f.pkg), chosen):
			errs = append(errs, fmt.Errorf("FAILED %s: it passed alone, but its package failed again", f))
		default:
			fmt.Fprintf(g.out, "FLAKY %s\nIt passed alone. Its first run printed:\n%s", f, f.output)
			flaky++
		}
	}
	return flaky, errors.Join(errs...)
}

// passesAlone requires a pass, and not a skip, of the test and of each subtest that had failed.
func (g goTest) passesAlone(f failure, first *report) bool {
	fmt.Fprintf(g.out, "\nRunning %s once more, alone.\n", f)
	second := g.newReport()
	if err := g.run(second, "-count=1", "-run=^"+f.test+"$", f.pkg); err != nil || len(second.failures) > 0 {
		return false
	}

	return !slices.ContainsFunc(first.finished, func(e event) bool {
		top, _, _ := strings.Cut(e.Test, "/")
		failedBefore := e.Action == "fail" && e.Package == f.pkg && top == f.test
		return failedBefore && !second.passed(e.Test)
	})
}

// passesLeakCheck repeats a package that looks for leaked goroutines, since goleak does so only
// after a run without failures.
func (g goTest) passesLeakCheck(dir string, chosen selection) bool {
	files, _ := filepath.Glob(filepath.Join(dir, "*_test.go"))
	hasCheck := slices.ContainsFunc(files, func(file string) bool {
		source, err := os.ReadFile(file)
		return err != nil || bytes.Contains(source, []byte("goleak.VerifyTestMain("))
	})
	if !hasCheck {
		return true
	}

	fmt.Fprintf(g.out, "Running %s again, for its check of leaked goroutines.\n", dir)
	again := g.newReport()
	return g.run(again, append([]string{"-count=1"}, chosen.arguments(dir)...)...) == nil && len(again.failures) == 0
}

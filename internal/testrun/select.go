package main

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"banyan/internal/testplan"
)

// phase holds the arguments of `go test` commands that may run side by side.
type phase [][]string

// selection is the tests of one run.
type selection struct {
	names   map[string][]string // by folder
	partial map[string]bool     // the folders that have other tests too
	owned   []testplan.Test     // those that run nowhere else
}

func (s selection) count() (tests int) {
	for _, names := range s.names {
		tests += len(names)
	}
	return tests
}

// selectTests chooses a suite's tests in the folders that match a regular expression.
func selectTests(plan testplan.Plan, suite testplan.Suite, folders string) (selection, error) {
	s := selection{names: map[string][]string{}, partial: map[string]bool{}}
	wanted, err := regexp.Compile(folders)
	if err != nil {
		return s, fmt.Errorf("reading PACKAGES: %w", err)
	}
	tests, err := testplan.Find(".")
	if err != nil {
		return s, err
	}

	for _, test := range tests {
		if !wanted.MatchString(test.Dir) || !plan.Includes(suite, test) {
			s.partial[test.Dir] = true
			continue
		}
		s.names[test.Dir] = append(s.names[test.Dir], test.Name)
		if plan.Owner(test) == suite.Name {
			s.owned = append(s.owned, test)
		}
	}
	if len(s.names) == 0 {
		return s, fmt.Errorf("%s has no Go tests in the folders that match %q", suite.Name, folders)
	}
	return s, nil
}

// phases returns the commands to run. Whole packages share one, which goes first and compiles most
// of what the others need. Each other package has its own, since names repeat between packages.
func (s selection) phases() []phase {
	// The largest packages start first, so that none is left running alone at the end.
	largestFirst := func(a, b string) int { return cmp.Or(len(s.names[b])-len(s.names[a]), cmp.Compare(a, b)) }
	var whole []string
	var parts phase
	for _, dir := range slices.SortedFunc(maps.Keys(s.names), largestFirst) {
		if s.partial[dir] {
			parts = append(parts, s.arguments(dir))
		} else {
			whole = append(whole, "./"+dir)
		}
	}
	if len(whole) == 0 {
		return []phase{parts}
	}
	return []phase{{whole}, parts}
}

func (s selection) arguments(dir string) []string {
	return []string{"-run=^(" + strings.Join(s.names[dir], "|") + ")$", "./" + dir}
}

// checkAllRan fails for a test that has no result, as behind a build tag or after -failfast. It
// leaves out examples, which run only if they have output, and packages that have crashed.
func (s selection) checkAllRan(r *report) error {
	ran, crashed := map[string]bool{}, map[string]bool{}
	for _, e := range r.finished {
		ran[folderOf(e.Package)+" "+e.Test] = true
	}
	for _, f := range r.failures {
		if f.final() {
			crashed[folderOf(f.pkg)] = true
		}
	}

	var errs []error
	for _, test := range s.owned {
		name := test.Dir + " " + test.Name
		if !ran[name] && !crashed[test.Dir] && !strings.HasPrefix(test.Name, "Example") {
			errs = append(errs, fmt.Errorf("FAILED %s: it did not run", name))
		}
	}
	return errors.Join(errs...)
}

// folderOf strips the module's name, which has no slash, from an import path.
func folderOf(pkg string) string {
	_, dir, _ := strings.Cut(pkg, "/")
	return cmp.Or(dir, ".")
}

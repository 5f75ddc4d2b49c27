package main

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"banyan/internal/testplan"
)

// phase holds the arguments of `go test` commands that may run side by side.
type phase [][]string

// selectTests returns the commands that run a suite's tests in the folders that match a regular
// expression. Whole packages share one command, which goes first and compiles most of what the
// others need. Each other package has its own, since names repeat between packages.
func selectTests(plan testplan.Plan, suite testplan.Suite, folders string) ([]phase, error) {
	wanted, err := regexp.Compile(folders)
	if err != nil {
		return nil, fmt.Errorf("reading PACKAGES: %w", err)
	}
	tests, err := testplan.Find(".")
	if err != nil {
		return nil, err
	}

	names, partial := map[string][]string{}, map[string]bool{}
	for _, test := range tests {
		if wanted.MatchString(test.Dir) && plan.Includes(suite, test) {
			names[test.Dir] = append(names[test.Dir], test.Name)
		} else {
			partial[test.Dir] = true
		}
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("%s has no Go tests in the folders that match %q", suite.Name, folders)
	}

	// The largest packages start first, so that none is left running alone at the end.
	largestFirst := func(a, b string) int { return cmp.Or(len(names[b])-len(names[a]), cmp.Compare(a, b)) }
	var whole []string
	var parts phase
	for _, dir := range slices.SortedFunc(maps.Keys(names), largestFirst) {
		if partial[dir] {
			parts = append(parts, []string{"-run=^(" + strings.Join(names[dir], "|") + ")$", "./" + dir})
		} else {
			whole = append(whole, "./"+dir)
		}
	}
	if len(whole) == 0 {
		return []phase{parts}, nil
	}
	return []phase{{whole}, parts}, nil
}

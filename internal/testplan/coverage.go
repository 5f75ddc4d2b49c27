package testplan

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// Coverage says which packages a suite is about: those of the tests that it runs, and those that its
// list Covers names. Imports are no guide, since nearly every suite links the whole program.
//
// A file belongs to the nearest package above it, so embedded files and test data count. A file
// outside all packages, such as a script, counts as a package of its own.
type Coverage struct {
	plan     Plan
	files    []string
	packages map[string]bool   // the folders with Go files, without the root
	tests    map[string][]Test // by file
}

// NewCoverage takes the repository's tests, and its files as paths from the root.
func NewCoverage(plan Plan, tests []Test, files []string) Coverage {
	c := Coverage{plan: plan, files: files, packages: map[string]bool{}, tests: map[string][]Test{}}
	for _, file := range files {
		if dir := path.Dir(file); path.Ext(file) == ".go" && dir != "." && !strings.Contains(file, "testdata/") {
			c.packages[dir] = true
		}
	}
	for _, test := range tests {
		c.tests[test.File] = append(c.tests[test.File], test)
	}
	return c
}

// Covered returns the packages that a suite covers, in order.
func (c Coverage) Covered(suite Suite) []string { return c.Changed(suite, c.files) }

// Changed returns the packages in which a suite covers one of these files, in order. No suite covers
// Markdown, or a file of tests that it does not run.
func (c Coverage) Changed(suite Suite, files []string) []string {
	runs := func(test Test) bool { return c.plan.Includes(suite, test) }
	own, ownFiles := map[string]bool{}, map[string]bool{}
	for file, tests := range c.tests {
		if slices.ContainsFunc(tests, runs) {
			own[path.Dir(file)] = true
			ownFiles[file] = true
		}
	}

	changed := map[string]bool{}
	for _, file := range files {
		pkg := c.packageOf(file)
		var covered bool
		switch {
		case path.Ext(file) == ".md":
		case len(c.tests[file]) > 0:
			covered = ownFiles[file]
		case strings.HasSuffix(file, "_test.go"): // helpers, or a deleted file
			covered = own[pkg]
		default:
			covered = own[pkg] || slices.ContainsFunc(suite.Covers, func(folder string) bool { return within(pkg, folder) })
		}
		if covered {
			changed[pkg] = true
		}
	}
	return slices.Sorted(maps.Keys(changed))
}

// Unused describes the entries of Covers that name no package, such as those left behind by a move.
func (c Coverage) Unused() (entries []string) {
	for _, suite := range c.plan.Suites {
		for _, folder := range suite.Covers {
			if !slices.ContainsFunc(c.files, func(file string) bool { return within(c.packageOf(file), folder) }) {
				entries = append(entries, fmt.Sprintf("%s in the suite %s", folder, suite.Name))
			}
		}
	}
	return entries
}

func (c Coverage) packageOf(file string) string {
	for dir := path.Dir(file); dir != "."; dir = path.Dir(dir) {
		if c.packages[dir] {
			return dir
		}
	}
	return file
}

func within(name, folder string) bool { return name == folder || strings.HasPrefix(name, folder+"/") }

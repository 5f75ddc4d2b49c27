package main

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"

	"banyan/internal/testplan"
)

// phase holds the arguments of `go test` commands that may run side by side.
type phase [][]string

// selection is the tests of one run.
type selection struct {
	asked  filter
	names  map[string][]string // by folder
	others map[string][]string // those that were asked for too, but belong elsewhere
	owned  []testplan.Test     // those that run nowhere else
}

func (s selection) count() (tests int) {
	for _, names := range s.names {
		tests += len(names)
	}
	return tests
}

// selectTests chooses a suite's tests that pass a filter.
func selectTests(plan testplan.Plan, suite testplan.Suite, asked filter) (selection, error) {
	s := selection{asked: asked, names: map[string][]string{}, others: map[string][]string{}}
	folders, err := asked.folderPattern()
	if err != nil {
		return s, err
	}
	names, err := asked.namePattern()
	if err != nil {
		return s, err
	}
	tests, err := testplan.Find(".")
	if err != nil {
		return s, err
	}

	var elsewhere string
	for _, test := range tests {
		if !folders.MatchString(test.Dir) || !names.MatchString(test.Name) {
			continue
		}
		if !plan.Includes(suite, test) {
			s.others[test.Dir] = append(s.others[test.Dir], test.Name)
			elsewhere = fmt.Sprintf("; %s %s belongs to %q in %s", test.Dir, test.Name, plan.Owner(test), testplan.File)
			continue
		}
		s.names[test.Dir] = append(s.names[test.Dir], test.Name)
		if plan.Owner(test) == suite.Name {
			s.owned = append(s.owned, test)
		}
	}
	if len(s.names) == 0 {
		return s, fmt.Errorf("%s has no Go tests%s%s", suite.Name, asked, elsewhere)
	}
	return s, nil
}

// checkCgo fails if the tests contain C code that Go cannot compile here. Go itself would compile
// for minutes, and then report only names that are undefined.
func (s selection) checkCgo() error {
	// If the go command fails, `go test` will say why.
	enabled, _ := exec.Command("go", "env", "CGO_ENABLED").Output()
	if strings.TrimSpace(string(enabled)) != "0" {
		return nil
	}

	list := exec.Command("go", "list", "-e", "-test", "-deps", "-f", "{{if and .CgoFiles (not .Standard)}}{{.ImportPath}}{{end}}")
	list.Env = append(os.Environ(), "CGO_ENABLED=1")
	for dir := range s.names {
		list.Args = append(list.Args, "./"+dir)
	}
	withC, _ := list.Output()
	if len(withC) == 0 {
		return nil
	}
	return errors.New("the tests contain C code, but cgo is off: install gcc or clang, and do not set CGO_ENABLED=0")
}

// phases returns the commands to run. Whole packages share one, which goes first and compiles most
// of what the others need. Each other package has its own, since names repeat between packages.
func (s selection) phases() []phase {
	// The largest packages start first, so that none is left running alone at the end.
	largestFirst := func(a, b string) int { return cmp.Or(len(s.names[b])-len(s.names[a]), cmp.Compare(a, b)) }
	var whole []string
	var parts phase
	for _, dir := range slices.SortedFunc(maps.Keys(s.names), largestFirst) {
		if len(s.others[dir]) > 0 {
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

// arguments returns what makes `go test` run a folder's part of the selection. They follow the
// caller's flags, and of two flags with the same name only the last counts.
func (s selection) arguments(dir string) []string {
	exactly := func(names []string) string { return "^(" + strings.Join(names, "|") + ")$" }
	switch {
	case s.asked.run == "":
		return []string{"-run=" + exactly(s.names[dir]), "./" + dir}
	case s.asked.skip == "":
		return []string{"-skip=" + exactly(s.others[dir]), "./" + dir}
	}
	return []string{"-skip=" + exactly(s.others[dir]) + "|" + s.asked.skip, "./" + dir}
}

// checkAllRan fails for a test that has no result, as behind a build tag or after -failfast. It
// leaves out examples, which run only if they have output, and packages that have crashed.
func (s selection) checkAllRan(r *report) error {
	ran, crashed := map[string]bool{}, map[string]bool{}
	for _, e := range r.finished {
		ran[folderOf(e.Package)+" "+e.Test] = true
	}
	for _, f := range r.failures {
		if f.fatal() {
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

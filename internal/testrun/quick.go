package main

import (
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"

	"banyan/internal/testplan"
)

// quick names the part of the gate that runs on any machine, in a few minutes.
const quick = "quick"

// packagesPerTest decides which test programs the quick run links. Linking takes time in proportion
// to the number of packages outside the standard library, and usually longer than the tests. So a
// program is linked only if it has one test per this many packages, or one of the plan's trials.
const packagesPerTest = 10

// dropCostly takes the packages out of a selection that have too few tests for their size. Tests
// that state a need do not count, since they will skip themselves.
func (s *selection) dropCostly(plan testplan.Plan) error {
	sizes, err := programSizes(slices.Collect(maps.Keys(s.names)))
	if err != nil {
		return err
	}

	tests, hasTrial := map[string]int{}, map[string]bool{}
	for _, test := range s.owned {
		if !test.Needy {
			tests[test.Dir]++
		}
		if plan.Trials.Match(test) {
			hasTrial[test.Dir] = true
		}
	}

	isCostly := func(dir string) bool { return !hasTrial[dir] && tests[dir]*packagesPerTest < sizes[dir] }
	maps.DeleteFunc(s.names, func(dir string, _ []string) bool { return isCostly(dir) })
	s.owned = slices.DeleteFunc(s.owned, func(test testplan.Test) bool { return isCostly(test.Dir) })
	return nil
}

// programSizes returns how many packages outside the standard library each folder's test program has.
func programSizes(dirs []string) (map[string]int, error) {
	// With -e, a package that does not load is left for `go test` to report.
	arguments := []string{"list", "-e", "-test", "-deps", "-f", `{{.ImportPath}};{{.Standard}};{{join .Deps ","}}`}
	for _, dir := range dirs {
		arguments = append(arguments, "./"+dir)
	}
	var stderr strings.Builder
	list := exec.Command("go", arguments...)
	list.Stderr = &stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("listing the packages of the tests: %w\n%s", err, &stderr)
	}

	// A package is listed after those that it depends on.
	standard, sizes := map[string]bool{}, map[string]int{}
	for line := range strings.Lines(string(out)) {
		name, rest, _ := strings.Cut(strings.TrimSpace(line), ";")
		isStandard, dependencies, _ := strings.Cut(rest, ";")
		standard[name] = isStandard == "true"

		if pkg, isProgram := strings.CutSuffix(name, ".test"); isProgram {
			others := slices.DeleteFunc(strings.Split(dependencies, ","), func(name string) bool { return standard[name] })
			sizes[folderOf(pkg)] = len(others)
		}
	}
	return sizes, nil
}

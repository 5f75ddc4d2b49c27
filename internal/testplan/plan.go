// Package testplan reads tools/suites.yaml and says which Go tests belong to the gate and to each
// suite, and which packages a suite covers. It does not run them; internal/testrun does.
package testplan

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// File is the plan's place in the repository.
const File = "tools/suites.yaml"

// The owners of tests that are in no suite.
const (
	Gate   = "gate"
	Exempt = "exempt"
)

// longName matches the tests that never fall to the gate by default.
var longName = regexp.MustCompile(`^Test(Heavy|Browser|Soak|RealData)`)

// Plan divides the tests. The file's opening comment explains the fields.
type Plan struct {
	Exempt Patterns
	Trials Patterns
	Gate   Patterns
	Suites []Suite
}

// Suite is a named set of checks that run together.
type Suite struct {
	Name     string
	Command  string
	Covers   []string
	Tests    Patterns
	Repeats  Patterns
	Except   Patterns
	Race     bool
	Parallel int
}

// Load reads the plan of the repository at root.
func Load(root string) (Plan, error) {
	source, err := os.ReadFile(filepath.Join(root, File))
	if err != nil {
		return Plan{}, err
	}

	var plan Plan
	decoder := yaml.NewDecoder(bytes.NewReader(source))
	decoder.KnownFields(true)
	if err := decoder.Decode(&plan); err != nil {
		return Plan{}, fmt.Errorf("reading %s: %w", File, err)
	}
	return plan, nil
}

// Suite finds a suite by name.
func (p Plan) Suite(name string) (Suite, error) {
	var names []string
	for _, suite := range p.Suites {
		if suite.Name == name {
			return suite, nil
		}
		names = append(names, suite.Name)
	}
	return Suite{}, fmt.Errorf("there is no suite %q; the suites are %s", name, strings.Join(names, ", "))
}

// Owner returns Exempt, Gate or the name of the test's suite, and "" if nothing runs the test.
func (p Plan) Owner(test Test) string {
	if p.Exempt.Match(test) {
		return Exempt
	}
	if p.Trials.Match(test) || p.Gate.Match(test) {
		return Gate
	}
	for _, suite := range p.Suites {
		if suite.Tests.Match(test) {
			return suite.Name
		}
	}
	if test.Tagged || longName.MatchString(test.Name) {
		return ""
	}
	return Gate
}

// Includes reports whether a suite runs a test, as its owner or as a repeat.
func (p Plan) Includes(suite Suite, test Test) bool {
	owner := p.Owner(test)
	repeated := owner != Exempt && suite.Repeats.Match(test) && !suite.Except.Match(test)
	return owner == suite.Name || repeated
}

// Unused returns the patterns that match no test, such as those left behind by a rename.
func (p Plan) Unused(tests []Test) Patterns {
	all := slices.Concat(p.Exempt, p.Trials, p.Gate)
	for _, suite := range p.Suites {
		all = slices.Concat(all, suite.Tests, suite.Repeats, suite.Except)
	}
	return slices.DeleteFunc(all, func(pattern Pattern) bool { return slices.ContainsFunc(tests, pattern.Match) })
}

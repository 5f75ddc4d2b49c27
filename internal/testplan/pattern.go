package testplan

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Pattern selects tests. It is written "FOLDER NAME", as two regular expressions that match whole.
type Pattern struct {
	text      string
	dir, name *regexp.Regexp
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (p *Pattern) UnmarshalText(text []byte) (err error) {
	p.text = string(text)
	parts := strings.Fields(p.text)
	if len(parts) != 2 {
		return fmt.Errorf("%q is not a folder and a test's name, separated by a space", text)
	}

	if p.dir, err = regexp.Compile("^(" + parts[0] + ")$"); err != nil {
		return err
	}
	p.name, err = regexp.Compile("^(" + parts[1] + ")$")
	return err
}

func (p Pattern) String() string { return p.text }

// Match reports whether the pattern selects a test.
func (p Pattern) Match(test Test) bool {
	return p.dir.MatchString(test.Dir) && p.name.MatchString(test.Name)
}

// Patterns selects the tests that any of its patterns selects.
type Patterns []Pattern

// Match reports whether any pattern selects a test.
func (ps Patterns) Match(test Test) bool {
	return slices.ContainsFunc(ps, func(p Pattern) bool { return p.Match(test) })
}

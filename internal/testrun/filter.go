package main

import (
	"fmt"
	"path"
	"regexp"
	"strings"
)

// filter is the part of a run that the caller has asked for. Its zero value asks for all.
type filter struct {
	folders   string // PACKAGES
	run, skip string // the flags of `go test`
}

func newFilter(folders string, flags []string) filter {
	return filter{folders: folders, run: flagValue(flags, "run"), skip: flagValue(flags, "skip")}
}

// flagValue returns the last value of a flag of `go test`, in any of its spellings.
func flagValue(flags []string, name string) (value string) {
	spelling := regexp.MustCompile(`^--?(test\.)?` + name + `$`)
	for i, flag := range flags {
		given, attached, isAttached := strings.Cut(flag, "=")
		switch {
		case !spelling.MatchString(given):
		case isAttached:
			value = attached
		case i+1 < len(flags):
			value = flags[i+1]
		}
	}
	return value
}

// folderPattern reads PACKAGES: a regular expression, or packages as the go command takes them,
// like "./model ./store/...".
func (f filter) folderPattern() (*regexp.Regexp, error) {
	expression := f.folders
	if strings.HasPrefix(expression, "./") {
		var folders []string
		for pkg := range strings.FieldsSeq(f.folders) {
			folders = append(folders, regexp.QuoteMeta(path.Clean(pkg)))
		}
		wildcards := strings.NewReplacer(`/\.\.\.`, `(/.*)?`, `\.\.\.`, `.*`)
		expression = "^(" + wildcards.Replace(strings.Join(folders, "|")) + ")$"
	}

	pattern, err := regexp.Compile(expression)
	if err != nil {
		return nil, fmt.Errorf("reading PACKAGES: %w", err)
	}
	return pattern, nil
}

// namePattern returns what -run asks of top-level tests. As in package testing, each alternative
// is about subtests from its first slash on, and brackets hide both slashes and bars.
func (f filter) namePattern() (*regexp.Regexp, error) {
	var top strings.Builder
	depth := 0
	inClass := false
	escaped := false
	inSubtest := false
	for _, c := range f.run {
		switch {
		case escaped:
			escaped = false
		case c == '\\':
			escaped = true
		case inClass:
			inClass = c != ']'
		case c == '[':
			inClass = true
		case c == '(':
			depth++
		case c == ')':
			depth--
		case depth == 0 && (c == '/' || c == '|'):
			inSubtest = c == '/'
		}
		if !inSubtest {
			top.WriteRune(c)
		}
	}

	pattern, err := regexp.Compile(top.String())
	if err != nil {
		return nil, fmt.Errorf("reading -run: %w", err)
	}
	return pattern, nil
}

// String describes the filter as the end of a sentence about tests.
func (f filter) String() (text string) {
	if f.run != "" {
		text += fmt.Sprintf(" that match %q", f.run)
	}
	if f.folders != "" {
		text += fmt.Sprintf(" in the folders that match %q", f.folders)
	}
	return text
}

package compat

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

// flagLine matches a flag in --help: its shorthand, its name, and the placeholder of its value.
var flagLine = regexp.MustCompile(`(?m)^  (?:(-\w), |    )(--[\w-]+)( \S)?`)

// TestCommandsAndFlags checks that every released command and flag exists, and that each flag
// still does, or does not, take a value.
func TestCommandsAndFlags(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	released, now := surface{}, surface{}
	readCommand(t, release, t.TempDir(), nil, released)
	readCommand(t, current, t.TempDir(), nil, now)
	requireKept(t, released, now, 500)
}

// readCommand adds a command, its flags and its subcommands to s.
func readCommand(t *testing.T, v version, home string, path []string, s surface) {
	t.Helper()
	name := strings.Join(append([]string{"banyan"}, path...), " ")
	s.add("%s", name)
	help, err := v.run(home, "", append(slices.Clone(path), "--help")...)
	if err != nil {
		t.Fatal(err)
	}
	_, flags, _ := strings.Cut(help, "\nFlags:\n")
	for _, match := range flagLine.FindAllStringSubmatch(flags, -1) {
		value := ""
		if match[3] != "" {
			value = " VALUE"
		}
		s.add("%s %s%s", name, match[2], value)
		if match[1] != "" {
			s.add("%s %s for %s", name, match[1], match[2])
		}
	}
	if !strings.Contains(help, name+" [command]") {
		return
	}
	// Shell completion lists subcommands as "name<TAB>summary", however --help groups them.
	listed, err := v.run(home, "", slices.Concat([]string{"__complete"}, path, []string{""})...)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(listed) {
		if sub, _, found := strings.Cut(line, "\t"); found && sub != "help" {
			readCommand(t, v, home, append(slices.Clone(path), sub), s)
		}
	}
}

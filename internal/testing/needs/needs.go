// Package needs lets a test say what it needs beyond Go and a C compiler: much time, root, or
// another program. The product does not use it, and it installs nothing; tools/peers does.
//
// A test with a need is skipped, so that `go test ./...` works for any user on any machine. It runs
// in two cases:
//
//   - In a full run, which BANYAN_FULL=1 asks for. A missing need then fails the test.
//   - If -run has its whole name, or if it is a benchmark. A missing need then skips it.
//
// BANYAN_FULL=0 skips it even if it is named. Call these functions outside a synctest bubble, which
// would report a skipped test as passed.
package needs

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Variable is the environment variable that asks for a full run.
const Variable = "BANYAN_FULL"

// Time marks a test that takes more than about a second, or that belongs to a suite.
func Time(t testing.TB) {
	t.Helper()
	require(t, "much time", true)
}

// Root marks a test that must run as root.
func Root(t testing.TB) {
	t.Helper()
	require(t, "root", os.Geteuid() == 0)
}

// Program marks a test that runs another program, and returns the program's path. An absolute name
// may be that of any file, such as a Python module.
func Program(t testing.TB, name string) string {
	t.Helper()
	path := find(name)
	require(t, "the program "+name, path != "")
	return path
}

func require(t testing.TB, need string, present bool) {
	t.Helper()
	full := os.Getenv(Variable) == "1"
	switch {
	case !full && !selectedByName(t):
		t.Skipf("it needs %s; %s=1 runs it", need, Variable)
	case !present && full:
		t.Fatalf("the test needs %s; see docs/develop/testing.md", need)
	case !present:
		t.Skipf("it needs %s, which is missing here", need)
	}
}

// selectedByName reports whether the user has asked for this test in particular.
func selectedByName(t testing.TB) bool {
	if os.Getenv(Variable) == "0" {
		return false
	}
	if _, isBenchmark := t.(*testing.B); isBenchmark {
		return true
	}

	test, _, _ := strings.Cut(t.Name(), "/")
	pattern, _, _ := strings.Cut(flag.Lookup("test.run").Value.String(), "/")
	names := strings.FieldsFunc(pattern, func(r rune) bool { return strings.ContainsRune("^$()|", r) })
	return slices.Contains(names, test)
}

// find returns the path of a program, or "". The folders of daemons are not in every user's PATH.
func find(name string) string {
	if filepath.IsAbs(name) {
		if _, err := os.Stat(name); err != nil {
			return ""
		}
		return name
	}

	for _, candidate := range []string{name, "/usr/sbin/" + name, "/sbin/" + name} {
		if path, err := exec.LookPath(candidate); err == nil {
			return path
		}
	}
	return ""
}

package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testplan"
)

func TestFilterChoosesFoldersAndNames(t *testing.T) {
	enter(t, map[string]string{
		testplan.File:   "suites: [{name: long, tests: [b Test1]}]",
		"a/a_test.go":   source("", ""),
		"a/b/a_test.go": source(""),
		"b/a_test.go":   source("", ""),
	})
	plan, err := testplan.Load(".")
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct{ folders, flags, want string }{
		{"", "", "a: Test0 Test1; a/b: Test0; b: Test0; "},
		{"b", "", "a/b: Test0; b: Test0; "},
		{"./b", "", "b: Test0; "},
		{"./a/b/ ./b", "", "a/b: Test0; b: Test0; "},
		{"./a/...", "", "a: Test0 Test1; a/b: Test0; "},
		{"./...", "-run Test1", "a: Test1; "},
		{"^a$", "-run=Test0 --test.run=1$/part", "a: Test1; "},
		{"^a$", "-run Test0/part|Test1/other", "a: Test0 Test1; "},
		{"^a$", `-run Test0/(part|Test1)[|1]\|1`, "a: Test0; "},
		{"^a$", "-run /part", "a: Test0 Test1; "},
		{"", "-run Test2", `gate has no Go tests that match "Test2"`},
		{"./b", "-run Test1", `gate has no Go tests that match "Test1" in the folders that match "./b"; b Test1 belongs to "long" in tools/suites.yaml`},
		{"", "-run (", "reading -run: error parsing regexp: missing closing ): `(`"},
	} {
		chosen, err := selectTests(plan, testplan.Suite{Name: testplan.Gate}, newFilter(c.folders, strings.Fields(c.flags)))
		var got strings.Builder
		for _, dir := range slices.Sorted(maps.Keys(chosen.names)) {
			fmt.Fprintf(&got, "%s: %s; ", dir, strings.Join(chosen.names[dir], " "))
		}
		if err != nil {
			got.WriteString(err.Error())
		}
		if got.String() != c.want {
			t.Errorf("PACKAGES=%q ARGS=%q: got %q, want %q", c.folders, c.flags, &got, c.want)
		}
	}
}

func TestNamedTestRunsAlone(t *testing.T) {
	needs.Time(t)
	const named = `if os.Getenv("BANYAN_FULL") == "0" { t.Skip() }
		t.Run("good", func(t *testing.T) { t.Log("details") })
		t.Run("bad", func(t *testing.T) { t.Fail() })`
	enter(t, map[string]string{
		testplan.File: "suites: [{name: long, tests: [a Test2]}]",
		"a/a_test.go": source(named, "t.Fail()", "t.Fail()"),
		"b/b_test.go": "package b\nimport \"testing\"\nfunc TestOther(t *testing.T) { missing() }",
	})

	for _, arguments := range []string{"quick -run Test0/good", "gate -run=Test[02] -skip=/bad -v"} {
		var out strings.Builder
		err := run(strings.Fields("tests "+arguments), &out)
		if err != nil || !strings.Contains(out.String(), "Tests: 1 passed, 0 failed, in") {
			t.Errorf("%s: %v\n%s", arguments, err, &out)
		}
		if strings.Contains(out.String(), "details") != strings.HasSuffix(arguments, "-v") {
			t.Errorf("%s: the test's log must be shown with -v, and only then:\n%s", arguments, &out)
		}
	}
}

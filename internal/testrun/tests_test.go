package main

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"banyan/internal/testing/needs"
	"banyan/internal/testplan"
)

// enter makes a module with these files the working directory.
func enter(t *testing.T, files map[string]string) {
	module := fstest.MapFS{"go.mod": {Data: []byte("module sample\ngo 1.27\n")}}
	for name, text := range files {
		module[name] = &fstest.MapFile{Data: []byte(text)}
	}
	t.Chdir(t.TempDir())
	if err := os.CopyFS(".", module); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PACKAGES", "")
	t.Setenv("BANYAN_SEED", "")
}

// source returns a package with the tests Test0, Test1 and so on. In their bodies, first(t) is true
// only in a test's first run.
func source(bodies ...string) string {
	text := `package a
import ("os"; "testing")
func first(t *testing.T) bool { return os.Mkdir(t.Name(), 0o700) == nil }
`
	for i, body := range bodies {
		text += fmt.Sprintf("func Test%d(t *testing.T) { %s }\n", i, body)
	}
	return text
}

const leakCheck = "var leaked bool // stands in for goleak.VerifyTestMain(m)\n" +
	"func TestMain(m *testing.M) { if m.Run() != 0 || leaked { os.Exit(1) } }"

func TestGateVerdicts(t *testing.T) {
	needs.Time(t)
	const once = `f := first(t); t.Run("part", func(t *testing.T) { if f { t.Error("unlucky") } })`
	for name, c := range map[string]struct{ source, shown, failure string }{
		"passes":         {source(`if os.Getenv("BANYAN_SEED") != "1" || os.Getenv("BANYAN_FULL") != "1" { t.Fail() }`), "ok  \tsample/a", ""},
		"skips":          {source(`t.Skip()`), "SKIPPED sample/a Test0", "Test0: it was skipped"},
		"skips a part":   {source(`t.Run("p", func(t *testing.T) { t.Skip() })`), "SKIPPED sample/a Test0/p", "Test0/p: it was skipped"},
		"fails once":     {source(once), "FLAKY sample/a Test0\nIt passed alone. Its first run printed:\n    a_test.go:4: unlucky", ""},
		"three fail":     {source(once, once, once), "FLAKY sample/a Test2", ""},
		"four fail":      {source(once, once, once, once), "unlucky", "Test3: one of more than 3"},
		"always fails":   {source(`t.Error("wrong")`), "wrong", "Test0: twice"},
		"fails or skips": {source(`if first(t) { t.Fatal("wrong") }; t.Skip()`), "wrong", "Test0: twice"},
		"part skips":     {source(`f := first(t); t.Run("p", func(t *testing.T) { if f { t.Fatal("wrong") }; t.Skip() })`), "wrong", "Test0: twice"},
		"never runs":     {source("") + "func TestMain(*testing.M) {}", "", "a Test0: it did not run\n\nThe run failed. Tests: 0 passed"},
		"hides a leak":   {source(once, "leaked = true") + leakCheck, "unlucky", "its package failed again"},
		"hides no leak":  {source(once, "") + leakCheck, "FLAKY sample/a Test0", ""},
		"panics once":    {source(`if first(t) { panic("boom") }`), "boom", "no second run"},
		"node panics":    {source(`if first(t) { t.Error("its log:\npanic: boom") }`), "boom", "no second run"},
		"exits early":    {source(once, `os.Exit(1)`), "unlucky", "FAILED sample/a: "},
		"does not build": {source(`missing()`), "undefined: missing", "FAILED sample/a: "},
		"node races":     {source(`os.WriteFile("../bin/races/gate/report.7", []byte("two writes"), 0o600)`), "two writes", "race detector"},
	} {
		t.Run(name, func(t *testing.T) {
			enter(t, map[string]string{testplan.File: "suites: []", "a/a_test.go": c.source})

			var out strings.Builder
			err := run([]string{"tests", "gate", "-count=1"}, &out)
			if (err != nil) != (c.failure != "") || !strings.Contains(fmt.Sprint(err), c.failure) {
				t.Errorf("got the error %v, want %q", err, c.failure)
			}
			if !strings.Contains(out.String(), c.shown) {
				t.Errorf("the output lacks %q:\n%s", c.shown, &out)
			}
		})
	}
}

func TestFailuresKeepTheirOutput(t *testing.T) {
	needs.Time(t)
	const flaky = `f := first(t); t.Run("good", func(t *testing.T) { t.Log("before it") }); if f { t.Error("unlucky") }`
	for name, c := range map[string]struct {
		source string
		files  int
		kept   []string
	}{
		"passes":         {source(`t.Log("fine")`), 0, nil},
		"is flaky":       {source(flaky), 1, []string{"sample/a Test0, with BANYAN_SEED=1", "before it", "unlucky"}},
		"fails twice":    {source(`t.Error("wrong")`), 2, []string{"wrong"}},
		"exits early":    {source(`t.Log("last words"); os.Exit(1)`), 1, []string{"last words"}},
		"does not build": {source(`missing()`), 1, []string{"undefined: missing"}},
	} {
		t.Run(name, func(t *testing.T) {
			enter(t, map[string]string{testplan.File: "suites: []", "a/a_test.go": c.source})

			var out strings.Builder
			_ = run([]string{"tests", "gate", "-count=1"}, &out) // TestGateVerdicts checks the verdict
			named := regexp.MustCompile(`(?m)^OUTPUT of .*: (.+)$`).FindAllStringSubmatch(out.String(), -1)
			if len(named) != c.files {
				t.Fatalf("%d files are named, want %d:\n%s", len(named), c.files, &out)
			}
			for _, match := range named {
				text, err := os.ReadFile(match[1])
				for _, want := range c.kept {
					if !strings.Contains(string(text), want) {
						t.Errorf("%s lacks %q: %v\n%s", match[1], want, err, text)
					}
				}
			}
		})
	}
}

func TestRunWithoutCgoSaysSo(t *testing.T) {
	needs.Time(t)
	enter(t, map[string]string{
		testplan.File:    "suites: []",
		"c/c.go":         "package c\nimport \"C\"",
		"uses/a_test.go": strings.Replace(source(""), "\n", "\nimport _ \"sample/c\"\n", 1),
		"pure/a_test.go": source(""),
	})
	t.Setenv("CGO_ENABLED", "0")

	var out strings.Builder
	if err := run([]string{"tests", "quick"}, &out); !strings.Contains(fmt.Sprint(err), "cgo is off") || out.Len() > 0 {
		t.Errorf("got %v, after:\n%s", err, &out)
	}
	if err := (selection{names: map[string][]string{"pure": nil}}).checkCgo(); err != nil {
		t.Errorf("a package without C code is refused: %v", err)
	}
}

func TestEachTestRunsWhereItBelongs(t *testing.T) {
	needs.Time(t)
	enter(t, map[string]string{
		testplan.File: "suites: [{name: long, tests: [a Test1]}]",
		"a/a_test.go": source("", ""),
		"b/b_test.go": source("", "") + "const quoted = `\nfunc TestQuoted(t *testing.T) {}`",
	})
	for set, want := range map[string][]string{"gate": {"a Test0", "b Test0", "b Test1"}, "long": {"a Test1"}} {
		var out strings.Builder
		if err := run([]string{"tests", set}, &out); err != nil {
			t.Fatal(err)
		}
		times, err := os.ReadFile(timesFolder + "/" + set + ".tsv")
		if err != nil || strings.Count(string(times), "\n") != len(want) {
			t.Errorf("%s did not run %d tests: %v\n%s", set, len(want), err, times)
		}
		for _, test := range want {
			if !strings.Contains(string(times), strings.ReplaceAll(test, " ", "\t")) {
				t.Errorf("%s did not run %q:\n%s", set, test, times)
			}
		}
	}
}

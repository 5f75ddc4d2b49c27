package main

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testplan"
)

func TestRunEndsWithItsNumbers(t *testing.T) {
	needs.Time(t)
	const (
		parts = `t.Run("one", func(*testing.T) {}); t.Run("two", func(*testing.T) {})`
		flaky = `if first(t) { t.Error("unlucky") }`
	)
	for name, c := range map[string]struct{ source, last string }{
		"passes":         {source(parts, ""), `Tests: 2 passed, 0 failed, in \w+\.`},
		"is flaky":       {source("", flaky, "t.Skip()"), `The run failed\. Tests: 1 passed, 0 failed, 1 flaky, 1 skipped, in \w+\.`},
		"fails":          {source("", "t.Fail()"), `The run failed\. Tests: 1 passed, 1 failed, in \w+\.`},
		"does not build": {source("missing()"), `The run failed\. Tests: 0 passed, 0 failed, in \w+\. Packages that crashed or did not build: 1\.`},
	} {
		t.Run(name, func(t *testing.T) {
			enter(t, map[string]string{testplan.File: "suites: []", "a/a_test.go": c.source})

			var out strings.Builder
			if err := run([]string{"tests", "gate", "-count=1"}, &out); err != nil {
				fmt.Fprintln(&out, err) // as main does
			}
			if !regexp.MustCompile(`\n` + c.last + `\n$`).MatchString(out.String()) {
				t.Errorf("the output does not end with %q:\n%s", c.last, &out)
			}
		})
	}
}

func TestBrokenPackageIsNotLeftOut(t *testing.T) {
	counted := totals{passed: 1, brokenPackages: 1}
	counted.leaveOut(3)

	const want = "Tests: 1 passed, 0 failed, 2 not run, in 1s. Packages that crashed or did not build: 1."
	if got := counted.summary(0, time.Second); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestProgressIsShown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		r := newReport(&out)
		stop := showProgress(r, selection{names: map[string][]string{"a": {"Test0", "Test1"}, "b": {"Test0"}}}, time.Minute)

		<-time.After(90 * time.Second)
		r.add(event{Action: "pass", Package: "a", Test: "Test0/part"})
		r.add(event{Action: "pass", Package: "a", Test: "Test0"})
		<-time.After(time.Minute)
		stop()

		const want = `Compiling and running 3 tests in 2 packages.
... 0 of 3 tests have run, after 1m0s
... 1 of 3 tests have run, after 2m0s
`
		if out.String() != want {
			t.Errorf("the output is\n%s", &out)
		}
	})
}

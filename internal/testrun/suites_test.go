package main

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"banyan/internal/testplan"
)

func TestSuitesAreRecorded(t *testing.T) {
	enter(t, map[string]string{testplan.File: `
suites:
  - {name: red, command: "echo SKIPPED part; false"}
  - {name: green, command: 'test -n "$BANYAN_SEED" -a -z "$PACKAGES"'}
  - {name: unlucky, command: echo FLAKY a Test0}
  - {name: no-data, command: "echo SKIPPED data: no folder"}
`})
	t.Setenv("PACKAGES", "a")
	if err := run([]string{"suites", "gren"}, io.Discard); !strings.Contains(fmt.Sprint(err), "red, green") {
		t.Errorf("a misspelt suite: %v", err)
	}
	if err := run([]string{"suites"}, io.Discard); !strings.Contains(fmt.Sprint(err), "FAILED suite red") {
		t.Errorf("a failed suite: %v", err)
	}

	plan, _ := testplan.Load(".")
	records, err := readRecords(plan)
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"failed [SKIPPED part]", "passed []", "passed [FLAKY a Test0]", "skipped [SKIPPED data]"} {
		if got := fmt.Sprintf("%s %s", records[i].Result, records[i].Notes); got != want {
			t.Errorf("%s: got %s, want %s", records[i].suite, got, want)
		}
	}
}

func TestSkipDoesNotEraseAFailure(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, step := range []struct{ run, stored result }{{failed, failed}, {skipped, failed}, {passed, passed}, {skipped, skipped}} {
		refusal := record{suite: "a", Result: step.run}.write()
		last, err := lastRecord("a")
		if err != nil || last.Result != step.stored || (refusal == nil) != (step.run == step.stored) {
			t.Errorf("%+v: stored %s, with the errors %v and %v", step, last.Result, refusal, err)
		}
	}
}

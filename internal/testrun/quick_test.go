package main

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testplan"
)

func TestQuickRunLeavesOutNeedsAndCostlyPrograms(t *testing.T) {
	needs.Time(t)
	files := map[string]string{
		testplan.File: "{trials: [trial Test0], suites: [{name: long, tests: [small Test3]}]}",
		"needs/needs.go": `package needs
import ("os"; "testing")
func Time(t *testing.T) { if os.Getenv("BANYAN_FULL") == "0" { t.Skip() } }`,
		"big/big.go": "package big\n",
	}
	for i := range packagesPerTest {
		files[fmt.Sprintf("big/p%d/p.go", i)] = "package p"
		files["big/big.go"] += fmt.Sprintf("import _ \"sample/big/p%d\"\n", i)
	}

	const needy = "needs.Time(t); t.Fail()"
	for dir, bodies := range map[string][]string{
		"small":  {"", needy, `t.Run("part", needs.Time)`, "t.Fail()"},
		"costly": {"t.Fail()", needy},
		"worthy": {"", ""},
		"trial":  {""},
	} {
		imports := "package a\nimport \"sample/needs\"\n"
		if dir != "small" {
			imports += "import _ \"sample/big\"\n"
		}
		files[dir+"/a_test.go"] = strings.Replace(source(bodies...), "package a\n", imports, 1) + "var _ = needs.Time"
	}
	enter(t, files)

	var out strings.Builder
	err := run([]string{"tests", "quick"}, &out)
	last := regexp.MustCompile("\nTests: 4 passed, 0 failed, 4 left out, in .*\n`make test FULL=1` runs those too.*\n$")
	if err != nil || !last.MatchString(out.String()) || strings.Contains(out.String(), "SKIPPED") {
		t.Errorf("%v\n%s", err, &out)
	}

	// A test or a folder that is asked for is linked whatever it costs.
	err = run([]string{"tests", "quick", "-run=Test0"}, &out)
	if !strings.Contains(fmt.Sprint(err), "FAILED sample/costly Test0") {
		t.Errorf("got %v", err)
	}
	t.Setenv("PACKAGES", "costly")
	err = run([]string{"tests", "quick"}, &out)
	if !strings.Contains(fmt.Sprint(err), "0 passed, 1 failed, 1 left out") {
		t.Errorf("got %v", err)
	}
}

package testplan

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func load(t *testing.T, text string) (Plan, error) {
	root := t.TempDir()
	if err := os.Mkdir(filepath.Join(root, "tools"), 0o750); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(root, File), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return Load(root)
}

func TestFirstMatchOwnsATest(t *testing.T) {
	plan, err := load(t, `
exempt: [.* TestSoak.*]
gate: [slow TestHeavyKept]
suites:
  - {name: first, tests: [slow TestOne, slow TestRenamed]}
  - {name: second, tests: [slow .*]}
  - {name: race, repeats: [.* .*], except: [.* TestHeavy.*]}
`)
	if err != nil {
		t.Fatal(err)
	}

	var all []Test
	for _, c := range []struct {
		test     Test
		owner    string
		repeated bool
	}{
		{Test{Dir: "slow", Name: "TestSoakLinks"}, Exempt, false},
		{Test{Dir: "slow", Name: "TestHeavyKept"}, Gate, false},
		{Test{Dir: "slow", Name: "TestOne"}, "first", true},
		{Test{Dir: "slow", Name: "TestOneMore"}, "second", true},
		{Test{Dir: "slow/part", Name: "TestOne"}, Gate, true},
		{Test{Dir: "other", Name: "TestHeavyForgotten"}, "", false},
		{Test{Dir: "other", Name: "TestBehindATag", Tagged: true}, "", true},
	} {
		all = append(all, c.test)
		owner, repeated := plan.Owner(c.test), plan.Includes(plan.Suites[2], c.test)
		if owner != c.owner || repeated != c.repeated {
			t.Errorf("%+v: got owner %q, repeated %v", c, owner, repeated)
		}
	}
	if unused := fmt.Sprint(plan.Unused(all)); unused != "[slow TestRenamed]" {
		t.Errorf("the unused patterns are %s", unused)
	}
}

func TestMistakesInThePlanAreNamed(t *testing.T) {
	for text, cause := range map[string]string{
		"gate: [TestOne]":                  "not a folder and a test's name",
		"gate: [a Test(]":                  "missing closing )",
		"suites: [{name: a, tset: [a b]}]": "tset",
	} {
		if _, err := load(t, text); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%s: got %v, want %q", text, err, cause)
		}
	}
}

package structure

import (
	"regexp"
	"testing"

	"banyan/internal/needs"
	"banyan/internal/testplan"
)

// TestEveryTestRuns fails for a test that is neither in the gate, nor in a suite, nor exempt, and
// for a suite's test that does not skip itself outside the suite.
func TestEveryTestRuns(t *testing.T) {
	needs.Time(t)
	plan, err := testplan.Load(root)
	if err != nil {
		t.Fatal(err)
	}
	tests, err := testplan.Find(root)
	if err != nil {
		t.Fatal(err)
	}

	owners := map[string]string{}
	for _, test := range tests {
		owner := plan.Owner(test)
		owners[test.Dir+"."+test.Name] = owner

		inSuite := owner != testplan.Gate && owner != testplan.Exempt
		if inSuite && !test.Needy && !test.Tagged {
			t.Errorf("%s: `go test ./...` would run %s, which belongs to a suite; begin it with needs.Time(t)", test.Dir, test.Name)
		}
	}

	// This list is independent of the runner's, so a test that the runner misses counts too.
	testName := regexp.MustCompile(`^(Test|Fuzz|Example)`)
	for _, file := range readModule(t) {
		for _, name := range file.functions {
			isTest := file.test && testName.MatchString(name) && name != "TestMain"
			if isTest && owners[file.dir+"."+name] == "" {
				t.Errorf("%s: nothing runs %s; add it to a suite in %s", file.path, name, testplan.File)
			}
		}
	}

	for _, pattern := range plan.Unused(tests) {
		t.Errorf("%s: %q matches no test", testplan.File, pattern)
	}
}

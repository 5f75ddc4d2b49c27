package sourcetest

import (
	"path"
	"regexp"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testplan"
)

// TestEveryTestRuns fails for a test that is neither in the gate, nor in a suite, nor exempt, and
// for a suite's test that does not skip itself outside the suite.
func TestEveryTestRuns(t *testing.T) {
	needs.Time(t)
	plan, tests := readPlan(t)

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

// TestSuitesCoverTheProduct fails for a package whose changes would make no suite due, and for an entry
// of covers that names nothing. The race suites mostly repeat the gate, so they count only for the
// small libraries in the folder internal.
func TestSuitesCoverTheProduct(t *testing.T) {
	needs.Time(t)
	plan, tests := readPlan(t)
	var files []string
	walkModule(t, func(name string) { files = append(files, name) })
	coverage := testplan.NewCoverage(plan, tests, files)

	covered := map[string]bool{}
	for _, suite := range plan.Suites {
		for _, pkg := range coverage.Covered(suite) {
			covered[pkg] = covered[pkg] || !suite.Race || strings.HasPrefix(pkg, "internal/")
		}
	}
	for _, file := range readModule(t) {
		forTests := file.test || outside[file.dir] != "" || strings.HasSuffix(file.dir, "test") || strings.HasPrefix(file.dir, "topologies/")
		onlyText := file.dir == "." || path.Base(file.path) == "doc.go"
		if !forTests && !onlyText && !covered[file.dir] {
			t.Errorf("no suite covers %s; add it to the covers of one in %s", file.dir, testplan.File)
			covered[file.dir] = true // once is enough
		}
	}

	for _, entry := range coverage.Unused() {
		t.Errorf("%s: covers has %s, but there is no such package", testplan.File, entry)
	}
}

func readPlan(t *testing.T) (testplan.Plan, []testplan.Test) {
	t.Helper()
	plan, err := testplan.Load(root)
	if err != nil {
		t.Fatal(err)
	}
	tests, err := testplan.Find(root)
	if err != nil {
		t.Fatal(err)
	}
	return plan, tests
}

package testplan

import (
	"fmt"
	"testing"
)

func sampleCoverage(t *testing.T) (Coverage, Suite) {
	plan, err := load(t, `
suites:
  - {name: disk, tests: [net TestDisk], covers: [store, tools/package, gone, store/sql]}
  - {name: other, tests: [net .*]}
`)
	if err != nil {
		t.Fatal(err)
	}
	tests := []Test{
		{Dir: "net", File: "net/disk_test.go", Name: "TestDisk"},
		{Dir: "net", File: "net/link_test.go", Name: "TestLink"},
		{Dir: "store", File: "store/store_test.go", Name: "TestOpen"},
	}
	files := []string{
		"manual.go", "tools/package", "tools/peers", "storefront/a.go",
		"net/net.go", "net/disk_test.go", "net/link_test.go", "net/wan/wan.go",
		"store/store.go", "store/store_test.go", "store/sql/1.sql", "store/log/log.go", "store/testdata/a/main.go",
	}
	return NewCoverage(plan, tests, files), plan.Suites[0]
}

func TestWhatASuiteCovers(t *testing.T) {
	coverage, suite := sampleCoverage(t)
	if got := fmt.Sprint(coverage.Covered(suite)); got != "[net store store/log tools/package]" {
		t.Errorf("it covers %s", got)
	}

	for file, want := range map[string]string{
		"net/net.go":               "net",
		"net/disk_test.go":         "net",
		"net/helpers_test.go":      "net",
		"net/link_test.go":         "", // another suite's tests
		"net/wan/wan.go":           "", // only a list covers the packages below
		"store/log/log.go":         "store/log",
		"store/sql/1.sql":          "store",
		"store/testdata/a/main.go": "store",
		"store/deleted/old.go":     "store",
		"store/store_test.go":      "", // the gate's tests
		"store/helpers_test.go":    "",
		"store/DESIGN.md":          "",
		"storefront/a.go":          "",
		"tools/package":            "tools/package",
		"tools/peers":              "",
	} {
		if got := fmt.Sprint(coverage.Changed(suite, []string{file})); got != "["+want+"]" {
			t.Errorf("%s changes %s, want %q", file, got, want)
		}
	}
}

func TestCoversThatNameNoPackage(t *testing.T) {
	coverage, _ := sampleCoverage(t)
	if got := fmt.Sprint(coverage.Unused()); got != "[gone in the suite disk store/sql in the suite disk]" {
		t.Errorf("unused are %s", got)
	}
}

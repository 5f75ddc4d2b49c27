// Command testrun runs the gate's Go tests and the suites, from the root of the repository. It
// gives a failed test a second run, and records the result of each suite. It does not decide
// where a test belongs; tools/suites.yaml does.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"

	"banyan/internal/testplan"
)

const usage = `usage:
  testrun tests quick|gate|SUITE [GO TEST FLAG...]   run Go tests; PACKAGES selects folders
  testrun suites [SUITE...]                          run these suites, or all, and record the results
  testrun due [--list]                               the same for the failed suites and those that cover what has changed`

func main() {
	if err := run(os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(args []string, out io.Writer) error {
	plan, err := testplan.Load(".")
	if err != nil {
		return err
	}

	switch {
	case len(args) >= 2 && args[0] == "tests":
		return runTests(plan, args[1], args[2:], out)
	case len(args) >= 1 && args[0] == "suites":
		return runSuites(plan, args[1:], out)
	case len(args) == 1 && args[0] == "due":
		return runDue(plan, false, out)
	case len(args) == 2 && args[0] == "due" && args[1] == "--list":
		return runDue(plan, true, out)
	}
	return errors.New(usage)
}

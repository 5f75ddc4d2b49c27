package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// crash matches a panic or a race report, also in the log of a node that a test has printed.
var crash = regexp.MustCompile(`\bpanic: |\bfatal error: |WARNING: DATA RACE|race detected during`)

// event is a line of `go test -json`; see `go doc cmd/test2json`.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64 // seconds
}

// failure is a top-level test that failed, or a package that failed outside its tests.
type failure struct {
	pkg, test string
	output    string // includes that of subtests
}

func (f failure) String() string { return strings.TrimSpace(f.pkg + " " + f.test) }

// fatal reports whether the failure stands even if a second run passes.
func (f failure) fatal() bool { return f.test == "" || crash.MatchString(f.output) }

// report collects the events of concurrent `go test -json` commands. It prints a line for each
// package, skipped test and warning, and the output of what failed.
type report struct {
	mu       sync.Mutex
	out      io.Writer
	output   map[string]map[string][]byte // of unfinished tests, by package and test
	finished []event
	failures []failure
	quick    bool // skipped tests are expected; they and warnings are not printed
	verbose  bool // the output of every test is printed

	// fullOutput has all that unfinished top-level tests have printed, also in subtests that passed. The
	// key for a package's own output has no test, and the key for build output has no package.
	fullOutput map[failure][]byte
	// save stores the full output of a failure. It may be nil.
	save func(f failure, output []byte)
}

func newReport(out io.Writer) *report {
	return &report{out: out, output: map[string]map[string][]byte{}, fullOutput: map[failure][]byte{}}
}

// read consumes the output of one command, and returns whether it named a failure.
func (r *report) read(in io.Reader) (failed bool) {
	lines := bufio.NewReader(in)
	for {
		line, err := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) != nil {
			e = event{Action: "build-output", Output: string(line)}
		}
		r.add(e)

		failed = failed || e.Action == "fail"
		if err != nil {
			return failed
		}
	}
}

func (r *report) add(e event) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.output[e.Package] == nil {
		r.output[e.Package] = map[string][]byte{}
	}
	if e.Output != "" {
		top, _, _ := strings.Cut(e.Test, "/")
		source := failure{pkg: e.Package, test: top}
		r.fullOutput[source] = append(r.fullOutput[source], e.Output...)
	}

	tests := r.output[e.Package]
	passedPackage := e.Test == "" && strings.HasPrefix(e.Output, "ok  \t")
	warning := strings.HasPrefix(e.Output, "WARNING ") && !r.quick
	switch {
	case e.Action == "build-output", passedPackage, warning:
		fmt.Fprint(r.out, e.Output)
	case e.Action == "run":
		tests[e.Test] = nil
	case e.Action == "output" && !strings.HasPrefix(e.Output, "=== "):
		tests[e.Test] = append(tests[e.Test], e.Output...)
	case e.Action == "fail" && e.Test == "":
		r.failPackage(e.Package)
	case e.Test != "" && slices.Contains([]string{"pass", "fail", "skip"}, e.Action):
		r.finishTest(e)
	}
}

func (r *report) finishTest(e event) {
	tests := r.output[e.Package]
	output := string(tests[e.Test])
	delete(tests, e.Test)
	r.finished = append(r.finished, e)

	top, _, isSubtest := strings.Cut(e.Test, "/")
	switch {
	case e.Action == "pass" && crash.MatchString(output):
		// A timeout's stack traces are attributed to whichever test reported last.
		tests[""] = append(tests[""], output...)
	case e.Action == "skip" && !r.quick:
		fmt.Fprintf(r.out, "SKIPPED %s %s\n%s", e.Package, e.Test, output)
	case e.Action != "fail" && r.verbose:
		fmt.Fprint(r.out, output)
	case e.Action == "fail" && isSubtest:
		tests[top] = append(tests[top], output...)
	case e.Action == "fail":
		fmt.Fprint(r.out, output)
		r.failures = append(r.failures, failure{e.Package, e.Test, output})
		r.saveFullOutput(failure{pkg: e.Package, test: e.Test})
	}

	if !isSubtest && !crash.MatchString(output) { // the package's failure needs a crash's stack traces
		delete(r.fullOutput, failure{pkg: e.Package, test: e.Test})
	}
}

// saveFullOutput saves the output of a test, or else the remaining output of a package and of builds.
func (r *report) saveFullOutput(f failure) {
	if r.save == nil {
		return
	}
	if f.test != "" {
		r.save(f, r.fullOutput[f])
		return
	}

	var output []byte
	byName := func(a, b failure) int { return strings.Compare(a.String(), b.String()) }
	for _, source := range slices.SortedFunc(maps.Keys(r.fullOutput), byName) {
		if source.pkg == f.pkg || source.pkg == "" {
			output = append(output, r.fullOutput[source]...)
		}
	}
	r.save(f, output)
}

// failPackage counts a package's failure, unless its failed tests explain it. A test that never
// finished means that the process died, and that later tests did not run.
func (r *report) failPackage(pkg string) {
	tests := r.output[pkg]
	own := string(tests[""])
	delete(tests, "")
	for _, name := range slices.Sorted(maps.Keys(tests)) {
		fmt.Fprintf(r.out, "UNFINISHED %s\n%s", name, tests[name])
	}
	fmt.Fprint(r.out, own)

	hasFailedTest := slices.ContainsFunc(r.failures, func(f failure) bool { return f.pkg == pkg })
	if !hasFailedTest || len(tests) > 0 || crash.MatchString(own) {
		r.failures = append(r.failures, failure{pkg: pkg})
		r.saveFullOutput(failure{pkg: pkg})
	}
}

// checkSkips fails for each test or subtest that was skipped although all should run.
func (r *report) checkSkips() error {
	var errs []error
	for _, e := range r.finished {
		if e.Action == "skip" && !r.quick {
			errs = append(errs, fmt.Errorf("FAILED %s %s: it was skipped", e.Package, e.Test))
		}
	}
	return errors.Join(errs...)
}

// passed reports whether a test ran and passed.
func (r *report) passed(test string) bool {
	return slices.ContainsFunc(r.finished, func(e event) bool { return e.Test == test && e.Action == "pass" })
}

// times returns a table of all tests and subtests, the slowest first.
func (r *report) times() (table []byte) {
	slices.SortStableFunc(r.finished, func(a, b event) int { return cmp.Compare(b.Elapsed, a.Elapsed) })
	for _, e := range r.finished {
		table = fmt.Appendf(table, "%.2f\t%s\t%s\t%s\n", e.Elapsed, e.Action, e.Package, e.Test)
	}
	return table
}

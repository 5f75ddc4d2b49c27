// Package wan tests links through real firewalls, proxies and load balancers, configured from the
// manual's recipes. It drives the banyan program, and imports nothing of the product. It needs root.
//
// Each test runs in network, mount and process namespaces of its own, which have no route out. There
// the test is the router between its hosts, and all processes and files end with it.
package wan

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"banyan/internal/testing/needs"
)

const (
	// programVariable names a built banyan to test. Without it, the tests build one.
	programVariable = "BANYAN_PROGRAM"
	// insideVariable is set in the process that runs a test in its namespaces.
	insideVariable = "BANYAN_WAN_INSIDE"
)

var buildDir string

func TestMain(m *testing.M) {
	m.Run()
	if buildDir != "" {
		_ = os.RemoveAll(buildDir)
	}
}

var program = sync.OnceValues(func() (path string, err error) {
	if given := os.Getenv(programVariable); given != "" {
		return filepath.Abs(given)
	}
	if buildDir, err = os.MkdirTemp("", "banyan-wan-"); err != nil {
		return "", err
	}

	path = filepath.Join(buildDir, "banyan")
	if out, err := exec.Command("go", "build", "-tags=sqlite_fts5", "-o", path, "banyan/cmd/banyan").CombinedOutput(); err != nil {
		return "", fmt.Errorf("building banyan: %w: %s", err, out)
	}
	return path, nil
})

// isolated runs a top-level test or benchmark in namespaces of its own, by executing the test binary again.
func isolated(t testing.TB, test func(*network)) {
	t.Helper()
	if os.Getenv(insideVariable) == t.Name() && os.Getpid() == 1 {
		test(newNetwork(t))
		return
	}

	selection, passed := []string{"-test.run=^$", "-test.bench=^" + t.Name() + "$", "-test.benchtime=1x"}, "\nPASS\n"
	if test, is := t.(*testing.T); is {
		test.Parallel()
		selection, passed = []string{"-test.run=^" + t.Name() + "$"}, "--- PASS: "+t.Name()
	}
	needs.Root(t)
	banyan, err := program()
	if err != nil {
		t.Fatal(err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}

	cmd := exec.CommandContext(t.Context(), "unshare", "--net", "--mount", "--propagation=private", "--pid", "--kill-child", "--mount-proc",
		self, "-test.v", "-test.timeout=10m")
	cmd.Args = append(cmd.Args, selection...)
	cmd.Env = append(slices.DeleteFunc(os.Environ(), inheritedSetting.MatchString),
		insideVariable+"="+t.Name(), programVariable+"="+banyan, "PATH="+os.Getenv("PATH")+":/usr/sbin:/sbin")
	out, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(out), passed) {
		t.Fatalf("in its namespaces: %v\n%s", err, out)
	}
	t.Logf("in its namespaces:\n%s", out)
}

// inheritedSetting matches the variables that would send banyan to another proxy or node.
var inheritedSetting = regexp.MustCompile(`^(?i:\w+_proxy|BANYAN_\w+)=`)

// recipe returns the first code block in a language below a heading of a page in docs/reference.
func recipe(t testing.TB, page, heading, language string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "docs", "reference", page))
	if err != nil {
		t.Fatal(err)
	}

	_, section, _ := strings.Cut(string(text), "# "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n##")
	_, block, _ := strings.Cut(section, "```"+language+"\n")
	block, _, found := strings.Cut(block, "```")
	if !found {
		t.Fatalf("%s has no %s block below %q", page, language, heading)
	}
	return block
}

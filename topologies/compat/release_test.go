package compat

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/waittest"
)

// timeout bounds each command and request. It is generous because only a failure reaches it.
const timeout = 90 * time.Second

const currentName = "this checkout"

// version is one of the two sides of a comparison.
type version struct {
	name    string
	source  string // the folder of go.mod
	program string
	zone    string // of its machine; empty for this one's
}

// versions returns the release that BANYAN_RELEASE names, and this checkout.
func versions(t *testing.T) (release, current version) {
	t.Helper()
	dir := os.Getenv("BANYAN_RELEASE")
	if dir == "" {
		t.Skip("run by make compat")
	}
	t.Parallel()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	return releaseIn(dir), version{name: currentName, source: root, program: filepath.Join(root, "bin", "banyan")}
}

// releaseIn returns the release that tools/build-release has built into a folder.
func releaseIn(dir string) version {
	return version{name: filepath.Base(dir), source: filepath.Join(dir, "src"), program: filepath.Join(dir, "banyan")}
}

// run runs the program with home as its working directory and profile folder, and returns its
// standard output. The caller's BANYAN_ variables and proxies do not reach it.
func (v version) run(home, input string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	cmd := v.command(ctx, home, args...)
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("banyan %s (%s): %w: %s", strings.Join(args, " "), v.name, err, &stderr)
	}
	return string(out), err
}

func (v version) command(ctx context.Context, home string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, v.program, args...)
	cmd.Dir = home
	// A node reports its memory limit as a metric only if it has one.
	cmd.Env = []string{"HOME=" + home, "BANYAN_CONFIG=" + home, "TMPDIR=" + os.TempDir(), "GOMEMLIMIT=1GiB"}
	if v.zone != "" {
		cmd.Env = append(cmd.Env, "TZ="+v.zone)
	}
	return cmd
}

// has reports whether the program has a top-level command.
func (v version) has(t *testing.T, command string) bool {
	t.Helper()
	listed, err := v.run(t.TempDir(), "", "__complete", "")
	if err != nil {
		t.Fatal(err)
	}
	return strings.Contains("\n"+listed, "\n"+command+"\t")
}

// predates040 reports whether a release is 0.3.0 or an earlier one.
func (v version) predates040(t *testing.T) bool { return !v.has(t, "incidents") }

// minor returns the second number of a release's version, such as 4 for 0.4.0.
func (v version) minor(t *testing.T) int {
	t.Helper()
	text, _ := os.ReadFile(filepath.Join(v.source, "VERSION")) // releases up to 0.4.0 have none
	var minor int
	if _, err := fmt.Sscanf(string(text), "0.%d.", &minor); err == nil {
		return minor
	}

	// Each of those brought a command.
	minor = 1
	for _, command := range []string{"cluster", "checks", "incidents"} {
		if v.has(t, command) {
			minor++
		}
	}
	return minor
}

func (v version) isCurrent() bool { return v.name == currentName }

// surface is a set of facts that programs may rely on, such as "banyan get --json".
type surface map[string]bool

func (s surface) add(format string, args ...any) { s[fmt.Sprintf(format, args...)] = true }

// missingFrom lists the facts that other lacks, sorted.
func (s surface) missingFrom(other surface) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s)), func(fact string) bool { return other[fact] })
}

// requireKept fails if a released fact no longer holds. The release must show at least minimum
// facts, so that a reader that has stopped finding them cannot pass.
func requireKept(t *testing.T, released, current surface, minimum int) {
	t.Helper()
	if len(released) < minimum {
		t.Fatalf("found %d facts in the release, expected at least %d", len(released), minimum)
	}
	if missing := released.missingFrom(current); len(missing) > 0 {
		t.Errorf("removed or changed since the release:\n%s", strings.Join(missing, "\n"))
	}
	t.Logf("compared %d released facts", len(released))
}

// eventually retries check until it succeeds.
func eventually(t *testing.T, check func() error) {
	t.Helper()
	waittest.Eventually(t, check)
}

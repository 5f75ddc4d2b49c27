package devicetest

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"
)

// insideVariable is set in the process that runs a test in a network namespace, to the test's name.
const insideVariable = "BANYAN_TEST_NAMESPACE"

// InNamespace runs the rest of a test in its own network namespace, where it may freely change
// addresses, routes, firewall rules and kernel parameters. It re-executes the test binary for this
// one test. Outside it returns false, and the test should return. Inside it returns true, with the
// loopback interface up. The namespace ends with the process. It needs root.
func InNamespace(t *testing.T) bool {
	t.Helper()
	return InNamespaceFor(t, 2*time.Minute)
}

// InNamespaceFor is InNamespace for a test that may take longer than two minutes.
func InNamespaceFor(t *testing.T, timeout time.Duration) bool {
	t.Helper()
	if os.Getenv(insideVariable) == t.Name() {
		Command(t, "ip", "link", "set", "lo", "up")
		return true
	}
	if os.Getuid() != 0 {
		t.Fatal("network namespaces need root")
	}
	var pattern []string
	for part := range strings.SplitSeq(t.Name(), "/") {
		pattern = append(pattern, "^"+regexp.QuoteMeta(part)+"$")
	}
	cmd := exec.CommandContext(t.Context(), "/proc/self/exe", "-test.run="+strings.Join(pattern, "/"), "-test.v", "-test.timeout="+timeout.String())
	cmd.Env = append(os.Environ(), insideVariable+"="+t.Name())
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	runtime.LockOSThread() // Pdeathsig comes when this thread ends, so no other goroutine may take and end it
	defer runtime.UnlockOSThread()
	out, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()) {
		t.Errorf("in its namespace the test failed: %v\n%s", err, out)
	} else if testing.Verbose() {
		t.Logf("in its namespace:\n%s", out)
	}
	return false
}

// Command runs a program that has to succeed and returns what it printed.
func Command(t testing.TB, command ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), command[0], command[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", strings.Join(command, " "), err, out)
	}
	return string(out)
}

// Firewall loads rules into the input chain, for a test in its own namespace:
//
//	Firewall(t, "ip daddr 127.9.9.9 drop")
func Firewall(t testing.TB, rules ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "nft", "-f", "-")
	cmd.Stdin = strings.NewReader(fmt.Sprintf("flush ruleset\ntable inet test {\n chain in {\n  type filter hook input priority 0; policy accept;\n  %s\n }\n}\n",
		strings.Join(rules, "\n  ")))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("nft, of the Debian package nftables: %v: %s", err, out)
	}
}

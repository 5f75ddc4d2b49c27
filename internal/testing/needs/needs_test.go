package needs

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// needVariable tells TestWithANeed what it needs.
const needVariable = "NEEDS_TEST_NEED"

// TestWithANeed is the test that TestNeedsSkipOrFail runs. By itself, it checks how programs are found.
func TestWithANeed(t *testing.T) {
	switch need := os.Getenv(needVariable); need {
	case "":
		if find("sh") == "" || find(t.TempDir()) == "" {
			t.Error("a program or a file is not found")
		}
	case "time":
		Time(t)
	case "root":
		Root(t)
	default:
		t.Log("found", Program(t, need))
	}
}

func TestNeedsSkipOrFail(t *testing.T) {
	asThisUser := "FAIL"
	if os.Geteuid() == 0 {
		asThisUser = "PASS"
	}

	for _, c := range []struct{ need, full, run, result, text string }{
		{"time", "", "WithANeed", "SKIP", "it needs much time; BANYAN_FULL=1 runs it"},
		{"time", "1", "WithANeed", "PASS", ""},
		{"time", "", "TestWithANeed", "PASS", ""},
		{"time", "", "^(TestOther|TestWithANeed)$/part", "PASS", ""},
		{"time", "0", "TestWithANeed", "SKIP", "much time"},
		{"root", "", "WithANeed", "SKIP", "it needs root"},
		{"root", "1", "WithANeed", asThisUser, ""},
		{"sh", "", "WithANeed", "SKIP", "it needs the program sh"},
		{"sh", "1", "WithANeed", "PASS", "bin/sh"},
		{"no-such-program", "1", "WithANeed", "FAIL", "needs the program no-such-program"},
		{"/no/such/file", "1", "WithANeed", "FAIL", "/no/such/file"},
		{"no-such-program", "", "TestWithANeed", "SKIP", "which is missing here"},
	} {
		test := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run="+c.run)
		test.Env = append(os.Environ(), needVariable+"="+c.need, Variable+"="+c.full)
		out, _ := test.CombinedOutput() // the output has the result
		if !strings.Contains(string(out), "--- "+c.result+": TestWithANeed") || !strings.Contains(string(out), c.text) {
			t.Errorf("%+v:\n%s", c, out)
		}
	}
}

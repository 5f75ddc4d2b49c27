package main

import (
	"os/exec"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

func TestOnlyFullOneInstalls(t *testing.T) {
	program := needs.Program(t, "make")
	for full, want := range map[string]string{"": "tests quick", "0": "tests quick", "1": "tools/peers", "no": "FULL must be 1 or 0"} {
		dryRun := exec.CommandContext(t.Context(), program, "--dry-run", "-C", "../..", "test", "FULL="+full)
		out, _ := dryRun.CombinedOutput() // the output has the result
		if !strings.Contains(string(out), want) || strings.Contains(string(out), "tools/peers") != (full == "1") {
			t.Errorf("FULL=%s: want %q:\n%s", full, want, out)
		}
	}
}

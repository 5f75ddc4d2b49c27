package main

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"
)

// Every node and every command pays for a package's variables. One regular expression that repeats a
// Unicode class 255 times takes 10 MB.
func TestPackagesStartSmall(t *testing.T) {
	const maxBytes = 5 << 20

	command := exec.CommandContext(t.Context(), "banyan", "version")
	command.Env = append(os.Environ(), "GODEBUG=inittrace=1")
	trace, err := command.CombinedOutput()
	packages := regexp.MustCompile(`init (banyan/\S+) .* (\d+) bytes`).FindAllStringSubmatch(string(trace), -1)
	if err != nil || len(packages) == 0 {
		t.Fatalf("%v: %s", err, trace)
	}

	for _, p := range packages {
		if bytes, _ := strconv.Atoi(p[2]); bytes > maxBytes {
			t.Errorf("%s allocates %d bytes at the start, want at most %d", p[1], bytes, maxBytes)
		}
	}
}

package main

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// Every command pays for the initialisers of all packages, so costly ones must wait until they are needed.
func TestStartAllocatesLittle(t *testing.T) {
	t.Parallel()
	const most = 3 << 20

	version := exec.CommandContext(t.Context(), "banyan", "--version") // this program; see TestMain
	version.Env = append(os.Environ(), "GODEBUG=inittrace=1")
	trace, err := version.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, trace)
	}

	var total int
	var large []string
	for _, line := range regexp.MustCompile(`(?m)^init (banyan/\S+) .*, (\d+) bytes`).FindAllStringSubmatch(string(trace), -1) {
		bytes, _ := strconv.Atoi(line[2])
		if total += bytes; bytes > most/30 {
			large = append(large, line[0])
		}
	}
	if total == 0 || total > most {
		t.Errorf("the initialisers of our packages allocate %d bytes, want at most %d; see internal/text/lazyregexp. The largest:\n%s", total, most, strings.Join(large, "\n"))
	}
}

package trials

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/waittest"
)

// cgroup is the directory of a control group with a memory limit, below that of the test.
type cgroup struct {
	dir string
	v1  bool
}

// newCgroup makes a group without swap space. Its processes must have ended when the test does.
func newCgroup(t *testing.T, limit int64) cgroup {
	t.Helper()
	parent := ownCgroup(t)
	if !parent.v1 {
		parent.delegateMemory(t)
	}

	c := parent.child(t, "limited")
	limitFile, swapFile := "memory.max", "memory.swap.max"
	if c.v1 {
		limitFile, swapFile = "memory.limit_in_bytes", "memory.memsw.limit_in_bytes"
	}
	if err := c.write(limitFile, fmt.Sprint(limit)); err != nil {
		t.Fatal(err)
	}
	swap := int64(0)
	if c.v1 { // it counts both together
		swap = limit
	}
	if c.read(swapFile) != "" {
		if err := c.write(swapFile, fmt.Sprint(swap)); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

func ownCgroup(t *testing.T) (own cgroup) {
	t.Helper()
	groups, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(groups)) {
		switch fields := strings.SplitN(strings.TrimSpace(line), ":", 3); {
		case slices.Contains(strings.Split(fields[1], ","), "memory"):
			return cgroup{dir: filepath.Join("/sys/fs/cgroup/memory", fields[2]), v1: true}
		case fields[0] == "0":
			own.dir = filepath.Join("/sys/fs/cgroup", fields[2])
		}
	}
	return own
}

func (c cgroup) child(t *testing.T, name string) cgroup {
	t.Helper()
	c.dir = filepath.Join(c.dir, fmt.Sprintf("banyan-%s-%d", name, os.Getpid()))
	if err := os.Mkdir(c.dir, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { // the threads of a process leave after it has ended
		waittest.Within(t, time.Minute, waittest.Condition("the cgroup is removed", func() bool { return os.Remove(c.dir) == nil }))
	})
	return c
}

// delegateMemory lets the children of a group of cgroup v2 have memory limits. Such a group can have
// no processes of its own, so those wait in a child without a limit until the test ends.
func (c cgroup) delegateMemory(t *testing.T) {
	t.Helper()
	const control = "cgroup.subtree_control"
	if strings.Contains(c.read(control), "memory") {
		return
	}

	err := c.write(control, "+memory")
	if errors.Is(err, syscall.EBUSY) {
		others := c.child(t, "others")
		t.Cleanup(func() { others.moveAllTo(c) })
		c.moveAllTo(others)
		err = c.write(control, "+memory")
	}
	if err != nil {
		t.Fatalf("the memory controller is not available below %s: %v", c.dir, err)
	}
	t.Cleanup(func() { _ = c.write(control, "-memory") }) // if it fails, so does removing the children
}

func (c cgroup) moveAllTo(other cgroup) {
	for pid := range strings.FieldsSeq(c.read("cgroup.procs")) {
		_ = other.write("cgroup.procs", pid) // it may have ended
	}
}

// command makes a command run in the group, with the same process ID.
func (c cgroup) command(words ...string) []string {
	return append([]string{"sh", "-c", `echo $$ > "$0" && exec "$@"`, filepath.Join(c.dir, "cgroup.procs")}, words...)
}

// anonymous returns the bytes that the kernel cannot drop.
func (c cgroup) anonymous() int64 {
	if c.v1 {
		return c.number("memory.stat", "rss")
	}
	return c.number("memory.stat", "anon")
}

// kills returns how many processes were killed for lack of memory.
func (c cgroup) kills() int64 {
	if c.v1 {
		return c.number("memory.oom_control", "oom_kill")
	}
	return c.number("memory.events", "oom_kill")
}

func (c cgroup) number(file, key string) (n int64) {
	words := strings.Fields(c.read(file))
	if i := slices.Index(words, key); i >= 0 {
		n, _ = strconv.ParseInt(words[i+1], 10, 64)
	}
	return n
}

func (c cgroup) read(file string) string {
	text, _ := os.ReadFile(filepath.Join(c.dir, file))
	return string(text)
}

func (c cgroup) write(file, text string) error {
	return os.WriteFile(filepath.Join(c.dir, file), []byte(text), 0o644)
}

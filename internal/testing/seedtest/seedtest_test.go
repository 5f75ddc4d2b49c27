package seedtest

import (
	"fmt"
	"strings"
	"testing"
)

// fakeTest is a test that can run repeatedly under one name.
type fakeTest struct {
	testing.TB
	name, log string
	cleanup   func()
}

func (f *fakeTest) Name() string                    { return f.name }
func (f *fakeTest) Cleanup(cleanup func())          { f.cleanup = cleanup }
func (f *fakeTest) Logf(format string, args ...any) { f.log += fmt.Sprintf(format, args...) }

func TestLoggedSeedRepeatsARun(t *testing.T) {
	run := func(base string) (seeds [3]uint64, logged string) {
		t.Setenv("BANYAN_SEED", base)
		parent, child := &fakeTest{TB: t, name: "TestA"}, &fakeTest{TB: t, name: "TestA/b"}
		seeds = [3]uint64{Seed(parent), Seed(parent), Seed(child)}
		child.cleanup()
		parent.cleanup()
		_, logged, _ = strings.Cut(child.log, "BANYAN_SEED=")
		return seeds, logged
	}

	first, logged := run("")
	if first[0] == first[1] || first[0] == first[2] {
		t.Errorf("calls or subtests share a seed: %v", first)
	}
	if again, _ := run(logged); again != first {
		t.Errorf("BANYAN_SEED=%s gives %v, want %v", logged, again, first)
	}
	if other, _ := run(""); other == first {
		t.Errorf("two runs without BANYAN_SEED both give %v", first)
	}
}

// Package seedtest seeds randomized tests, so that BANYAN_SEED repeats a run. The product does not
// use it, and it is not for values that must be unique, such as ports and keys.
package seedtest

import (
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path"
	"strconv"
	"sync"
	"testing"
)

// sequence generates the seeds of one test.
type sequence struct {
	base  uint64
	seeds *rand.PCG
}

var (
	mu      sync.Mutex               // guards running and its sequences
	running = map[string]*sequence{} // by test name
)

// Seed returns the test's next seed. The first call logs how to repeat the run.
//
// Seeds derive from the test's name and from BANYAN_SEED, a decimal number that is random if unset.
// Each call and each subtest gets a different one, so setting the variable does not reduce a loop
// to one case. A test gets the same seeds whether it runs alone or with others.
func Seed(t testing.TB) uint64 {
	t.Helper()
	mu.Lock()
	defer mu.Unlock()

	name := t.Name()
	if running[name] == nil {
		base := baseOf(t)
		t.Logf("repeat with BANYAN_SEED=%d", base)
		running[name] = &sequence{base, rand.NewPCG(base, uint64(crc32.ChecksumIEEE([]byte(name))))}
		t.Cleanup(func() {
			mu.Lock()
			defer mu.Unlock()
			delete(running, name)
		})
	}
	return running[name].seeds.Uint64()
}

// Rand returns a generator with the test's next seed. It is not safe for concurrent use: call Rand
// once for each goroutine.
func Rand(t testing.TB) *rand.Rand {
	t.Helper()
	return rand.New(rand.NewPCG(Seed(t), 0))
}

// baseOf returns the number that a test's seeds derive from. The caller holds mu.
func baseOf(t testing.TB) uint64 {
	t.Helper()
	if text := os.Getenv("BANYAN_SEED"); text != "" {
		base, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			t.Fatalf("BANYAN_SEED must be a decimal number: %v", err)
		}
		return base
	}

	// One number must repeat both a subtest and what its parents generated.
	for name := t.Name(); name != "."; name = path.Dir(name) {
		if parent := running[name]; parent != nil {
			return parent.base
		}
	}
	return uint64(rand.Uint32())
}

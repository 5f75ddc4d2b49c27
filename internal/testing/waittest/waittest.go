// Package waittest polls for what another goroutine or process does during a test. In a synctest
// bubble it waits in fake time. The product does not use it.
package waittest

import (
	"errors"
	"fmt"
	"testing"
	"time"
)

// timeout is generous because only a failing test reaches it.
const timeout = 2 * time.Minute

// Until waits for a condition, and fails the test with its description after two minutes.
func Until(t testing.TB, what string, holds func() bool) {
	t.Helper()
	Eventually(t, Condition(what, holds))
}

// Eventually calls try until it succeeds, and fails the test with the last error after two minutes.
func Eventually(t testing.TB, try func() error) {
	t.Helper()
	Within(t, timeout, try)
}

// Within is Eventually with another time limit: one that the test asserts, or a longer one.
func Within(t testing.TB, limit time.Duration, try func() error) {
	t.Helper()
	deadline := time.Now().Add(limit)
	for pause := time.Millisecond; ; pause = min(2*pause, 10*time.Millisecond) {
		began := time.Now()
		err := try()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("not within %s: %v", limit, err)
		}

		// An expensive attempt, such as running a command, must leave CPU time for what it awaits.
		time.Sleep(min(pause+time.Since(began), 100*time.Millisecond))
	}
}

// Condition turns a condition and its description into an attempt for Within.
func Condition(what string, holds func() bool) func() error {
	return func() error {
		if !holds() {
			return errors.New(what)
		}
		return nil
	}
}

// Described adds a description to the errors of an attempt.
func Described(what string, try func() error) func() error {
	return func() error {
		if err := try(); err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		return nil
	}
}

package server

import (
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	// steadyBeat is the heartbeat of links in tests. A link ends after two silent heartbeats, and
	// parallel tests can stall a node for seconds.
	steadyBeat = 10 * time.Second
	// shortBeat is the heartbeat of tests that call useShortBeat.
	shortBeat = time.Second
)

// shortBeatTests holds the names of the tests that have called useShortBeat.
var shortBeatTests sync.Map

// useShortBeat gives shortBeat to the nodes that a top-level test and its subtests start from now on.
// It is for tests that silence a link, or wait for what travels with heartbeats: lag, skew, traffic
// counters and the state of further hops. A closed connection is noticed without a heartbeat.
func useShortBeat(t testing.TB) {
	shortBeatTests.Store(t.Name(), true)
	t.Cleanup(func() { shortBeatTests.Delete(t.Name()) })
}

// beatOf returns the heartbeat for the nodes of a test.
func beatOf(t testing.TB) time.Duration {
	name, _, _ := strings.Cut(t.Name(), "/")
	if _, short := shortBeatTests.Load(name); short {
		return shortBeat
	}
	return steadyBeat
}

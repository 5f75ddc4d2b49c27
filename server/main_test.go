package server

import (
	"os"
	"runtime/debug"
	"testing"

	"banyan/server/internal/core/auth"
	"banyan/tree"
)

// TestMain watches each walk of each node's tree. It also saves CPU time: the tests start about a
// thousand small nodes, each with passwords to hash and a heap that would be collected many times.
func TestMain(m *testing.M) {
	tree.WatchWalks.Store(true)
	auth.HashCheaplyInTests()
	debug.SetGCPercent(300)
	os.Exit(m.Run())
}

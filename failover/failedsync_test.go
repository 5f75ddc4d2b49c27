package failover_test

import (
	"math/rand/v2"
	"testing"

	"banyan/internal/fault/disk"
	"banyan/internal/testing/needs"
)

// TestRestartAfterAFailedFsync restarts a node on the same machine after a failed fsync of its log,
// so the page cache has data that the disk lacks. Commits confirmed after that must still survive a
// power cut.
func TestRestartAfterAFailedFsync(t *testing.T) {
	needs.Time(t)
	for seed := range uint64(12) {
		l := newLossy(t, rand.New(rand.NewPCG(seed, 0)))
		f := &failing{op: disk.OpSync, name: "data/node/node.db-wal", nth: 6, on: true}
		if _, err := l.life(disk.Plan{Each: f.each}, killOps+"=6"); err == nil || !f.hit {
			t.Fatalf("seed %d: the node went on, %v", seed, f.hit)
		}
		l.disk.Restart()
		before := l.ledger.Count()
		if output, _ := l.life(disk.Plan{CutBefore: 300}, killOps+"=6"); l.ledger.Count() == before {
			t.Fatalf("seed %d: nothing was confirmed after the restart\n%s", seed, output)
		}
		l.disk.Cut()
		l.look()
		if t.Failed() {
			t.Fatalf("seed %d: %d operations were confirmed before the restart, %d in all", seed, before, l.ledger.Count())
		}
	}
}

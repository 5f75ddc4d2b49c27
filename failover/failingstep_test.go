package failover_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"banyan/internal/fault/disk"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
)

// failing fails the nth disk step of one kind in a process's run, and optionally all later ones.
type failing struct {
	op   disk.Op
	name string
	nth  int
	on   bool

	mu   sync.Mutex // guards what follows
	seen int
	hit  bool
}

func (f *failing) String() string {
	also := ""
	if f.on {
		also = " and all that follow"
	}
	return fmt.Sprintf("%s of %s, number %d%s", f.op, f.name, f.nth, also)
}

func (f *failing) each(s disk.Step) syscall.Errno {
	f.mu.Lock()
	defer f.mu.Unlock()
	if s.Op != f.op || s.Name != f.name {
		return 0
	}
	f.seen++
	if f.seen == f.nth || f.seen > f.nth && f.on {
		f.hit = true
		return syscall.EIO
	}
	return 0
}

// isTruth reports whether a file is the node's own database or its log, whose failure ends the node.
func isTruth(name string) bool {
	return slices.Contains([]string{"data/node/node.db", "data/node/node.db-wal"}, name)
}

// mustEnd reports whether the node must stop after the step fails. A single failed write may look
// like a short write if the kernel split it, and then writing the rest is correct.
func (f *failing) mustEnd() bool {
	return isTruth(f.name) && (f.op == disk.OpSync || f.op == disk.OpWrite && f.on)
}

// reasons returns texts, one of which a node that the step has stopped must print. SQLite calls an
// unreadable file malformed; TestUnreadableDisk covers how a start handles that. The write-ahead
// log's index is memory-mapped, so a read error there kills the process.
func (f *failing) reasons() []string {
	reasons := []string{"input/output error", "disk I/O error", "unable to open"}
	if f.op == disk.OpRead {
		reasons = append(reasons, "malformed")
		if strings.HasSuffix(f.name, "-shm") {
			reasons = append(reasons, "SIGBUS")
		}
	}
	return reasons
}

// shortLife is the environment of a process that writes a little, checkpoints repeatedly, and exits.
var shortLife = []string{killOps + "=6", killLog + "=32768"}

// TestEachFailingStep fails each kind of disk step, reads included, one per run. For the database it
// fails the first, the last and one in between, and for other files one; TRIALS=full fails every
// step. After a failed fsync, or a failure of all writes, of node.db or its log, the node must stop
// by itself. Confirmed commits must always survive a restart, a power cut, and a power cut after
// further work following the restart, since the page cache still shows what a failed fsync lost.
func TestEachFailingStep(t *testing.T) {
	needs.Time(t)
	random := seedtest.Rand(t)
	kinds, order := stepsOfALife(t, random)
	tried, ended := 0, 0
	for _, kind := range order {
		for _, nth := range chosen(random, kind, kinds[kind]) {
			f := &failing{op: kind.op, name: kind.name, nth: nth, on: random.IntN(2) == 0}
			l := newLossy(t, random)
			output, err := l.life(disk.Plan{Each: f.each}, shortLife...)
			if !f.hit {
				continue // the writers' commits fell into fewer groups
			}
			tried++
			switch {
			case f.mustEnd() && err == nil:
				t.Errorf("%s failed, and the node went on:\n%s", f, output)
			case err != nil:
				ended++
				if !slices.ContainsFunc(f.reasons(), func(reason string) bool { return strings.Contains(output, reason) }) {
					t.Errorf("%s failed, and the node does not say why it ended: %v\n%s", f, err, output)
				}
			}
			if random.IntN(2) == 0 {
				l.disk.Cut()
			} else {
				l.disk.Restart()
			}
			l.look()
			before := l.ledger.Count() // in a run without checkpoints, which would rewrite the lost data
			if output, err := l.life(disk.Plan{CutBefore: 100 + random.IntN(600)}, shortLife[0]); l.ledger.Count() == before && err == nil {
				t.Errorf("after %s the node does not work: %v\n%s", f, err, output)
			}
			l.disk.Cut()
			l.look()
			if t.Failed() {
				t.Fatalf("%s failed, the node was started again, and then the power went", f)
			}
		}
	}
	t.Logf("%d steps of %d kinds failed, %d of them ended the node", tried, len(order), ended)
	if tried < len(order)/2 || ended == 0 {
		t.Error("hardly anything failed: this proves nothing")
	}
}

// kind is what steps have in common.
type kind struct {
	op   disk.Op
	name string
}

// stepsOfALife counts the disk steps of a run without failures.
func stepsOfALife(t *testing.T, random *rand.Rand) (kinds map[kind]int, order []kind) {
	t.Helper()
	kinds = map[kind]int{}
	var mu sync.Mutex
	output, err := newLossy(t, random).life(disk.Plan{Each: func(s disk.Step) syscall.Errno {
		mu.Lock()
		defer mu.Unlock()
		k := kind{s.Op, s.Name}
		kinds[k]++
		if kinds[k] == 1 {
			order = append(order, k)
		}
		return 0
	}}, shortLife...)
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	return kinds, order
}

// chosen are the numbers from 1 that are tried.
func chosen(random *rand.Rand, of kind, count int) []int {
	var all []int
	for n := 1; n <= count; n++ {
		all = append(all, n)
	}
	if os.Getenv("TRIALS") == "full" || count <= 2 {
		return all
	}
	if !isTruth(of.name) {
		return []int{1 + random.IntN(count)}
	}
	return []int{1, 2 + random.IntN(count-2), count}
}

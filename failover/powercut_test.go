package failover_test

import (
	"bufio"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"banyan/failover/failovertest"
	"banyan/internal/fault/disk"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
)

// lossy is a machine whose disk loses what was not fsynced, with the ledger of what was confirmed on it.
type lossy struct {
	*testing.T
	disk   *disk.Disk
	dir    string // where it is mounted
	copied string // where it is looked at
	ledger *failovertest.Ledger
	random *rand.Rand

	refused int // for lack of space, over all runs
}

func newLossy(t *testing.T, random *rand.Rand) *lossy {
	return &lossy{
		T: t, disk: disk.New(random.Uint64()), dir: t.TempDir(), copied: quickDir(t), ledger: failovertest.NewLedger(killWriters), random: random,
	}
}

// quickDir returns a directory where fsync is fast, since only the simulated disk loses data.
func quickDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "banyan-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

// life lets a process write to the disk until the power is cut or it exits by itself, and returns its
// final output.
func (l *lossy) life(plan disk.Plan, environment ...string) (output string, ended error) {
	needs.Root(l)
	l.Helper()
	environment = append(environment, killDir+"="+filepath.Join(l.dir, "data", "node"), killNext+"="+strings.Trim(fmt.Sprint(l.ledger.Next()), "[]"))
	return l.run(plan, "TestKilledProcess", environment, func(line string) {
		if line == refusedLine {
			l.refused++
			return
		}
		c, err := failovertest.ParseConfirmation(line)
		if err == nil {
			err = l.ledger.Confirm(c)
		}
		if err != nil {
			l.Error(err)
		}
	})
}

// run runs one of these tests in a child process, and collects the lines in which it reports
// confirmations.
func (l *lossy) run(plan disk.Plan, test string, environment []string, take func(line string)) (output string, ended error) {
	l.Helper()
	unmount, err := l.disk.Mount(l.dir)
	if err != nil {
		l.Fatal(err)
	}
	l.disk.Set(plan)
	read, write, err := os.Pipe()
	if err != nil {
		l.Fatal(err)
	}
	defer read.Close()
	child := exec.Command(os.Args[0], "-test.run=^"+test+"$", "-test.timeout=60s")
	child.Env = append(os.Environ(), environment...)
	child.ExtraFiles = []*os.File{write}
	var told strings.Builder
	child.Stdout, child.Stderr = &told, &told
	if err := child.Start(); err != nil {
		l.Fatal(err)
	}
	write.Close()
	gone := make(chan struct{})
	go func() {
		select {
		case <-l.disk.Dark():
			_ = child.Process.Kill() // it may have ended by itself
		case <-gone:
		}
	}()
	lines := bufio.NewScanner(read)
	for lines.Scan() {
		take(lines.Text())
	}
	ended = child.Wait()
	close(gone)
	if err := unmount(); err != nil {
		l.Fatal(err)
	}
	return told.String(), ended
}

// look opens what is on the disk and compares it with what was confirmed.
func (l *lossy) look() {
	l.Helper()
	checkAfterKill(l.T, l.copy(), l.ledger)
}

// copy copies what is on the disk to where it can be looked at.
func (l *lossy) copy() (dir string) {
	l.Helper()
	dir = filepath.Join(l.copied, "node")
	if err := os.RemoveAll(dir); err != nil {
		l.Fatal(err)
	}
	if err := l.disk.CopyTo("data/node", dir); err != nil && !os.IsNotExist(err) {
		l.Fatal(err)
	}
	return dir
}

// TestPowerCuts cuts the power at a random disk step of a node's database, 20 times or as often as
// the environment variable CUTS says: while it creates a directory, commits, checkpoints, or recovers
// from the previous cut. Each time the confirmed commits must be there. The injected bugs
// synchronous-normal and names-not-kept make it fail.
func TestPowerCuts(t *testing.T) {
	needs.Time(t)
	cuts := int(number(t, "CUTS", 20))
	random := seedtest.Rand(t)
	var l *lossy
	confirmed, starts, steps, cut := 0, 0, 0, 0
	for ; cut < cuts || starts < cuts/2 && cut < 3*cuts; cut++ { // more where chance has put most of them before the first commit
		if cut%3 == 0 { // a new machine: much is written once in the life of a directory
			if l != nil {
				confirmed += l.ledger.Count()
			}
			l = newLossy(t, random)
		}
		before := int(math.Pow(10, 1+2.6*random.Float64())) // 10 to 4,000, the first ones as often as the later ones
		longLog := 32 << (10 + 3*random.IntN(4))            // 32 KiB to 16 MiB: from a checkpoint per commit to none
		output, err := l.life(disk.Plan{CutBefore: before}, fmt.Sprint(killLog, "=", longLog))
		if l.disk.Steps() < before {
			t.Fatalf("cut %d: the process ended by itself: %v\n%s", cut, err, output)
		}
		l.disk.Cut()
		steps += before
		if l.ledger.Count() > 0 {
			starts++
		}
		l.look()
		if t.Failed() {
			t.Fatalf("after cut %d before step %d, with %d operations confirmed", cut+1, before, l.ledger.Count())
		}
	}
	confirmed += l.ledger.Count()
	t.Logf("%d cuts, %d steps, %d operations confirmed, %d cuts with some confirmed before", cut, steps, confirmed, starts)
	if starts < cuts/2 || confirmed < cuts {
		t.Error("hardly anything was confirmed: this proves nothing")
	}
}

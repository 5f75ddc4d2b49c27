package eventlog

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"banyan/internal/sys/diskspace"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/store"
)

func TestCompactionUsesTheReserveButNotItsLastPart(t *testing.T) {
	needs.Root(t)
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=64m"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	l := openEventsOf(t, openNode(t, store.Config{Dir: dir}), Config{})
	l.mustWrite(logLines(rand.New(rand.NewPCG(1, 2)), 200, l.node.NewID())...)
	l.mustSeal()

	filler, disk := filepath.Join(dir, "filler"), diskspace.Of(dir)
	leave := func(free int64) {
		if err := os.WriteFile(filler, make([]byte, disk.Free-free), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	leave(diskspace.ForAlerts(disk) * 3 / 4)
	if err := l.Compact(t.Context()); model.KindOf(err) != model.KindExhausted {
		t.Errorf("in the last part: %v", err)
	}
	leave(disk.Reserve() * 3 / 4)
	if err := l.Compact(t.Context()); err != nil {
		t.Errorf("in the reserve: %v", err)
	}
}

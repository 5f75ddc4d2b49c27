package diskspace

import (
	"os"
	"syscall"
	"testing"

	"banyan/internal/testing/needs"
)

func TestBallastMakesRoomForEachStart(t *testing.T) {
	needs.Root(t)
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=64m"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	other, err := os.Create(dir + "/other")
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()

	for range 2 { // it is written again once there is space
		if err := fillBallast(dir); err != nil || ReleaseBallast(dir) {
			t.Fatalf("the ballast does not stay on an empty disk: %v", err)
		}
		for start := range 3 {
			info, _ := other.Stat()
			if err := syscall.Fallocate(int(other.Fd()), 0, info.Size(), Of(dir).Free); err != nil {
				t.Fatal(err)
			}
			released, err := ReleaseBallast(dir), fillBallast(dir)
			want := start < 2 // so small a disk has two parts
			if free := Of(dir).Free; err != nil || released != want || (free >= 512<<10) != want {
				t.Errorf("start %d: released is %v, and %d bytes are free: %v", start, released, free, err)
			}
		}
		if err := other.Truncate(0); err != nil {
			t.Fatal(err)
		}
	}
}
